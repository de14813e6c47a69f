#include "beneficiary/migration/compat/iban_set.h"

#include <algorithm>
#include <iterator>

#include "daybook/base/strings.h"

namespace beneficiary::internal {

IbanSet IbanSet::Of(std::vector<std::string_view> ibans) {
  std::sort(ibans.begin(), ibans.end());
  ibans.erase(std::unique(ibans.begin(), ibans.end()), ibans.end());
  IbanSet out;
  for (const std::string_view iban : ibans) {
    if (!iban.empty()) daybook::AppendLengthPrefixed(out.bytes_, iban);
  }
  return out;
}

std::optional<IbanSet> IbanSet::Decode(std::string_view bytes) {
  IbanSet out;
  out.bytes_ = bytes;
  for (std::string_view iban; !bytes.empty();) {
    if (!daybook::ConsumeLengthPrefixed(bytes, iban)) return std::nullopt;
  }
  return out;
}

std::vector<std::string_view> IbanSet::All() const {
  std::vector<std::string_view> all;
  std::string_view rest = bytes_;
  for (std::string_view iban; daybook::ConsumeLengthPrefixed(rest, iban);) all.push_back(iban);
  return all;
}

std::vector<std::string_view> IbanSet::Without(const IbanSet& other) const {
  if (bytes_ == other.bytes_) return {};
  const std::vector<std::string_view> ours = All();
  const std::vector<std::string_view> theirs = other.All();
  std::vector<std::string_view> only_ours;
  std::set_difference(ours.begin(), ours.end(), theirs.begin(), theirs.end(), std::back_inserter(only_ours));
  return only_ours;
}

}  // namespace beneficiary::internal
