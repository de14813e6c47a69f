#include "daybook/cluster/internal/split_plan.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/v1/process.pb.h"

namespace daybook::cluster::internal {
namespace {

using runtime::internal::OutboxCursors;
using runtime::internal::OutboxProgress;

constexpr char kMarkerSuffix[] = "/~split";
constexpr std::string_view kProcessNotes = "daybook.processes";  // runtime/internal/noted_processes.h

bool IsStep(const store::EventView& event) { return event.type == codec::TypeName<v1::ProcessAdvanced>(); }
bool IsDeclaration(const store::EventView& event) { return event.type == codec::TypeName<v1::ProcessDeclared>(); }

template <class... Parts>
absl::Status CannotSplit(const Parts&... why) {
  return absl::FailedPreconditionError(absl::StrCat(why..., ", or keep the number of partitions"));
}

}  // namespace

std::vector<std::size_t> SplitPlan::ChildrenOf(std::size_t log) const {
  std::vector<std::size_t> children;
  for (std::size_t child = log; child < children_.size(); child += logs_) children.push_back(child);
  return children;
}

std::vector<std::size_t> SplitPlan::TargetsOf(const store::EventView& event, std::size_t home) const {
  if (!IsDeclaration(event)) return {home};
  if (event.stream.ends_with(kMarkerSuffix)) return {};
  return ChildrenOf(home % logs_);
}

absl::Status SplitPlan::AddLog(const std::vector<store::InputPosition>& inputs, Position end) {
  ends_.push_back(end);
  part_home_.reset();
  for (const store::InputPosition& input : inputs) {
    if (!input.source.starts_with(OutboxCursors::kSourcePrefix)) continue;
    const std::string outbox = input.source.substr(OutboxCursors::kSourcePrefix.size());
    outboxes_.insert(outbox);
    DAYBOOK_ASSIGN_OR_RETURN(const OutboxCursors cursors, OutboxCursors::Parse(input.value));
    if (cursors.oldest() >= end) continue;
    behind_ = outbox;
    open_work_.insert(outbox);
  }
  return absl::OkStatus();
}

absl::Status SplitPlan::AddEvent(const store::EventView& event, std::size_t home) {
  if (event.position == Position(1)) {
    DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata first, codec::DecodeEnvelope(event.envelope));
    first_time_ = std::min(first_time_.value_or(first.recorded_at), first.recorded_at);
  }
  if (const bool is_part = codec::IsPart(event.envelope); !is_part || !is_pinned_ || !is_pinned_(event.stream)) {
    if (part_home_.value_or(home) != home) separates_parts_ = true;
    part_home_ = is_part ? std::optional(home) : std::nullopt;
  }
  const std::size_t log = ends_.size() - 1;
  if (home % logs_ != log) misplaced_ = event.stream;
  for (const std::size_t target : TargetsOf(event, home)) {
    children_[target].shares[log].from.Add(event.position);
    ++children_[target].events;
  }
  return IsStep(event) || IsDeclaration(event) ? AddProcessEvent(event) : absl::OkStatus();
}

absl::Status SplitPlan::AddProcessEvent(const store::EventView& event) {
  const std::string stream(event.stream);
  const std::string category = stream.substr(0, stream.find('/'));
  const bool is_outbox = outboxes_.contains(category);
  if (!is_outbox) managers_.insert(category);
  if (!IsStep(event)) return absl::OkStatus();
  if (!is_outbox && stream == category + kMarkerSuffix) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the process instance ", stream, " has the key that a split needs for itself: keep the number of partitions"));
  }
  v1::ProcessAdvanced step;
  DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
  RaiseTo(Unpack(step.position()), last_inputs_);
  if (is_outbox && step.ended()) open_work_.erase(stream);
  if (is_outbox && !step.ended()) open_work_.insert(stream);
  return absl::OkStatus();
}

absl::Status SplitPlan::Finish(std::vector<std::string> idle) {
  for (const std::string& manager : managers_) {
    if (std::ranges::count(idle, manager) > 0) continue;
    return CannotSplit(
        "the log has events of the process manager ", manager,
        ", which is turned off, so its inputs cannot be checked. Give the import the settings that turn it on");
  }
  if (mixes_logs() && !behind_.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the outbox ", behind_, " has calls or timers that it has not stored yet, and they cannot follow ", misplaced_,
        " into another partition. Run the last release for a minute without requests, stop it, and begin again"));
  }
  for (const LogPlace& input : last_inputs_) {
    if (input.partition.value() < logs_ && input.position <= ends_[input.partition.value()]) continue;
    return CannotSplit("a process has handled position ", input.position.value(), " of partition ",
                       input.partition.value(), ", which that log lacks. Import a consistent backup");
  }
  if (separates_parts_ && !open_work_.empty()) {
    return CannotSplit("the outbox ", *open_work_.begin(),
                       " has unfinished calls or timers, and the split separates aggregates that atomic commands have "
                       "changed together, so that work might never finish. Run the service until it has finished");
  }
  if (first_time_ && !daybook::internal::SeededBug("split_without_markers")) marked_ = std::move(idle);
  std::ranges::sort(marked_);
  return absl::OkStatus();
}

absl::Status SplitPlan::WriteMarkers(std::size_t partition, ImportTarget& target) const {
  v1::ProcessDeclared marker;
  marker.set_handled_until(markers() + children_[partition].events);
  const std::string data = codec::SerializeDeterministically(marker);
  for (const std::string& category : marked_) {
    const std::string stream = category + kMarkerSuffix;
    EventMetadata metadata;  // an import that resumes must produce the same bytes
    metadata.recorded_at = first_time_.value_or(Timestamp());
    metadata.command_id = CommandId(
        Uuid(Hash128(absl::StrCat(stream, " ", partition, " ", children_.size(), " ", metadata.recorded_at.micros()))));
    metadata.event_id = codec::EventIdOf(metadata.command_id, 0);
    std::string envelope;
    codec::EncodeEnvelope(metadata, envelope);
    const store::EventView event = {stream,   Revision(1), Position(), 0, 1, codec::TypeName<v1::ProcessDeclared>(),
                                    envelope, data};
    DAYBOOK_RETURN_IF_ERROR(target.Add(event, {}));
  }
  return absl::OkStatus();
}

void SplitPlan::Merge(const store::EventView& event, std::size_t log, std::size_t home) {
  for (const std::size_t target : TargetsOf(event, home))
    children_[target].shares[log].to.Add(Position(++children_[target].merged));
}

Position SplitPlan::NewPosition(std::size_t child, const LogPlace& old) const {
  const Share& share = children_[child].shares[old.partition.value()];
  const std::uint64_t count = share.from.CountUpTo(old.position);
  return (mixes_logs() ? share.to.Nth(count) : Position(count)).Plus(markers());
}

absl::Status SplitPlan::Translate(store::EventView& event, std::string& buffer) const {
  if (!IsStep(event) || daybook::internal::SeededBug("split_keeps_input_positions")) return absl::OkStatus();
  v1::ProcessAdvanced step;
  DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
  if (step.position() == 0) return absl::OkStatus();
  const LogPlace old = Unpack(step.position());
  step.clear_position();
  for (std::uint32_t child = 0; child < children_.size(); ++child) {
    if (!children_[child].shares[old.partition.value()].from.Has(old.position)) continue;
    step.set_position(Pack({PartitionId(child), NewPosition(child, old)}));
    break;
  }
  if (step.position() == 0 && !mixes_logs()) {  // otherwise it is in a branch that is left out
    return absl::DataLossError(
        absl::StrCat("a step of ", ToAbsl(event.stream), " names an input that is not in the log"));
  }
  buffer = codec::SerializeDeterministically(step);
  event.data = buffer;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<store::InputPosition>> SplitPlan::Inherit(const store::InputPosition& input,
                                                                       std::size_t child) const {
  if (input.source.starts_with(kProcessNotes)) return input;
  if (!input.source.starts_with(OutboxCursors::kSourcePrefix)) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const OutboxProgress old, OutboxProgress::Parse(input.value));
  const auto translate = [&](Position cursor) {
    if (mixes_logs()) return Position(markers() + children_[child].events);
    return NewPosition(child, {PartitionId(static_cast<std::uint32_t>(child % logs_)), cursor});
  };
  OutboxProgress translated = {{translate(old.cursors.calls), translate(old.cursors.timers)}};
  translated.calls_done = translate(old.calls_done);
  for (const Position held : old.held) {
    if (children_[child].shares[child % logs_].from.Has(held)) translated.held.insert(translate(held));
  }
  return translated.ToInput(input.source.substr(OutboxCursors::kSourcePrefix.size()));
}

}  // namespace daybook::cluster::internal
