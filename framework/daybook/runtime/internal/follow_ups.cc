#include "daybook/runtime/internal/follow_ups.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/committer.h"
#include "daybook/runtime/internal/decider.h"
#include "daybook/runtime/internal/state_copies.h"
#include "daybook/runtime/internal/work.h"

namespace daybook::runtime::internal {
namespace {

// Ends cycles, in which a follow-up's event causes another follow-up.
constexpr std::size_t kFollowUpsPerCommand = 64;

struct ListenerRequest final : Request {
  absl::Status Decide(StateBox& /*state*/, const Context& /*context*/, Decided& /*decided*/) const override {
    return absl::InternalError("there is nothing to decide");
  }
  std::shared_ptr<EventListener> listener;
};

}  // namespace

void AddListener(Partition& deciding, std::shared_ptr<EventListener> listener) {
  auto request = std::make_unique<ListenerRequest>();
  request->listener = std::move(listener);
  request->done = [](const absl::StatusOr<CommandOutcome>& /*outcome*/) {};  // follow-ups are only an optimisation
  deciding.Submit(std::move(request));
}

std::shared_ptr<EventListener> ListenerOf(const Request& request) {
  const auto* const adding = dynamic_cast<const ListenerRequest*>(&request);
  return adding == nullptr ? nullptr : adding->listener;
}

OpenChunk::OpenChunk(Decider& decider, Work& work) : decider_(decider), work_(work) {
  const bool splits_batch = !work.answers.empty() && work.answers.back()->followers > 0;
  if (!splits_batch) decisions_left_ = kFollowUpsPerCommand * work.answers.size();
}

void OpenChunk::Run(const std::vector<std::shared_ptr<EventListener>>& listeners) {
  Position position = work_.batch.first_position;
  const std::vector<store::StreamAppend>& appends = work_.batch.appends;
  // NOLINTNEXTLINE(modernize-loop-convert): follow-ups append to the vector
  for (std::size_t i = 0; i < appends.size(); ++i) {
    Revision revision = appends[i].expected.revision();
    for (const store::EventData& event : absl::MakeConstSpan(appends[i].events)) {
      revision = revision.Next();
      for (const auto& listener : listeners) listener->OnEvent({appends[i].stream, revision, position, event}, *this);
      position = position.Next();
    }
  }
  work_.can_wait = std::all_of(work_.answers.begin(), work_.answers.end(), [&](const auto& request) {
    return std::any_of(listeners.begin(), listeners.end(),
                       [&](const auto& listener) { return listener->CanWait(*request, *this); });
  });
}

bool OpenChunk::HasRoom() const { return decisions_left_ > 0 && work_.bytes < decider_.options_.batch_bytes_max / 2; }

std::optional<OpenChunk::State> OpenChunk::Find(const AggregateOps& ops, const StreamId& stream) {
  const absl::StatusOr<CachedState*> state = decider_.FindUnbroken(ops, stream);
  if (!state.ok()) return std::nullopt;
  return State{(*state)->state.get(), (*state)->revision};
}

absl::StatusOr<CommandOutcome> OpenChunk::Decide(Request& request) {
  if (decisions_left_ > 0) --decisions_left_;
  DAYBOOK_RETURN_IF_ERROR(Committer::CheckRequest(request));
  DAYBOOK_ASSIGN_OR_RETURN(CachedState* const state, decider_.FindUnbroken(*request.ops, request.stream));
  if (request.options.id == CommandId()) request.options.id = decider_.NewId();
  DAYBOOK_ASSIGN_OR_RETURN(CommandOutcome outcome, decider_.DecideOn(request, *state, work_));
  work_.follow_ups.Add(outcome);
  return outcome;
}

void OpenChunk::StoreOutcome(const Request& request, const CommandOutcome& outcome) {
  decider_.StageOutcome(request, outcome, work_);
}

void OpenChunk::CopyState(const StreamId& stream, StateCopies& copies) {
  const CachedState* const cached = decider_.cache_.Find(stream);
  if (cached == nullptr || cached->broken || !copies.Wants(cached->bytes)) return;
  if (work_.durable_flags.empty()) work_.durable_flags.push_back(std::make_shared<std::atomic<bool>>(false));
  LoadedState state = {cached->ops->CloneState(*cached->state), cached->revision, cached->position,
                       cached->snapshot_revision};
  copies.Put(stream, {cached->ops, std::move(state), cached->bytes, work_.durable_flags.back()});
}

}  // namespace daybook::runtime::internal
