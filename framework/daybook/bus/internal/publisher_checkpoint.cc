#include "daybook/bus/internal/publisher_checkpoint.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {

absl::StatusOr<PublisherCheckpoint> PublisherCheckpoint::Read(store::EventStore& log, const std::string& source) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, log.FindInputPosition(source));
  if (!text) return PublisherCheckpoint();
  const std::vector<std::string> fields = absl::StrSplit(*text, absl::ByAnyChar(" ="));
  const std::optional<store::internal::LogMark> mark = store::internal::LogMark::Parse(fields.front());
  if (!mark) return PublisherCheckpoint();
  DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(log, *mark));
  if (lineage != store::internal::Lineage::kContinues) return PublisherCheckpoint();
  PublisherCheckpoint checkpoint{*mark};
  for (std::size_t i = 1; i + 1 < fields.size(); i += 2) {
    std::uint64_t position = 0;
    if (absl::SimpleAtoi(fields[i + 1], &position)) checkpoint.last[fields[i]] = Position(position);
  }
  return checkpoint;
}

std::string PublisherCheckpoint::ToString() const {
  std::string text = mark.ToString();
  for (const auto& [key, position] : last) absl::StrAppend(&text, " ", key, "=", position.value());
  return text;
}

Position PublisherCheckpoint::CompleteUpTo(const std::string& key, Position tail) const {
  const auto found = last.find(key);
  return found != last.end() && tail >= found->second ? std::max(tail, mark.position) : tail;
}

}  // namespace daybook::bus::internal
