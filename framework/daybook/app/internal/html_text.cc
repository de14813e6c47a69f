#include "daybook/app/internal/html_text.h"

#include "absl/strings/str_replace.h"
#include "daybook/base/strings.h"

namespace daybook::app {

std::string EscapedHtml(std::string_view text) {
  return absl::StrReplaceAll(ToAbsl(text),
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"'", "&#39;"}});
}

}  // namespace daybook::app
