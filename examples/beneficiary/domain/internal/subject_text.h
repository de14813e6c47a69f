#ifndef BENEFICIARY_DOMAIN_INTERNAL_SUBJECT_TEXT_H_
#define BENEFICIARY_DOMAIN_INTERNAL_SUBJECT_TEXT_H_

#include <initializer_list>
#include <set>
#include <string>
#include <string_view>

#include "beneficiary/types/v1/types.pb.h"

namespace beneficiary::internal {

inline std::string WithLengths(std::initializer_list<std::string_view> texts) {
  std::string out;
  for (const std::string_view text : texts) out.append(std::to_string(text.size())).append(":").append(text);
  return out;
}

// Returns what the provider checks of a state, or of a message with the same fields, whatever the order of its lists.
template <class Whole>
std::string SubjectText(const Whole& whole) {
  std::set<std::string> rows;
  for (const types::v1::Alias& row : whole.aliases()) rows.insert(WithLengths({"alias", row.alias()}));
  for (const types::v1::BankAccount& row : whole.bank_accounts()) {
    rows.insert(
        WithLengths({"account", row.account_holder(), row.swift_code(), row.bank().name(), row.bank().country_code()}));
  }
  std::string out =
      WithLengths({whole.details().name(), std::to_string(whole.details().type()), whole.address().country_code()});
  for (const std::string& row : rows) out += row;
  return out;
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_SUBJECT_TEXT_H_
