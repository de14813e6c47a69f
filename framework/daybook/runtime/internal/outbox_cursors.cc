#include "daybook/runtime/internal/outbox_cursors.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::runtime::internal {

namespace {

OutboxCursors BeforeHolds(const OutboxProgress& progress) {
  if (progress.held.empty()) return progress.cursors;
  const Position limit(progress.held.begin()->value() - 1);
  return {std::max(std::min(progress.cursors.calls, limit), progress.calls_done),
          std::min(progress.cursors.timers, limit)};
}

}  // namespace

absl::StatusOr<OutboxProgress> OutboxProgress::Parse(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  bool is_whole = true;
  for (const absl::string_view word : absl::StrSplit(ToAbsl(text), ' ')) {
    is_whole = is_whole && absl::SimpleAtoi(word, &numbers.emplace_back());
  }
  if (!is_whole || (numbers.size() != 2 && (numbers.size() <= 4 || numbers[4] == 0))) {
    return absl::DataLossError("the stored cursors of an outbox are damaged; restore a backup");
  }
  const std::size_t first = numbers.size() == 2 ? 0 : 2;
  OutboxProgress progress = {{Position(numbers[first]), Position(numbers[first + 1])}};
  progress.calls_done = Position(numbers[0]);
  std::uint64_t position = 0;
  for (std::size_t i = 4; i < numbers.size(); ++i) {
    position += numbers[i];
    progress.held.emplace(position);
  }
  return progress;
}

absl::StatusOr<OutboxProgress> OutboxProgress::Read(store::EventStore& log, std::string_view category) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text,
                           log.FindInputPosition(OutboxCursors().ToInput(category).source));
  if (!text) return absl::NotFoundError(absl::StrCat("the outbox ", ToAbsl(category), " has not run on this log"));
  return Parse(*text);
}

store::InputPosition OutboxProgress::ToInput(std::string_view category) const {
  store::InputPosition input = BeforeHolds(*this).ToInput(category);
  if (!held.empty()) absl::StrAppend(&input.value, " ", cursors.calls.value(), " ", cursors.timers.value());
  Position previous;
  for (const Position position : held) {
    absl::StrAppend(&input.value, " ", position.value() - std::exchange(previous, position).value());
  }
  return input;
}

absl::StatusOr<OutboxCursors> OutboxCursors::Parse(std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(const OutboxProgress progress, OutboxProgress::Parse(text));
  return BeforeHolds(progress);
}

absl::StatusOr<OutboxCursors> OutboxCursors::Read(store::EventStore& log, std::string_view category) {
  DAYBOOK_ASSIGN_OR_RETURN(const OutboxProgress progress, OutboxProgress::Read(log, category));
  return BeforeHolds(progress);
}

store::InputPosition OutboxCursors::ToInput(std::string_view category) const {
  return {absl::StrCat(ToAbsl(kSourcePrefix), ToAbsl(category)), absl::StrCat(calls.value(), " ", timers.value())};
}

}  // namespace daybook::runtime::internal
