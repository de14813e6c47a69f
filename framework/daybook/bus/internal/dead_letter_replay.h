#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_REPLAY_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_REPLAY_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_box.h"

namespace daybook::bus {

// Dead letters of one topic that are sent back together.
struct LettersToSend {
  std::string topic;                           // whose dead letters they are
  std::map<std::string, RecordPlace> letters;  // where each is on DeadLetterTopic(topic), by its id
  IfOvertaken if_overtaken = IfOvertaken::kRefuse;
  // Another topic, to whose first partition they go as they are, whatever it has of their keys. It is created if there
  // is none. "" = back to their own.
  std::string sent_to = {};
};

// Appends the letters' records to their topic, in their order and as they were first read, with headers that say where
// and when that was. An old record must not undo a newer one, so it is sent only if no later record of its key was
// executed. A resent record stays as old as it was. Returns each letter's result:
//   kFailedPrecondition  it was stored without its content. Or, unless it goes to another topic or is sent anyway, it
//                        has no key, or a later record of its key was executed
//   kAlreadyExists       it was resent before
//   kNotFound            the letter was deleted from its topic
// It reads both topics once, from the first of these letters on. After an error of the whole call, some letters may
// have been sent, and repeating it is harmless.
absl::StatusOr<std::map<std::string, absl::Status>> SendLettersBack(Bus& bus, const LettersToSend& letters,
                                                                    absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_REPLAY_H_
