#ifndef DAYBOOK_ARCHIVE_SELECTION_H_
#define DAYBOOK_ARCHIVE_SELECTION_H_

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "archive/cloud_event.h"
#include "archive/v1/replay.pb.h"

namespace archive {

// The filters of a search or a replay. Thread safety: a value type.
struct Selection {
  using Patterns = std::vector<std::string>;

  // Reads only the request's filters. kInvalidArgument names the invalid one.
  static absl::StatusOr<Selection> Parse(const v1::StartReplay& request);

  // Applies the filters that do not need the record.
  bool MayMatch(std::string_view type, std::int64_t time_us) const;
  bool Matches(const CloudEvent& event) const;

  std::string id;  // "" = any
  Patterns types;
  Patterns subjects;
  Patterns sources;
  std::int64_t since_us = std::numeric_limits<std::int64_t>::min();
  std::int64_t until_us = std::numeric_limits<std::int64_t>::max();
};

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_SELECTION_H_
