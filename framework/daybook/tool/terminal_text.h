#ifndef DAYBOOK_TOOL_TERMINAL_TEXT_H_
#define DAYBOOK_TOOL_TERMINAL_TEXT_H_

#include <string>
#include <string_view>

namespace daybook::tool {

// Makes untrusted text safe to print on one line. Control characters, line separators and bidirectional overrides
// become \uXXXX, so compact JSON keeps its value. Thread safety: a free function.
std::string TerminalText(std::string_view text);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_TERMINAL_TEXT_H_
