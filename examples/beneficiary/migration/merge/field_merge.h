#ifndef BENEFICIARY_MIGRATION_MERGE_FIELD_MERGE_H_
#define BENEFICIARY_MIGRATION_MERGE_FIELD_MERGE_H_

#include <functional>
#include <string>
#include <string_view>

#include "beneficiary/domain/internal/fields.h"

// Compares and merges the fields of both sides.
namespace beneficiary::internal {

// Whether a field of the account's own row differs: anything but swift_code and bank.
bool OwnRowDiffers(const types::v1::BankAccount& a, const types::v1::BankAccount& b);

// Asked where both sides have changed a field to different values: whether the one from BOS is taken.
using TakesTheirs = std::function<bool(std::string_view field, const std::string& theirs, const std::string& ours)>;

// Sets in `ours` each field in which `theirs` differs from `base`, but for those that have changed here, too, and that
// `takes_theirs` leaves as they are.
void MergeChanged(const types::v1::Address& base, const types::v1::Address& theirs, const TakesTheirs& takes_theirs,
                  types::v1::Address& ours);
void MergeChanged(const types::v1::Regulatory& base, const types::v1::Regulatory& theirs,
                  const TakesTheirs& takes_theirs, types::v1::Regulatory& ours);
void MergeChanged(const types::v1::BankAccount& base, const types::v1::BankAccount& theirs,
                  const TakesTheirs& takes_theirs, types::v1::BankAccount& ours);

// The texts of a part, with commas between them: for people, who have to recognise it.
std::string SummaryOf(const types::v1::Address& address);
std::string SummaryOf(const types::v1::Regulatory& regulatory);
std::string SummaryOf(const types::v1::BankAccount& account);

// As the API writes them: "business", "clear", "true"; "" if unspecified.
std::string WordOf(types::v1::EntityType type);
std::string WordOf(types::v1::ScreeningStatus status);
inline std::string WordOf(bool flag) { return flag ? "true" : "false"; }
inline const std::string& WordOf(const std::string& text) { return text; }

// Makes JSON pointers of names: "/address/city" of "city".
inline auto Below(std::string_view part) {
  return [part](std::string_view name) { return std::string(part).append("/").append(name); };
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_FIELD_MERGE_H_
