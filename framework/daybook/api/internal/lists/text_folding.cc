#include "daybook/api/internal/lists/text_folding.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace daybook::app::internal {
namespace {

using CodePoint = utf8proc_int32_t;

// Unicode does not decompose these lowercase letters, but people type them in this way.
constexpr std::pair<CodePoint, std::string_view> kPlainSpellings[] = {
    {U'æ', "ae"}, {U'ð', "d"}, {U'ø', "o"}, {U'þ', "th"}, {U'đ', "d"},
    {U'ħ', "h"},  {U'ı', "i"}, {U'ł', "l"}, {U'œ', "oe"}, {U'ə', "e"}};

// Accents and the vowel points of Hebrew and Arabic. Other marks, such as Indic vowel signs, distinguish words.
bool IsAccent(CodePoint point) {
  const int combining_class = utf8proc_get_property(point)->combining_class;
  return (point >= 0x300 && point <= 0x36f) || (combining_class >= 10 && combining_class <= 35);
}

// Unicode counts these as letters, but people leave them out: the marks in Hawaiʻi and Sanʿaʾ, and the Arabic tatweel.
bool IsUsuallyOmitted(CodePoint point) { return (point >= 0x2b9 && point <= 0x2bf) || point == 0x640; }

bool IsApostrophe(CodePoint point) {
  return std::u32string_view(U"'`‘’‛′׳").find(static_cast<char32_t>(point)) != std::u32string_view::npos;
}

bool HasNoSpaces(CodePoint point) {
  constexpr std::pair<CodePoint, CodePoint> kBlocks[] = {
      {0x0e00, 0x0eff},    // Thai and Lao
      {0x1000, 0x109f},    // Myanmar
      {0x1780, 0x17ff},    // Khmer
      {0x3000, 0x312f},    // kana and Bopomofo
      {0x31a0, 0x9fff},    // their extensions, and Han
      {0xf900, 0xfaff},    // Han
      {0x20000, 0x3ffff},  // Han
  };
  return std::ranges::any_of(kBlocks, [&](const auto& block) { return point >= block.first && point <= block.second; });
}

// Precondition: `text` is not empty.
CodePoint ConsumeCodePoint(std::string_view& text) {
  CodePoint point = 0;
  const utf8proc_ssize_t bytes = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                                  static_cast<utf8proc_ssize_t>(text.size()), &point);
  text.remove_prefix(bytes > 0 ? static_cast<std::size_t>(bytes) : 1);
  return bytes > 0 ? point : 0xfffd;
}

void AppendPlainSpelling(CodePoint point, std::string& out) {
  for (const auto& [letter, spelling] : kPlainSpellings) {
    if (letter != point) continue;
    out += spelling;
    return;
  }
  std::array<utf8proc_uint8_t, 4> bytes = {};
  const utf8proc_ssize_t size = utf8proc_encode_char(point, bytes.data());
  out.append(reinterpret_cast<const char*>(bytes.data()), static_cast<std::size_t>(size));
}

void AppendFoldedPoint(CodePoint point, std::string& out) {
  constexpr auto kOptions =
      static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
  constexpr utf8proc_ssize_t kPartsMax = 32;  // the longest decomposition has 18
  std::array<CodePoint, kPartsMax> parts = {};
  const utf8proc_ssize_t count = utf8proc_decompose_char(point, parts.data(), kPartsMax, kOptions, nullptr);
  for (const CodePoint part : std::span(parts).first(static_cast<std::size_t>(std::clamp(count, {}, kPartsMax)))) {
    if (!IsAccent(part) && !IsUsuallyOmitted(part)) AppendPlainSpelling(part, out);
  }
}

}  // namespace

std::string FoldText(std::string_view text) {
  std::string folded;
  while (!text.empty()) {
    if (const auto byte = static_cast<unsigned char>(text.front()); absl::ascii_isascii(byte)) {
      folded.push_back(absl::ascii_tolower(byte));
      text.remove_prefix(1);
    } else {
      AppendFoldedPoint(ConsumeCodePoint(text), folded);
    }
  }
  return folded;
}

std::string FoldPhrase(std::string_view text) {
  std::string folded;
  while (!text.empty()) {
    const CodePoint point = ConsumeCodePoint(text);
    if (IsApostrophe(point) || point == U'´') {
      folded.push_back('\'');
    } else if (point >= 0x80) {
      AppendFoldedPoint(point, folded);
    } else {
      const auto byte = static_cast<unsigned char>(point);
      folded.push_back(absl::ascii_isspace(byte) ? ' ' : absl::ascii_tolower(byte));
    }
  }
  absl::RemoveExtraAsciiWhitespace(&folded);
  return folded;
}

CharacterKind ConsumeCharacter(std::string_view& text) {
  if (absl::ascii_isalnum(static_cast<unsigned char>(text.front()))) {
    text.remove_prefix(1);
    return CharacterKind::kLetter;
  }
  const CodePoint point = ConsumeCodePoint(text);
  const utf8proc_category_t category = utf8proc_category(point);
  if (category >= UTF8PROC_CATEGORY_MN && category <= UTF8PROC_CATEGORY_ME) return CharacterKind::kMark;
  if (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO) {
    return HasNoSpaces(point) ? CharacterKind::kUnspaced : CharacterKind::kLetter;
  }
  return IsApostrophe(point) ? CharacterKind::kApostrophe : CharacterKind::kOther;
}

std::string FoldingVersion() { return absl::StrCat("1/", utf8proc_unicode_version()); }

}  // namespace daybook::app::internal
