#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_MARK_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_MARK_H_

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/record.h"

// What people have done about dead letters. The letters stay on their topic for ever, so it is noted on a topic of its
// own. Thread safety: free functions.
namespace daybook::bus {

enum class LetterEnd { kSentBack, kDiscarded };

// kFailedPrecondition: what was done about this letter before.
absl::Status AlreadyHandled(std::string_view id, LetterEnd end);
// kNotFound.
absl::Status NoSuchLetter(std::string_view id);

// Twelve hexadecimal digits that name the record of a letter: the same ones for every letter of that record, and in
// every process. A record that was sent back and set aside again has others.
std::string LetterIdOf(const Record& letter);

// Where it is noted what was done about the dead letters of a topic: "<topic>.dlq.handled".
std::string HandledTopic(std::string_view topic);

struct LetterMark {
  std::string letter;  // its id
  LetterEnd end = LetterEnd::kDiscarded;
};

// Reads a record of a HandledTopic. nullopt: it is no mark.
std::optional<LetterMark> ReadLetterMark(const Record& record);

// Notes them for the dead letters of `topic`, and returns when this is durable. Creates the HandledTopic.
absl::Status WriteLetterMarks(Bus& bus, std::string_view topic, std::span<const LetterMark> marks,
                              absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_MARK_H_
