#include "archive/subject.h"

#include <optional>
#include <utility>

#include "archive/cloud_event.h"

namespace archive {
namespace {

// Returns false for a duplicate. Some producers give different events one id, so these are identified by content.
bool AssignIdentity(v1::Kept& kept, const daybook::Context& context) {
  const std::optional<daybook::TaggedEvent> tagged = context.LastTagged(kept.identity());
  if (!tagged) return true;
  const v1::Kept first = tagged->As<v1::Kept>().value_or(v1::Kept());
  if (first.record() == kept.record()) return false;
  const std::string content = ComparableContentOf(kept);
  // Erased data cannot be compared, and a duplicate must not restore it.
  const bool is_erased = !first.has_record() || first.data_erased();
  if (is_erased ? tagged->stream == context.stream && first.type() == kept.type()
                : ComparableContentOf(first) == content) {
    return false;
  }
  kept.set_identity(HashOf(kept.identity() + content));
  kept.set_reuses_id(true);
  return !context.LastTagged(kept.identity());
}

}  // namespace

Subject::Decision Subject::Decide(const State& state, const v1::Keep& command, const daybook::Context& context) {
  v1::Kept kept = command.event();
  if (!AssignIdentity(kept, context)) return daybook::Unchanged{};
  // An erasure also covers earlier events that were still on their way, or that are published again.
  if (state.has_erased_time_us() && std::min(kept.time_us(), kept.record_time_us()) <= state.erased_time_us()) {
    kept.clear_record();
    return daybook::Emit(std::move(kept));
  }
  if (state.has_erased_time_us() && command.has_earlier_state()) EraseData(kept);
  if (!command.erases()) return daybook::Emit(std::move(kept));
  v1::Erased erased;
  erased.set_time_us(ErasedUntil(kept));
  return daybook::Emit(erased, std::move(kept));
}

Subject::Decision Subject::Decide(const State& /*state*/, const v1::Erase& command, const daybook::Context& context) {
  const bool is_repeated = command.original_time_us() != 0;
  if (context.revision == daybook::Revision() && !is_repeated) {
    return daybook::Reject{daybook::Code::kNotFound, "NO_SUCH_SUBJECT",
                           "No archived event has this source and subject. Check both with GET /archive."};
  }
  v1::Erased erased;
  erased.set_time_us(is_repeated ? command.original_time_us() : context.now.micros());
  return daybook::Emit(erased);
}

}  // namespace archive
