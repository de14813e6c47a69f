#include "mongo_outbox/versions.h"

#include <map>
#include <set>
#include <string>
#include <vector>

#include "daybook/base/status.h"

namespace mongo_outbox {
namespace {

struct Entity {
  std::vector<Write*> writes;
  // The ids of its oldest and newest document; "" if it has none.
  std::string oldest;
  std::string newest;
};

std::string OrderField(const EventFormat& format) {
  return format.version_field.empty() ? format.time_field : format.version_field;
}

absl::Status LookUp(const Settings& settings, Client& client, const Document& keys,
                    std::map<std::string, Entity>& entities) {
  const std::string& field = settings.format.key_field;
  const Document order = VersionOrder(settings.format);
  const Document match(field, Document("$in", keys));
  const Document group("_id", "$" + field, "oldest", Document("$min", order), "newest", Document("$max", order));
  const Document command("aggregate", settings.collection.name, "pipeline",
                         Document::Array(Document("$match", match), Document("$group", group)), "collation",
                         Document("locale", "simple"), "readConcern", Document("level", "majority"), "cursor",
                         Document("batchSize", Cursor::kBatchSize));
  DAYBOOK_ASSIGN_OR_RETURN(Document response, client.Execute(settings.collection.database, command));
  for (const char* batch = "cursor.firstBatch";; batch = "cursor.nextBatch") {
    for (const auto& [index, row] : response[batch].fields()) {
      const auto entity = entities.find(SubjectOf(settings.format, row["_id"]));
      if (entity == entities.end()) continue;
      entity->second.oldest = KeyText(row["oldest.id"]);
      entity->second.newest = KeyText(row["newest.id"]);
    }
    if (response["cursor.id"].number() == 0) return absl::OkStatus();
    const Document more("getMore", response["cursor.id"], "collection", settings.collection.name);
    DAYBOOK_ASSIGN_OR_RETURN(response, client.Execute(settings.collection.database, more));
  }
}

void Rank(const EventFormat& format, const Entity& entity) {
  const bool is_gone = entity.oldest.empty();
  std::set<std::string> inserted;
  bool has_existed = false;
  for (Write* const write : entity.writes) {
    const std::string id = KeyText(write->document["_id"]);
    if (write->kind == Write::Kind::kInsert) inserted.insert(id);
    has_existed = has_existed || !inserted.contains(id);
    write->is_first = false;
    write->is_last = write->kind == Write::Kind::kDelete
                         ? is_gone && write == entity.writes.back()
                         : is_gone || id == entity.newest || !HasVersionOrder(format, write->document);
  }
  entity.writes.front()->is_first = !has_existed && (is_gone || inserted.contains(entity.oldest));
}

}  // namespace

Document VersionOrder(const EventFormat& format) {
  if (OrderField(format).empty()) return Document("id", "$_id");
  // As text, version "10" would precede "9", and times would ignore their offsets.
  const std::string field = "$" + OrderField(format);
  const Document convert("input", field, "to", format.version_field.empty() ? "date" : "decimal", "onError", field);
  return Document("rank", Document("$convert", convert), "id", "$_id");
}

bool HasVersionOrder(const EventFormat& format, Value document) {
  const Value id = document["_id"];
  return (!OrderField(format).empty() && document[OrderField(format).c_str()].exists()) ||
         (!id.is(BSON_TYPE_UTF8) && !id.is(BSON_TYPE_BINARY));
}

absl::Status RankVersions(const Settings& settings, Client& client, std::span<Write> writes) {
  if (settings.format.key_field.empty()) return absl::OkStatus();
  std::map<std::string, Entity> entities;
  Document keys = Document::Array();
  for (Write& write : writes) {
    const std::optional<Value> key = KeyOf(settings.format, write.document);
    if (!key) continue;
    Entity& entity = entities[SubjectOf(settings.format, *key)];
    if (entity.writes.empty()) keys.Push(*key);
    entity.writes.push_back(&write);
  }
  if (keys.count() > 0) DAYBOOK_RETURN_IF_ERROR(LookUp(settings, client, keys, entities));
  for (const auto& [subject, entity] : entities) Rank(settings.format, entity);
  return absl::OkStatus();
}

}  // namespace mongo_outbox
