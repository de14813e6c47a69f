#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_BOX_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_BOX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/record.h"
#include "daybook/core/timestamp.h"

namespace daybook::bus {

// A dead letter as a list shows it, without anything of its content.
struct DeadLetterEntry {
  std::string id;       // twelve hexadecimal digits
  std::string kept_in;  // "payee.commands.v1.dlq", "dead-letters/uk.ndjson"
  std::string record;   // where it was read: "payee.commands.v1/0@12"; "" = not known
  Timestamp set_aside_at;
  std::string error;              // "INVALID_ARGUMENT:UNKNOWN_COMMAND_TYPE"
  std::string message;            // what is wrong
  std::string if_discarded = {};  // the consequence, if more is lost than one record
};

// What a record held, byte for byte, and the headers that say why it was set aside.
struct DeadLetterContent {
  std::optional<std::string> key;
  std::optional<std::string> value;
  HeaderList headers;
};

// What to do about a letter if a later record of its key was carried out, or if it has no key: sent back now, it could
// undo something newer.
enum class IfOvertaken { kRefuse, kSendAnyway };

// The dead letters of a process that wait for a decision: each is sent back or discarded, once.
//
//   for (const DeadLetterEntry& one : *box.List()) …
//   DAYBOOK_RETURN_IF_ERROR(box.Resend({"3f0c1b9a77e2"}, IfOvertaken::kRefuse).front());
//
// Thread safety: every method from any thread. List and Counts are quick; the others wait for disks or brokers.
// Invariants:
//   1. What was sent back or discarded is not in the list again, also after a restart.
//   2. A record that was sent back and fails again is a new letter, with another id. Nothing sends that one back by
//      itself.
class DeadLetterBox {
 public:
  virtual ~DeadLetterBox() = default;

  // The oldest first. kUnavailable: they are not read to their end yet.
  virtual absl::StatusOr<std::vector<DeadLetterEntry>> List() const = 0;

  // How many wait, by where they are kept. It has all places, also those where none waits.
  virtual std::map<std::string, std::uint64_t> Counts() const = 0;

  // kNotFound: there is no such letter; kFailedPrecondition: it was sent back or discarded before. The same errors as
  // of the next two.
  virtual absl::StatusOr<DeadLetterContent> Read(std::string_view id) = 0;

  // Gives each record to its reader again, in this order, and returns each result. kFailedPrecondition, too: it is
  // overtaken, or cannot be resent; the message says what helps.
  virtual std::vector<absl::Status> Resend(const std::vector<std::string>& ids, IfOvertaken if_overtaken) = 0;

  // Takes them off the list, and returns each result.
  virtual std::vector<absl::Status> Discard(const std::vector<std::string>& ids) = 0;

  // Whether more letters wait than List and Counts have. They follow when some of these are dealt with.
  virtual bool HasMore() const { return false; }
};

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_BOX_H_
