#include "transfers/currency.h"

#include <unicode/ucurr.h>
#include <unicode/uenum.h>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace transfers {
namespace {

constexpr char kWithoutMinorUnit[] = "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF";

// ICU has the decimals that people display. It omits minor units of little value, which ISO 4217 keeps.
int IsoDecimals(const std::string& code, int displayed) {
  if (code == "IQD") return 3;
  if (displayed == 0) return absl::StrContains(kWithoutMinorUnit, code) ? 0 : 2;
  const bool is_metal_or_unit = code.starts_with('X') && !code.starts_with("XC");  // ISO 4217 sets them no decimals
  return is_metal_or_unit ? 4 : displayed;
}

absl::StatusOr<daybook::StringMap<int>> ReadCurrencies() {
  daybook::StringMap<int> decimals;
  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUEnumerationPointer codes(ucurr_openISOCurrencies(UCURR_NON_DEPRECATED, &error));
  while (const char* const next = uenum_next(codes.getAlias(), nullptr, &error)) {
    const std::string code = next;
    const std::u16string wide(code.begin(), code.end());
    decimals[code] = IsoDecimals(code, ucurr_getDefaultFractionDigits(wide.c_str(), &error));
  }
  if (error > U_ZERO_ERROR) return absl::InternalError("ICU has no currency data: reinstall the ICU library");
  // Where Debian 12's ICU differs from ISO 4217's current list.
  for (const char* const code : {"SVC", "XAD", "XCG", "ZWG"}) decimals[code] = 2;
  for (const char* const code : {"ANG", "BGN", "CUC", "HRK", "SLL", "ZWL"}) decimals.erase(code);
  return decimals;
}

}  // namespace

std::optional<int> DecimalsOf(std::string_view currency) {
  static const auto* const kDecimals = new daybook::StringMap<int>(ReadCurrencies().value());
  const auto found = kDecimals->find(currency);
  return found == kDecimals->end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> WhyNotPayable(int decimals, std::string_view currency) {
  const std::optional<int> allowed = DecimalsOf(currency);
  if (!allowed) return "The currency is not a current ISO 4217 code. Codes are upper case, such as USD.";
  if (decimals <= *allowed) return std::nullopt;
  return absl::StrCat("The amount has too many decimals: ", daybook::ToAbsl(currency), " has ", *allowed, ".");
}

}  // namespace transfers
