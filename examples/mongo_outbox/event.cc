#include "mongo_outbox/event.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"

namespace mongo_outbox {
namespace {

constexpr std::size_t kAttributeBytesMax = 256;

bool IsAttribute(std::string_view text) {
  return !text.empty() && text.size() <= kAttributeBytesMax && daybook::IsValidUtf8(text) &&
         std::none_of(text.begin(), text.end(), absl::ascii_iscntrl);
}

// Whether a string could be mistaken for a key of another type.
bool NeedsQuotes(std::string_view key) {
  return !IsAttribute(key) || key.find_first_of("\"{#") == 0 || key == "true" || key == "false" || key == "null" ||
         key.find_first_not_of("0123456789", key[0] == '-' ? 1 : 0) == key.npos ||
         (key.size() == 24 && key.find_first_not_of("0123456789abcdef") == key.npos);
}

std::string KeyText(Value key) {
  if (key.is(BSON_TYPE_OID)) return daybook::ToHex({reinterpret_cast<const char*>(key.raw().value.v_oid.bytes), 12});
  if (key.is(BSON_TYPE_INT32) || key.is(BSON_TYPE_INT64)) return absl::StrCat(key.number());
  if (!NeedsQuotes(key.text())) return std::string(key.text());
  if (const auto json = ToJson(key, JsonMode::kCanonical); json && IsAttribute(*json)) return *json;
  const Document wrapped("", key);
  return "#" + daybook::ToHex(
                   daybook::Sha256({reinterpret_cast<const char*>(bson_get_data(wrapped.get())), wrapped.get()->len}));
}

std::string IdOf(const std::string& name) {
  static const daybook::Uuid kNamespace = daybook::NameBasedUuid(daybook::kUuidNamespaceDns, "mongo.daybook");
  return daybook::NameBasedUuid(kNamespace, name).ToString();
}

void AddData(const EventFormat& format, Value document, Document& event) {
  const auto json = ToJson(document, format.json, format.omit);
  if (!json) {
    event.Add("reason", "INVALID_DOCUMENT", "error", "The document has text that is not UTF-8. Correct the document.");
  } else if (json->size() > kDataBytesMax) {
    event.Add("reason", "DOCUMENT_TOO_LARGE", "error",
              absl::StrCat("The document has ", json->size(), " bytes as JSON, and the outbox stores at most ",
                           kDataBytesMax, ". Add its large fields to --omit, and change it again."));
  } else {
    event.Add("data", *json);
  }
}

// Returns {a: {b: value}} for the path "a.b".
Document Nested(std::string_view path, const std::string& value) {
  const std::size_t dot = path.find('.');
  return dot == path.npos ? Document(path, value) : Document(path.substr(0, dot), Nested(path.substr(dot + 1), value));
}

}  // namespace

std::string EventFormat::ToString() const {
  return absl::StrCat("--source=", source, " --entity=", entity, " --omit=", absl::StrJoin(omit, ","),
                      " --json=", json == JsonMode::kCanonical ? "canonical" : "relaxed");
}

std::string SubjectOf(const EventFormat& format, Value key) { return format.entity + "/" + KeyText(key); }

std::string SequenceOf(Value cluster_time) {
  return absl::StrFormat("%020d", static_cast<std::uint64_t>(cluster_time.number()));
}

Document ChangeProjection(const EventFormat& format) {
  const std::string before = "$fullDocumentBeforeChange";
  const Document has_both("$and", Document::Array(before, "$fullDocument"));
  const Document only_type =
      format.type_field.empty() ? Document() : Nested(format.type_field, before + "." + format.type_field);
  return Document("$project", Document("operationType", 1, "clusterTime", 1, "wallTime", 1, "fullDocument", 1,
                                       "fullDocumentBeforeChange",
                                       Document("$cond", Document::Array(has_both, only_type, before))));
}

absl::StatusOr<Document> EventOfChange(const EventFormat& format, Value change) {
  const std::string operation(change["operationType"].text());
  const bool is_insert = operation == "insert";
  const bool is_delete = operation == "delete";
  if (!is_insert && !is_delete && operation != "update" && operation != "replace") {
    return absl::DataLossError("the collection's history ends with a " + operation);
  }
  const Value before = change["fullDocumentBeforeChange"];
  const Value document = is_delete ? before : change["fullDocument"];
  if (!document.exists() || (!is_insert && !before.exists())) {
    return absl::DataLossError("the images of a change have expired, or changeStreamPreAndPostImages was disabled");
  }
  std::string type = format.entity + (is_insert ? ".created" : is_delete ? ".deleted" : ".updated");
  if (!format.type_field.empty()) {
    // The field outlives the write that set it, so only a new value is this change's type.
    const std::string_view named = document[format.type_field.c_str()].text();
    if (IsAttribute(named) && named != before[format.type_field.c_str()].text()) type = named;
  }
  Document event("id", IdOf(std::string(change["_id._data"].text())), "type", type, "subject",
                 SubjectOf(format, document["_id"]), "sequence", SequenceOf(change["clusterTime"]), "time",
                 change["wallTime"].time());
  AddData(format, document, event);
  return event;
}

Document EventOfBackfill(const EventFormat& format, const std::string& name, Value cluster_time, Value document) {
  const std::string subject = SubjectOf(format, document["_id"]);
  const std::string sequence = SequenceOf(cluster_time);
  // With the sequence in the id, a name that is reused in a new outbox cannot give an old id to new data.
  Document event("id", IdOf(absl::StrCat(name, "/", sequence, "/", subject)), "type", format.entity + ".backfilled",
                 "subject", subject, "sequence", sequence, "time",
                 daybook::Timestamp::FromMillis(std::int64_t{1000} * cluster_time.raw().value.v_timestamp.timestamp));
  AddData(format, document, event);
  return event;
}

}  // namespace mongo_outbox
