#include "daybook/process/internal/todo.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/reserved_key.h"
#include "daybook/process/internal/runner/trace_of.h"

namespace daybook::process::internal {

namespace {

constexpr std::string_view kNow = "now";
constexpr std::string_view kTaken = "x";
constexpr std::string_view kHandled = "h";
constexpr std::size_t kProcessKeyBytesMax = 255;  // as in StreamId

std::string Number(std::uint64_t value) {
  std::string bytes(8, '\0');
  for (int i = 7; i >= 0; --i, value >>= 8) bytes[static_cast<std::size_t>(i)] = static_cast<char>(value & 0xff);
  return bytes;
}

std::string RowAt(std::string_view kind, std::uint64_t place) { return absl::StrCat(ToAbsl(kind), Number(place)); }

std::string NowOf(PartitionId partition) {
  return partition == PartitionId() ? std::string(kNow) : absl::StrCat(ToAbsl(kNow), "/", partition.value());
}

bool PrecedesSplit(const LogPlace& place, ViewWriter& out) {
  const auto until = out.Get(RowAt(kHandled, place.partition.value()));
  return until && place.position.value() <= ReadBigEndian64(until->data());
}

// Removes the event that a process has taken. If it has yet to come here, it will find a mark.
void RemoveInput(std::uint64_t place, const LogPlace& step, bool is_listed, ViewWriter& out) {
  const std::string row = RowAt(kInputs, place);
  if (Unpack(place).partition != step.partition && is_listed && !out.Get(row) && !PrecedesSplit(step, out)) {
    return out.Put(RowAt(kTaken, place), "1");
  }
  out.Delete(row);
}

std::string DeadlineRow(std::int64_t due_us, std::string_view process_key, const std::string& name) {
  // Times before 1970 do not occur: they sort last and are never due.
  return absl::StrCat(ToAbsl(kDeadlines), Number(static_cast<std::uint64_t>(due_us)), ToAbsl(process_key),
                      absl::string_view("\0", 1), name);
}

std::string_view DeadlineValueOf(const v1::SetDeadline& deadline) {
  if (deadline.is_absolute()) return kAbsoluteDeadline;
  return deadline.is_from_backlog() ? kBacklogDeadline : kPlainDeadline;
}

// The row of a command or a call that was answered or no longer counts.
void DeleteById(std::string_view id, ViewWriter& out) {
  const std::string entry = absl::StrCat("i", ToAbsl(id));
  if (const auto row = out.Get(entry)) out.Delete(*row);
  out.Delete(entry);
}

// Puts a command or a call at `row`, and remembers where it is.
void PutById(const std::string& row, const std::string& id, const google::protobuf::Message& todo, ViewWriter& out) {
  out.Put(row, codec::SerializeDeterministically(todo));
  out.Put(absl::StrCat("i", id), row);
}

v1::ProcessInput::Verb VerbOf(const Route& route) {
  switch (route.verb()) {
    case Route::Verb::kStart:
      return v1::ProcessInput::VERB_START;
    case Route::Verb::kContinue:
      return v1::ProcessInput::VERB_CONTINUE;
    case Route::Verb::kStop:
      return v1::ProcessInput::VERB_STOP;
    case Route::Verb::kStartOrContinue:
      return v1::ProcessInput::VERB_START_OR_CONTINUE;
    case Route::Verb::kIgnore:
      break;
  }
  return v1::ProcessInput::VERB_UNSPECIFIED;
}

}  // namespace

bool IsDeclared(PartitionId partition, ViewWriter& out) { return out.Get(NowOf(partition)).has_value(); }

void Declare(const Recorded<v1::ProcessDeclared>& recorded, ViewWriter& out) {
  if (recorded.event.handled_until() == 0) return out.Put(NowOf(recorded.partition), "1");
  out.Put(RowAt(kHandled, recorded.partition.value()), Number(recorded.event.handled_until()));
}

void AddInput(const Route& route, std::string_view category, const google::protobuf::Message& event,
              const StreamId& stream, Revision revision, const LogPlace& place, std::uint32_t partitions,
              const EventMetadata& metadata, ViewWriter& out) {
  const bool may_start = route.verb() == Route::Verb::kStart || route.verb() == Route::Verb::kStartOrContinue;
  const std::string& key = route.process_key();
  // A client can cause these with the id that it chooses, so they must not stop the other instances.
  if (IsReservedKey(key) || (key.size() > kProcessKeyBytesMax && key.starts_with(stream.key()))) {
    if (!may_start) return;
    const std::string why = "an event starts no process instance, because the key is reserved or too long";
    Log(LogLevel::kError, why, {{"process", std::string(category)}, {"stream", stream.text()}});
    return out.Put(RowAt(kFailures, Pack(place)), why);
  }
  if (!StreamId(category, key).IsValid()) {
    return out.Fail(
        absl::StrCat("RouteOf does not return a valid process key for ", event.GetTypeName(), " of ", stream.text()));
  }
  if (partitions > 1 && PrecedesSplit(place, out)) return;
  const std::string known = absl::StrCat("k", route.process_key());
  if (may_start) {
    out.Put(known, "1");
  } else if (partitions == 1 && !out.Get(known)) {
    return;  // of a process that began before this manager did, or never. Of several, the start may still come
  }
  const std::uint64_t position = Pack(place);
  if (partitions > 1 && out.Get(RowAt(kTaken, position))) return out.Delete(RowAt(kTaken, position));
  if (!metadata.traceparent.empty()) NoteTracedInput();
  v1::TodoInput todo;
  todo.set_process_key(route.process_key());
  v1::ProcessInput& input = *todo.mutable_input();
  input.set_position(position);
  input.set_may_concern_none(partitions > 1);
  input.set_verb(VerbOf(route));
  input.set_type(event.GetTypeName());
  codec::AppendDeterministically(event, *input.mutable_event());
  input.set_stream(stream.text());
  input.set_revision(revision.value());
  codec::EncodeEnvelope(metadata, *input.mutable_envelope());
  out.Put(RowAt(kInputs, position), codec::SerializeDeterministically(todo));
}

void Advance(const Recorded<v1::ProcessAdvanced>& recorded, bool lists_inputs, ViewWriter& out) {
  const v1::ProcessAdvanced& event = recorded.event;
  const std::string_view key = recorded.stream.key();
  const std::uint64_t place = Pack({recorded.partition, recorded.position});
  if (event.position() != 0) RemoveInput(event.position(), {recorded.partition, recorded.position}, lists_inputs, out);
  if (!event.error().empty()) out.Put(RowAt(kFailures, event.position()), event.error());
  if (!event.answered().empty()) DeleteById(event.answered(), out);
  if (!event.call_answered().empty()) DeleteById(event.call_answered(), out);
  for (const std::string& id : event.calls_cancelled()) DeleteById(id, out);
  for (int i = 0; i < event.commands_size(); ++i) {
    v1::TodoCommand todo;
    todo.set_process_key(std::string(key));
    *todo.mutable_command() = event.commands(i);
    const std::string row = absl::StrCat(RowAt(kCommands, place), Number(static_cast<std::uint64_t>(i)));
    PutById(row, event.commands(i).id(), todo, out);
  }
  for (int i = 0; i < event.calls_size(); ++i) {
    v1::TodoCall todo;
    todo.set_process_key(std::string(key));
    *todo.mutable_call() = event.calls(i);
    PutById(CallRow(event.calls(i).to(), {place, static_cast<std::uint64_t>(i)}), event.calls(i).id(), todo, out);
  }
  if (event.has_reached()) out.Delete(DeadlineRow(event.reached().due_us(), key, event.reached().name()));
  for (const v1::SetDeadline& gone : event.cancelled()) out.Delete(DeadlineRow(gone.due_us(), key, gone.name()));
  for (const v1::SetDeadline& set : event.deadlines()) {
    out.Put(DeadlineRow(set.due_us(), key, set.name()), DeadlineValueOf(set));
  }
}

void AdvanceLetters(const Recorded<v1::ProcessAdvanced>& recorded, ViewWriter& out) {
  v1::OutboxState written;
  written.ParseFromString(recorded.event.state());
  for (const std::string& id : written.ended_letters()) out.Delete(std::string(kLetters) + id);
  for (v1::OutboxLetter& letter : *written.mutable_letters()) {
    letter.clear_message();
    if (letter.has_call()) letter.mutable_call()->clear_payload();
    if (letter.has_command()) letter.mutable_command()->clear_payload();
    v1::TodoLetter todo;
    todo.set_process_key(std::string(recorded.stream.key()));
    *todo.mutable_letter() = letter;
    out.Put(std::string(kLetters) + letter.id(), codec::SerializeDeterministically(todo));
  }
}

std::string InputFrom(const LogPlace& place) { return RowAt(kInputs, Pack(place)); }

std::string CallsTo(std::string_view to) {
  return absl::StrCat(ToAbsl(kCalls), ToAbsl(to.substr(0, to.find('\0'))), absl::string_view("\0", 1));
}

std::string_view ReadCallee(std::string_view key) {
  key.remove_prefix(kCalls.size());
  return key.substr(0, key.find('\0'));
}

std::string CallsTo(std::string_view to, PartitionId partition) {
  return absl::StrCat(CallsTo(to), Number(Pack({partition, Position()})));
}

std::string CommandsOf(PartitionId partition) { return RowAt(kCommands, Pack({partition, Position()})); }

std::string DeadlinesFrom(std::int64_t due_us) { return RowAt(kDeadlines, static_cast<std::uint64_t>(due_us)); }

std::string_view ReadProcessKey(std::string_view value) {
  constexpr char kFieldOne = '\x0a';  // a text, as a protobuf message has it
  std::string_view key;
  if (value.empty() || value.front() != kFieldOne) return key;
  value.remove_prefix(1);
  return ConsumeLengthPrefixed(value, key) ? key : std::string_view();
}

LogPlace ReadPlace(std::string_view key) {
  const std::size_t from_end = key.starts_with(kInputs) ? 8 : 16;  // commands and calls have their number behind it
  return Unpack(ReadBigEndian64(key.data() + key.size() - from_end));
}

CallNumber ReadCallNumber(std::string_view key) {
  return {Pack(ReadPlace(key)), ReadBigEndian64(key.data() + key.size() - 8)};
}

std::string CallRow(std::string_view to, CallNumber number) {
  return absl::StrCat(CallsTo(to), Number(number.first), Number(number.second));
}

DeadlineKey ReadDeadlineKey(std::string_view key) {
  DeadlineKey read;
  key.remove_prefix(1);
  read.due_us = static_cast<std::int64_t>(ReadBigEndian64(key.data()));
  key.remove_prefix(8);
  const std::size_t zero = key.find('\0');
  read.process_key = std::string(key.substr(0, zero));
  read.name = std::string(key.substr(zero + 1));
  return read;
}

}  // namespace daybook::process::internal
