#include "mongo_outbox/event.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/uuid_source.h"

namespace mongo_outbox {
namespace {

constexpr std::size_t kKeyBytesMax = 1000;
constexpr char kPlainSubjects[] = " --subjects=plain";

Value FieldOf(Value document, const std::string& path) { return path.empty() ? Value() : document[path.c_str()]; }

// Returns "" for a document without a key.
std::string SubjectIn(const EventFormat& format, Value document) {
  const std::optional<Value> key = KeyOf(format, document);
  return key ? SubjectOf(format, *key) : "";
}

absl::Time TimeIn(Value value) {
  const auto& raw = value.raw().value;
  if (value.is(BSON_TYPE_DATE_TIME)) return absl::FromUnixMillis(raw.v_datetime);
  if (value.is(BSON_TYPE_TIMESTAMP)) return absl::FromUnixSeconds(raw.v_timestamp.timestamp);
  if (value.is(BSON_TYPE_OID)) return absl::FromTimeT(bson_oid_get_time_t(&raw.v_oid));
  // From 1973 on, the magnitude tells seconds from milliseconds.
  const double number = value.is(BSON_TYPE_DOUBLE) ? raw.v_double : static_cast<double>(value.number());
  if (number >= 1e8) return absl::UnixEpoch() + (number < 1e11 ? absl::Seconds(number) : absl::Milliseconds(number));
  // Java appends the zone's name to the offset, as in "+01:00[Europe/Paris]".
  return ParseTime(value.text().substr(0, value.text().find('['))).value_or(absl::InfinitePast());
}

void AddOccurrence(Value field, Document& event) {
  if (!field.exists()) return;
  const absl::Time time = TimeIn(field);
  const auto year = absl::ToCivilYear(time, absl::UTCTimeZone()).year();
  if (year >= 1 && year <= 9999) event.Add("occurred", daybook::FromAbslTime(time));
}

// Returns the fields that identify the document, as far as they may be published.
std::string KeyJsonOf(const EventFormat& format, Value document) {
  std::vector<std::string> paths = {"_id", format.key_field, format.version_field};
  std::erase_if(paths, [&format](const std::string& path) {
    const auto covers = [&path](const std::string& allowed) { return (path + ".").starts_with(allowed + "."); };
    return path.empty() || (!format.only.empty() && std::ranges::none_of(format.only, covers));
  });
  const auto json = paths.empty() ? std::nullopt : ToJson(document, format.json, format.omit, paths);
  return json && json->size() <= 4 * kKeyBytesMax ? *json : "{}";
}

// Returns false if the event must become a dead letter.
bool AddSubject(const EventFormat& format, Value document, Document& event) {
  const std::optional<Value> key = KeyOf(format, document);
  event.Add("subject", SubjectOf(format, key.value_or(document["_id"])));
  if (!key) {
    event.Add("reason", "MISSING_KEY", "error",
              "The document's " + format.key_field +
                  " is missing, an array, or larger than 1 kB, so the subject has its _id. Correct the document, or "
                  "--key_field.");
  }
  return key.has_value();
}

const char* SuffixOf(const Write& write) {
  if (write.kind == Write::Kind::kInsert) return write.is_first ? ".created" : ".updated";
  if (write.kind == Write::Kind::kUpdate) return write.is_last ? ".updated" : ".version_updated";
  return write.is_last ? ".deleted" : ".version_deleted";
}

std::string IdOf(const std::string& name) {
  static const daybook::Uuid kNamespace = daybook::NameBasedUuid(daybook::kUuidNamespaceDns, "mongo.daybook");
  return daybook::NameBasedUuid(kNamespace, name).ToString();
}

std::string WriteName(const Write& write) {
  return std::string(write.change["_id._data"].text()) + (write.is_departure ? "/departure" : "");
}

void AddData(const EventFormat& format, Value document, Document& event, std::size_t bytes_max = kDataBytesMax) {
  const auto json = ToJson(document, format.json, format.omit, format.only);
  if (!json) {
    event.Add("reason", "INVALID_DOCUMENT", "error", "The document has text that is not UTF-8. Correct the document.");
  } else if (json->size() > bytes_max) {
    event.Add("reason", "DOCUMENT_TOO_LARGE", "error",
              absl::StrCat("The document has ", json->size(), " bytes as JSON, and the outbox stores at most ",
                           bytes_max, ". Add its large fields to --omit, and change it again."));
  } else {
    event.Add("data", *json);
  }
}

// Returns the expression {a: {b: "ROOT.a.b"}} for the path "a.b".
Document Nested(const std::vector<std::string>& paths, const std::string& root) {
  std::map<std::string, std::vector<std::string>> by_name;
  for (const std::string& path : paths) {
    const std::size_t dot = path.find('.');
    if (!path.empty()) by_name[path.substr(0, dot)].push_back(dot == path.npos ? "" : path.substr(dot + 1));
  }
  Document nested;
  for (const auto& [name, below] : by_name) {
    const std::string field = absl::StrCat(root, ".", name);
    if (std::ranges::count(below, "") > 0) {
      nested.Add(name, field);
    } else {
      nested.Add(name, Nested(below, field));
    }
  }
  return nested;
}

}  // namespace

std::string EventFormat::ToString() const {
  const auto if_set = [](const char* flag, const std::string& value) { return value.empty() ? "" : flag + value; };
  return absl::StrCat("--source=", source, " --entity=", entity, " --omit=", absl::StrJoin(omit, ","),
                      " --json=", json == JsonMode::kCanonical ? "canonical" : "relaxed",
                      if_set(" --only=", absl::StrJoin(only, ",")), if_set(" --key_field=", key_field),
                      if_set(" --version_field=", version_field), if_set(" --time_field=", time_field),
                      key_only_deletions ? " --key_only_deletions" : "",
                      subjects == SubjectStyle::kPlain ? kPlainSubjects : "");
}

SubjectStyle SubjectStyleIn(std::string_view format) {
  return format.ends_with(kPlainSubjects) ? SubjectStyle::kPlain : SubjectStyle::kJson;
}

std::optional<Value> KeyOf(const EventFormat& format, Value document) {
  if (format.key_field.empty()) return document["_id"];
  const Value key = FieldOf(document, format.key_field);
  // A query would take these as patterns or operators.
  const auto is_operator = [](const auto& field) { return field.first.starts_with('$'); };
  if (!key.exists() || key.is(BSON_TYPE_ARRAY) || key.is(BSON_TYPE_REGEX) || key.is(BSON_TYPE_UNDEFINED) ||
      std::ranges::any_of(key.fields(), is_operator) || Document("", key).get()->len > kKeyBytesMax) {
    return std::nullopt;
  }
  return key;
}

std::string SubjectOf(const EventFormat& format, Value key) {
  const bool is_json = format.subjects == SubjectStyle::kJson && format.key_field.empty();
  return format.entity + "/" + KeyText(key, is_json ? SubjectStyle::kJson : SubjectStyle::kPlain);
}

std::optional<absl::Time> ParseTime(std::string_view given) {
  std::string text = absl::AsciiStrToUpper(std::string(given));
  if (text.size() > 10 && text[10] == 'T') text[10] = ' ';
  for (const char* form : {"", " %H:%M", " %H:%M %Ez", " %H:%M:%E*S", " %H:%M:%E*S %Ez"}) {
    absl::Time time;
    if (absl::ParseTime(absl::StrCat("%E4Y-%m-%d", form), text, &time, nullptr)) return time;
  }
  return std::nullopt;
}

std::string SequenceOf(Value cluster_time) {
  return absl::StrFormat("%020d", static_cast<std::uint64_t>(cluster_time.number()));
}

Document ChangeProjection(const EventFormat& format) {
  const std::string before = "$fullDocumentBeforeChange";
  const Document has_both("$and", Document::Array(before, "$fullDocument"));
  const Document compared = Nested({format.type_field, format.time_field, format.key_field, format.version_field,
                                    format.key_field.empty() ? "" : "_id"},
                                   before);
  return Document("$project",
                  Document("operationType", 1, "clusterTime", 1, "wallTime", 1, "fullDocument", 1,
                           "fullDocumentBeforeChange", Document("$cond", Document::Array(has_both, compared, before))));
}

absl::Status AddWrites(const EventFormat& format, Value change, std::vector<Write>& writes) {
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
  if (is_insert || is_delete) {
    writes.push_back({is_insert ? Write::Kind::kInsert : Write::Kind::kDelete, change, document});
  } else if (format.key_field.empty() || SubjectIn(format, before) == SubjectIn(format, document)) {
    writes.push_back({Write::Kind::kUpdate, change, document});
  } else {
    if (KeyOf(format, before))
      writes.push_back({.kind = Write::Kind::kDelete, .change = change, .document = before, .is_departure = true});
    writes.push_back({Write::Kind::kInsert, change, document});
  }
  return absl::OkStatus();
}

Document EventOfWrite(const EventFormat& format, const Write& write) {
  const Value before = write.kind == Write::Kind::kInsert ? Value() : write.change["fullDocumentBeforeChange"];
  // A field outlives the write that set it, so only a new value describes this write.
  const std::string_view named = FieldOf(write.document, format.type_field).text();
  const bool is_named = named != FieldOf(before, format.type_field).text() ||
                        (format.type_on_every_write && write.kind == Write::Kind::kUpdate && write.is_last);
  Document event("id", IdOf(WriteName(write)), "type",
                 is_named && IsAttribute(named) ? std::string(named) : format.entity + SuffixOf(write), "sequence",
                 SequenceOf(write.change["clusterTime"]), "time", write.change["wallTime"].time());
  const Value time = FieldOf(write.document, format.time_field);
  if (time.exists() && TimeIn(time) != TimeIn(FieldOf(before, format.time_field))) AddOccurrence(time, event);
  if (!AddSubject(format, write.document, event)) return event;
  if (write.kind == Write::Kind::kDelete) {
    event.Add("key", KeyJsonOf(format, write.document));
    if (format.key_only_deletions || write.is_departure) return event;
  }
  AddData(format, write.document, event);
  return event;
}

Document EventOfCurrent(const EventFormat& format, const Write& write, std::size_t bytes_max) {
  Document event("id", IdOf(WriteName(write) + "/current"), "type", format.entity + ".version_current", "sequence",
                 SequenceOf(write.change["clusterTime"]), "time", write.change["wallTime"].time());
  if (AddSubject(format, write.document, event)) AddData(format, write.current->view(), event, bytes_max);
  return event;
}

Document EventOfBackfill(const EventFormat& format, const std::string& name, Value cluster_time, Value document,
                         std::string_view previous_subject) {
  const bool is_version = !format.key_field.empty();
  const char* suffix = ".backfilled";
  if (is_version) suffix = SubjectIn(format, document) == previous_subject ? ".updated" : ".created";
  const std::string_view named = FieldOf(document, format.type_field).text();
  const std::string sequence = SequenceOf(cluster_time);
  const Value id = document["_id"];
  // With the sequence in the id, a name that is reused in a new outbox cannot give an old id to new data.
  Document event("id", IdOf(absl::StrCat(name, "/", sequence, "/", format.entity, "/", KeyText(id))), "type",
                 IsAttribute(named) ? std::string(named) : format.entity + suffix, "sequence", sequence, "time",
                 daybook::FromAbslTime(TimeIn(cluster_time)), "backfill", name);
  const bool is_dated_by_id = is_version && format.time_field.empty() && id.is(BSON_TYPE_OID);
  AddOccurrence(is_dated_by_id ? id : FieldOf(document, format.time_field), event);
  if (AddSubject(format, document, event)) AddData(format, document, event);
  return event;
}

}  // namespace mongo_outbox
