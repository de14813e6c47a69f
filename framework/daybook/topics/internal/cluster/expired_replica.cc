#include "daybook/topics/internal/cluster/expired_replica.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/topics/internal/cluster/damaged_replicas.h"

namespace daybook::topics::internal {
namespace {

constexpr char kExpiredReplicaPrefix[] = "expired-replica-";

// Returns the next offset that the log needs, or nullopt if it is no readable replica of the journal.
std::optional<bus::Offset> NextOffsetOfLog(const store::RocksEventReader* log, const std::string& journal) {
  if (log == nullptr) return bus::Offset();  // it is missing
  const absl::StatusOr<std::optional<std::string>> value = log->FindInputPosition(cluster::kJournalInput);
  if (!value.ok()) return std::nullopt;
  if (!value->has_value()) return log->end() == Position() ? std::optional(bus::Offset()) : std::nullopt;
  const absl::StatusOr<cluster::JournalPlace> place = cluster::DecodePlace(value->value_or(""));
  if (!place.ok() || place->journal.topic != journal) return std::nullopt;
  return place->last.offset.Next();
}

// Returns which records the directory misses, or "" if it must stay as it is. `locks` keep other processes out.
absl::StatusOr<std::string> FindMissedRecords(const cluster::InstanceCopyOptions& options, const JournalPlan& plan,
                                              std::vector<std::shared_ptr<void>>& locks) {
  if (options.data_dir.empty() || app::PartitionsIn(options.data_dir) == 0) {
    return "this instance has no data, and the journal " + options.journal + " no longer has its first records";
  }
  DAYBOOK_RETURN_IF_ERROR(app::EventLogsIn(options.data_dir, plan.partitions).status());
  DAYBOOK_ASSIGN_OR_RETURN(locks, store::internal::LockLogs(options.data_dir));
  const auto stored = store::internal::StoredLogs::Open(options.data_dir);
  if (!stored.damage.ok()) return "";
  std::string finding;
  for (std::size_t i = 0; i < stored.logs.size(); ++i) {
    const std::optional<bus::Offset> next = NextOffsetOfLog(stored.logs[i].reader.get(), options.journal);
    if (!next || *next > plan.ranges[i].end) return "";
    if (*next >= plan.ranges[i].begin) continue;
    finding = absl::StrCat(options.data_dir, " is too old: it needs partition ", i, " of the journal ", options.journal,
                           " from offset ", next->value(), ", but the records before offset ",
                           plan.ranges[i].begin.value(), " have expired");
  }
  return finding;
}

// Returns none if the directory belongs to another journal, which the engine reports.
std::vector<std::size_t> FindExpiredPartitions(const std::string& data_dir, const std::string& journal,
                                               const JournalPlan& plan) {
  const auto stored = store::internal::StoredLogs::Open(data_dir);
  std::vector<std::size_t> expired;
  for (std::size_t i = 0; i < stored.logs.size(); ++i) {
    if (stored.logs[i].reader == nullptr) continue;
    const std::optional<bus::Offset> next = NextOffsetOfLog(stored.logs[i].reader.get(), journal);
    if (!next || *next > plan.ranges[i].end) return {};
    if (*next < plan.ranges[i].begin) expired.push_back(i);
  }
  return expired;
}

std::string NewExpiredReplicaFolder(const std::string& data_dir) {
  for (int number = 1;; ++number) {
    std::string path = absl::StrCat(data_dir, "/", kExpiredReplicaPrefix, number);
    if (std::error_code error; !std::filesystem::exists(path, error)) return path;
  }
}

}  // namespace

bool HasExpiredRecords(const JournalPlan& plan) {
  return std::any_of(plan.ranges.begin(), plan.ranges.end(),
                     [](const bus::OffsetRange& range) { return range.begin > bus::Offset(); });
}

absl::Status RefillExpiredReplica(cluster::InstanceCopyOptions options, const JournalPlan& plan, bus::Bus& bus) {
  std::vector<std::shared_ptr<void>> locks;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string finding, FindMissedRecords(options, plan, locks));
  if (finding.empty()) return absl::OkStatus();
  absl::Status copied = absl::FailedPreconditionError("a copy needs --data_dir");
  if (!options.data_dir.empty()) {
    options.journal_expires = true;
    options.verify = VerifyInstanceCopy;
    options.old_data_to = NewExpiredReplicaFolder(options.data_dir);
    copied = cluster::CopyFromInstance(options, bus);
  }
  if (!copied.ok()) {
    return cluster::internal::ReplicaExpired(
        absl::StrCat(finding, ". No other instance sent its data (", copied.message(),
                     "). Start an instance with a recent replica, and then this one. Or restore a backup that is "
                     "younger than the journal's retention into a new --data_dir"));
  }
  if (std::error_code error; std::filesystem::exists(options.old_data_to, error)) {
    Log(LogLevel::kWarning, "an expired replica was replaced. Delete its folder once the cluster is healthy",
        {{"folder", options.old_data_to}, {"reason", finding}});
  }
  return absl::OkStatus();
}

absl::Status SetExpiredPartitionsAside(const std::string& data_dir, const std::string& journal,
                                       const JournalPlan& plan) {
  if (!HasExpiredRecords(plan) || data_dir.empty() || app::PartitionsIn(data_dir) == 0) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> folders, app::EventLogsIn(data_dir, plan.partitions));
  DAYBOOK_ASSIGN_OR_RETURN(const auto locks, store::internal::LockLogs(data_dir));
  const std::filesystem::path aside = NewExpiredReplicaFolder(data_dir);
  for (const std::size_t partition : FindExpiredPartitions(data_dir, journal, plan)) {
    const std::filesystem::path to = aside / folders[partition];
    std::error_code error;
    store::internal::CreatePrivateFolders(to.parent_path(), error);
    if (!error) std::filesystem::rename(std::filesystem::path(data_dir) / folders[partition], to, error);
    if (error) return absl::UnavailableError(absl::StrCat(to.string(), " cannot be created: ", error.message()));
    Log(LogLevel::kWarning, "an expired replica was moved aside. Delete its folder once the cluster is healthy",
        {{"folder", aside.string()}, {"partition", static_cast<std::int64_t>(partition)}});
  }
  return absl::OkStatus();
}

void AddExpiredReplicaCopies(const std::string& data_dir, DataCopies& copies) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
    if (!entry.path().filename().string().starts_with(kExpiredReplicaPrefix)) continue;
    const auto lifetime = [path = entry.path()]() -> std::optional<absl::Duration> {
      std::error_code unknown;
      return std::filesystem::exists(path, unknown) || unknown ? absl::InfiniteDuration() : absl::ZeroDuration();
    };
    copies.push_back({"expired replica " + entry.path().string(), lifetime, "Delete the folder."});
  }
}

}  // namespace daybook::topics::internal
