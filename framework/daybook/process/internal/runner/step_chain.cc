#include "daybook/process/internal/runner/step_chain.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/context.h"
#include "daybook/process/internal/advance.h"
#include "daybook/runtime/internal/request_without_tags.h"
#include "daybook/runtime/internal/trace_request.h"

namespace daybook::process::internal {
namespace {

using runtime::internal::OpenChunk;
using runtime::internal::Request;
using StoredProcess = runtime::internal::TypedState<v1::ProcessState>;

constexpr int kChainCommandsMax = 64;
constexpr std::size_t kChainBytesMax = std::size_t{1} << 20U;  // far below the limit of an event
constexpr std::size_t kEntryBytes = 128;                       // ids and framing of a command, call or deadline

void DropOutcome(const absl::StatusOr<runtime::CommandOutcome>& /*outcome*/) {}

// The steps of a chain, merged in order. It is also the request that stores them.
class Chain final : public Request {
 public:
  Chain(const ChainSetup& setup, const ChainInput& input, OpenChunk& chunk)
      : setup_(setup),
        input_(input),
        chunk_(chunk),
        process_(ProcessIn(input.process)),
        cause_(CauseOf(input.origin.metadata)),
        wall_us_(setup.clock->Now().micros()) {}

  bool TakeInput();
  void SendCommands();
  void Store();

  const google::protobuf::Message* message() const override { return &v1::ProcessInput::default_instance(); }
  absl::Status Decide(runtime::internal::StateBox& box, const Context& context,
                      runtime::internal::Decided& decided) const override;

 private:
  // Adds a step. Returns false, and changes nothing, if it cannot be part of the chain.
  bool Merge(const Reaction& step, std::string state);
  bool DropsCall(const Reaction& step) const;
  // Returns the size of the step in the event; nullopt if it has text that cannot be stored.
  std::optional<std::size_t> BytesOf(const Reaction& step) const;
  std::unique_ptr<Request> RequestFor(const Reaction::Command& command, CommandId id) const;
  bool TakeOutcome(const runtime::CommandOutcome& outcome);

  const ChainSetup& setup_;
  const ChainInput& input_;
  OpenChunk& chunk_;
  const v1::ProcessState& process_;  // before the chain
  const Cause cause_;
  const std::int64_t wall_us_;

  std::string state_;
  std::vector<Reaction::Command> commands_;
  int finished_ = 0;  // of commands_
  std::vector<v1::RefusedCommand> refused_;
  std::vector<Reaction::Question> calls_;
  std::vector<std::string> cancelled_calls_;
  std::vector<Reaction::Deadline> deadlines_;
  std::vector<std::string> cancelled_;
  bool ended_ = false;
  std::size_t event_bytes_ = 0;  // an upper bound, without the state
};

bool Chain::TakeInput() {
  const bool runs = process_.status() == v1::ProcessState::STATUS_RUNNING;
  if (input_.verb != Route::Verb::kStartOrContinue && (input_.verb == Route::Verb::kStart) == runs) return false;
  for (const v1::SetDeadline& deadline : process_.deadlines()) {
    if (deadline.due_us() <= wall_us_) return false;  // the runner fires it first
    event_bytes_ += kEntryBytes + deadline.name().size();
  }
  event_bytes_ += kEntryBytes * static_cast<std::size_t>(process_.calls_size());
  std::string state = runs ? process_.state() : "";
  Reaction step(input_.stream.key());
  if (!runtime::internal::GuardUserCode("React", [&] { input_.event.React(state, input_.origin, step); }).ok()) {
    return false;
  }
  if (input_.verb == Route::Verb::kStop) step.End();
  if (!Merge(step, std::move(state))) return false;
  ops = setup_.ops;
  stream = input_.stream;
  options.actor = setup_.category;
  done = DropOutcome;
  if (IsTracing()) {
    options.traceparent = daybook::internal::ReadTraceparent(input_.origin.metadata.traceparent);
    runtime::internal::TraceRequest(*this);
  }
  return true;
}

std::optional<std::size_t> Chain::BytesOf(const Reaction& step) const {
  std::size_t size = 0;
  bool is_text = true;
  const auto add = [&](const std::string& text, std::size_t more) {
    is_text = is_text && IsValidUtf8(text);
    size += kEntryBytes + text.size() + more;
  };
  for (const Reaction::Command& command : step.commands()) {
    add(command.stream.text(), command.type.size() + command.payload.size() + cause_.correlation_id.size());
  }
  for (const Reaction::Question& call : step.calls()) add(call.to, call.type.size() + call.payload.size());
  for (const Reaction::Deadline& deadline : step.deadlines()) add(deadline.name, 0);
  return is_text ? std::optional(size) : std::nullopt;
}

bool Chain::DropsCall(const Reaction& step) const {
  return std::any_of(calls_.begin(), calls_.end(), [&](const Reaction::Question& made) {
    const auto replaces = [&](const Reaction::Question& call) { return call.to == made.to; };
    return step.ended() || std::any_of(step.calls().begin(), step.calls().end(), replaces) ||
           std::count(step.cancelled_calls().begin(), step.cancelled_calls().end(), made.to) > 0;
  });
}

bool Chain::Merge(const Reaction& step, std::string state) {
  const std::optional<std::size_t> size = BytesOf(step);
  if (!size || event_bytes_ + *size + state.size() > kChainBytesMax || DropsCall(step)) return false;
  event_bytes_ += *size;
  state_ = std::move(state);
  for (const std::string& name : step.cancelled()) {
    std::erase_if(deadlines_, [&](const Reaction::Deadline& deadline) { return deadline.name == name; });
  }
  const auto append = [](auto& to, const auto& from) { to.insert(to.end(), from.begin(), from.end()); };
  append(commands_, step.commands());
  append(calls_, step.calls());
  append(cancelled_calls_, step.cancelled_calls());
  append(deadlines_, step.deadlines());
  append(cancelled_, step.cancelled());
  ended_ = step.ended();
  return true;
}

// The request is the one that the runner would submit, so a retry has the same fingerprint.
std::unique_ptr<Request> Chain::RequestFor(const Reaction::Command& command, CommandId id) const {
  if (!command.stream.IsValid() || command.stream.category() == setup_.category) return nullptr;
  if (setup_.partitions > 1) {
    const absl::StatusOr<PartitionId> target = setup_.partition->PartitionOf(command.stream);
    if (!target.ok() || *target != input_.origin.place.partition) return nullptr;
  }
  bus::BusCommand sent;
  sent.id = id;
  sent.stream = command.stream;
  sent.type = command.type;
  sent.payload = command.payload;
  runtime::CommandOptions how;
  how.id = id;
  how.actor = setup_.category;
  how.correlation_id = cause_.correlation_id;
  how.causation_id = cause_.causation_id;
  how.traceparent = options.traceparent;
  absl::Status routed;
  std::unique_ptr<Request> request = runtime::internal::CaptureRequest(
      *setup_.partition, [&] { routed = setup_.router->Execute(sent, std::move(how), DropOutcome); });
  if (!routed.ok()) return nullptr;  // the runner reports it
  if (request == nullptr || setup_.partitions == 1) return request;
  // Only the partition set knows whether the tags are complete, so a decision that queries them goes through it.
  return runtime::internal::WithoutTags(std::move(request), std::string(command.stream.category()));
}

void Chain::SendCommands() {
  if (commands_.empty() || !process_.waiting().empty()) return;  // earlier commands go first
  Context context;
  context.stream = input_.stream;
  context.revision = input_.process.revision;
  context.ids = &SystemNameBasedIds();
  for (; finished_ < std::min<int>(static_cast<int>(commands_.size()), kChainCommandsMax); ++finished_) {
    if (!chunk_.HasRoom()) return;
    const std::unique_ptr<Request> request =
        RequestFor(commands_[static_cast<std::size_t>(finished_)], CommandId(CommandIdOf(finished_, context)));
    if (request == nullptr) return;
    absl::StatusOr<runtime::CommandOutcome> outcome = chunk_.Decide(*request);
    const bool is_finished = outcome.ok() && TakeOutcome(*outcome);
    if (outcome.ok() && !is_finished) chunk_.StoreOutcome(*request, *outcome);
    request->done(std::move(outcome));  // ends its span
    if (!is_finished) return;
  }
}

bool Chain::TakeOutcome(const runtime::CommandOutcome& outcome) {
  const auto index = static_cast<std::size_t>(finished_);
  std::optional<Reject> rejection;
  if (const std::optional<Reject>& full = outcome.rejection) {
    if (full->reason.size() > kEntryBytes || !IsValidUtf8(full->reason)) return false;
    rejection = Reject{full->code, full->reason, full->message, {}};  // the fields that a Refusal has
  }
  if (!ended_) {
    std::string state = state_;
    Reaction step(input_.stream.key());
    const absl::Status reacted = runtime::internal::GuardUserCode("React", [&] {
      setup_.code.react_to_outcome(state, commands_[index], rejection ? &*rejection : nullptr, step);
    });
    if (!reacted.ok() || !Merge(step, std::move(state))) return false;
  }
  if (!rejection) return true;
  v1::RefusedCommand& refused = refused_.emplace_back();
  refused.set_stream(commands_[index].stream.text());
  refused.set_type(commands_[index].type);
  refused.set_reason(rejection->reason);
  return true;
}

absl::Status Chain::Decide(runtime::internal::StateBox& box, const Context& context,
                           runtime::internal::Decided& decided) const {
  Effects effects;
  effects.commands = std::span(commands_).subspan(static_cast<std::size_t>(finished_));
  effects.commands_finished = finished_;
  effects.calls = calls_;
  effects.cancelled_calls = cancelled_calls_;
  effects.deadlines = deadlines_;
  effects.cancelled = cancelled_;
  effects.ended = ended_;
  v1::ProcessAdvanced event = Advance(process_, effects, cause_, wall_us_, context);
  event.set_position(Pack(input_.origin.place));
  event.set_state(state_);
  for (const v1::RefusedCommand& refused : refused_) *event.add_refused() = refused;
  decided.kind = runtime::internal::Decided::Kind::kEvents;
  decided.events.resize(1);
  store::EventData& data = decided.events.front();
  data.type = codec::TypeName<v1::ProcessAdvanced>();
  data.tags.clear();
  data.data.clear();
  codec::AppendDeterministically(event, data.data);
  Evolve(static_cast<StoredProcess&>(box).value, event);
  return absl::OkStatus();
}

void Chain::Store() {
  absl::StatusOr<runtime::CommandOutcome> stored = chunk_.Decide(*this);
  DAYBOOK_CHECK(stored.ok(), "a chain's commands are never committed without its event");
  if (!calls_.empty()) chunk_.CopyState(input_.origin.stream, *setup_.copies);
  done(std::move(stored));
}

}  // namespace

const v1::ProcessState& ProcessIn(const OpenChunk::State& state) {
  return static_cast<const StoredProcess&>(*state.box).value;
}

bool RunChain(const ChainSetup& setup, const ChainInput& input, OpenChunk& chunk) {
  Chain chain(setup, input, chunk);
  if (!chain.TakeInput()) return false;
  chain.SendCommands();
  chain.Store();
  return true;
}

}  // namespace daybook::process::internal
