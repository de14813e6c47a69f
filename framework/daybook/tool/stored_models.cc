#include "daybook/tool/stored_models.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/owner.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {

namespace json = boost::json;
using store::internal::kReadModelsFolder;

namespace {

bool HasModels(const std::vector<StoreFolder>& stores) {
  return std::any_of(stores.begin(), stores.end(),
                     [](const StoreFolder& store) { return store.folder == kReadModelsFolder; });
}

// A store advises to restore a backup, which would lose the newest events for nothing.
absl::StatusOr<std::unique_ptr<store::KeyValue>> WithAdvice(absl::StatusOr<std::unique_ptr<store::KeyValue>> opened,
                                                            const std::string& name) {
  if (!absl::IsDataLoss(opened.status())) return opened;
  return absl::DataLossError(absl::StrCat("the read models of ", name, " are damaged. Move the folder ",
                                          kReadModelsFolder,
                                          " out of the data directory, and keep it: the service builds them again"));
}

}  // namespace

absl::StatusOr<json::value> StoredModels(const std::string& name) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source, DataSource::Open(name));
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(source->stores(), name));
  json::array models;
  if (!HasModels(source->stores())) return json::object{{"models", std::move(models)}};
  // A query service has no log.
  DAYBOOK_ASSIGN_OR_RETURN(const auto logs, OpenLogs(*source));
  DAYBOOK_ASSIGN_OR_RETURN(
      const std::unique_ptr<store::KeyValue> store,
      WithAdvice(store::ReadRocksKeyValue((source->directory() / kReadModelsFolder).string()), name));
  std::uint64_t events = 0;
  for (const auto& log : logs) events += log->end().value();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, projection::internal::StoredModelNames(*store));
  for (const std::string& table : names) {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, projection::ReadModel::Open(*store, table));
    DAYBOOK_ASSIGN_OR_RETURN(const Position position, projection::internal::TotalPosition(model));
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t parked, model.ParkedEvents());
    json::value end = nullptr;
    json::value lag = nullptr;
    if (!logs.empty() && source->logs_elsewhere().empty()) {
      end = events;
      lag = events - std::min(events, position.value());
    }
    models.push_back({{"name", table},
                      {"position", position.value()},
                      {"log_end", std::move(end)},
                      {"lag_events", std::move(lag)},
                      {"parked_events", parked},
                      {"error", nullptr}});
  }
  return json::object{{"models", std::move(models)}};
}

absl::Status RemoveStoredModel(const std::string& directory, const std::string& model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<StoreFolder> stores, StoresToChange(directory));
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(stores, directory));
  if (!HasModels(stores)) return absl::NotFoundError(absl::StrCat(directory, " holds no read models"));
  for (const StoreFolder& store : stores) {
    if (!store.is_log) continue;  // a damaged log cannot build the read model again
    const std::filesystem::path path = std::filesystem::path(directory) / store.folder;
    DAYBOOK_RETURN_IF_ERROR(OpenLog(path).status());
  }
  // A read model that is ahead of the log may be the last copy of changes.
  DAYBOOK_ASSIGN_OR_RETURN(const store::internal::DirectoryCheck check, CompareLogs(directory));
  DAYBOOK_RETURN_IF_ERROR(RefuseConflicts(check, "Nothing was removed"));
  const ActingAsOwner owner(directory);
  const std::string path = (std::filesystem::path(directory) / kReadModelsFolder).string();
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<store::KeyValue> store,
                           WithAdvice(store::OpenRocksKeyValue({.path = path}), directory));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, projection::internal::StoredModelNames(*store));
  if (std::ranges::count(names, model) == 0) {
    return absl::NotFoundError(
        absl::StrCat("there is no read model ", model, " in ", path, ", only ", absl::StrJoin(names, ", ")));
  }
  const std::string note = projection::internal::RemovedModelFile(directory, model);  // the new rows get new ETags
  if (!std::ofstream(note)) return absl::UnavailableError(note + " cannot be created. Check the disk");
  return projection::internal::DropModel(*store, model);
}

}  // namespace daybook::tool
