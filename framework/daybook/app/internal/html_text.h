#ifndef DAYBOOK_APP_INTERNAL_HTML_TEXT_H_
#define DAYBOOK_APP_INTERNAL_HTML_TEXT_H_

#include <string>
#include <string_view>

namespace daybook::app {

// Escapes text for use as the content of an HTML element or as a quoted attribute value.
//
//   absl::StrCat("<td>", EscapedHtml(name), "</td>")
std::string EscapedHtml(std::string_view text);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_HTML_TEXT_H_
