#include "scenarios/command_side.h"

#include <array>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"

namespace daybook::bench {

// Ordered by time, as the ids that the framework makes.
CommandId IdOf(std::uint64_t i) {
  std::string number;
  AppendBigEndian64(number, i);
  std::array<std::uint8_t, 16> bytes = Hash128(number);
  const auto ms = static_cast<std::uint64_t>(Clock::System().Now().millis());
  for (int at = 0; at < 6; ++at) bytes[at] = static_cast<std::uint8_t>(ms >> (40 - 8 * at));
  bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x70);
  bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
  return CommandId(Uuid(bytes));
}

// The numbers begin with the time in microseconds: fewer commands than that are sent, so none occurs twice, even after
// the program was killed.
CommandSide::CommandSide(CommandSideOptions options)
    : options_(std::move(options)), next_(static_cast<std::uint64_t>(Clock::System().Now().micros())) {
  auto store = store::OpenRocksEventStore({.path = options_.path});
  DAYBOOK_CHECK(store.ok(), store.status().ToString());
  store_ = *std::move(store);
  auto partition = runtime::Partition::Start({.spill_directory = options_.path}, *store_);
  DAYBOOK_CHECK(partition.ok(), partition.status().ToString());
  partition_ = *std::move(partition);
  notes_.emplace(*partition_);
}

std::size_t CommandSide::BytesOfLastEvent() const {
  const std::unique_ptr<store::EventCursor> last = store_->ReadAll(store_->DurableWatermark());
  const absl::StatusOr<bool> found = last->Next();
  DAYBOOK_CHECK(found.ok() && *found, "the last event cannot be read");
  return last->event().data.size() + last->event().type.size() + last->event().envelope.size();
}

void CommandSide::Execute(std::uint64_t number, std::uint64_t aggregate, std::function<void(bool ok)> done) {
  daybook_bench::v1::AddNote command;
  const std::string_view text = NoteText(number, options_.event_bytes);
  *command.mutable_text() = text;
  runtime::CommandOptions options;
  options.id = IdOf(number);
  notes_->Execute(absl::StrCat("aggregate-", aggregate), std::move(command), std::move(options),
                  [done = std::move(done)](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
                    DAYBOOK_CHECK(outcome.ok(), outcome.status().ToString());
                    done(true);
                  });
}

LoopResult CommandSide::Run(int in_flight, absl::Duration duration) {
  const LoopResult result = RunClosedLoop(next_, in_flight, duration, [&](std::uint64_t i, auto done) {
    Execute(i, NotesNumber(i, options_.aggregates), std::move(done));
  });
  next_ += result.count;
  return result;
}

LoopResult CommandSide::Send(std::uint64_t count, int in_flight) {
  const std::uint64_t first = next_;
  const LoopResult result = RunClosedLoop(
      first, in_flight, absl::Hours(1),
      [&](std::uint64_t i, auto done) { Execute(i, (i - first) % options_.aggregates, std::move(done)); }, count);
  next_ += count;
  return result;
}

}  // namespace daybook::bench
