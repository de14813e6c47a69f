#ifndef DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_
#define DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

// The erasure register: a text file with one line for each erasing event (docs/internals/formats/erasure.md).
// Thread safety: free functions. Several processes may append to one file.
namespace daybook::store::internal {

struct RegisterEntry {
  std::string stream;
  std::int64_t recorded_at_us = 0;

  friend auto operator<=>(const RegisterEntry&, const RegisterEntry&) = default;
};

// kNotFound: the file does not exist. kFailedPrecondition: it cannot be read, or has a malformed line.
absl::StatusOr<std::vector<RegisterEntry>> ReadRegister(const std::string& path);

// Durably creates an empty register, unless the file exists.
absl::Status CreateRegister(const std::string& path);

// Durably appends to an existing register. Without entries, it only checks that the file is writable.
absl::Status AppendToRegister(const std::string& path, const std::vector<RegisterEntry>& entries);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_
