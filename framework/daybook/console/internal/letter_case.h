#ifndef DAYBOOK_CONSOLE_INTERNAL_LETTER_CASE_H_
#define DAYBOOK_CONSOLE_INTERNAL_LETTER_CASE_H_

#include <string>

namespace daybook::console::internal {

// Converts UTF-8 text for searches. Do not store the result: without the locale C.UTF-8, only ASCII letters change.
// Thread safety: from any thread.
std::string LowerCase(const std::string& text);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_LETTER_CASE_H_
