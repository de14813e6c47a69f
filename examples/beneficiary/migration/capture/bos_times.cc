#include "beneficiary/migration/capture/bos_times.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace beneficiary {
namespace {

using daybook::cdc::RowTree;
using TimesByField = std::map<std::string, std::int64_t>;

// Other columns have the same name as their field.
constexpr std::array<std::pair<std::string_view, std::string_view>, 9> kFieldsOfColumns = {{
    {"account_type", "type"},
    {"address_id", "address"},
    {"aml_status", "screening/status"},
    {"bank_id", "bank"},
    {"correspondent_account", "correspondent/account_number"},
    {"correspondent_swift_code", "correspondent/swift_code"},
    {"is_active", "active"},
    {"is_default", "default"},
    {"is_deleted", "deleted"},
}};

std::string FieldOf(std::string_view column) {
  for (const auto& [known, field] : kFieldsOfColumns) {
    if (known == column) return std::string(field);
  }
  return std::string(column);
}

void KeepLatest(const std::string& field, std::int64_t time_us, TimesByField& times) {
  std::int64_t& latest = times.try_emplace(field, time_us).first->second;
  latest = latest == 0 || time_us == 0 ? 0 : std::max(latest, time_us);
}

void AddColumn(const RowTree* tree, std::string_view column, const std::string& field, TimesByField& times) {
  if (tree == nullptr) return;
  for (const auto& [index, time_us] : tree->times->updated_us) {
    if (tree->row.table().columns[index].name == column) KeepLatest(field, time_us, times);
  }
}

void AddRow(const RowTree* tree, const std::string& part, TimesByField& times) {
  if (tree == nullptr) return;
  if (tree->times->inserted_us != 0) KeepLatest(part, tree->times->inserted_us, times);
  for (const auto& [index, time_us] : tree->times->updated_us) {
    const std::string& column = tree->row.table().columns[index].name;
    if (column != "modified" && !column.starts_with("daybook_"))
      KeepLatest(part + "/" + FieldOf(column), time_us, times);
  }
}

void AddAccount(const RowTree& account, const std::string& part, TimesByField& times) {
  AddRow(&account, part, times);
  AddColumn(&account, "bank_id", part + "/swift_code", times);
  const RowTree* const bank = account.One("bank");
  if (bank == nullptr) return;
  AddColumn(bank, "swift_code", part + "/swift_code", times);
  AddColumn(bank, "name", part + "/bank/name", times);
  AddColumn(bank, "country_code", part + "/bank/country_code", times);
  AddColumn(bank, "address_id", part + "/bank/address_line_1", times);
  AddColumn(bank->One("address"), "address_line_1", part + "/bank/address_line_1", times);
}

}  // namespace

void AddChangeTimes(const RowTree& beneficiary, commands::v1::SyncFromBos& command) {
  TimesByField times;
  AddRow(&beneficiary, "", times);
  AddColumn(beneficiary.One("client"), "client_ref", "/client_id", times);
  AddRow(beneficiary.One("address"), "/address", times);
  for (const RowTree& regulatory : beneficiary.Many("regulatory")) AddRow(&regulatory, "/regulatory", times);
  int index = 0;
  for (const RowTree& account : beneficiary.Many("bank_accounts")) {
    AddAccount(account, "/bank_accounts/" + command.image().bank_accounts(index++).id(), times);
  }
  for (const auto& [field, time_us] : times) {
    commands::v1::BosChange& change = *command.add_changes();
    change.set_field(field);
    change.set_time_us(time_us);
  }
}

}  // namespace beneficiary
