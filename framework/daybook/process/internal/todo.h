#ifndef DAYBOOK_PROCESS_INTERNAL_TODO_H_
#define DAYBOOK_PROCESS_INTERNAL_TODO_H_

#include <google/protobuf/message.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "daybook/core/internal/log_place.h"
#include "daybook/core/process_manager.h"
#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"
#include "daybook/core/timestamp.h"
#include "daybook/v1/process.pb.h"

// The rows of a to-do list (docs/internals/formats/read-models.md has them):
//   e POSITION                -> TodoInput: an event to take
//   c POSITION INDEX          -> TodoCommand: a command to send
//   q TO 0 POSITION INDEX     -> TodoCall: a call to the outside, by the name of who is called
//   d DUE PROCESS-KEY 0 NAME  -> a deadline: kPlainDeadline or one of the two values after it
//   l ID                      -> TodoLetter: a dead letter of an outbox
//   i ID                      -> the key of the row of the command or call with this id
//   k PROCESS-KEY             -> nothing: a process with this key was started, or will be
//   f POSITION                -> why the event at this position was not taken
//   now                       -> nothing: events count from here on
//   h PARTITION               -> the position up to which the events were handled before a split
//   x POSITION                -> nothing: this event was taken before it came here, from another partition
// A POSITION is a packed place (core/internal/log_place.h), and there is a row `now` for each partition.
namespace daybook::process::internal {

// A name made at compile time.
struct Name {
  std::array<char, 80> text{};
  std::size_t size = 0;

  constexpr void Append(std::string_view more) {
    for (const char c : more) text[size++] = c;
  }
  constexpr std::string_view view() const { return {text.data(), size}; }
};
template <class P>
constexpr Name TodoName(bool from_now) {
  Name name;
  name.Append("todo.");
  name.Append(P::kCategory);
  if (from_now) name.Append(".now");
  return name;
}

// Without the event's type: what the rows are made of.
void AddInput(const Route& route, std::string_view category, const google::protobuf::Message& event,
              const StreamId& stream, Revision revision, const LogPlace& place, std::uint32_t partitions,
              const EventMetadata& metadata, ViewWriter& out);
template <class E>
void AddInput(const Route& route, std::string_view category, const E& event, const Recorded<E>& recorded,
              ViewWriter& out) {
  AddInput(route, category, event, recorded.stream, recorded.revision, {recorded.partition, recorded.position},
           recorded.partitions, recorded.metadata, out);
}

// `lists_inputs`: the list has the inputs that processes of this partition take now.
void Advance(const Recorded<v1::ProcessAdvanced>& recorded, bool lists_inputs, ViewWriter& out);
// For an outbox's list, after Advance.
void AdvanceLetters(const Recorded<v1::ProcessAdvanced>& recorded, ViewWriter& out);

bool IsDeclared(PartitionId partition, ViewWriter& out);
void Declare(const Recorded<v1::ProcessDeclared>& recorded, ViewWriter& out);

// A row, as those who work the list off have it.
struct TodoRow {
  std::string key;
  std::string value;
};

// The values of deadlines' rows.
inline constexpr std::string_view kPlainDeadline = "1";
inline constexpr std::string_view kBacklogDeadline = "2";
inline constexpr std::string_view kAbsoluteDeadline = "3";
// Returns whether the deadline with this value waits for the events that are stored when it becomes due.
inline bool FollowsEvents(std::string_view value) { return value == kBacklogDeadline || value == kAbsoluteDeadline; }

// Keys, for those who work the list off.
inline constexpr std::string_view kInputs = "e";
inline constexpr std::string_view kCommands = "c";
inline constexpr std::string_view kDeadlines = "d";
inline constexpr std::string_view kFailures = "f";
inline constexpr std::string_view kLetters = "l";
inline constexpr std::string_view kCalls = "q";
inline constexpr std::string_view kCallsEnd = "r";
// The first key that an event at this place, or a later one of its partition, can have.
std::string InputFrom(const LogPlace& place);
// The first key that a command can have that a process of this partition sends.
std::string CommandsOf(PartitionId partition);
// What the keys of all calls to one name begin with, and back.
std::string CallsTo(std::string_view to);
std::string_view ReadCallee(std::string_view key);
// The first key that a call to this name can have that a process of this partition makes.
std::string CallsTo(std::string_view to, PartitionId partition);
// The first key that a deadline at this time can have.
std::string DeadlinesFrom(std::int64_t due_us);
// The process in the value of an event's, a command's or a call's row, without a look at the rest.
std::string_view ReadProcessKey(std::string_view value);
// Of the event that the row of an event, a command or a call comes from.
LogPlace ReadPlace(std::string_view key);
// Tells the calls to one name apart: the packed place of their event, and their index in it.
using CallNumber = std::pair<std::uint64_t, std::uint64_t>;
CallNumber ReadCallNumber(std::string_view key);
std::string CallRow(std::string_view to, CallNumber number);
struct DeadlineKey {
  std::int64_t due_us = 0;
  std::string process_key;
  std::string name;
};
DeadlineKey ReadDeadlineKey(std::string_view key);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_TODO_H_
