#include "daybook/process/internal/runner/inline_steps.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/reserved_key.h"
#include "daybook/process/internal/runner/catch_up.h"
#include "daybook/process/internal/todo.h"
#include "daybook/runtime/internal/follow_ups.h"

namespace daybook::process::internal {
namespace {

using runtime::internal::OpenChunk;
using runtime::internal::StagedEvent;

constexpr std::size_t kDeferredMax = 65'536;                   // instances; more raise a barrier
constexpr std::size_t kListedMax = 4096;                       // inputs that are read to lift a barrier
constexpr absl::Duration kBetweenListings = absl::Seconds(1);  // while there are more

// Process keys, each with the position of its last deferred input.
using Deferred = StringMap<Position>;

// Returns the listed inputs of one partition up to `last`; nullopt if there are too many, or the list cannot be read.
std::optional<Deferred> ListedUpTo(const projection::ReadModel& list, const LogPlace& last) {
  Deferred listed;
  const auto rows =
      list.Scan(InputFrom({last.partition, Position()}), InputFrom({last.partition, last.position.Next()}));
  for (std::size_t count = 0; count <= kListedMax; ++count) {
    const absl::StatusOr<bool> more = rows->Next();
    if (!more.ok()) break;
    if (!*more) return listed;
    listed[std::string(ReadProcessKey(rows->value()))] = ReadPlace(rows->key()).position;
  }
  return std::nullopt;
}

}  // namespace

class InlineSteps::Listener final : public runtime::internal::EventListener {
 public:
  Listener(const InlineSteps& steps, PartitionId partition)
      : setup_(steps.setup_), share_(steps.share_), old_types_(steps.old_types_), partition_(partition) {}

  void Begin(Position log_end) override {
    const absl::MutexLock lock(&mu_);
    if (log_end != Position()) RaiseBarrier(log_end);
  }
  void OnEvent(const StagedEvent& event, OpenChunk& chunk) override;
  bool CanWait(const runtime::internal::Request& request, OpenChunk& chunk) override;
  // An instance knows by its own state which inputs and responses it has handled.
  bool IgnoresStoredOutcome(const runtime::internal::Request& request) const override {
    return request.ops == setup_.ops && request.options.actor == setup_.category;
  }

  void LiftBarrier(const projection::ReadModel& list, const LogPlaces& stored) ABSL_LOCKS_EXCLUDED(mu_);
  void Stop() {
    const absl::MutexLock lock(&mu_);
    is_stopped_ = true;
  }

 private:
  void OnInput(const StagedEvent& event, InputSlot& slot, OpenChunk& chunk) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Parses the event into `slot` and `origin_`. Returns nullopt if it has no route.
  std::optional<Route> RouteOf(const StagedEvent& event, InputSlot& slot);
  bool IsLocal(const StreamId& stream);
  bool IsSampled() const;
  // Returns false if the input is deferred.
  bool Handle(const InputSlot& slot, Route::Verb verb, const StreamId& stream, OpenChunk& chunk)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns whether the instance has a deferred input. It leaves the set if it has handled them all.
  bool HasDeferred(const StreamId& stream, OpenChunk& chunk) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void RaiseBarrier(Position position) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    barrier_ = std::max(position, barrier_.value_or(Position()));
    deferred_.clear();
  }

  // Constant after construction.
  const ChainSetup setup_;
  const double share_;
  const std::vector<std::string> old_types_;
  const PartitionId partition_;

  // The decider's thread only.
  const std::vector<std::unique_ptr<InputSlot>> slots_ = setup_.code.new_slots();
  InputOrigin origin_;
  bool has_reported_remote_input_ = false;

  absl::Mutex mu_;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<Position> barrier_ ABSL_GUARDED_BY(mu_);
  Deferred deferred_ ABSL_GUARDED_BY(mu_);
  absl::Duration next_listing_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
};

void InlineSteps::Listener::OnEvent(const StagedEvent& event, OpenChunk& chunk) {
  const std::string& type = event.data.type;
  const auto slot = std::find_if(slots_.begin(), slots_.end(), [&](const auto& one) { return one->type() == type; });
  if (slot != slots_.end()) {
    const absl::MutexLock lock(&mu_);
    if (!is_stopped_) OnInput(event, **slot, chunk);
  } else if (event.stream.category() == setup_.category) {
    const absl::MutexLock lock(&mu_);
    if (!is_stopped_) HasDeferred(event.stream, chunk);
  } else if (std::count(old_types_.begin(), old_types_.end(), type) > 0) {
    const absl::MutexLock lock(&mu_);
    RaiseBarrier(event.position);  // the to-do list may upcast it to an input
  }
}

std::optional<Route> InlineSteps::Listener::RouteOf(const StagedEvent& event, InputSlot& slot) {
  origin_.stream = event.stream;
  origin_.revision = event.revision;
  origin_.place = {partition_, event.position};
  if (!slot.Parse(event.data.data) || !codec::DecodeEnvelopeInto(event.data.envelope, origin_.metadata).ok()) {
    return std::nullopt;
  }
  std::optional<Route> route;
  const absl::Status routed =
      runtime::internal::GuardUserCode("RouteOf", [&] { route = slot.RouteOf(origin_, setup_.partitions); });
  return routed.ok() ? route : std::nullopt;  // the to-do list reports the exception
}

void InlineSteps::Listener::OnInput(const StagedEvent& event, InputSlot& slot, OpenChunk& chunk) {
  const std::optional<Route> route = RouteOf(event, slot);
  if (!route) return RaiseBarrier(event.position);
  if (route->verb() == Route::Verb::kIgnore || IsReservedKey(route->process_key())) return;
  const StreamId stream(setup_.category, route->process_key());
  if (!stream.IsValid() || !IsValidUtf8(stream.text())) return RaiseBarrier(event.position);
  if (!IsLocal(stream) || Handle(slot, route->verb(), stream, chunk)) return;
  if (deferred_.size() >= kDeferredMax) return RaiseBarrier(event.position);
  deferred_[route->process_key()] = event.position;
}

bool InlineSteps::Listener::IsLocal(const StreamId& stream) {
  if (setup_.partitions == 1) return true;
  const absl::StatusOr<PartitionId> home = setup_.partition->PartitionOf(stream);
  if (home.ok() && *home == partition_) return true;
  if (!std::exchange(has_reported_remote_input_, true)) {
    Log(LogLevel::kError,
        "a process manager declares kLocalInputs, but an input is in another partition than its instance. It may be "
        "handled after later events. Remove the declaration, or give both the same placement",
        {{"process", stream.text()}, {"input", origin_.stream.text()}});
  }
  return false;
}

bool InlineSteps::Listener::IsSampled() const {
  constexpr std::uint64_t kSteps = 1024;
  return share_ >= 1 ||
         static_cast<double>(Hash64(std::to_string(origin_.place.position.value())) % kSteps) < share_ * kSteps;
}

bool InlineSteps::Listener::Handle(const InputSlot& slot, Route::Verb verb, const StreamId& stream, OpenChunk& chunk) {
  if (barrier_ && !daybook::internal::SeededBug("inline_step_ignores_barrier")) return false;
  if (!chunk.HasRoom() || !IsSampled()) return false;
  if (HasDeferred(stream, chunk) && !daybook::internal::SeededBug("inline_step_overtakes")) return false;
  const std::optional<OpenChunk::State> process = chunk.Find(*setup_.ops, stream);
  if (!process) return false;
  const bool starts = verb == Route::Verb::kStart || verb == Route::Verb::kStartOrContinue;
  if (!starts && process->revision == Revision()) return setup_.partitions == 1;  // where the to-do list ignores it
  return RunChain(setup_, {slot, origin_, verb, stream, *process}, chunk);
}

bool InlineSteps::Listener::HasDeferred(const StreamId& stream, OpenChunk& chunk) {
  const auto found = deferred_.find(stream.key());
  if (found == deferred_.end()) return false;
  const std::optional<OpenChunk::State> process = chunk.Find(*setup_.ops, stream);
  if (!process || !IsTaken(ProcessIn(*process), Pack({partition_, found->second}))) return true;
  deferred_.erase(found);
  return false;
}

// A call is made at least once, so losing its response in a crash is harmless.
bool InlineSteps::Listener::CanWait(const runtime::internal::Request& request, OpenChunk& chunk) {
  if (request.ops != setup_.ops || !request.result.ok()) return false;
  if (request.message()->GetDescriptor() != v1::ProcessCallAnswer::descriptor()) return false;
  if (request.result->event_count == 0) return true;
  const std::optional<OpenChunk::State> process = chunk.Find(*setup_.ops, request.result->stream);
  return process && ProcessIn(*process).waiting().empty() && ProcessIn(*process).calls().empty();
}

void InlineSteps::Listener::LiftBarrier(const projection::ReadModel& list, const LogPlaces& stored) {
  LogPlace barrier;
  {
    const absl::MutexLock lock(&mu_);
    if (!barrier_ || MonotonicNow() < next_listing_) return;
    barrier = {partition_, *barrier_};
  }
  if (!IsPast(stored, {barrier})) return;
  const std::optional<Deferred> listed = ListedUpTo(list, barrier);
  const absl::MutexLock lock(&mu_);
  if (!listed) next_listing_ = MonotonicNow() + kBetweenListings;
  if (!listed || barrier_ != barrier.position) return;
  for (const auto& [key, position] : *listed) {
    Position& last = deferred_[key];
    last = std::max(last, position);
  }
  barrier_.reset();
}

InlineSteps::InlineSteps(ChainSetup setup, double share, std::vector<std::string> old_types)
    : setup_(std::move(setup)), share_(share), old_types_(std::move(old_types)) {}

std::shared_ptr<InlineSteps> InlineSteps::New(ChainSetup setup, double share, const UpcastersByCategory& upcasters) {
  if (share <= 0 || setup.code.new_slots == nullptr) return nullptr;
  if (setup.partitions > 1 && !setup.code.has_local_inputs) return nullptr;  // an earlier input may come from elsewhere
  std::vector<std::string> old_types;
  for (const auto& [category, of_category] : upcasters) {
    for (const std::string& type : of_category.OldTypes()) old_types.push_back(type);
  }
  return std::shared_ptr<InlineSteps>(new InlineSteps(std::move(setup), share, std::move(old_types)));
}

void InlineSteps::Start(const std::shared_ptr<InlineSteps>& steps, runtime::Partition& partition) {
  const absl::Status listening = partition.AtEachTerm([steps](runtime::Partition& deciding) {
    steps->Listen(deciding);
    return absl::OkStatus();
  });
  DAYBOOK_CHECK(listening.ok(), "adding a listener cannot fail");
}

void InlineSteps::Listen(runtime::Partition& deciding) {
  auto listener = std::make_shared<Listener>(*this, deciding.options().partition);
  {
    const absl::MutexLock lock(&mu_);
    if (is_stopped_) return;
    std::erase_if(listeners_, [](const auto& one) { return one.expired(); });
    listeners_.push_back(listener);
  }
  runtime::internal::AddListener(deciding, std::move(listener));
}

std::vector<std::shared_ptr<InlineSteps::Listener>> InlineSteps::Listeners() {
  std::vector<std::shared_ptr<Listener>> alive;
  const absl::MutexLock lock(&mu_);
  for (const std::weak_ptr<Listener>& one : listeners_) {
    if (auto listener = one.lock()) alive.push_back(std::move(listener));
  }
  return alive;
}

void InlineSteps::LiftBarriers(const projection::ReadModel& list, const LogPlaces& stored) {
  for (const auto& listener : Listeners()) listener->LiftBarrier(list, stored);
}

void InlineSteps::Stop() {
  {
    const absl::MutexLock lock(&mu_);
    is_stopped_ = true;
  }
  for (const auto& listener : Listeners()) listener->Stop();
}

}  // namespace daybook::process::internal
