#ifndef DAYBOOK_TOOL_REPOSITORY_STORED_REGISTER_H_
#define DAYBOOK_TOOL_REPOSITORY_STORED_REGISTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

// A repository's erasure register: the union of its objects, each of which has the entries that were new.
// Thread safety: a value type. Several processes may add to one repository.
class StoredRegister {
 public:
  static absl::StatusOr<StoredRegister> Read(const Repository& repository, const Listing& listing);

  std::uint64_t size() const { return entries_.size(); }
  std::vector<store::internal::RegisterEntry> entries() const { return {entries_.begin(), entries_.end()}; }
  // The objects whose entries are unknown, with the reason.
  const std::map<std::string, absl::Status>& damaged() const { return damaged_; }

  // Uploads the new entries of a service's register. It reads the file only if its size has changed.
  absl::Status Add(const Repository& repository, const std::string& path);
  // Replaces many objects, or damaged ones, with a single one. Those that the storage has locked stay.
  absl::Status Compact(const Repository& repository);

 private:
  using Entries = std::vector<store::internal::RegisterEntry>;

  absl::Status Put(const Repository& repository, const Entries& entries);

  std::set<store::internal::RegisterEntry> entries_;
  std::vector<std::string> objects_;  // including the damaged ones
  std::map<std::string, absl::Status> damaged_;
  std::map<std::size_t, std::string> by_entries_;  // an object with so many entries
  std::optional<std::uintmax_t> added_bytes_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_STORED_REGISTER_H_
