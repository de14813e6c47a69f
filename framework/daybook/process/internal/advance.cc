#include "daybook/process/internal/advance.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/internal/log_place.h"

namespace daybook::process::internal {

using v1::ProcessInput;
using v1::ProcessState;

namespace {

// Of the names that the ids of commands and calls are made of.
constexpr char kCommandNames[] = "process-command";
constexpr char kCallNames[] = "process-call";
constexpr char kCallKeyNames[] = "process-call-key";
// Times of events that are further ahead of the wall clock are not used for deadlines.
constexpr std::int64_t kEventsAheadMaxUs = 1'000'000;

std::string_view Bytes(const Uuid& id) { return {reinterpret_cast<const char*>(id.bytes().data()), 16}; }

Uuid DeriveId(std::string_view names, int number, const Context& context) {
  const std::string name =
      absl::StrCat(ToAbsl(names), "/", context.stream.text(), "/", context.revision.value(), "/", number);
  return context.DeriveId(Uuid(), name);
}

void AddCommands(const Effects& effects, const Cause& cause, const Context& context, v1::ProcessAdvanced& out) {
  for (const Reaction::Command& command : effects.commands) {
    v1::SentCommand& sent = *out.add_commands();
    sent.set_id(std::string(Bytes(CommandIdOf(effects.commands_finished + out.commands_size() - 1, context))));
    sent.set_stream(command.stream.text());
    sent.set_type(command.type);
    sent.set_payload(command.payload);
    sent.set_correlation_id(cause.correlation_id);
    sent.set_causation_id(cause.causation_id);
  }
}

// A process that begins again reuses its stream and its keys, so the number of the start tells the two apart. The
// correlation id of the start does so for another service, and for a log that was restored to an earlier time.
std::string DeriveCallKey(const ProcessState& process, const Reaction::Question& question, const Cause& cause,
                          const Context& context) {
  const bool runs = process.status() == ProcessState::STATUS_RUNNING;
  std::string name = absl::StrCat(kCallKeyNames, "/", process.starts() + (runs ? 0 : 1), "/");
  AppendLengthPrefixed(name, context.stream.text());
  AppendLengthPrefixed(name, runs ? process.correlation_id() : cause.correlation_id);
  AppendLengthPrefixed(name, question.to);
  AppendLengthPrefixed(name, question.key);
  return std::string(Bytes(context.DeriveId(Uuid(), name)));
}

// A new call replaces the one to the same name.
void AddCalls(const ProcessState& process, const Effects& effects, const Cause& cause, const Context& context,
              v1::ProcessAdvanced& out) {
  std::set<std::string> gone(effects.cancelled_calls.begin(), effects.cancelled_calls.end());
  std::map<std::string, const Reaction::Question*> made;  // of several to one name the last one counts
  for (const Reaction::Question& question : effects.calls) made[question.to] = &question;
  for (const v1::SentCall& call : process.calls()) {
    if (effects.ended || gone.contains(call.to()) || made.contains(call.to())) out.add_calls_cancelled(call.id());
  }
  if (effects.ended) return;
  for (const auto& [to, question] : made) {
    v1::SentCall& call = *out.add_calls();
    call.set_id(std::string(Bytes(DeriveId(kCallNames, out.calls_size() - 1, context))));
    call.set_to(to);
    call.set_type(question->type);
    call.set_payload(question->payload);
    call.set_key(DeriveCallKey(process, *question, cause, context));
  }
}

// Removes the deadline of that name, if it is set, and lists it in the event.
void Cancel(const ProcessState& process, const std::string& name, v1::ProcessAdvanced& out) {
  for (const v1::SetDeadline& set : process.deadlines()) {
    if (set.name() == name) *out.add_cancelled() = set;
  }
}

void NoteTaken(std::uint64_t position, ProcessState& process) {
  const PartitionId partition = Unpack(position).partition;
  if (partition == PartitionId()) return process.set_position(position);
  for (std::uint64_t& taken : *process.mutable_positions()) {
    if (Unpack(taken).partition != partition) continue;
    taken = position;
    return;
  }
  process.add_positions(position);
}

}  // namespace

Uuid CommandIdOf(int index, const Context& context) { return DeriveId(kCommandNames, index, context); }

Uuid UuidOf(std::string_view bytes) {
  std::array<std::uint8_t, Uuid::kSize> id{};
  std::copy_n(bytes.begin(), std::min(bytes.size(), id.size()), id.begin());
  return Uuid(id);
}

std::string ReadContext(const ProcessInput& input, EventContext& context) {
  const std::optional<StreamId> stream = StreamId::Parse(input.stream());
  if (!stream) return "its event does not have a valid stream";
  context.stream = *stream;
  const absl::Status read = codec::DecodeEnvelopeInto(input.envelope(), context.metadata);
  return read.ok() ? "" : std::string(read.message());
}

bool IsTaken(const ProcessState& process, std::uint64_t position) {
  if (daybook::internal::SeededBug("process_event_taken_twice")) [[unlikely]]
    return false;
  const PartitionId partition = Unpack(position).partition;
  if (partition == PartitionId()) return position <= process.position();
  return std::any_of(process.positions().begin(), process.positions().end(),
                     [&](std::uint64_t taken) { return Unpack(taken).partition == partition && position <= taken; });
}

bool ConcernsNone(const ProcessState& process, const ProcessInput& input) {
  const bool starts = input.verb() == ProcessInput::VERB_START || input.verb() == ProcessInput::VERB_START_OR_CONTINUE;
  if (starts || process.status() == ProcessState::STATUS_RUNNING) return false;
  if (process.status() == ProcessState::STATUS_UNSPECIFIED) return input.may_concern_none();
  const auto* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(input.type());
  return type != nullptr && codec::internal::IsErasing(*type);
}

bool HasTakenErasure(const ProcessState& process, std::string_view stream, std::uint64_t revision) {
  return std::any_of(process.erasures().begin(), process.erasures().end(), [&](const v1::ProcessErasure& taken) {
    return taken.stream() == stream && taken.revision() >= revision;
  });
}

v1::ProcessAdvanced Ignored(const ProcessInput& input) {
  v1::ProcessAdvanced ignored;
  ignored.set_position(input.position());
  ignored.set_ignored(true);
  return ignored;
}

std::string WhyNotTaken(const ProcessState& process, const ProcessInput& input, const StreamId& stream) {
  if (input.verb() == ProcessInput::VERB_START_OR_CONTINUE) return "";
  const bool runs = process.status() == ProcessState::STATUS_RUNNING;
  if ((input.verb() == ProcessInput::VERB_START) != runs) return "";
  const char* const why = runs ? " is running already and cannot be started by "
                          : process.status() == ProcessState::STATUS_ENDED ? " has ended and cannot take "
                                                                           : " was never started and cannot take ";
  return absl::StrCat("the process ", stream.text(), why, input.type(), " of ", input.stream());
}

v1::ProcessAdvanced Failed(const ProcessInput& input, const std::string& error) {
  v1::ProcessAdvanced failed;
  failed.set_position(input.position());
  failed.set_error(error);
  return failed;
}

Cause CauseOf(const ProcessInput& input, const ProcessState& process) {
  EventContext event;
  if (!ReadContext(input, event).empty()) return {process.correlation_id(), ""};
  return CauseOf(event.metadata);
}

Cause CauseOf(const EventMetadata& input) {
  const CommandId command = codec::LeadCommandOf(input).value_or(input.command_id);
  return {input.correlation_id.empty() ? command.ToString() : input.correlation_id, input.event_id.ToString()};
}

Cause CauseOf(const v1::SentCommand& answered) { return {answered.correlation_id(), answered.causation_id()}; }

Cause CauseOf(const ProcessState& process) { return {process.correlation_id(), ""}; }

v1::ProcessAdvanced Advance(const ProcessState& process, const Effects& effects, const Cause& cause,
                            std::int64_t wall_us, const Context& context) {
  v1::ProcessAdvanced out;
  AddCommands(effects, cause, context, out);
  AddCalls(process, effects, cause, context, out);
  if (process.status() != ProcessState::STATUS_RUNNING) out.set_correlation_id(cause.correlation_id);
  std::set<std::string> gone(effects.cancelled.begin(), effects.cancelled.end());
  for (const Reaction::Deadline& deadline : effects.deadlines) gone.insert(deadline.name);
  if (effects.ended) {
    for (const v1::SetDeadline& set : process.deadlines()) gone.insert(set.name());
  }
  for (const std::string& name : gone) Cancel(process, name, out);
  out.set_ended(effects.ended);
  if (effects.ended) return out;
  const bool is_ahead = wall_us > 0 && context.now.micros() - wall_us > kEventsAheadMaxUs;
  const Timestamp now = is_ahead ? Timestamp::FromMicros(wall_us) : context.now;
  std::map<std::string, const Reaction::Deadline*> last;  // of several with one name the last one counts
  for (const Reaction::Deadline& deadline : effects.deadlines) last[deadline.name] = &deadline;
  for (const auto& [name, deadline] : last) {
    v1::SetDeadline& set = *out.add_deadlines();
    set.set_name(name);
    set.set_due_us(deadline->Due(now).micros());
    set.set_is_absolute(deadline->at.has_value());
  }
  return out;
}

const v1::SentCommand* FindWaiting(const ProcessState& process, std::string_view command_id) {
  const auto found = std::find_if(process.waiting().begin(), process.waiting().end(),
                                  [&](const v1::SentCommand& sent) { return sent.id() == command_id; });
  return found == process.waiting().end() ? nullptr : &*found;
}

const v1::SentCall* FindCall(const ProcessState& process, std::string_view call_id) {
  const auto found = std::find_if(process.calls().begin(), process.calls().end(),
                                  [&](const v1::SentCall& call) { return call.id() == call_id; });
  return found == process.calls().end() ? nullptr : &*found;
}

bool IsSet(const ProcessState& process, const v1::ProcessDeadline& deadline) {
  return std::any_of(process.deadlines().begin(), process.deadlines().end(), [&](const v1::SetDeadline& set) {
    return set.name() == deadline.name() && set.due_us() == deadline.due_us();
  });
}

StreamId StreamOf(const v1::SentCommand& command) { return StreamId::Parse(command.stream()).value_or(StreamId()); }

Reject RejectOf(const v1::Refusal& refusal) {
  return {static_cast<Code>(refusal.code()), refusal.reason(), refusal.message(), {}};
}

void Evolve(ProcessState& process, const v1::ProcessAdvanced& event) {
  if (event.position() != 0) NoteTaken(event.position(), process);
  if (!event.error().empty() || event.ignored()) return;
  const auto erase = [](auto& all, const auto& matches) {
    all.erase(std::remove_if(all.begin(), all.end(), matches), all.end());
  };
  const auto drop = [&](const v1::SetDeadline& gone) {
    erase(*process.mutable_deadlines(), [&](const v1::SetDeadline& set) { return set.name() == gone.name(); });
  };
  if (process.status() != ProcessState::STATUS_RUNNING && event.position() != 0) {
    process.set_status(ProcessState::STATUS_RUNNING);
    process.set_correlation_id(event.correlation_id());
    process.set_starts(process.starts() + 1);
  }
  process.set_state(event.state());
  if (!event.answered().empty()) {
    erase(*process.mutable_waiting(), [&](const v1::SentCommand& sent) { return sent.id() == event.answered(); });
  }
  for (const v1::SentCommand& command : event.commands()) {
    v1::SentCommand& waiting = *process.add_waiting();
    waiting = command;
    waiting.clear_payload();
  }
  const auto forget = [&](std::string_view id) {
    erase(*process.mutable_calls(), [&](const v1::SentCall& call) { return call.id() == id; });
  };
  if (!event.call_answered().empty()) forget(event.call_answered());
  for (const std::string& id : event.calls_cancelled()) forget(id);
  for (const v1::SentCall& call : event.calls()) {
    v1::SentCall& made = *process.add_calls();
    made = call;
    made.clear_payload();
  }
  if (event.has_erasure()) {
    erase(*process.mutable_erasures(),
          [&](const v1::ProcessErasure& taken) { return taken.stream() == event.erasure().stream(); });
    *process.add_erasures() = event.erasure();
  }
  if (event.has_reached()) drop(event.reached());
  for (const v1::SetDeadline& gone : event.cancelled()) drop(gone);
  for (const v1::SetDeadline& set : event.deadlines()) *process.add_deadlines() = set;
  if (event.ended()) process.set_status(ProcessState::STATUS_ENDED);
}

v1::ProcessInput AsSagaCommand(const google::protobuf::Message& command) {
  v1::ProcessInput input;
  input.set_type(std::string(command.GetTypeName()));
  input.set_event(command.SerializeAsString());
  return input;
}

bool IsSagaCommand(const v1::ProcessInput& input) {
  return input.position() == 0 && (input.type() == codec::TypeName<v1::ProcessResolution>() ||
                                   input.type() == codec::TypeName<v1::ProcessErasure>());
}

void ClearValues(v1::ProcessAdvanced& step) {
  step.clear_state();
  for (v1::SentCommand& command : *step.mutable_commands()) command.clear_payload();
  for (v1::SentCall& call : *step.mutable_calls()) call.clear_payload();
  if (step.has_resolution()) step.mutable_resolution()->clear_note();
}

}  // namespace daybook::process::internal
