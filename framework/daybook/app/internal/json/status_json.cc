#include "daybook/app/internal/json/status_json.h"

#include <boost/json.hpp>

#include "daybook/base/strings.h"

namespace daybook::app {

std::string ToJson(const absl::Status& status) {
  return status.ok() ? "null" : boost::json::serialize(boost::json::string(ReplaceInvalidUtf8(status.ToString())));
}

absl::Status ForOperators(const absl::Status& error) {
  const bool is_hidden = absl::IsDataLoss(error) || absl::IsInternal(error) || absl::IsUnknown(error);
  return is_hidden ? absl::FailedPreconditionError(error.message()) : error;
}

std::optional<std::uint64_t> CountIn(std::string_view status, std::string_view pointer) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(status, error);
  if (error) return std::nullopt;
  const boost::json::value* const found = document.find_pointer(pointer, error);
  if (found == nullptr || !found->is_number()) return std::nullopt;
  const auto count = found->to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(count);
}

}  // namespace daybook::app
