#include "beneficiary/domain/typed_text.h"

#include <unicode/uchar.h>
#include <unicode/uscript.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <format>

#include "beneficiary/domain/checks.h"

namespace beneficiary {

namespace {

constexpr UChar32 kBrailleBlank = 0x2800;
constexpr UChar32 kIdeographicSpace = 0x3000;
constexpr UChar32 kArabicDecimalSeparator = 0x066B;
constexpr UChar32 kFullWidthFirst = 0xFF01;  // This block has the same order as ASCII, starting with "!".
constexpr UChar32 kFullWidthLast = 0xFF5E;

constexpr bool IsGraphicAscii(char c) { return c > ' ' && c <= '~'; }
constexpr bool IsSpace(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

enum class Kind { kVisible, kJoiner, kInvisible, kSpace, kControl };

struct Character {
  UChar32 code = 0;
  Kind kind = Kind::kControl;
  std::string_view bytes;
};

bool IsNonLatin(const Character& c) {
  constexpr UChar32 kFirstGreek = 0x0370;
  UErrorCode error = U_ZERO_ERROR;
  return c.code >= kFirstGreek && (c.kind == Kind::kVisible || c.kind == Kind::kJoiner) &&
         uscript_getScript(c.code, &error) != USCRIPT_LATIN;
}

Kind KindOf(UChar32 code, const Character& previous) {
  if (code > ' ' && code <= '~') return Kind::kVisible;
  const auto category = U_GET_GC_MASK(code);
  if ((category & (U_GC_CC_MASK | U_GC_ZL_MASK | U_GC_ZP_MASK)) != 0) return Kind::kControl;
  if (category == U_GC_ZS_MASK || code == kBrailleBlank) return Kind::kSpace;
  if (!u_hasBinaryProperty(code, UCHAR_DEFAULT_IGNORABLE_CODE_POINT)) return Kind::kVisible;
  const bool joins = u_hasBinaryProperty(code, UCHAR_JOIN_CONTROL) || u_hasBinaryProperty(code, UCHAR_GRAPHEME_EXTEND);
  return joins && IsNonLatin(previous) ? Kind::kJoiner : Kind::kInvisible;
}

// Calls `visit` for each character. An ill-formed sequence counts as the replacement character.
template <class Visit>
void ForEachCharacter(std::string_view text, Visit visit) {
  Character c;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t start = at;
    UChar32 code = 0;
    U8_NEXT_OR_FFFD(text, at, text.size(), code);  // NOLINT(bugprone-inc-dec-in-conditions): inside ICU's macro
    c = {code, KindOf(code, c), text.substr(start, at - start)};
    visit(c);
  }
}

// Returns the first character that is not printable ASCII and satisfies `matches`.
template <class Predicate>
std::optional<char32_t> Find(std::string_view text, Predicate matches) {
  std::optional<char32_t> found;
  if (IsPrintableAscii(text)) return found;
  ForEachCharacter(text, [&](const Character& c) {
    if (!found && (c.code < ' ' || c.code > '~') && matches(c)) found = static_cast<char32_t>(c.code);
  });
  return found;
}

// Returns the ASCII character with the same meaning, or zero if there is none.
char ToAscii(const Character& c) {
  if (c.code < 0x80) return static_cast<char>(c.code);
  if (c.code >= kFullWidthFirst && c.code <= kFullWidthLast) return static_cast<char>(c.code - kFullWidthFirst + '!');
  if (c.kind == Kind::kSpace) return ' ';
  if (c.kind == Kind::kControl && u_isUWhiteSpace(c.code)) return '\n';
  if (u_isdigit(c.code)) return static_cast<char>('0' + u_charDigitValue(c.code));
  if (c.code == kArabicDecimalSeparator) return '.';
  return u_hasBinaryProperty(c.code, UCHAR_DASH) ? '-' : '\0';
}

}  // namespace

std::string_view TrimBlanks(std::string_view text) {
  if (text.empty() || (IsGraphicAscii(text.front()) && IsGraphicAscii(text.back()))) return text;
  std::string_view trimmed;
  ForEachCharacter(text, [&](const Character& c) {
    if (c.kind == Kind::kSpace || c.kind == Kind::kInvisible || u_isUWhiteSpace(c.code)) return;
    trimmed = trimmed.empty() ? c.bytes : std::string_view(trimmed.data(), c.bytes.data() + c.bytes.size());
  });
  return trimmed;
}

std::string CleanText(std::string_view text) {
  if (IsBlank(text)) return "";
  if (IsPrintableAscii(text)) return std::string(text);
  std::string out;
  ForEachCharacter(text, [&](const Character& c) {
    if (c.kind != Kind::kInvisible) out += c.bytes;
  });
  const std::string_view trimmed = TrimBlanks(out);
  const bool has_only_spaces_around = out.find_last_not_of(' ') + 1 - out.find_first_not_of(' ') == trimmed.size();
  return has_only_spaces_around ? out : std::string(trimmed);
}

std::string CleanIdentifier(std::string_view text) {
  if (IsPrintableAscii(text)) return std::string(TrimBlanks(text));
  std::string out;
  ForEachCharacter(text, [&](const Character& c) {
    if (c.kind == Kind::kInvisible || c.kind == Kind::kJoiner) return;
    const char ascii = ToAscii(c);
    out += ascii == '\0' ? c.bytes : std::string_view(&ascii, 1);
  });
  return std::string(TrimBlanks(out));
}

std::string NormaliseCode(std::string_view text) {
  if (IsPlainCode(text)) return std::string(text);
  std::string out = CleanIdentifier(text);
  std::erase_if(out, IsSpace);
  if (NumberFormOf(out) == NumberForm::kNone) std::erase_if(out, [](char c) { return c == '-' || c == '.'; });
  for (char& c : out) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return out;
}

std::string NormaliseIban(std::string_view text) {
  constexpr std::string_view kWord = "IBAN";
  std::string out = NormaliseCode(text);
  // No country has the code IB, so these letters cannot be part of the IBAN.
  if (out.starts_with(kWord)) out.erase(0, out.starts_with("IBAN:") ? kWord.size() + 1 : kWord.size());
  return out;
}

std::optional<char32_t> FindControlCharacter(std::string_view text) {
  return Find(text, [](const Character& c) { return c.kind == Kind::kControl; });
}

std::optional<char32_t> FindUnusualInIdentifier(std::string_view text) {
  return Find(text, [](const Character&) { return true; });
}

std::optional<char32_t> FindUnusualInText(std::string_view text) {
  const bool is_non_latin =
      Find(text, [](const Character& c) { return u_isalpha(c.code) && IsNonLatin(c); }).has_value();
  const bool is_trimmed = TrimBlanks(text).size() == text.size();
  return Find(text, [&](const Character& c) {
    if (c.code == kIdeographicSpace) return !is_non_latin || !is_trimmed;
    return c.kind == Kind::kVisible ? u_isdigit(c.code) && !is_non_latin : c.kind != Kind::kJoiner;
  });
}

std::string DescribeCharacter(char32_t character) {
  const auto code = static_cast<UChar32>(character);
  std::array<char, 128> name = {};
  UErrorCode error = U_ZERO_ERROR;
  u_charName(code, U_UNICODE_CHAR_NAME, name.data(), name.size() - 1, &error);
  return std::format("U+{:04X}{}{}", code, name[0] == '\0' ? "" : " ", name.data());
}

}  // namespace beneficiary
