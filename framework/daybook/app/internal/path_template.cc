#include "daybook/app/internal/path_template.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "daybook/core/uuid.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {

PathTemplate::PathTemplate(std::string_view text, const std::vector<std::string>& uuid_variables)
    : resource_(text.substr(0, text.rfind(':'))) {
  for (std::size_t begin = 0; (begin = resource_.find('{', begin)) != std::string::npos; ++begin) {
    const std::size_t end = resource_.find('}', begin);
    if (end == std::string::npos) return;  // the router refuses the template
    variables_.push_back(resource_.substr(begin + 1, end - begin - 1));
    if (std::ranges::contains(uuid_variables, variables_.back())) uuid_variables_.push_back(variables_.back());
  }
}

std::string PathTemplate::Canonical(std::string_view variable, std::string value) const {
  if (!std::ranges::contains(uuid_variables_, variable)) return value;
  const bool has_upper_case = std::ranges::any_of(value, [](char c) { return c >= 'A' && c <= 'F'; });
  const std::optional<Uuid> uuid = has_upper_case ? Uuid::Parse(value) : std::nullopt;
  return uuid ? uuid->ToString() : std::move(value);
}

bool PathTemplate::HasId() const { return std::ranges::count(variables_, std::string_view("id")) > 0; }

std::string PathTemplate::Fill(const std::function<std::string(std::string_view)>& value) const {
  std::string out;
  std::size_t copied = 0;
  for (const std::string& variable : variables_) {
    const std::size_t begin = resource_.find('{', copied);
    out.append(resource_, copied, begin - copied);
    out += http::PercentEncode(Canonical(variable, value(variable)));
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
