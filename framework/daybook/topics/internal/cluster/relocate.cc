#include "daybook/topics/internal/cluster/relocate.h"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/schemas/schemas.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/relocation.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/topics/internal/cluster/import_source.h"

namespace daybook::topics::internal {

absl::Status Relocate(const App& app, const app::Settings& settings, UncutReplicas uncut) {
  const std::filesystem::path directory = settings.data_dir;
  const std::filesystem::path unfinished = directory / store::internal::kRelocatingFolder;
  if (app::PartitionsIn(settings.data_dir) > 0 ||
      store::internal::HasStore(directory / store::internal::kReadModelsFolder)) {
    return absl::FailedPreconditionError("--relocate_from: " + settings.data_dir + " has data. Name a new --data_dir");
  }
  std::error_code error;
  const std::filesystem::path inside =
      std::filesystem::relative(std::filesystem::absolute(directory, error), settings.relocate_from, error);
  if (!inside.empty() && *inside.begin() != "..") {
    return absl::InvalidArgumentError("--data_dir is inside " + settings.relocate_from +
                                      ". Name a directory beside it");
  }
  DAYBOOK_RETURN_IF_ERROR(MarkUnfinished(settings.data_dir, store::internal::kRelocatingFolder));
  DAYBOOK_ASSIGN_OR_RETURN(ImportSource source, ImportSource::Open(settings.relocate_from, uncut));
  const std::size_t partitions = settings.partitions > 1 ? settings.partitions : source.readers.size();
  DAYBOOK_ASSIGN_OR_RETURN(const cluster::ImportOptions options, source.Prepare(app, settings, partitions));
  const auto failure = [&] {
    return absl::UnavailableError(absl::StrCat(unfinished.string(), ": ", error.message(), ". Check --data_dir"));
  };
  std::vector<std::unique_ptr<store::EventStore>> opened;
  const auto open_stores = [&]() -> absl::StatusOr<std::vector<store::EventStore*>> {
    const std::vector<std::filesystem::directory_entry> leftovers(
        std::filesystem::directory_iterator(unfinished, error), {});
    for (const std::filesystem::path& of_earlier_run : leftovers) {
      if (!error) std::filesystem::remove_all(of_earlier_run, error);
    }
    if (error) return failure();
    std::vector<store::EventStore*> stores;
    for (const std::string& folder : store::internal::DataLayout::ForNew(partitions).logs) {
      store::RocksEventStoreOptions log;
      log.path = unfinished / std::filesystem::path(folder).filename();
      log.partition = PartitionId(static_cast<std::uint32_t>(stores.size()));
      log.outcome_retention = settings.outcome_retention;
      log.block_cache_bytes /= partitions;
      log.stream_directory_bytes_max = settings.stream_directory_bytes_max / partitions;
      DAYBOOK_ASSIGN_OR_RETURN(opened.emplace_back(), store::OpenRocksEventStore(log));
      stores.push_back(opened.back().get());
    }
    DAYBOOK_RETURN_IF_ERROR(source.PassOnRequirements(*stores.front()));
    return stores;
  };
  DAYBOOK_ASSIGN_OR_RETURN(const auto done,
                           cluster::internal::RelocateLogs(options, source.readers, partitions, open_stores));
  opened.clear();
  std::vector<const google::protobuf::FileDescriptor*> schemas;
  for (const auto& one : app::internal::PartsOf(app).aggregates)
    schemas.insert(schemas.end(), one.schemas.begin(), one.schemas.end());
  app::KeepSchemas(settings.data_dir, schemas);
  std::filesystem::rename(unfinished, directory / store::internal::kEventsFolder, error);
  if (error) return failure();
  DAYBOOK_RETURN_IF_ERROR(SyncDataDirectory(settings.data_dir));
  Log(LogLevel::kInfo, "the new directory holds the log: start the service on it, with this number of --partitions",
      {{"data_dir", settings.data_dir},
       {"partitions", static_cast<std::int64_t>(partitions)},
       {"events", static_cast<std::int64_t>(done.events)}});
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
