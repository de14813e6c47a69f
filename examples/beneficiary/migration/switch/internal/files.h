#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FILES_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FILES_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace beneficiary::switching::internal {

// kUnavailable, with what errno says of the step that has just failed: "open /var/lib/x: Permission denied".
absl::Status SystemError(std::string_view step, const std::string& path);

// Writes all of it to an open file; `path` is for the error.
absl::Status WriteAll(int file, std::string_view bytes, const std::string& path);

// nullopt: there is no such file.
absl::StatusOr<std::optional<std::string>> ReadFile(const std::string& path);

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_FILES_H_
