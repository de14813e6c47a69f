#include "daybook/tool/missing_logs.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/projection/model_origin.h"
#include "daybook/store/internal/journal_input.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::tool {

namespace {

constexpr std::uint32_t kLogsMax = 64;  // runtime::kPartitionsMax

// The folders that belong with `logs`, as far as their names tell.
std::vector<std::string> AbsentNextTo(const std::vector<std::string>& logs) {
  if (logs.empty()) return {"events"};
  const std::vector<std::string> parts = absl::StrSplit(logs.front(), "-of-");
  std::uint32_t partitions = 0;
  if (parts.size() != 2 || !parts[0].starts_with("events/") || !absl::SimpleAtoi(parts[1], &partitions)) return {};
  std::vector<std::string> absent;
  for (std::uint32_t i = 0; i < partitions && i < kLogsMax; ++i) {
    absent.push_back(absl::StrCat("events/", i, "-of-", partitions));
    if (std::find(logs.begin(), logs.end(), absent.back()) != logs.end()) absent.pop_back();
  }
  return absent;
}

bool IsCopyOfAJournal(const store::RocksEventReader& log) {
  const auto offset = log.FindInputPosition(store::internal::kJournalSource);
  const std::string left(store::internal::kLeftCluster);
  return offset.ok() && offset->value_or(left) != left;
}

bool HasModelOfOwnLog(const DataSource& source) {
  const auto models = store::ReadRocksKeyValue((source.directory() / "read-models").string());
  if (!models.ok()) return false;
  const std::vector<std::string> tables = (*models)->TableNames();
  return std::any_of(tables.begin(), tables.end(), [&](const std::string& table) {
    const absl::StatusOr<projection::ReadModel> model = projection::ReadModel::Open(**models, table);
    return model.ok() && projection::IsBuiltFromOwnLog(*model).value_or(false);
  });
}

}  // namespace

MissingLogs FindMissingLogs(const DataSource& source) {
  std::vector<std::string> logs;
  for (const StoreFolder& store : source.stores()) {
    if (store.is_log) logs.push_back(store.folder);
  }
  MissingLogs missing = {.folders = AbsentNextTo(logs)};
  if (missing.folders.empty()) return {};
  bool has_events = false;
  for (const std::string& folder : logs) {
    const auto log = OpenLog(source.directory() / folder);
    if (!log.ok()) continue;
    has_events = has_events || (*log)->end() != Position();
    missing.are_in_cluster = missing.are_in_cluster || IsCopyOfAJournal(**log);
  }
  // Otherwise it is a query service or a gateway, or its first start was interrupted.
  return missing.are_in_cluster || has_events || HasModelOfOwnLog(source) ? missing : MissingLogs();
}

}  // namespace daybook::tool
