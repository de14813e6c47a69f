#include "daybook/tool/repository/segment.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/tool/files.h"

namespace daybook::tool {
namespace {

// It covers the name too, so a renamed object counts as damaged.
std::string SegmentChecksum(const std::string& object, std::string_view commits) {
  std::string sum;
  AppendBigEndian64(sum, Hash64(commits) ^ Hash64(object));
  return sum;
}

}  // namespace

std::string Segment::object() const {
  return absl::StrCat(kSegmentObjects, TimeInName(until), "_", chain, "_", begin, "_", end, "_", erasures,
                      has_base ? "_based" : "_early");
}

std::optional<Segment> Segment::Parse(std::string_view object) {
  const std::vector<std::string> fields = absl::StrSplit(ToAbsl(object), '_');
  const std::optional<Timestamp> until = TimeOfObject(object);
  if (fields.size() != 6 || !until) return std::nullopt;
  Segment segment = {.chain = fields[1], .until = *until, .has_base = fields[5] == "based"};
  const bool is_valid = absl::SimpleAtoi(fields[2], &segment.begin) && absl::SimpleAtoi(fields[3], &segment.end) &&
                        absl::SimpleAtoi(fields[4], &segment.erasures) && segment.object() == object;
  return is_valid ? std::optional(segment) : std::nullopt;
}

absl::Status Segment::Put(const Repository& repository, std::string commits) const {
  commits += SegmentChecksum(object(), commits);
  return repository.Put(object(), commits);
}

absl::StatusOr<std::string> Segment::Read(const Repository& repository,
                                          const absl::StatusOr<std::filesystem::path>& file) const {
  DAYBOOK_RETURN_IF_ERROR(file.status());
  DAYBOOK_ASSIGN_OR_RETURN(std::string commits, ReadFile(*file));
  const std::uint64_t size = end - begin;
  if (commits.size() < size ||
      commits.substr(size) != SegmentChecksum(object(), std::string_view(commits).substr(0, size))) {
    return absl::DataLossError(repository.PathOf(object()) + " is damaged: its checksum does not match");
  }
  commits.resize(size);
  return commits;
}

}  // namespace daybook::tool
