#include "daybook/projection/internal/model_tables.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {
namespace {

constexpr std::string_view kSecondTableSuffix = "..2";
constexpr std::size_t kTableNameBytesMax = 64;
constexpr char kLiveRole = 'L';
constexpr char kSpareRole = 'S';

std::string SecondTableOf(std::string_view model) {
  const bool fits = model.size() + kSecondTableSuffix.size() <= kTableNameBytesMax;
  return (fits ? std::string(model) : absl::StrCat(absl::Hex(Hash64(model)))).append(kSecondTableSuffix);
}

std::string RoleRow(char role, std::string_view model) { return std::string(1, role).append(model); }

bool HasTable(const store::KeyValue& models, std::string_view table) {
  return std::ranges::count(models.TableNames(), table) > 0;
}

// Returns "" if the table or the row is missing.
absl::StatusOr<std::string> OwnRowOf(store::KeyValue& models, std::string_view table, std::string_view key) {
  if (!HasTable(models, table)) return "";
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId id, models.OpenTable(table));
  const absl::StatusOr<std::optional<std::string>> row = models.Get(id, key);
  if (absl::IsNotFound(row.status())) return "";  // a rebuild has just dropped it
  DAYBOOK_RETURN_IF_ERROR(row.status());
  return row->value_or("");
}

absl::StatusOr<std::string> SpareTableOf(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string live, LiveTableOf(models, model));
  return live == model ? SecondTableOf(model) : std::string(model);
}

absl::Status DropIfPresent(store::KeyValue& models, std::string_view table) {
  return HasTable(models, table) ? models.DropTable(table) : absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const ModelTable>> OpenNamedTable(store::KeyValue& models, const std::string& name) {
  auto table = std::make_shared<ModelTable>();
  DAYBOOK_ASSIGN_OR_RETURN(table->id, models.OpenTable(name));
  // Damage here stops only this model, when its runner starts.
  const std::string generation = OwnRowOf(models, name, kGenerationKey).value_or("");
  if (generation.size() == sizeof(std::uint64_t)) table->generation = ReadBigEndian64(generation.data());
  return table;
}

// It is random, because a counter would repeat after a restore, and on other instances.
std::uint64_t StageGeneration(store::TableId table, store::WriteBatch& batch) {
  const std::string bytes = daybook::internal::RandomBytes(sizeof(std::uint64_t));
  batch.Put(table, kGenerationKey, bytes);
  return ReadBigEndian64(bytes.data());
}

}  // namespace

ReadModel ServedTables::Follow(const store::KeyValue& models, std::shared_ptr<const ServedTables> tables) {
  ReadModel model(models, store::TableId());
  model.served_ = std::move(tables);
  return model;
}

absl::StatusOr<std::string> LiveTableOf(store::KeyValue& models, std::string_view model) {
  const std::string first(model);
  const std::string second = SecondTableOf(model);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string role, OwnRowOf(models, second, kRoleKey));
  if (!role.starts_with(kLiveRole)) return first;
  // A release that knows no second table has built the first one again, so that is newer.
  DAYBOOK_ASSIGN_OR_RETURN(const std::string role_of_first, OwnRowOf(models, first, kRoleKey));
  if (!role_of_first.empty()) return second;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string checkpoint, OwnRowOf(models, first, kCheckpointKey));
  return checkpoint.empty() ? second : first;
}

absl::StatusOr<std::vector<std::string>> StoredModelNames(store::KeyValue& models) {
  std::vector<std::string> names;
  for (const std::string& table : models.TableNames()) {
    if (table.ends_with(kSecondTableSuffix)) {
      DAYBOOK_ASSIGN_OR_RETURN(const std::string role, OwnRowOf(models, table, kRoleKey));
      if (role.starts_with(kLiveRole)) names.push_back(role.substr(1));
    } else if (table != kVersionsTable) {
      names.push_back(table);
    }
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

absl::StatusOr<std::shared_ptr<const ModelTable>> OpenLiveTable(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string name, LiveTableOf(models, model));
  return OpenNamedTable(models, name);
}

absl::StatusOr<std::shared_ptr<const ModelTable>> OpenSpareTable(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string name, SpareTableOf(models, model));
  if (!HasTable(models, name)) return std::shared_ptr<const ModelTable>();
  return OpenNamedTable(models, name);
}

absl::StatusOr<std::shared_ptr<const ModelTable>> CreateSpareTable(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string name, SpareTableOf(models, model));
  DAYBOOK_RETURN_IF_ERROR(DropIfPresent(models, name));
  auto table = std::make_shared<ModelTable>();
  DAYBOOK_ASSIGN_OR_RETURN(table->id, models.OpenTable(name));
  store::WriteBatch batch;
  batch.Put(table->id, kRoleKey, RoleRow(kSpareRole, model));
  table->generation = StageGeneration(table->id, batch);
  DAYBOOK_RETURN_IF_ERROR(models.Write(batch, store::Durability::kUnsynced));  // batches survive in order
  return table;
}

absl::Status SwitchTables(store::KeyValue& models, std::string_view model, store::TableId live, store::TableId spare) {
  store::WriteBatch batch;
  batch.Put(live, kRoleKey, RoleRow(kSpareRole, model));
  batch.Put(spare, kRoleKey, RoleRow(kLiveRole, model));
  return models.Write(batch, store::Durability::kSynced);
}

absl::Status RenewGeneration(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto table, OpenLiveTable(models, model));
  store::WriteBatch batch;
  StageGeneration(table->id, batch);
  return models.Write(batch, store::Durability::kSynced);
}

absl::Status DropSpareTable(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string spare, SpareTableOf(models, model));
  return DropIfPresent(models, spare);
}

absl::Status DropModel(store::KeyValue& models, std::string_view model) {
  // The spare goes first, so that a crash cannot make it the live one. Damaged tables go in any order.
  DAYBOOK_RETURN_IF_ERROR(DropIfPresent(models, SpareTableOf(models, model).value_or("")));
  DAYBOOK_RETURN_IF_ERROR(DropIfPresent(models, model));
  return DropIfPresent(models, SecondTableOf(model));
}

}  // namespace daybook::projection::internal
