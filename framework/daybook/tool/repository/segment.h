#ifndef DAYBOOK_TOOL_REPOSITORY_SEGMENT_H_
#define DAYBOOK_TOOL_REPOSITORY_SEGMENT_H_

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

// An object with consecutive commits of a chain. Its name has all these fields, so a listing is enough to plan a
// restore. After a failed upload, segments can overlap. Thread safety: a value type.
struct Segment {
  std::string chain;
  std::uint64_t begin = 0;  // offsets in the chain
  std::uint64_t end = 0;
  Timestamp until;             // the commits after `end` are later than this
  std::uint64_t erasures = 0;  // entries of the repository's register
  bool has_base = false;       // a base backup of the chain had been stored

  static std::optional<Segment> Parse(std::string_view object);
  std::string object() const;
  // The size of the object.
  std::uint64_t bytes() const { return end - begin + sizeof(std::uint64_t); }

  absl::Status Put(const Repository& repository, std::string commits) const;
  // Returns the commits in a download of this object. kDataLoss: it is damaged.
  absl::StatusOr<std::string> Read(const Repository& repository,
                                   const absl::StatusOr<std::filesystem::path>& file) const;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_SEGMENT_H_
