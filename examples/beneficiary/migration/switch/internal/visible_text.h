#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_VISIBLE_TEXT_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_VISIBLE_TEXT_H_

#include <string>
#include <string_view>

namespace beneficiary::switching::internal {

// The text with escapes in place of the characters that cannot be seen but change how the rest looks: control and
// text-direction characters, line separators, blanks without width. "a\u202eb" in six characters for U+202E. What is
// escaped already stays as it is.
//
// A pure function. Precondition: valid UTF-8.
std::string VisibleText(std::string_view text);

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_VISIBLE_TEXT_H_
