#include "daybook/app/internal/new_store.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/ports.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::app::internal {
namespace {

bool ListensOnLoopbackAlone(const Settings& settings) {
  const EdgeSettings& edges = settings.edges;
  const ProcessRoles& roles = settings.roles;
  const std::vector<std::string> addresses = {
      edges.http_address, edges.grpc_address, edges.admin_address, roles.ValueOf(ProcessRole::kWritesListener),
      roles.Has(ProcessRole::kCluster) ? roles.ValueOf(ProcessRole::kClusterListener) : ""};
  return std::ranges::none_of(addresses, &IsBeyondLoopback);
}

}  // namespace

bool NeedsInit(const Settings& settings) {
  if (settings.may_start_empty) return false;
  std::error_code error;
  const bool is_missing =
      std::filesystem::symlink_status(settings.data_dir, error).type() == std::filesystem::file_type::not_found;
  return settings.must_exist || !is_missing || !ListensOnLoopbackAlone(settings);
}

absl::Status InitLog(const Settings& settings) {
  DAYBOOK_RETURN_IF_ERROR(CheckIsNoBackup(settings.data_dir));
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(settings.data_dir));
  if (PartitionsIn(settings.data_dir) > 0) {
    return absl::FailedPreconditionError(settings.data_dir + " already has a log. Start the service without --init");
  }
  if (HasLog({.path = settings.data_dir}, store::internal::kReadModelsFolder)) {
    return absl::FailedPreconditionError(
        absl::StrCat(settings.data_dir, " has read models, which may be the last record of lost events. Put the ",
                     "folder events back, or give --init a new --data_dir"));
  }
  const std::vector<std::string> logs = store::internal::DataLayout::ForNew(settings.partitions).logs;
  DAYBOOK_ASSIGN_OR_RETURN(const DataDirectory directory,
                           OpenDataDirectory(settings.data_dir, logs, NewDirectory::kCreate));
  for (std::uint32_t i = 0; i < logs.size(); ++i) {
    store::RocksEventStoreOptions log;
    log.path = absl::StrCat(directory.path, "/", logs[i]);
    log.partition = PartitionId(i);
    log.outcome_retention = settings.outcome_retention;
    DAYBOOK_RETURN_IF_ERROR(store::OpenRocksEventStore(log).status());
  }
  Log(LogLevel::kInfo, "the data directory has an empty log: start the service",
      {{"data_dir", directory.path}, {"partitions", static_cast<std::int64_t>(logs.size())}});
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
