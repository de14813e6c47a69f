#include <algorithm>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/json_text.h"
#include "daybook/base/strings.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::subscriptions {

std::string_view PresentedEvent::Attribute(std::string_view name) const {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : found->second;
}

void PresentedEvent::AppendJson(std::string& out) const {
  out += '{';
  for (const auto& [name, value] : attributes) {
    if (out.back() != '{') out += ',';
    app::AppendJsonString(name, out);
    out += ':';
    app::AppendJsonString(value, out);
  }
  if (is_json) {
    out += R"(,"data":)";
    // A server-sent event ends at a line break, which in JSON can only be whitespace.
    const auto is_line_break = [](char c) { return c == '\n' || c == '\r'; };
    std::ranges::remove_copy_if(data, std::back_inserter(out), is_line_break);
  } else if (!data.empty() && Attribute("datacontenttype").starts_with("text/plain") && IsValidUtf8(data)) {
    out += R"(,"data":)";
    app::AppendJsonString(data, out);
  } else if (!data.empty()) {
    absl::StrAppend(&out, R"(,"data_base64":")", absl::Base64Escape(data), "\"");
  }
  out += '}';
}

}  // namespace daybook::subscriptions
