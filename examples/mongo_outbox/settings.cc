#include "mongo_outbox/settings.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "daybook/app/admin_protection.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/topics/client.h"

DAYBOOK_FLAG(std::string, uri, "MongoDB", "", "the connection string of the replica set");
DAYBOOK_FLAG(std::string, password_file, "MongoDB", "", "a file with the password of the user in --uri");
DAYBOOK_FLAG(std::string, collection, "MongoDB", "", "the collection to watch, as DATABASE.COLLECTION");
DAYBOOK_FLAG(std::string, outbox_database, "MongoDB", "daybook_outbox", "the database that holds the outbox");
DAYBOOK_FLAG(std::string, keep, "MongoDB", "168h", "how long sent events can be republished, such as 72h");
DAYBOOK_FLAG(bool, wait_for_backfill, "MongoDB", false,
             "after lost history, stay ready and wait instead of exiting; for a sidecar in its service's pod");
DAYBOOK_FLAG(std::string, entity, "Events", "", "the prefix of types and subjects, such as quote");
DAYBOOK_FLAG(std::string, source, "Events", "", "the CloudEvents source; empty = /mongodb/DATABASE/COLLECTION");
DAYBOOK_FLAG(std::string, type_field, "Events", "", "a field whose new value becomes the event's type");
DAYBOOK_FLAG(bool, type_on_every_write, "Events", false,
             "use --type_field even if it is unchanged; for a service that sets it in every write");
DAYBOOK_FLAG(std::string, time_field, "Events", "", "a field whose new value becomes the event's time");
DAYBOOK_FLAG(std::string, key_field, "Events", "",
             "the entity's key, such as policyId, if each version is a new document; it needs an index");
DAYBOOK_FLAG(std::string, version_field, "Events", "",
             "with --key_field: the field that orders the versions; empty = --time_field, or else _id");
DAYBOOK_HIDING_LIST(omit, "Events", "fields to leave out, such as notes,drivers.*.score");
DAYBOOK_FLAG(std::vector<std::string>, only, "Events", {}, "the only fields to publish; empty = all");
DAYBOOK_FLAG(bool, key_only_deletions, "Events", false,
             "a deletion carries the document's key instead of its last state");
DAYBOOK_FLAG(std::string, subjects, "Events", "",
             "plain or json: the form of keys such as UUIDs; empty = as before, or plain in a new outbox");
DAYBOOK_FLAG(std::string, json, "Events", "relaxed", "relaxed, or canonical to keep the type of every number");
DAYBOOK_FLAG(bool, change_format, "Events", false,
             "accept changed event settings; instances with the previous ones stop capturing");
DAYBOOK_FLAG(bool, revert_format, "Events", false, "accept event settings that --change_format has replaced");
DAYBOOK_FLAG(std::string, topic, "Kafka", "", "the topic for the events; a backfill needs a separate one");
DAYBOOK_FLAG(int, event_bytes_max, "Kafka", 1'000'000, "a larger record becomes a dead letter");
DAYBOOK_FLAG(absl::Duration, session_timeout, "Kafka", absl::Seconds(6), "when a standby replaces a silent leader");
DAYBOOK_FLAG(std::string, admin_address, "Edges", "127.0.0.1:9096", "listen address for health, metrics and /status");
DAYBOOK_FLAG(std::string, name, "Commands", "",
             "backfill: its name, by default initial; republish: a backfill to send instead of live events");
DAYBOOK_FLAG(std::string, since, "Commands", "", "republish: the earliest event time; UTC unless it has an offset");
DAYBOOK_FLAG(std::string, reason, "Commands", "", "republish: the reason to record");

namespace mongo_outbox {
namespace {

using daybook::FlagValue;

std::string Trimmed(const absl::Flag<std::string>& flag) {
  return std::string(absl::StripAsciiWhitespace(FlagValue(flag)));
}

absl::Status Require(bool holds, const char* message) {
  return holds ? absl::OkStatus() : absl::InvalidArgumentError(message);
}

bool IsNameCharacter(char c) { return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-'; }

bool IsName(const std::string& text) {
  return !text.empty() && text.size() <= 200 && std::all_of(text.begin(), text.end(), IsNameCharacter);
}

// Refuses array indexes, partial wildcards and mistyped lists, which would match nothing.
bool IsPattern(const std::string& path) {
  const std::vector<std::string> names = absl::StrSplit(path, '.');
  return std::none_of(names.begin(), names.end(), [](const std::string& name) {
    return name.find_first_not_of("0123456789") == name.npos || name[0] == '$' ||
           (name != "*" && name.find_first_of("*[\"';") != name.npos);
  });
}

absl::StatusOr<std::string> ReadField(const std::string& name, const absl::Flag<std::string>& flag) {
  std::string path = Trimmed(flag);
  if (path.empty() || (IsPattern(path) && path.find_first_of("*,") == path.npos)) return path;
  return absl::InvalidArgumentError(name + " must be one field, such as meta.name");
}

absl::StatusOr<std::vector<std::string>> ReadFields(const std::string& name, std::vector<std::string> paths) {
  std::erase(paths, "");
  std::sort(paths.begin(), paths.end());
  for (const std::string& path : paths) {
    if (!IsPattern(path)) {
      return absl::InvalidArgumentError(
          name +
          " must list fields, such as notes,drivers.*.score, without quotes or indexes. A * stands for a whole name");
    }
    if (path.find(' ') == path.npos) continue;
    daybook::Log(daybook::LogLevel::kWarning,
                 "a field in " + name + " has a space: separate several fields with commas", {{"field", path}});
  }
  return paths;
}

std::string PercentEncoded(const std::string& text) {
  std::string encoded;
  for (const char c : text) encoded += IsNameCharacter(c) ? std::string(1, c) : absl::StrFormat("%%%02X", c & 0xff);
  return encoded;
}

absl::StatusOr<EventFormat> ReadFormat(const Collection& collection) {
  const std::string json = absl::AsciiStrToLower(Trimmed(FLAGS_json));
  const std::string subjects = absl::AsciiStrToLower(Trimmed(FLAGS_subjects));
  EventFormat format{.source = Trimmed(FLAGS_source),
                     .entity = Trimmed(FLAGS_entity),
                     .json = json == "canonical" ? JsonMode::kCanonical : JsonMode::kRelaxed,
                     .type_on_every_write = FlagValue(FLAGS_type_on_every_write),
                     .key_only_deletions = FlagValue(FLAGS_key_only_deletions)};
  if (!subjects.empty()) format.subjects = subjects == "json" ? SubjectStyle::kJson : SubjectStyle::kPlain;
  if (format.source.empty())
    format.source = "/mongodb/" + PercentEncoded(collection.database) + "/" + PercentEncoded(collection.name);
  DAYBOOK_ASSIGN_OR_RETURN(format.type_field, ReadField("--type_field", FLAGS_type_field));
  DAYBOOK_ASSIGN_OR_RETURN(format.time_field, ReadField("--time_field", FLAGS_time_field));
  DAYBOOK_ASSIGN_OR_RETURN(format.key_field, ReadField("--key_field", FLAGS_key_field));
  DAYBOOK_ASSIGN_OR_RETURN(format.version_field, ReadField("--version_field", FLAGS_version_field));
  DAYBOOK_ASSIGN_OR_RETURN(format.omit, ReadFields("--omit", FlagValue(FLAGS_omit)));
  DAYBOOK_ASSIGN_OR_RETURN(format.only, ReadFields("--only", FlagValue(FLAGS_only)));
  if (format.key_field == "_id") format.key_field.clear();
  absl::Status valid = Require(json == "canonical" || json == "relaxed", "--json must be relaxed or canonical");
  valid.Update(Require(IsName(format.entity), "--entity must be 1 to 200 letters, digits or ._-, such as quote"));
  valid.Update(Require(
      format.source.size() <= 1000 && std::all_of(format.source.begin(), format.source.end(), absl::ascii_isgraph),
      "--source must be a URI reference of at most 1,000 characters"));
  valid.Update(
      Require(subjects.empty() || subjects == "plain" || subjects == "json", "--subjects must be plain or json"));
  valid.Update(Require(format.version_field.empty() || !format.key_field.empty(), "--version_field needs --key_field"));
  valid.Update(
      Require(!format.type_on_every_write || !format.type_field.empty(), "--type_on_every_write needs --type_field"));
  if (!valid.ok()) return valid;
  return format;
}

absl::StatusOr<absl::Duration> ReadKeep() {
  const std::string text = Trimmed(FLAGS_keep);
  const bool may_mean_months = text.ends_with('m') && text.find('h') == std::string::npos;
  if (absl::Duration keep; !may_mean_months && absl::ParseDuration(text, &keep)) return keep;
  return absl::InvalidArgumentError(
      "--keep must be in hours or seconds, such as 72h. The unit m could mean months or minutes");
}

absl::StatusOr<daybook::Timestamp> ReadSince() {
  if (const auto time = ParseTime(Trimmed(FLAGS_since))) return daybook::FromAbslTime(*time);
  return absl::InvalidArgumentError("--since must be a date or a time, such as 2026-03-01 or 2026-03-01T09:30:00Z");
}

}  // namespace

absl::StatusOr<Settings> ReadSettings(Command command) {
  const std::pair<std::string, std::string> names = absl::StrSplit(Trimmed(FLAGS_collection), absl::MaxSplits('.', 1));
  DAYBOOK_ASSIGN_OR_RETURN(const absl::Duration keep, ReadKeep());
  Settings s{.collection = {names.first, names.second},
             .outbox = {Trimmed(FLAGS_outbox_database), Trimmed(FLAGS_collection)},
             .change_format = FlagValue(FLAGS_change_format),
             .revert_format = FlagValue(FLAGS_revert_format),
             .wait_for_backfill = FlagValue(FLAGS_wait_for_backfill),
             .keep = keep,
             .topic = Trimmed(FLAGS_topic),
             .event_bytes_max = FlagValue(FLAGS_event_bytes_max),
             .session_timeout = FlagValue(FLAGS_session_timeout),
             .edges = {.admin_address = FlagValue(FLAGS_admin_address)},
             .name = Trimmed(FLAGS_name),
             .reason = Trimmed(FLAGS_reason)};
  DAYBOOK_RETURN_IF_ERROR(daybook::app::ReadAdminSettings(s.edges));
  std::string password;
  if (const std::string file = FlagValue(FLAGS_password_file); !file.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(password, daybook::ReadSecretFile(file));
  }
  const bool sorts_collection = command == Command::kBackfill && !Trimmed(FLAGS_key_field).empty();
  DAYBOOK_ASSIGN_OR_RETURN(
      s.uri, ParseUri(Trimmed(FLAGS_uri), password, sorts_collection ? absl::Hours(6) : absl::Minutes(1)));
  absl::Status valid =
      Require(!names.first.empty() && !names.second.empty(), "--collection must be DATABASE.COLLECTION");
  valid.Update(Require(IsName(s.outbox.database) && s.outbox.database != names.first,
                       "--outbox_database must name a database other than the collection's"));
  valid.Update(Require(s.name.empty() || IsName(s.name), "--name must be 1 to 200 letters, digits or ._-"));
  valid.Update(Require(s.name.empty() || command != Command::kServe, "--name needs the command backfill or republish"));
  if (command == Command::kRepublish) {
    DAYBOOK_ASSIGN_OR_RETURN(s.since, ReadSince());
    if (!Trimmed(FLAGS_entity).empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(s.format, ReadFormat(s.collection));
    }
    valid.Update(Require(!s.reason.empty(), "--reason must say why the events are republished"));
  } else {
    DAYBOOK_ASSIGN_OR_RETURN(s.format, ReadFormat(s.collection));
    DAYBOOK_ASSIGN_OR_RETURN(s.kafka, daybook::topics::ReadKafkaSettings(kProgram));
    s.kafka.properties["producer.message.max.bytes"] = absl::StrCat(s.event_bytes_max);
    s.kafka.properties.try_emplace("producer.linger.ms", "50");  // larger requests; a commit does not wait for it
    valid.Update(Require(Trimmed(FLAGS_since).empty(), "--since needs the command republish"));
    valid.Update(Require(!s.kafka.brokers.empty(), "--kafka_brokers must list the brokers"));
    valid.Update(Require(IsName(s.topic), "--topic must be 1 to 200 letters, digits or ._-"));
    valid.Update(Require(s.event_bytes_max >= 10'000 && s.event_bytes_max <= kDataBytesMax,
                         "--event_bytes_max must be between 10000 and 12000000"));
    valid.Update(Require(s.keep >= absl::Seconds(1), "--keep must be at least 1s"));
    valid.Update(Require(s.session_timeout >= absl::Seconds(1) && s.session_timeout <= absl::Minutes(1),
                         "--session_timeout must be between 1s and 1m"));
  }
  if (!valid.ok()) return valid;
  return s;
}

}  // namespace mongo_outbox
