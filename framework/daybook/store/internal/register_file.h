#ifndef DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_
#define DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_

#include <compare>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

// The erasure register: a text file with one line for each erasing event (docs/internals/formats/erasure.md).
// Thread safety: free functions. Several processes may append to one file.
namespace daybook::store::internal {

// The register that a service with personal data keeps in its data directory, and that its backups carry.
inline constexpr char kRegisterFile[] = "erasure-register";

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

// Durably appends the entries that the register lacks, and creates it if necessary.
absl::Status MergeIntoRegister(const std::string& path, std::vector<RegisterEntry> entries);

// Gives `to` the entries of the register in the data directory `from`, if that has one.
absl::Status CopyOwnRegister(const std::filesystem::path& from, const std::filesystem::path& to);

// Returns the identity of the logs in a data directory or a backup; 0 if it is unknown, as for a cluster's replica.
std::uint64_t IdentityIn(const std::filesystem::path& directory);

// Returns the registers that apply to a data directory or a backup: its own, and for a backup those of the service's
// other backups in its folder, which know of later erasures.
std::vector<std::filesystem::path> RegistersOf(const std::filesystem::path& directory);

// Returns the registers of the directories beside `directory` that are known to hold the same logs as `data`.
std::vector<std::filesystem::path> RegistersBeside(const std::filesystem::path& directory,
                                                   const std::filesystem::path& data);

// Returns the entries of all these registers, in order and without duplicates. Errors as ReadRegister.
absl::StatusOr<std::vector<RegisterEntry>> ReadRegisters(const std::vector<std::filesystem::path>& paths);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_REGISTER_FILE_H_
