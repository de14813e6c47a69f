#include "daybook/topics/internal/cluster/damaged_replicas.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/copier.h"
#include "daybook/cluster/internal/replica_source.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/internal/rocks_verification.h"

namespace daybook::topics::internal {
namespace {

constexpr const char* kReplacedFile = "/replica-replaced";

absl::Status FirstFault(void (*verify)(const std::string&, store::Verification&), const std::string& folder) {
  absl::Status first;
  store::Verification verification;
  verification.on_fault = [&first](const store::StoreFault& fault) { first.Update(absl::DataLossError(fault.text)); };
  verify(folder, verification);
  return first;
}

// Other data must never be replaced, however damaged it is.
bool BelongsToCluster(const std::string& data_dir, const cluster::InstanceOptions& options) {
  const auto stored = store::internal::StoredLogs::Open(data_dir);
  if (stored.has_data()) return stored.journal == options.journal && !stored.has_left_cluster;
  std::error_code error;
  return std::filesystem::exists(options.admission_file, error);
}

// A replacement can hold values that this instance has swept, even those of another partition's erasures.
absl::Status RequestNewSweep(const std::vector<std::string>& folders, const ReplicaFoldersOptions& directory,
                             const cluster::InstanceOptions& options) {
  for (PartitionId id; id.value() < folders.size(); id = id.Next()) {
    if (!store::internal::HasStore(folders[id.value()])) continue;
    const auto log = options.folders.open_in(id, folders[id.value()]);
    const absl::Status noted = log.ok() ? erasure::internal::DistrustSweeps(**log) : log.status();
    if (!absl::IsDataLoss(noted)) DAYBOOK_RETURN_IF_ERROR(noted);  // its own replacement will repeat this
  }
  return store::internal::MarkPartial(directory.data_dir, options.journal, directory.partitions);
}

}  // namespace

absl::Status NoteReplacementIn(const std::string& data_dir) {
  const absl::Duration now = absl::Microseconds(Clock::System().Now().micros());
  return daybook::internal::ReplaceFile(data_dir + kReplacedFile, absl::StrCat(absl::ToInt64Seconds(now), "\n"));
}

double LastReplacementIn(const std::string& data_dir) {
  double seconds = 0;
  return absl::SimpleAtod(daybook::internal::ReadTextFile(data_dir + kReplacedFile).value_or(""), &seconds) ? seconds
                                                                                                            : 0;
}

absl::Status VerifyReplica(const std::string& folder) {
  Log(LogLevel::kInfo, "verifying a replica", {{"folder", folder}});
  return FirstFault(store::VerifyEventStore, folder);
}

absl::Status VerifyInstanceCopy(const std::string& folder) {
  for (const std::string& log : store::internal::DataLayout::Read(folder).logs)
    DAYBOOK_RETURN_IF_ERROR(VerifyReplica(absl::StrCat(folder, "/", log)));
  const std::string models = absl::StrCat(folder, "/", store::internal::kReadModelsFolder);
  if (!store::internal::HasStore(models)) return absl::OkStatus();
  const absl::Status fault = FirstFault(store::VerifyKeyValue, models);
  if (fault.ok()) return absl::OkStatus();
  Log(LogLevel::kWarning, "the copied read models are damaged, and will be rebuilt", {{"error", fault.ToString()}});
  std::error_code error;
  std::filesystem::remove_all(models, error);
  return error ? fault : absl::OkStatus();
}

absl::StatusOr<int> FetchReplacements(const ReplicaFoldersOptions& directory, const cluster::InstanceOptions& options,
                                      bus::Bus& bus) {
  using cluster::internal::ReplicaSource;
  if (directory.data_dir.empty() || !BelongsToCluster(directory.data_dir, options)) return 0;
  DAYBOOK_ASSIGN_OR_RETURN(const auto logs, app::EventLogsIn(directory.data_dir, directory.partitions));
  DAYBOOK_ASSIGN_OR_RETURN(const auto locks, store::internal::LockLogs(directory.data_dir));
  const cluster::InstanceCopyOptions search = {options.journal, directory.partitions, options.tls, directory.data_dir,
                                               options.retention != absl::InfiniteDuration()};
  DAYBOOK_ASSIGN_OR_RETURN(const auto peers, cluster::internal::FindCopySources(search, bus));
  ReplicaSource source(
      options, bus, {[&peers](PartitionId) -> const auto& { return peers; }}  // namespace daybook::topics::internal
  );
  int received = 0;
  for (PartitionId id; id.value() < logs.size(); id = id.Next()) {
    const std::string folder = absl::StrCat(directory.data_dir, "/", logs[id.value()]);
    if (std::error_code error; !std::filesystem::exists(folder, error)) continue;
    absl::Status result = VerifyReplica(folder);
    if (result.ok()) continue;
    for (int i = 0; i < ReplicaSource::kCopyFailuresMax && !result.ok(); ++i)
      result = source.Fetch(id, Position(), [] { return false; });
    DAYBOOK_RETURN_IF_ERROR(
        Annotate(result, absl::StrCat("the damaged replica of partition ", id.value(), " cannot be replaced")));
    ++received;
  }
  return received;
}

absl::Status AdoptReplacements(const ReplicaFoldersOptions& directory, const cluster::InstanceOptions& options) {
  if (directory.data_dir.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> folders,
                           app::EventLogsIn(directory.data_dir, directory.partitions));
  std::vector<PartitionId> waiting;
  for (PartitionId id; id.value() < folders.size(); id = id.Next()) {
    std::string& folder = folders[id.value()];
    folder.insert(0, directory.data_dir + "/");
    if (!store::internal::HasStore(folder + kReplacementSuffix)) continue;
    folder += kReplacementSuffix;
    waiting.push_back(id);
  }
  if (waiting.empty() || !BelongsToCluster(directory.data_dir, options)) return absl::OkStatus();
  if (options.copies == 0) DAYBOOK_RETURN_IF_ERROR(RequestNewSweep(folders, directory, options));
  DAYBOOK_ASSIGN_OR_RETURN(const auto locks, store::internal::LockLogs(directory.data_dir));
  for (const PartitionId id : waiting) DAYBOOK_RETURN_IF_ERROR(options.folders.replace(id));
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
