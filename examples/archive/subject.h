#ifndef DAYBOOK_ARCHIVE_SUBJECT_H_
#define DAYBOOK_ARCHIVE_SUBJECT_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "archive/v1/subject.pb.h"
#include "daybook/base/hash.h"
#include "daybook/core/aggregate.h"

namespace archive {

// Sources, subjects and ids can be long or personal, so keys hold only their hashes.
inline constexpr std::size_t kHashBytes = 16;
inline std::string HashOf(std::string_view text) { return daybook::Sha256(text).substr(0, kHashBytes); }

// The events of one source about one subject.
struct Subject {
  static constexpr std::string_view kCategory = "subject";
  using State = v1::SubjectState;
  using Command = std::variant<v1::Keep, v1::Erase>;
  using Event = std::variant<v1::Kept, v1::Erased>;
  using Decision = daybook::Decision<Event>;

  // The index relies on the subject's hash coming first.
  static std::string KeyOf(std::string_view source, std::string_view subject) {
    return daybook::ToHex(HashOf(subject) + HashOf(source).substr(0, kHashBytes / 2));
  }

  static void Evolve(State& /*state*/, const v1::Kept& /*event*/) {}
  static void Evolve(State& state, const v1::Erased& event) {
    state.set_erased_time_us(std::max(state.erased_time_us(), event.time_us()));
  }

  // Unlike a command id, a tag never expires.
  static std::vector<std::string> TagsOf(const v1::Kept& event) { return {event.identity()}; }

  static Decision Decide(const State& state, const v1::Keep& command, const daybook::Context& context) {
    if (context.LastTagged(command.event().identity())) return daybook::Unchanged{};
    v1::Kept kept = command.event();
    // An erasure also covers earlier events that were still on their way, or that are published again.
    const auto earliest_us = std::min(kept.time_us(), kept.record_time_us());
    if (state.has_erased_time_us() && earliest_us <= state.erased_time_us()) kept.clear_record();
    return daybook::Emit(std::move(kept));
  }

  static Decision Decide(const State& /*state*/, const v1::Erase& command, const daybook::Context& context) {
    const bool is_repeated = command.original_time_us() != 0;
    if (context.revision == daybook::Revision() && !is_repeated) {
      return daybook::Reject{daybook::Code::kNotFound, "NO_SUCH_SUBJECT",
                             "No archived event has this source and subject. Check both with GET /archive."};
    }
    v1::Erased erased;
    erased.set_time_us(is_repeated ? command.original_time_us() : context.now.micros());
    return daybook::Emit(erased);
  }
};

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_SUBJECT_H_
