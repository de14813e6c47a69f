#include "daybook/cluster/internal/movable_replica.h"

#include <algorithm>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/replica_source.h"
#include "daybook/runtime/internal/last_recorded_at.h"

namespace daybook::cluster {
namespace {

constexpr absl::Duration kNextStep = absl::Milliseconds(100);
constexpr absl::Duration kWhileReading = absl::Milliseconds(10);
// Only the next leader waits for a lagging replica. Each replica has its own reader, so larger fetches cost much less.
constexpr absl::Duration kFetchWait = absl::Milliseconds(100);
constexpr std::size_t kFetchBytes = 1 << 20;
// After something that failed, or that other instances are not ready for.
constexpr absl::Duration kTryAgain = absl::Seconds(1);
constexpr absl::Duration kProgressInterval = absl::Seconds(5);
// A barrier's number has the count of moves above these bits, and the replica's or peer's own number within them.
constexpr int kBarrierBits = 40;

}  // namespace

MovableReplica::MovableReplica(MovableReplicaOptions options, bus::Bus& bus, bus::Producer& producer,
                               std::shared_ptr<LeaderWatch> leaders, MovingStore& store)
    : options_(std::move(options)),
      bus_(bus),
      producer_(producer),
      leaders_(std::move(leaders)),
      store_(store),
      partition_(options_.replica.partition, store) {
  store_.Use(options_.elsewhere);
  leaders_->Watch(number());
  thread_ = daybook::internal::StartThread("replica-copy", [this](const std::stop_token& stop) { Run(stop); });
}

MovableReplica::~MovableReplica() {
  Stop(absl::ZeroDuration());
  [[maybe_unused]] const absl::Status none = partition_.Use(nullptr);
  store_.Use(options_.elsewhere);
  std::shared_ptr<OpenedReplica> copy;
  {
    absl::MutexLock lock(&mu_);
    copy.swap(copy_);
  }
  if (copy != nullptr) Close(std::move(copy));
}

// --- What the group says ---------------------------------------------------------------------------------------------

void MovableReplica::SetNeed(Need need) {
  absl::MutexLock lock(&mu_);
  if (std::exchange(need_, need) != need) needed_since_ = MonotonicNow();
}

void MovableReplica::Announce(std::string address) {
  absl::MutexLock lock(&mu_);
  if (copy_ != nullptr) copy_->replica->Announce(address);
  address_ = std::move(address);
}

void MovableReplica::Assign(bus::Generation generation) {
  absl::MutexLock lock(&mu_);
  assigned_ = generation;
  if (copy_ != nullptr) copy_->replica->Assign(generation);
}

void MovableReplica::Unassign() {
  absl::MutexLock lock(&mu_);
  assigned_.reset();
  if (copy_ != nullptr) copy_->replica->Unassign();
}

void MovableReplica::Fence(const absl::Status& why) {
  absl::MutexLock lock(&mu_);
  failure_ = why;  // prevents any further creation or removal of a replica
  assigned_.reset();
  if (copy_ != nullptr) copy_->replica->Fence(why);
}

// --- What others ask -------------------------------------------------------------------------------------------------

std::shared_ptr<MovableReplica::OpenedReplica> MovableReplica::Complete() const {
  absl::MutexLock lock(&mu_);
  return copy_;
}

std::shared_ptr<store::EventStore> MovableReplica::copy() {
  const std::shared_ptr<OpenedReplica> copy = Complete();
  return copy == nullptr ? nullptr : std::shared_ptr<store::EventStore>(copy, copy->store.get());
}

runtime::Leader MovableReplica::leader() const {
  if (const std::shared_ptr<OpenedReplica> copy = Complete()) return copy->replica->leader();
  const Term term = leaders_->TermOf(number());
  return {.term = term.writer, .address = term.address, .is_here = false};
}

std::uint64_t MovableReplica::RequestBarrier() {
  absl::MutexLock lock(&mu_);
  return (moves_ << kBarrierBits) + (copy_ == nullptr ? store_.RequestPeerBarrier() : copy_->replica->RequestBarrier());
}

bool MovableReplica::HasReachedBarrier(std::uint64_t asked) const {
  absl::MutexLock lock(&mu_);
  const std::uint64_t first = moves_ << kBarrierBits;
  const std::uint64_t barrier = asked >= first ? asked - first : barrier_at_move_;
  if (copy_ != nullptr) return copy_->replica->HasReachedBarrier(barrier);
  return store_.HasReachedPeerBarrier(barrier) || daybook::internal::SeededBug("barrier_passes_without_replica");
}

void MovableReplica::RenewBarriers() {
  ++moves_;
  barrier_at_move_ = copy_ == nullptr ? store_.RequestPeerBarrier() : copy_->replica->RequestBarrier();
}

absl::Status MovableReplica::health() const {
  absl::MutexLock lock(&mu_);
  if (!failure_.ok() || copy_ == nullptr) return failure_;
  const absl::Status health = copy_->replica->health();
  return health.ok() || damage().ok() ? health : absl::OkStatus();  // the other partitions continue meanwhile
}

absl::Status MovableReplica::damage() const { return copy_ == nullptr ? closed_damage_ : copy_->replica->damage(); }

PartitionState MovableReplica::state() const {
  using Kind = forwarding::ReplicaState::Kind;
  std::shared_ptr<OpenedReplica> copy;
  PartitionState state;
  {
    absl::MutexLock lock(&mu_);
    copy = copy_ != nullptr ? copy_ : next_;
    state.kind = copy_ == nullptr ? Kind::kNone : need_ == Need::kNone ? Kind::kUnneeded : Kind::kKept;
  }
  if (copy != nullptr) {
    const Kind kind = state.kind;
    state = copy->replica->state();
    state.kind = kind;
  }
  if (state.kind == Kind::kNone) {
    state.term = leaders_->TermOf(number());
    if (copy == nullptr) state.copy.connection = leaders_->health();
  }
  state.partition = number();
  state.health = health();
  absl::MutexLock lock(&mu_);
  state.damage = damage();
  return state;
}

// --- The thread ------------------------------------------------------------------------------------------------------

void MovableReplica::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { absl::MutexLock lock(&mu_); });  // re-evaluates the condition
  bool may_have_leftovers = true;
  while (!stop.stop_requested()) {
    absl::Status cleaned;
    if (may_have_leftovers && options_.folders.remove_leftovers) cleaned = options_.folders.remove_leftovers(number());
    absl::Status done;
    const Step step = NextStep();
    if (step == Step::kGet) done = Get(stop);
    if (step == Step::kReplace) done = Replace(stop);
    if (step == Step::kRemove) done = Remove();
    done.Update(cleaned);
    NoteMove(done);
    may_have_leftovers = step != Step::kNothing || !cleaned.ok();

    absl::MutexLock lock(&mu_);
    if (step == Step::kReplace && done.ok()) continue;
    const bool is_calm = need_ == (copy_ == nullptr ? Need::kNone : Need::kNow);
    const auto has_news = [&, before = need_] {
      mu_.AssertReaderHeld();
      return stop.stop_requested() || need_ != before;
    };
    mu_.AwaitWithTimeout(absl::Condition(&has_news),
                         is_calm || !done.ok() || step == Step::kRemove ? kTryAgain : kNextStep);
  }
}

void MovableReplica::NoteMove(const absl::Status& result) {
  absl::MutexLock lock(&mu_);
  if (std::exchange(move_error_, result) == result || result.ok()) return;
  Log(LogLevel::kWarning, "a partition replica could not be created or removed; retrying",
      {{"partition", static_cast<std::int64_t>(number().value())}, {"error", result.ToString()}});
}

absl::Status MovableReplica::move_error() const {
  absl::MutexLock lock(&mu_);
  return move_error_;
}

MovableReplica::Step MovableReplica::NextStep() const {
  const bool is_on_disk = options_.folders.has(number());
  absl::MutexLock lock(&mu_);
  if (!failure_.ok()) return Step::kNothing;
  const bool has_settled = MonotonicNow() - needed_since_ >= options_.move_after;
  if (need_ == Need::kNone) {
    const bool is_free = copy_ == nullptr || (!assigned_ && !copy_->replica->is_leader());
    const bool is_sound = damage().ok();
    // Until it is removed, it follows the journal, because it may become the last sound replica.
    if (is_on_disk && is_sound && copy_ == nullptr) return Step::kGet;
    return is_on_disk && (has_settled || !is_sound) && is_free ? Step::kRemove : Step::kNothing;
  }
  if (!damage().ok()) return need_ == Need::kUnknown || !options_.fetch_replacement ? Step::kNothing : Step::kReplace;
  const bool is_due = need_ == Need::kNow || is_on_disk || (need_ == Need::kSoon && has_settled);
  return copy_ == nullptr && is_due ? Step::kGet : Step::kNothing;
}

absl::StatusOr<std::shared_ptr<MovableReplica::OpenedReplica>> MovableReplica::Open() const {
  auto copy = std::make_shared<OpenedReplica>();
  DAYBOOK_ASSIGN_OR_RETURN(copy->store, options_.folders.open(number()));
  if (options_.replica.follower.clock != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(const Timestamp last, runtime::LastRecordedAt(*copy->store));
    options_.replica.follower.clock->SetForward(last);
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> reader,
                           bus_.NewConsumer({.name = "journal",
                                             .isolation = bus::Isolation::kReadUncommitted,
                                             .fetch_wait_max = kFetchWait,
                                             .fetch_bytes_min = kFetchBytes,
                                             .queue_bytes_max = options_.replica.follower.queue_bytes_max,
                                             .on_refusal = bus::OnRefusal::kRetry}));
  DAYBOOK_ASSIGN_OR_RETURN(copy->replica, Replica::Open(options_.replica, std::move(reader), producer_, *copy->store));
  return copy;
}

bool MovableReplica::CatchUp(Replica& replica, const std::function<bool()>& is_over) const {
  std::optional<std::uint64_t> end;  // asked for once the journal has been read to its end: it grows meanwhile
  absl::Duration log_at = MonotonicNow() + kProgressInterval;
  for (; replica.health().ok() && !is_over(); daybook::internal::Sleep(kWhileReading)) {
    if (!end && replica.follower().has_caught_up()) end = replica.RequestBarrier();
    // A journal that was recreated a moment ago would give an empty replica, which must not lead.
    if (end && replica.HasReachedBarrier(*end) && replica.follower().term().epoch >= leaders_->TermOf(number()).epoch)
      return true;
    if (MonotonicNow() < log_at) continue;
    log_at = MonotonicNow() + kProgressInterval;
    Log(LogLevel::kInfo, "reading the journal for a partition replica",
        {{"partition", static_cast<std::int64_t>(number().value())},
         {"records_left", static_cast<std::int64_t>(replica.follower().stats().lag())}});
  }
  return false;
}

void MovableReplica::NoteFailure(const absl::Status& error, const absl::Status& damage) {
  absl::MutexLock lock(&mu_);
  if (!damage.ok() && options_.fetch_replacement && options_.folders.replace) {
    closed_damage_ = damage;
  } else {
    failure_ = error;
  }
}

absl::Status MovableReplica::Get(const std::stop_token& stop) {
  const bool is_new = !options_.folders.has(number());
  bool may_abandon = is_new;
  const auto is_over = [&] {
    absl::MutexLock lock(&mu_);
    return stop.stop_requested() || (may_abandon && need_ == Need::kNone) || !failure_.ok();
  };
  if (is_new && options_.fetch) {
    const absl::Status fetched = options_.fetch(is_over);
    if (!fetched.ok()) return is_over() ? absl::OkStatus() : fetched;
    // A peer's files may have events that the journal has lost, so only Remove deletes them, after its checks.
    may_abandon = !options_.folders.has(number());
  }
  absl::StatusOr<std::shared_ptr<OpenedReplica>> opened = Open();
  if (!opened.ok()) {
    const absl::Status& error = opened.status();
    if (internal::IsDamage(error)) {
      NoteFailure(error, error);
    } else if (!absl::IsUnavailable(error) && !absl::IsPermissionDenied(error)) {
      NoteFailure(error, absl::OkStatus());
    }
    return error;
  }
  std::shared_ptr<OpenedReplica> copy = *std::move(opened);
  {
    absl::MutexLock lock(&mu_);
    next_ = copy;
  }
  absl::Status room;
  const bool is_complete = CatchUp(*copy->replica, [&] {
    if (is_new && options_.check_room) room = options_.check_room();
    return !room.ok() || is_over();
  });
  absl::Status health = copy->replica->health();
  if (health.ok() && is_complete) health = Use(copy);
  if (!health.ok()) NoteFailure(health, copy->replica->damage());
  {
    absl::MutexLock lock(&mu_);
    next_ = nullptr;
    if (copy_ != nullptr) return health;
  }
  Close(std::move(copy));
  const bool is_abandoned = may_abandon && !stop.stop_requested() && this->health().ok() && is_over();
  if (room.ok() && !is_abandoned) return health;
  DAYBOOK_RETURN_IF_ERROR(options_.folders.remove(number()));
  return room;
}

absl::Status MovableReplica::Use(const std::shared_ptr<OpenedReplica>& copy) {
  DAYBOOK_RETURN_IF_ERROR(partition_.Use(std::shared_ptr<runtime::Partition>(copy, &copy->replica->partition())));
  store_.Use(std::shared_ptr<store::EventStore>(copy, copy->store.get()));
  leaders_->Forget(number());
  absl::MutexLock lock(&mu_);
  copy_ = copy;
  RenewBarriers();
  copy_->replica->Announce(address_);
  if (assigned_) copy_->replica->Assign(*assigned_);
  Log(LogLevel::kInfo, "this instance has a replica of a partition",
      {{"partition", static_cast<std::int64_t>(number().value())}});
  return absl::OkStatus();
}

absl::Status MovableReplica::Replace(const std::stop_token& stop) {
  leaders_->Watch(number());
  const auto close_if = [this](const auto& is_due) {
    std::shared_ptr<OpenedReplica> copy;
    {
      absl::MutexLock lock(&mu_);
      if (copy_ == nullptr || !is_due(*copy_->replica)) return absl::OkStatus();
      closed_damage_ = damage();
      copy.swap(copy_);
      RenewBarriers();
    }
    return Release(std::move(copy));
  };
  const bool has_vanished = !options_.folders.has(number());
  DAYBOOK_RETURN_IF_ERROR(close_if([&](const Replica& replica) { return has_vanished || !replica.health().ok(); }));
  const auto is_over = [&] {
    absl::MutexLock lock(&mu_);
    return stop.stop_requested() || need_ == Need::kNone || !failure_.ok();
  };
  if (const absl::Status fetched = options_.fetch_replacement(is_over); !fetched.ok())
    return is_over() ? absl::OkStatus() : fetched;
  DAYBOOK_RETURN_IF_ERROR(close_if([](const Replica&) { return true; }));
  DAYBOOK_RETURN_IF_ERROR(options_.folders.replace(number()));
  absl::MutexLock lock(&mu_);
  closed_damage_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::Status MovableReplica::Release(std::shared_ptr<OpenedReplica> copy) {
  store_.Use(options_.elsewhere);
  DAYBOOK_RETURN_IF_ERROR(partition_.Use(nullptr));
  if (copy != nullptr) Close(std::move(copy));
  return absl::OkStatus();
}

absl::Status MovableReplica::Remove() {
  if (options_.replicas_elsewhere() < options_.copies) return absl::OkStatus();  // later
  // Without the replica, reads go to the leader that the watch knows. It has not polled since the replica was created.
  leaders_->Watch(number());
  if (leaders_->TermOf(number()).writer != leader().term) return absl::OkStatus();  // later
  std::shared_ptr<OpenedReplica> copy;
  {
    absl::MutexLock lock(&mu_);
    if (!failure_.ok()) return absl::OkStatus();
    if (need_ != Need::kNone || assigned_ || (copy_ != nullptr && copy_->replica->is_leader())) return absl::OkStatus();
    closed_damage_ = absl::OkStatus();
    copy.swap(copy_);
    RenewBarriers();
  }
  DAYBOOK_RETURN_IF_ERROR(Release(std::move(copy)));
  DAYBOOK_RETURN_IF_ERROR(options_.folders.remove(number()));
  Log(LogLevel::kInfo, "this instance has removed its replica of a partition, which other instances hold",
      {{"partition", static_cast<std::int64_t>(number().value())}});
  return absl::OkStatus();
}

void MovableReplica::Close(std::shared_ptr<OpenedReplica> copy) {
  copy->replica->Stop(absl::ZeroDuration());
  // Its threads must not end it themselves.
  while (copy.use_count() > 1) daybook::internal::Sleep(kWhileReading);
}

void MovableReplica::Stop(absl::Duration grace) {
  absl::MutexLock stop_lock(&stop_mu_);
  if (thread_.joinable()) {
    thread_.request_stop();
    thread_.join();
  }
  if (const std::shared_ptr<OpenedReplica> copy = Complete()) copy->replica->Stop(grace);
}

}  // namespace daybook::cluster
