#include "beneficiary/read_models/swift_text.h"

#include <unicode/normalizer2.h>
#include <unicode/translit.h>
#include <unicode/unistr.h>

#include <cstdint>
#include <memory>

#include "beneficiary/domain/checks.h"

namespace beneficiary {
namespace {

// The ASCII characters that SWIFT X lacks, and what stands for them.
constexpr std::string_view kNotInSwiftX = "&_[]{}<>`\"\\|~";
constexpr std::string_view kInTheirPlace = "+-()()()'\'//-";
static_assert(kNotInSwiftX.size() == kInTheirPlace.size());

// Null if ICU's data lacks the rules. One for each thread: a transliterator must not be shared.
const icu::Transliterator* AsciiRules() {
  thread_local const std::unique_ptr<icu::Transliterator> rules = [] {
    UErrorCode error = U_ZERO_ERROR;
    std::unique_ptr<icu::Transliterator> made(
        icu::Transliterator::createInstance("Any-Latin; Latin-ASCII", UTRANS_FORWARD, error));
    if (U_FAILURE(error)) made.reset();
    return made;
  }();
  return rules.get();
}

// Turns accented Latin letters into plain ones. ICU's rules do that too, but take fifty times as long for a name.
icu::UnicodeString WithoutAccents(const icu::UnicodeString& text) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* nfd = icu::Normalizer2::getNFDInstance(error);
  if (U_FAILURE(error)) return text;
  icu::UnicodeString out;
  icu::UnicodeString parts;
  for (std::int32_t i = 0; i < text.length(); i = text.moveIndex32(i, 1)) {
    const UChar32 c = text.char32At(i);
    const bool is_accent = c >= 0x0300 && c <= 0x036F;
    if (is_accent && !out.isEmpty() && out[out.length() - 1] < 0x80) continue;
    out.append(c >= 0x80 && nfd->getDecomposition(c, parts) && parts[0] < 0x80 ? UChar32{parts[0]} : c);
  }
  return out;
}

// Applies ICU's rules where the text is not ASCII.
icu::UnicodeString ToAscii(icu::UnicodeString text) {
  for (std::int32_t i = 0; i < text.length();) {
    std::int32_t end = i;
    while (end < text.length() && text[end] >= 0x80) ++end;
    if (end == i) {
      ++i;
    } else {
      const icu::Transliterator* const rules = AsciiRules();
      i = rules == nullptr ? end : rules->transliterate(text, i, end);
    }
  }
  return text;
}

}  // namespace

std::string ToSwiftX(std::string_view text) {
  const icu::UnicodeString letters = ToAscii(WithoutAccents(icu::UnicodeString::fromUTF8(text)));
  std::string out;
  for (std::int32_t i = 0; i < letters.length(); i = letters.moveIndex32(i, 1)) {
    const UChar32 c = letters.char32At(i);
    const char plain = c < 0x80 ? static_cast<char>(c) : '.';
    const std::size_t other = kNotInSwiftX.find(plain);
    const char shown = other == std::string_view::npos ? plain : kInTheirPlace[other];
    out.push_back(IsSwiftX({&shown, 1}) ? shown : '.');
  }
  return out;
}

}  // namespace beneficiary
