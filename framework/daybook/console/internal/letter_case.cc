#include "daybook/console/internal/letter_case.h"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>
#include <clocale>
#include <cwctype>

#include "absl/strings/ascii.h"

namespace daybook::console::internal {

std::string LowerCase(const std::string& text) {
  static auto* const kUnicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (kUnicode == nullptr || std::ranges::all_of(text, absl::ascii_isascii)) return absl::AsciiStrToLower(text);
  std::wstring letters = boost::locale::conv::utf_to_utf<wchar_t>(text);
  for (wchar_t& letter : letters) letter = static_cast<wchar_t>(::towlower_l(static_cast<wint_t>(letter), kUnicode));
  return boost::locale::conv::utf_to_utf<char>(letters);
}

}  // namespace daybook::console::internal
