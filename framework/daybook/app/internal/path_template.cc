#include "daybook/app/internal/path_template.h"

#include <algorithm>

#include "daybook/http/query.h"

namespace daybook::app::internal {

PathTemplate::PathTemplate(std::string_view text) : resource_(text.substr(0, text.rfind(':'))) {
  for (std::size_t begin = 0; (begin = resource_.find('{', begin)) != std::string::npos; ++begin) {
    const std::size_t end = resource_.find('}', begin);
    if (end == std::string::npos) return;  // the router refuses the template
    variables_.push_back(resource_.substr(begin + 1, end - begin - 1));
  }
}

bool PathTemplate::HasId() const { return std::ranges::count(variables_, std::string_view("id")) > 0; }

std::string PathTemplate::Fill(const std::function<std::string(std::string_view)>& value) const {
  std::string out;
  std::size_t copied = 0;
  for (const std::string& variable : variables_) {
    const std::size_t begin = resource_.find('{', copied);
    out.append(resource_, copied, begin - copied);
    out += http::PercentEncode(value(variable));
    copied = begin + variable.size() + 2;
  }
  if (copied < resource_.size()) out.append(resource_, copied);
  return out;
}

bool PathTemplate::IsAtOrBelow(const PathTemplate& other) const {
  const std::string& above = other.resource_;
  if (resource_.compare(0, above.size(), above) != 0) return false;
  return resource_.size() == above.size() || resource_[above.size()] == '/';
}

}  // namespace daybook::app::internal
