#ifndef BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_

#include <google/protobuf/repeated_ptr_field.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "beneficiary/domain/identity.h"
#include "beneficiary/state/v1/state.pb.h"

// The order of children: by legacy id, then those added here in the order they were added.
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

// Moves the later rows in one step. RepeatedPtrField::erase moves them one by one.
template <class Row>
void Erase(google::protobuf::RepeatedPtrField<Row>& rows, std::ptrdiff_t place) {
  std::rotate(rows.pointer_begin() + place, rows.pointer_begin() + place + 1, rows.pointer_end());
  rows.DeleteSubrange(rows.size() - 1, 1);
}

// The first row that does not come before `legacy_id`. For "", the first row without a legacy id.
template <class Rows>
auto PlaceOf(Rows& rows, std::string_view legacy_id) {
  return std::partition_point(rows.begin(), rows.end(), [&](const auto& row) {
    return !row.legacy_id().empty() && (legacy_id.empty() || CompareLegacyIds(row.legacy_id(), legacy_id) < 0);
  });
}

// Looks first at the place that the order gives `legacy_id`, because BOS may remove thousands at once.
template <class Rows, class IsIt>
void RemoveRow(Rows& rows, std::string_view legacy_id, IsIt is_it) {
  auto it = PlaceOf(rows, legacy_id);
  if (it == rows.end() || !is_it(*it)) it = std::find_if(rows.begin(), rows.end(), is_it);
  if (it != rows.end()) Erase(rows, it - rows.begin());
}

inline void RemoveAlias(state::v1::BeneficiaryState& s, const types::v1::Alias& alias) {
  RemoveRow(*s.mutable_aliases(), alias.legacy_id(), [&](const types::v1::Alias& row) {
    return row.alias() == alias.alias() && row.legacy_id() == alias.legacy_id();
  });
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

// The account with the id and the legacy id of `like`, found without reading the others; nullptr if it is not at the
// place that the order gives it. One change in BOS, such as a new name of a bank, may concern thousands.
inline types::v1::BankAccount* AccountAtPlaceOf(state::v1::BeneficiaryState& s, const types::v1::BankAccount& like) {
  auto& rows = *s.mutable_bank_accounts();
  const auto it = PlaceOf(rows, like.legacy_id());
  return it != rows.end() && it->id() == like.id() && it->legacy_id() == like.legacy_id() ? &*it : nullptr;
}

// The account with the id of `like`; nullptr if there is none.
inline types::v1::BankAccount* FindAccountLike(state::v1::BeneficiaryState& s, const types::v1::BankAccount& like) {
  types::v1::BankAccount* const at_place = AccountAtPlaceOf(s, like);
  return at_place != nullptr ? at_place : FindAccount(s, like.id());
}

// `legacy_id` only speeds up the search.
inline void RemoveAccount(state::v1::BeneficiaryState& s, std::string_view id, std::string_view legacy_id) {
  RemoveRow(*s.mutable_bank_accounts(), legacy_id, [&](const types::v1::BankAccount& row) { return row.id() == id; });
}

// Replaces the account with the same id, which moves if its legacy id changes.
inline void ReplaceAccount(state::v1::BeneficiaryState& s, const types::v1::BankAccount& account) {
  types::v1::BankAccount* const same = FindAccountLike(s, account);
  if (same != nullptr && same->legacy_id() == account.legacy_id()) {
    *same = account;
    return;
  }
  RemoveAccount(s, account.id(), account.legacy_id());
  InsertInOrder(*s.mutable_bank_accounts(), account);
}

// Replaces an account with the same id. For one from BOS, those with other legacy ids are not read: an account that
// gets another legacy id is amended, not added.
inline void AddAccount(state::v1::BeneficiaryState& s, const types::v1::BankAccount& account) {
  auto& rows = *s.mutable_bank_accounts();
  if (types::v1::BankAccount* const same = AccountAtPlaceOf(s, account);
      same != nullptr && !same->legacy_id().empty()) {
    *same = account;
    return;
  }
  const auto from = account.legacy_id().empty() ? rows.begin() : PlaceOf(rows, "");
  const auto it =
      std::find_if(from, rows.end(), [&](const types::v1::BankAccount& row) { return row.id() == account.id(); });
  if (it != rows.end()) rows.erase(it);
  InsertInOrder(rows, account);
}

inline bool HasActiveAccount(const state::v1::BeneficiaryState& s) {
  return std::any_of(s.bank_accounts().begin(), s.bank_accounts().end(),
                     [](const types::v1::BankAccount& account) { return account.active(); });
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_LISTS_H_
