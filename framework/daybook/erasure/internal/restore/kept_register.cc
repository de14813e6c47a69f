#include "daybook/erasure/internal/restore/kept_register.h"

#include <filesystem>
#include <system_error>

#include "daybook/base/status.h"

namespace daybook::erasure::internal {

absl::Status KeptRegister::Write(const std::set<RegisterEntry>& all) {
  std::error_code error;
  const std::uintmax_t bytes = std::filesystem::file_size(path_, error);
  if (error || bytes < bytes_) {
    bytes_ = kNotCompared;
    if (if_missing_ == IfMissing::kFail) DAYBOOK_RETURN_IF_ERROR(store::internal::AppendToRegister(path_, {}));
    DAYBOOK_RETURN_IF_ERROR(store::internal::MergeIntoRegister(path_, {all.begin(), all.end()}));
  } else if (unwritten_.empty()) {
    bytes_ = bytes;
    return absl::OkStatus();
  } else {
    DAYBOOK_RETURN_IF_ERROR(store::internal::AppendToRegister(path_, unwritten_));
  }
  unwritten_ = {};
  bytes_ = std::filesystem::file_size(path_, error);  // an error gives kNotCompared
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
