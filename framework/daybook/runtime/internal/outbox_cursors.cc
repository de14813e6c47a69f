#include "daybook/runtime/internal/outbox_cursors.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::runtime::internal {

absl::StatusOr<OutboxCursors> OutboxCursors::Parse(std::string_view text) {
  const std::pair<std::string, std::string> words = absl::StrSplit(ToAbsl(text), ' ');
  std::uint64_t calls = 0;
  std::uint64_t timers = 0;
  if (!absl::SimpleAtoi(words.first, &calls) || !absl::SimpleAtoi(words.second, &timers)) {
    return absl::DataLossError("the stored cursors of an outbox are damaged; restore a backup");
  }
  return OutboxCursors{Position(calls), Position(timers)};
}

absl::StatusOr<OutboxCursors> OutboxCursors::Read(store::EventStore& log, std::string_view category) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text,
                           log.FindInputPosition(OutboxCursors().ToInput(category).source));
  if (!text) return absl::NotFoundError(absl::StrCat("the outbox ", ToAbsl(category), " has not run on this log"));
  return Parse(*text);
}

store::InputPosition OutboxCursors::ToInput(std::string_view category) const {
  return {absl::StrCat(ToAbsl(kSourcePrefix), ToAbsl(category)), absl::StrCat(calls.value(), " ", timers.value())};
}

}  // namespace daybook::runtime::internal
