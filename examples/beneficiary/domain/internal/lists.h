#ifndef BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_

#include <google/protobuf/repeated_ptr_field.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "beneficiary/domain/identity.h"
#include "beneficiary/state/v1/state.pb.h"

// The order of children: by legacy id, then those added here in the order they were added. Include from this folder's
// .cc files only.
namespace beneficiary::internal {

inline const std::string& TextOf(const types::v1::Alias& row) { return row.alias(); }
inline const std::string& TextOf(const types::v1::Email& row) { return row.email(); }

// The texts of a list, in order. Two lists have the same if and only if they read the same.
template <class Rows>
std::string TextsOf(const Rows& rows) {
  std::string out;
  for (const auto& row : rows) out.append(std::to_string(TextOf(row).size())).append(1, ' ').append(TextOf(row));
  return out;
}

// Puts `row` behind every legacy row with a smaller id; a row without legacy id goes to the end.
template <class Row>
void InsertInOrder(google::protobuf::RepeatedPtrField<Row>& rows, const Row& row) {
  auto place = rows.size();
  if (!row.legacy_id().empty()) {
    const auto after = std::partition_point(rows.begin(), rows.end(), [&](const Row& other) {
      return !other.legacy_id().empty() && CompareLegacyIds(row.legacy_id(), other.legacy_id()) >= 0;
    });
    place = static_cast<int>(after - rows.begin());
  }
  *rows.Add() = row;
  std::rotate(rows.pointer_begin() + place, rows.pointer_end() - 1, rows.pointer_end());
}

// Looks first at the place that the order gives it, because BOS may remove thousands at once.
inline void RemoveAlias(state::v1::BeneficiaryState& s, const types::v1::Alias& alias) {
  auto& rows = *s.mutable_aliases();
  const auto is_it = [&](const types::v1::Alias& row) {
    return row.alias() == alias.alias() && row.legacy_id() == alias.legacy_id();
  };
  auto it = rows.begin();
  if (!alias.legacy_id().empty()) {
    it = std::partition_point(rows.begin(), rows.end(), [&](const types::v1::Alias& row) {
      return !row.legacy_id().empty() && CompareLegacyIds(row.legacy_id(), alias.legacy_id()) < 0;
    });
  }
  if (it == rows.end() || !is_it(*it)) it = std::find_if(rows.begin(), rows.end(), is_it);
  if (it != rows.end()) rows.erase(it);
}

// nullptr if there is none.
inline types::v1::BankAccount* FindAccount(state::v1::BeneficiaryState& s, std::string_view id) {
  for (types::v1::BankAccount& account : *s.mutable_bank_accounts()) {
    if (account.id() == id) return &account;
  }
  return nullptr;
}
inline const types::v1::BankAccount* FindAccount(const state::v1::BeneficiaryState& s, std::string_view id) {
  for (const types::v1::BankAccount& account : s.bank_accounts()) {
    if (account.id() == id) return &account;
  }
  return nullptr;
}

inline void RemoveAccount(state::v1::BeneficiaryState& s, std::string_view id) {
  auto* accounts = s.mutable_bank_accounts();
  const auto it = std::find_if(accounts->begin(), accounts->end(),
                               [&](const types::v1::BankAccount& account) { return account.id() == id; });
  if (it != accounts->end()) accounts->erase(it);
}

inline bool HasActiveAccount(const state::v1::BeneficiaryState& s) {
  return std::any_of(s.bank_accounts().begin(), s.bank_accounts().end(),
                     [](const types::v1::BankAccount& account) { return account.active(); });
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_
