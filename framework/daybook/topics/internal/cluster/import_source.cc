#include "daybook/topics/internal/cluster/import_source.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/app/app.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/host/internal/plan_upgrade.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/topics/internal/cluster/idle_processes.h"

namespace daybook::topics::internal {
namespace {

using app::internal::AggregatePart;

// Each line has a stream, whose key may contain blanks, and a partition.
absl::StatusOr<std::map<std::string, std::size_t>> ReadKeptBranches(const std::string& path) {
  std::map<std::string, std::size_t> kept;
  if (path.empty()) return kept;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string text, daybook::internal::ReadTextFile(path));
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string_view line = daybook::internal::StripBlanks(lines[i]);
    if (line.empty() || line.starts_with('#')) continue;
    const std::string_view head = line.substr(0, line.find_last_not_of("0123456789") + 1);
    const std::string_view name = daybook::internal::StripBlanks(head);
    const std::string stream(daybook::internal::Unquote(name).value_or(name));
    std::size_t partition = 0;
    if (name.size() == head.size() || !absl::SimpleAtoi(ToAbsl(line.substr(head.size())), &partition)) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, ", line ", i + 1, ": write a stream and a partition, as in: item/7 2"));
    }
    if (kept.try_emplace(stream, partition).first->second == partition) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(path, ", line ", i + 1, ": ", stream, " has two partitions. Keep one line"));
  }
  return kept;
}

const AggregatePart* AggregateOf(const App& app, std::string_view stream) {
  const auto found = std::ranges::find(app::internal::PartsOf(app).aggregates, stream.substr(0, stream.find('/')),
                                       &AggregatePart::category);
  return found == app::internal::PartsOf(app).aggregates.end() ? nullptr : &*found;
}

// A decision chooses a pinned aggregate by its own partition, so after a split it chooses another.
bool IsPinned(const App& app, std::string_view stream) {
  const AggregatePart* const aggregate = AggregateOf(app, stream);
  if (aggregate == nullptr || aggregate->placement.key_of == nullptr) return false;
  std::string value;
  const auto place = [&] { value = aggregate->placement.key_of(stream.substr(stream.find('/') + 1)); };
  return runtime::internal::GuardUserCode("PlacementOf", place).ok() &&
         value.starts_with(daybook::internal::kPinnedPrefix);
}

// Returns whether the program would still send such a part, and then fail with ACROSS_PARTITIONS.
bool AreSeparated(const App& app, const std::string& part, std::string_view lead,
                  const std::vector<std::string>& accepted) {
  const AggregatePart* const of_part = AggregateOf(app, part);
  const AggregatePart* const of_lead = AggregateOf(app, lead);
  if (of_part == nullptr || of_lead == nullptr || !of_part->is_used_by_others || IsPinned(app, part)) return false;
  if (std::ranges::count(accepted, of_part->category + ".PlacementOf") > 0) return false;
  const auto value_of = [](const AggregatePart& aggregate, std::string_view stream) {
    const std::string_view key = stream.substr(stream.find('/') + 1);
    return aggregate.placement.key_of == nullptr ? std::string(key) : aggregate.placement.key_of(key);
  };
  bool differ = false;
  const auto compare = [&] { differ = value_of(*of_part, part) != value_of(*of_lead, lead); };
  return runtime::internal::GuardUserCode("PlacementOf", compare).ok() && differ;  // the import reports an exception
}

absl::Status CheckAtomicCommands(const App& app, const store::RocksEventReader& log,
                                 const std::vector<std::string>& accepted) {
  absl::Status refusal;
  std::map<CommandId, std::vector<std::string>> parts;  // by their lead, which follows them
  DAYBOOK_RETURN_IF_ERROR(store::internal::ForEachEvent(*log.ReadAll(Position(1)), [&](const store::EventView& event) {
    const EventMetadata metadata = codec::DecodeEnvelope(event.envelope).value_or(EventMetadata());
    if (const std::optional<CommandId> lead = codec::LeadCommandOf(metadata)) {
      parts[*lead].emplace_back(event.stream);
      return true;
    }
    for (const std::string& part : parts[metadata.command_id]) {
      if (!AreSeparated(app, part, event.stream, accepted)) continue;
      refusal =
          WithReason(absl::FailedPreconditionError(absl::StrCat(
                         "an atomic command has changed both ", ToAbsl(event.stream), " and ", part,
                         ". With several partitions, such commands would fail. Use one partition "
                         "(--cluster_partitions=1), or give both the "
                         "same PlacementOf value. If the service no longer sends them, pass --accept_schema_changes=",
                         part.substr(0, part.find('/')), ".PlacementOf")),
                     "ACROSS_PARTITIONS");
    }
    parts.clear();
    return refusal.ok();
  }));
  return refusal;
}

}  // namespace

absl::Status ImportSource::PassOnRequirements(store::EventStore& log) const {
  return app::internal::RequireRegister(erasure_register, log);
}

absl::Status MarkUnfinished(const std::string& data_dir, const char* mark) {
  const std::filesystem::path folder = std::filesystem::path(data_dir) / mark;
  std::error_code error;
  if (std::filesystem::exists(folder, error)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(data_dir));  // one of the other kind
  if (store::internal::DataLayout::Read(data_dir).has_log) return absl::OkStatus();
  store::internal::CreatePrivateFolders(folder, error);
  if (error) return absl::UnavailableError(absl::StrCat(folder.string(), ": ", error.message(), ". Check --data_dir"));
  return SyncDataDirectory(data_dir);
}

absl::Status SyncDataDirectory(const std::string& data_dir) {
  if (daybook::internal::WriteAndSync(data_dir, O_RDONLY | O_DIRECTORY, "")) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(data_dir, ": ", std::generic_category().message(errno), ". Check --data_dir"));
}

std::string UnplacedPartOf(const App& app) {
  for (const AggregatePart& aggregate : app::internal::PartsOf(app).aggregates) {
    if (aggregate.is_used_by_others && aggregate.placement.key_of == nullptr) return aggregate.category;
  }
  return "";
}

absl::StatusOr<ImportSource> ImportSource::Open(const std::string& from, UncutReplicas uncut) {
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsRestored(from));
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(from));
  if (!store::internal::DataLayout::Read(from).has_log) {
    return absl::NotFoundError(
        absl::StrCat(from, " holds no log. Name the data directory of a stopped service, or one backup"));
  }
  ImportSource logs;
  std::error_code error;
  const bool is_backup = std::filesystem::exists(std::filesystem::path(from) / store::internal::kBackupList, error);
  if (!is_backup) {  // a lock would add a file to it
    auto locks = store::internal::LockLogs(from);
    if (!locks.ok()) return Annotate(locks.status(), "stop the service that uses the directory first");
    logs.locks = *std::move(locks);
  }
  logs.stored = store::internal::StoredLogs::Open(from);
  DAYBOOK_RETURN_IF_ERROR(logs.stored.damage);
  for (const auto& log : logs.stored.logs) {
    logs.readers.push_back(log.reader.get());
    if (log.reader != nullptr) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(from, " lacks ", log.folder, ". Copy that folder from the instance that is furthest ahead in it"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto check, CheckDirectory(logs.stored, &projection::internal::ReadModelMarks));
  if (!check.conflicts.empty() && !check.is_replica) {  // after a lost journal, a replica may be the best copy
    const std::string text = absl::StrCat(from, ": ", absl::StrJoin(check.conflicts, "; "), ". ", check.advice);
    return WithReason(absl::FailedPreconditionError(text), "HISTORY_CONFLICT");
  }
  DAYBOOK_RETURN_IF_ERROR(CheckHasCut(logs.stored, uncut));
  // Nothing proves that no other copy was further ahead than a backup or a replica.
  logs.fork = {.is_needed = check.fork.is_needed || is_backup || check.is_replica, .parent = check.fork.parent};
  return logs;
}

absl::StatusOr<cluster::ImportOptions> ImportSource::Prepare(const App& app, const app::Settings& settings,
                                                             std::size_t partitions) {
  cluster::ImportOptions options;
  DAYBOOK_ASSIGN_OR_RETURN(options.kept_branches, ReadKeptBranches(settings.keep_branches));
  DAYBOOK_ASSIGN_OR_RETURN(
      erasure_register,
      app::internal::CheckBeforeImport(app::internal::PartsOf(app), stored.directory, settings.accept_schema_changes));
  if (partitions > 1 &&
      std::ranges::any_of(app::internal::PartsOf(app).aggregates, &AggregatePart::is_used_by_others)) {
    for (const auto* const log : readers)
      DAYBOOK_RETURN_IF_ERROR(CheckAtomicCommands(app, *log, settings.accept_schema_changes));
    if (const std::string unplaced = UnplacedPartOf(app); !unplaced.empty() && readers.size() == 1) {
      Log(LogLevel::kWarning,
          "atomic commands that use this aggregate will fail unless their own key equals its key, because it has no "
          "PlacementOf",
          {{"aggregate", unplaced}});
    }
  }
  options.partition_of = [&app, partitions](const StreamId& stream) { return app.PartitionOf(stream, partitions); };
  options.is_pinned = [&app](std::string_view stream) { return IsPinned(app, stream); };
  options.tagged = app.TaggedCategories();
  options.spread = app.SpreadTaggedCategories();
  options.outcome_retention = settings.outcome_retention;
  if (fork.is_needed) options.fork_after = fork.parent;
  options.idle_processes = [this, &app, &settings] {
    return IdleProcesses(app::internal::PartsOf(app), readers, settings.data_dir + "/import-check");
  };
  return options;
}

}  // namespace daybook::topics::internal
