#include "daybook/console/internal/keys.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/letter_case.h"
#include "daybook/process/internal/pending_work.h"

namespace daybook::console::internal {

std::string Trimmed(const http::Query& query, std::string_view name) {
  return std::string(absl::StripAsciiWhitespace(ToAbsl(query.Last(name).value_or(""))));
}

absl::StatusOr<TimeRange> TimeRangeOf(const http::Query& query) {
  TimeRange range;
  for (const std::string name : {"from", "to"}) {
    if (Trimmed(query, name).empty()) continue;
    const absl::StatusOr<Timestamp> time = ParseTimestamp(Trimmed(query, name));
    if (!time.ok()) return absl::InvalidArgumentError("\"" + name + "\" must be a time, as in 2026-03-01T12:00:00Z.");
    (name == "from" ? range.from : range.to) = *time;
  }
  if (range.from && range.to && *range.from > *range.to) {
    return absl::InvalidArgumentError(R"("from" is later than "to". Swap them.)");
  }
  return range;
}

std::set<std::string> Spellings(const std::string& key) { return {key, LowerCase(key), absl::AsciiStrToUpper(key)}; }

std::string Undecorated(const std::string& key) {
  const std::size_t mark = key.rfind(" #");
  const bool has_revision = mark != std::string::npos && key.find_last_not_of("0123456789") == mark + 1;
  return key.substr(0, std::min(key.find("…", 1), has_revision ? mark : key.size()));
}

absl::StatusOr<std::set<std::string>> ProcessKeys(const projection::ReadModel& todo_list, const std::string& prefix,
                                                  std::size_t limit) {
  std::set<std::string> keys;
  for (const std::string& spelling : Spellings(prefix)) {
    DAYBOOK_RETURN_IF_ERROR(process::internal::VisitStarted(todo_list, spelling, [&](const auto& work) {
      if (keys.size() >= limit || !work.process_key.starts_with(spelling)) return false;
      keys.insert(work.process_key);
      return true;
    }));
  }
  return keys;
}

}  // namespace daybook::console::internal
