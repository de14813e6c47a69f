#include <algorithm>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/strings.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::subscriptions {

std::string_view PresentedEvent::Attribute(std::string_view name) const {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : found->second;
}

void PresentedEvent::AppendJson(std::string& out) const {
  // A server-sent event ends at a line break, which in JSON can only be whitespace.
  const auto append_line = [&out](const std::string& json) {
    std::ranges::remove_copy_if(json, std::back_inserter(out), [](char c) { return c == '\n' || c == '\r'; });
  };
  out += '{';
  for (const auto& [name, value] : attributes) {
    if (out.back() != '{') out += ',';
    if (const auto sent = json_members.find(name); sent != json_members.end()) {
      append_line(sent->second);
      continue;
    }
    app::AppendJsonString(name, out);
    out += ':';
    app::AppendJsonString(value, out);
  }
  for (const auto& [name, member] : json_members) {
    if (attributes.contains(name)) continue;
    out += ',';
    append_line(member);
  }
  if (json_members.contains("data")) return out.push_back('}');
  if (is_json) {
    out += R"(,"data":)";
    append_line(data);
  } else if (!data.empty() && Attribute("datacontenttype").starts_with("text/plain") && IsValidUtf8(data)) {
    out += R"(,"data":)";
    app::AppendJsonString(data, out);
  } else if (!data.empty()) {
    absl::StrAppend(&out, R"(,"data_base64":")", absl::Base64Escape(data), "\"");
  }
  out += '}';
}

}  // namespace daybook::subscriptions
