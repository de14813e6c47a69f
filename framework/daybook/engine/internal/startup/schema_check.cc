#include "daybook/engine/internal/startup/schema_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/schemas/schema_changes.h"
#include "daybook/app/internal/schemas/schema_version.h"
#include "daybook/app/ticks.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/codec/schema_compatibility.h"
#include "google/protobuf/unknown_field_set.h"

namespace daybook::app::internal {
namespace {

using codec::internal::SchemaPool;

struct ParsedVersion {
  const v1::StoredType* Find(const v1::StoredType& like) const {
    const auto found = std::ranges::find_if(stored->types(), [&](const v1::StoredType& type) {
      return type.category() == like.category() && type.type() == like.type() &&
             std::ranges::equal(type.path(), like.path());
    });
    return found == stored->types().end() ? nullptr : &*found;
  }
  const google::protobuf::Descriptor* MessageOf(const v1::StoredType& like) const {
    const v1::StoredType* const type = Find(like);
    return type == nullptr ? nullptr : pool->Find(type->parsed_as());
  }

  const v1::SchemaVersion* stored;
  std::unique_ptr<SchemaPool> pool;
};

// A change that concerns the events of one type that one version has written.
struct Suspect {
  std::size_t version;
  const v1::StoredType* type;
  const google::protobuf::Descriptor* written;  // null if that version did not parse them
  SchemaChange change;
};

// The last of `versions` is the program's.
std::vector<SchemaChange> ChangesOf(const v1::StoredType& type, const std::vector<ParsedVersion>& versions,
                                    std::size_t writer) {
  const v1::StoredType* const previous = versions[versions.size() - 2].Find(type);
  const v1::StoredType* const now = versions.back().Find(type);
  if (now == nullptr) {
    if (previous == nullptr || !type.path().empty()) return {};  // a process manager may be removed
    if (type.type() == codec::TypeName<v1::ScheduleStarted>() || type.type() == codec::TypeName<v1::TimePassed>()) {
      return {
          {type.type(), "can no longer be read. Replace the last App::Every with App::Add<daybook::Ticks>()", true}};
    }
    const std::string owner = type.category().empty() ? "its aggregate" : "the aggregate " + type.category();
    return {{type.type(), absl::StrCat("can no longer be read. Keep it in ", owner, ", or add an upcaster"), true}};
  }
  if (now->current_types().empty() && previous != nullptr && previous->has_tags()) {
    return {{type.type(),
             "is dropped, which would remove its tags and free their values. Upcast it to an event with these tags",
             true}};
  }
  std::vector<const google::protobuf::Descriptor*> earlier;
  for (std::size_t i = writer; i + 1 < versions.size(); ++i) {
    if (const auto* const message = versions[i].MessageOf(type)) earlier.push_back(message);
  }
  const auto* const reader = versions.back().MessageOf(type);
  if (reader == nullptr || versions[writer].MessageOf(type) == nullptr) return {};
  return FindSchemaChanges(earlier, *reader);
}

// Replaces a serialized message with one of its length-delimited fields. Returns false if it has none.
bool Descend(std::string& data, int number) {
  google::protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromString(data)) return false;
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() != number || field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    data = field.length_delimited();
    return true;
  }
  return false;
}

bool Shows(const store::EventView& event, const Suspect& suspect) {
  const v1::StoredType& type = *suspect.type;
  if (event.type != type.type()) return false;
  if (!type.category().empty() && event.stream.substr(0, event.stream.find('/')) != type.category()) return false;
  if (suspect.written == nullptr) return true;
  std::string data(event.data);
  return std::ranges::all_of(type.path(), [&](int number) { return Descend(data, number); }) &&
         IsAffected(suspect.change, *suspect.written, data);
}

// Describes the first event that `version` has written and that one of the suspects concerns; "" if there is none.
absl::StatusOr<std::string> FindAffectedEvent(const std::vector<ParsedVersion>& versions, std::size_t version,
                                              std::vector<Suspect> suspects, const SchemaCheck& check) {
  std::erase_if(suspects, [&](const Suspect& suspect) { return suspect.version != version; });
  for (int log = 0; log < std::ssize(check.logs) && !suspects.empty(); ++log) {
    const auto start_of = [log](const ParsedVersion& one) {
      return Position(log < one.stored->log_ends_size() ? one.stored->log_ends(log) : 0);
    };
    const SchemaCheck::Log& events = check.logs[static_cast<std::size_t>(log)];
    const Position after = start_of(versions[version]);
    if (events.find_end)
      return absl::StrCat("any in partition ", log, ", which no running instance can serve for a check");
    const Position last = std::min(start_of(versions[version + 1]), events.end);
    if (last <= after) continue;
    Log(LogLevel::kInfo, "reading the log, to see whether a schema change affects stored events",
        {{"events", static_cast<std::int64_t>(last.value() - after.value())}});
    const std::unique_ptr<store::EventCursor> cursor = events.read(after.Next());
    while (true) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
      if (!more || cursor->event().position > last) break;
      const store::EventView& event = cursor->event();
      const auto shown = std::ranges::find_if(suspects, [&](const Suspect& one) { return Shows(event, one); });
      if (shown == suspects.end()) continue;
      return absl::StrCat(ToAbsl(event.stream), " revision ", event.revision.value(), " (", shown->change.name, ")");
    }
  }
  return "";
}

absl::Status SchemaRefusal(const std::vector<Suspect>& suspects, const std::string& events, const char* advice) {
  std::set<std::string> texts;
  std::set<std::string> names;
  for (const Suspect& suspect : suspects) {
    texts.insert(absl::StrCat(suspect.change.name, " ", suspect.change.text));
    names.insert(suspect.change.name);
  }
  return WithReason(absl::FailedPreconditionError(absl::StrCat("this program would misread ", events, ". ",
                                                               absl::StrJoin(texts, ". "), ". ", advice,
                                                               " --accept_schema_changes=", absl::StrJoin(names, ","))),
                    "SCHEMA_INCOMPATIBLE");
}

absl::Status CompareVersions(const std::vector<ParsedVersion>& versions, const SchemaCheck& check) {
  std::vector<Suspect> suspects;
  std::set<std::string> warnings;
  for (std::size_t i = 0; i + 1 < versions.size(); ++i) {
    for (const v1::StoredType& type : versions[i].stored->types()) {
      for (SchemaChange& change : ChangesOf(type, versions, i)) {
        const bool is_accepted = std::ranges::count(check.accepted, change.name) > 0;
        const char* const excuse = is_accepted ? " (accepted)" : change.misreads ? " (affects no stored event)" : "";
        warnings.insert(absl::StrCat(change.name, " ", change.text.substr(0, change.text.find(". ")), excuse));
        if (change.misreads && !is_accepted) suspects.push_back({i, &type, versions[i].MessageOf(type), change});
      }
    }
  }
  for (std::size_t i = 0; i + 1 < versions.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string event, FindAffectedEvent(versions, i, suspects, check));
    if (event.empty()) continue;
    return SchemaRefusal(
        suspects, "stored events, such as " + event,
        "No event was changed, so the release that last ran here still starts. If you intend this, start once with");
  }
  for (const std::string& text : warnings) Log(LogLevel::kWarning, "a stored schema has changed", {{"change", text}});
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ParsedVersion>> ParseVersions(const v1::StoredSchemas& stored) {
  std::vector<ParsedVersion> versions;
  for (const v1::SchemaVersion& version : stored.versions()) {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<SchemaPool> pool, SchemaPool::Parse(version.schemas()));
    versions.push_back({&version, std::move(pool)});
  }
  return versions;
}

std::string SchemasPathOf(const std::string& data_dir) { return absl::StrCat(data_dir, "/", codec::kSchemasFile); }

v1::StoredSchemas ReadableSchemasIn(const std::string& data_dir) {
  if (data_dir.empty()) return {};
  return codec::internal::ReadStoredSchemas(SchemasPathOf(data_dir)).value_or(v1::StoredSchemas());
}

bool ListsAllEvents(const std::vector<AggregatePart>& aggregates) {
  return std::ranges::none_of(aggregates, [](const AggregatePart& aggregate) { return aggregate.events.empty(); });
}

absl::Status AcceptUnchecked(const std::vector<std::string>& accepted, const std::string& why) {
  if (std::ranges::count(accepted, "unchecked") > 0) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(
                        absl::StrCat("this program cannot be compared with the schemas of the events, because ", why,
                                     ". If it is the release that wrote them, start once with "
                                     "--accept_schema_changes=unchecked")),
                    "SCHEMA_INCOMPATIBLE");
}

absl::StatusOr<std::optional<v1::StoredSchemas>> ReplaceUnreadable(const SchemaCheck& check, const absl::Status& why,
                                                                   v1::StoredSchemas replacement) {
  DAYBOOK_RETURN_IF_ERROR(AcceptUnchecked(check.accepted, absl::StrCat(codec::kSchemasFile, " cannot be read (",
                                                                       why.message(), "). Restore it from a backup")));
  return std::optional(std::move(replacement));
}

// A log that cannot be reached keeps its find_end, and the new version is taken to begin with the previous one.
SchemaCheck WithEnds(SchemaCheck check, const v1::SchemaVersion& previous) {
  for (int i = 0; i < std::ssize(check.logs); ++i) {
    SchemaCheck::Log& log = check.logs[static_cast<std::size_t>(i)];
    if (!log.find_end) continue;
    const absl::StatusOr<Position> end = log.find_end();
    log.end = end.value_or(Position(i < previous.log_ends_size() ? previous.log_ends(i) : 0));
    if (end.ok()) log.find_end = nullptr;
  }
  return check;
}

// Returns the file with the program's version; nullopt if it needs no change.
absl::StatusOr<std::optional<v1::StoredSchemas>> WithCheckedVersion(const std::vector<AggregatePart>& aggregates,
                                                                    const SchemaCheck& check) {
  if (check.data_dir.empty() || !ListsAllEvents(aggregates)) return std::nullopt;
  absl::StatusOr<v1::StoredSchemas> stored = codec::internal::ReadStoredSchemas(SchemasPathOf(check.data_dir));
  const v1::SchemaVersion program = SchemaVersionOf(aggregates);
  if (stored.ok() && !stored->versions().empty()) {
    v1::SchemaVersion last = *stored->versions().rbegin();
    last.clear_log_ends();
    if (last.SerializeAsString() == program.SerializeAsString()) return std::nullopt;
  } else if (stored.ok() && !stored->files().empty()) {
    *stored->add_versions() = SchemaVersionOfFiles(*stored, program);
  }
  v1::StoredSchemas first;  // its version stands for everything before it
  *first.add_versions() = program;
  if (!stored.ok()) return ReplaceUnreadable(check, stored.status(), std::move(first));
  if (stored->versions().empty()) return first;
  v1::SchemaVersion& added = *stored->add_versions() = program;
  const SchemaCheck resolved = WithEnds(check, stored->versions(stored->versions_size() - 2));
  for (const SchemaCheck::Log& log : resolved.logs) added.add_log_ends(log.end.value());
  const absl::StatusOr<std::vector<ParsedVersion>> versions = ParseVersions(*stored);
  if (!versions.ok()) return ReplaceUnreadable(check, versions.status(), std::move(first));
  DAYBOOK_RETURN_IF_ERROR(CompareVersions(*versions, resolved));
  return *std::move(stored);
}

}  // namespace

absl::Status CheckSchemas(const std::vector<AggregatePart>& aggregates, const SchemaCheck& check) {
  return WithCheckedVersion(aggregates, check).status();
}

absl::Status CheckAndRecordSchemas(const std::vector<AggregatePart>& aggregates, const SchemaCheck& check) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<v1::StoredSchemas> changed, WithCheckedVersion(aggregates, check));
  if (changed) {
    return Annotate(codec::internal::WriteStoredSchemas(SchemasPathOf(check.data_dir), *changed),
                    "the schemas cannot be stored; check the disk and the folder's rights");
  }
  if (!check.accepted.empty()) {
    Log(LogLevel::kWarning, "remove --accept_schema_changes after this start, because it would hide a later change");
  }
  return absl::OkStatus();
}

SchemaHistory SchemaHistoryOf(const std::vector<AggregatePart>& aggregates, const std::string& data_dir) {
  if (!ListsAllEvents(aggregates)) return {};
  SchemaHistory history;
  v1::StoredSchemas stored = ReadableSchemasIn(data_dir);
  for (v1::SchemaVersion& version : *stored.mutable_versions()) {
    version.clear_log_ends();
    history.push_back(version.SerializeAsString());
  }
  std::string program = SchemaVersionOf(aggregates).SerializeAsString();
  if (history.empty() || history.back() != program) history.push_back(std::move(program));
  return history;
}

bool HasStoredSchemas(const std::string& data_dir) { return ReadableSchemasIn(data_dir).ByteSizeLong() > 0; }

bool HasRunOn(const std::vector<AggregatePart>& aggregates, const std::string& data_dir) {
  if (!ListsAllEvents(aggregates)) return false;
  const std::string program = SchemaVersionOf(aggregates).SerializeAsString();
  v1::StoredSchemas stored = ReadableSchemasIn(data_dir);
  for (v1::SchemaVersion& version : *stored.mutable_versions()) {
    version.clear_log_ends();
    if (version.SerializeAsString() == program) return true;
  }
  return false;
}

absl::Status CheckAgainstWriters(const SchemaReader& reader, const SchemaHistory& writers, const std::string& source) {
  if (writers.empty() || !ListsAllEvents(reader.aggregates)) return absl::OkStatus();
  v1::StoredSchemas all;
  const bool are_whole =
      std::ranges::all_of(writers, [&](const std::string& one) { return all.add_versions()->ParseFromString(one); });
  *all.add_versions() = SchemaVersionOf(reader.aggregates);
  const absl::StatusOr<std::vector<ParsedVersion>> versions = ParseVersions(all);
  if (!are_whole || !versions.ok()) {
    return AcceptUnchecked(reader.accepted, "those in " + source + " are damaged");
  }
  std::vector<Suspect> suspects;
  for (std::size_t i = 0; i < writers.size(); ++i) {
    for (const v1::StoredType& type : (*versions)[i].stored->types()) {
      if (reader.reads == SchemaReader::Reads::kOwnTypes && versions->back().MessageOf(type) == nullptr) continue;
      for (const SchemaChange& change : ChangesOf(type, *versions, i)) {
        if (!change.misreads || std::ranges::count(reader.accepted, change.name) > 0) continue;
        suspects.push_back({i, &type, nullptr, change});
      }
    }
  }
  if (suspects.empty()) return absl::OkStatus();
  return SchemaRefusal(
      suspects, "the events that " + source + " describes",
      "Correct the schema, or run the release that writes these events. If you intend this, start with");
}

}  // namespace daybook::app::internal
