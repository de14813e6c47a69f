#ifndef BENEFICIARY_DOMAIN_TYPED_TEXT_H_
#define BENEFICIARY_DOMAIN_TYPED_TEXT_H_

#include <optional>
#include <string>
#include <string_view>

// These functions turn UTF-8 text, as people type or paste it, into the form that is stored and compared.
//
//   NormaliseIban("IBAN es91 2100 0418 4502 0005 1332") == "ES9121000418450200051332"
//
// They share one definition of invisible characters: Unicode's default ignorable code points. A joiner or variation
// selector after a non-Latin character is part of the spelling, so free text keeps it.
// Thread safety: all functions are pure.
namespace beneficiary {

// Removes white space and invisible characters from both ends. A text is blank if nothing remains.
std::string_view TrimBlanks(std::string_view text);
inline bool IsBlank(std::string_view text) { return TrimBlanks(text).empty(); }

// Removes the invisible characters from free text, such as a name. It also trims the text, unless only ordinary spaces
// surround it.
std::string CleanText(std::string_view text);

// Trims an identifier and removes its invisible characters. Other digits, spaces, dashes and full-width characters
// become their ASCII equivalents. Case and separators are kept.
std::string CleanIdentifier(std::string_view text);

// Cleans a code as an identifier, converts it to upper case and removes white space, dashes and dots. A decimal number
// keeps its point and its signs, because it would otherwise become a different number.
std::string NormaliseCode(std::string_view text);

// Normalises a code, and removes the word IBAN from its start.
std::string NormaliseIban(std::string_view text);

// Returns the first line break, tab or other control character.
std::optional<char32_t> FindControlCharacter(std::string_view text);

// Returns the first character that is not printable ASCII.
std::optional<char32_t> FindUnusualInIdentifier(std::string_view text);

// Returns the first control character, invisible character, special space or non-ASCII digit. Text in a non-Latin
// script may use its own digits, and the ideographic space between words.
std::optional<char32_t> FindUnusualInText(std::string_view text);

// Returns a description such as "U+200B ZERO WIDTH SPACE".
std::string DescribeCharacter(char32_t character);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_TYPED_TEXT_H_
