#ifndef DAYBOOK_ARCHIVE_SUBJECT_H_
#define DAYBOOK_ARCHIVE_SUBJECT_H_

#include <algorithm>
#include <string>
#include <string_view>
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

  // A Daybook service's source names a partition, which changes if the service is repartitioned. Only an archive that
  // release 0.3 has started keeps it in its keys.
  enum class Keys { kWithoutPartition, kLegacy };

  // The index relies on the subject's hash coming first.
  static std::string KeyOf(std::string_view source, std::string_view subject, Keys keys);

  static void Evolve(State& state, const v1::Kept& event);
  static void Evolve(State& state, const v1::Erased& event);

  // Returns the latest time that an erasing event covers. Later events of the producer's command have its own time.
  static std::int64_t ErasedUntil(const v1::Kept& event) {
    return std::max<std::int64_t>(std::min(event.time_us(), event.record_time_us()) - 1, 1);
  }

  // Unlike a command id, a tag never expires.
  static std::vector<std::string> TagsOf(const v1::Kept& event) { return {event.identity()}; }

  static Decision Decide(const State& state, const v1::Keep& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Erase& command, const daybook::Context& context);
};

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_SUBJECT_H_
