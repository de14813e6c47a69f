#ifndef DAYBOOK_CONSOLE_INTERNAL_KEYS_H_
#define DAYBOOK_CONSOLE_INTERNAL_KEYS_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/http/query.h"
#include "daybook/projection/read_model.h"

// Interprets keys and times as people type or paste them. Thread safety: free functions.
namespace daybook::console::internal {

std::string Trimmed(const http::Query& query, std::string_view name);
// The parameters "from" and "to", which are inclusive.
struct TimeRange {
  std::optional<Timestamp> from;
  std::optional<Timestamp> to;

  bool Contains(Timestamp time) const { return time >= from.value_or(time) && time <= to.value_or(time); }
};
absl::StatusOr<TimeRange> TimeRangeOf(const http::Query& query);
// Returns the key as typed, in lower case and in upper case.
std::set<std::string> Spellings(const std::string& key);
// Drops what the page adds to a key: a revision (" #2"), and everything from an ellipsis on.
std::string Undecorated(const std::string& key);
// Returns up to `limit` keys of process instances, running or ended, that start with a spelling of `prefix`.
absl::StatusOr<std::set<std::string>> ProcessKeys(const projection::ReadModel& todo_list, const std::string& prefix,
                                                  std::size_t limit);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_KEYS_H_
