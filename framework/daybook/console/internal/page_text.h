#ifndef DAYBOOK_CONSOLE_INTERNAL_PAGE_TEXT_H_
#define DAYBOOK_CONSOLE_INTERNAL_PAGE_TEXT_H_

#include <string_view>

namespace daybook::console::internal {

// Returns the files of page/ as one document. The build generates the definition.
std::string_view PageText();

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_PAGE_TEXT_H_
