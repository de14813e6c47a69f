#include "daybook/capture/internal/live_gateway.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/topic_setup.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/capture/internal/live_inputs.h"
#include "daybook/capture/internal/topic_publisher.h"

namespace daybook::capture {

using Phase = LiveGatewayStatus::Phase;

namespace {

constexpr absl::Duration kPoll = absl::Milliseconds(20);
constexpr absl::Duration kAskBroker = absl::Seconds(5);
constexpr absl::Duration kAssign = absl::Seconds(30);  // a question or two for each partition
constexpr absl::Duration kInit = absl::Seconds(10);
constexpr absl::Duration kAgain = absl::Milliseconds(200);
constexpr absl::Duration kAgainIfRefused = absl::Seconds(1);  // the brokers log each refusal
constexpr absl::Duration kLeave = absl::Seconds(5);
constexpr absl::Duration kWatchInterval = absl::Seconds(1);  // a wrong setting is written until it is noticed
// How often in a row commands are handed over that answers let out, before records are read again.
constexpr int kDeliveriesInARow = 20;

// Changes and commands that wait.
std::uint64_t Unpublished(const std::vector<LiveGatewayStatus::Instance>& instances) {
  std::uint64_t waiting = 0;
  for (const LiveGatewayStatus::Instance& one : instances) waiting += one.counters.outbox + one.counters.dirty;
  return waiting;
}

bool IsResending(const std::vector<LiveGatewayStatus::Instance>& instances) {
  return std::any_of(instances.begin(), instances.end(), [](const auto& one) { return one.counters.resending; });
}

// What an operator can do about it.
absl::Status WithNextStep(const absl::Status& stopped) {
  if (!absl::IsResourceExhausted(stopped)) return stopped;
  const absl::Status advised(stopped.code(), absl::StrCat(stopped.message(), ". Make room, then restart this process"));
  return daybook::internal::WithCause(advised, daybook::internal::CauseOf(stopped));
}

}  // namespace

struct LiveGateway::Impl {
  Impl(bus::Bus& b, LiveGatewayOptions o) : topics(b), options(std::move(o)) {}

  void Run(const std::stop_token& stop);
  absl::Status Work(const std::stop_token& stop);
  absl::Status Prepare(const std::stop_token& stop);
  absl::Status MakeTopics();
  absl::Status CheckConnectorsKnown() const;
  absl::Status Step(const std::stop_token& stop);
  absl::Status Join();
  absl::Status FollowOwnership();
  absl::Status TakeOver();
  absl::Status TakeJoinError(const absl::Status& failed);
  void SetRefusal(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mu);
  absl::Status ActivateAtEnds();
  void StepDown(Phase next);
  absl::Status DeliverOutput();
  void NoteSettled();
  void Drain();
  void SetPhase(Phase next) { phase.store(next); }
  void SetDelivery(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mu);
  void NoteAlive() { alive_at.store(absl::ToInt64Microseconds(options.clock->Monotonic())); }
  absl::Status Stall() const;
  std::vector<LiveGatewayStatus::Instance> Instances() const;
  // When a series of requests to the brokers is interrupted, so that the group hears from this gateway in time.
  absl::Duration EndOfTurn() const { return options.clock->Monotonic() + options.hang_timeout / 6; }
  bool IsShared() const { return options.sink == nullptr; }

  bus::Bus& topics;
  const LiveGatewayOptions options;
  std::unique_ptr<TopicPublisher> publisher;  // nullptr: options.sink
  std::unique_ptr<internal::LiveInputs> inputs;
  std::unique_ptr<ConnectorWatch> connectors;  // nullptr: they are not checked

  // The thread's own.
  std::unique_ptr<bus::Membership> membership;
  bool owner = false;
  bool has_joined = false;
  bool ends_known = false;
  std::optional<std::uint64_t> first_settled;  // see NoteSettled
  absl::Duration not_before;                   // of the next attempt to take over

  std::atomic<Phase> phase = Phase::kStarting;
  std::atomic<std::uint64_t> takeovers = 0;
  std::atomic<std::uint64_t> transactions = 0;
  std::atomic<std::uint64_t> rounds = 0;
  std::atomic<bool> has_settled = false;
  std::atomic<int> resend_requests = 0;    // that the thread has not stored yet
  std::atomic<std::int64_t> alive_at = 0;  // when the thread last began a step, in microseconds of the monotonic clock
  mutable absl::Mutex mu;
  absl::Duration grace ABSL_GUARDED_BY(mu);
  absl::Status error ABSL_GUARDED_BY(mu);
  absl::Status delivery ABSL_GUARDED_BY(mu);
  absl::Status refusal ABSL_GUARDED_BY(mu);  // of the start, or of the membership

  std::jthread thread;  // last: it uses all of the above
};

std::string_view PhaseName(Phase phase) {
  switch (phase) {
    case Phase::kStarting:
      return "starting";
    case Phase::kStandby:
      return "standby";
    case Phase::kTakingOver:
      return "taking over";
    case Phase::kActive:
      return "active";
    case Phase::kStopped:
      return "stopped";
  }
  return "";
}

void LiveGateway::Impl::SetRefusal(const absl::Status& status) {
  absl::MutexLock lock(&mu);
  if (std::exchange(refusal, status) == status || status.ok()) return;
  Log(LogLevel::kWarning, "the brokers refuse this gateway. It keeps trying", {{"error", status.ToString()}});
}

absl::Status LiveGateway::Impl::Stall() const {
  const Phase now = phase.load();
  if (now == Phase::kStarting || now == Phase::kStopped) return absl::OkStatus();
  const absl::Duration idle = options.clock->Monotonic() - absl::Microseconds(alive_at.load());
  if (idle <= options.hang_timeout) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("it has made no progress for ", absl::ToInt64Seconds(idle),
                                             " s: check its disk, then restart this process"));
}

void LiveGateway::Impl::SetDelivery(const absl::Status& status) {
  absl::MutexLock lock(&mu);
  delivery = status;
}

absl::Status LiveGateway::Impl::MakeTopics() {
  std::vector<bus::TopicSpec> specs = {
      {.topic = absl::StrCat(options.group, ".owner"), .partitions = 1, .replication = 0}};
  for (const auto& [category, topic] : options.database->command_topics) {
    specs.push_back({.topic = topic, .partitions = options.command_partitions, .replication = 0});
  }
  return bus::internal::CreateMissingTopics(topics.admin(), specs, kAskBroker);
}

// Nothing is read until Kafka Connect was asked once. A mirror also waits until it responds.
absl::Status LiveGateway::Impl::CheckConnectorsKnown() const {
  if (connectors == nullptr) return absl::OkStatus();
  const std::vector<ConnectorReport> reports = connectors->reports();
  if (reports.empty()) return absl::UnavailableError("the connectors' settings have not been checked yet");
  return reports.front().is_reachable || !options.database->is_mirror ? absl::OkStatus() : reports.front().running;
}

absl::Status LiveGateway::Impl::Prepare(const std::stop_token& stop) {
  while (!stop.stop_requested() && !CheckConnectorsKnown().ok()) daybook::internal::WaitForStop(stop, kPoll);
  bool said = false;
  while (!stop.stop_requested()) {
    absl::Status status = IsShared() ? MakeTopics() : absl::OkStatus();
    if (status.ok()) status = inputs->Assign(kAssign);
    const bool is_refused = absl::IsPermissionDenied(status);
    SetRefusal(is_refused ? status : absl::OkStatus());
    if (!is_refused && !absl::IsUnavailable(status)) return status;
    if (!is_refused && !std::exchange(said, true)) {
      Log(LogLevel::kWarning, "the brokers do not respond yet", {{"error", std::string(status.message())}});
    }
    daybook::internal::WaitForStop(stop, is_refused ? kAgainIfRefused : kAgain);
  }
  return absl::OkStatus();
}

void LiveGateway::Impl::StepDown(Phase next) {
  if (phase.load() == Phase::kActive) Log(LogLevel::kInfo, "this gateway has stopped publishing");
  publisher->Close();
  inputs->SetRole(cdc::Role::kStandby);
  inputs->ForgetEnds();
  ends_known = false;
  if (next == Phase::kStandby) SetDelivery(absl::OkStatus());
  SetPhase(next);
}

// Whoever joins may be given the work at once, and nobody publishes until it has read what there is: it reads first.
absl::Status LiveGateway::Impl::Join() {
  if (!inputs->CaughtUp()) return absl::OkStatus();
  bus::MembershipOptions member;
  member.group = options.group;
  member.topics = {absl::StrCat(options.group, ".owner")};
  member.session_timeout = options.session_timeout;
  member.poll_interval_max = options.hang_timeout;
  member.heartbeat_interval = options.session_timeout / 3;
  DAYBOOK_ASSIGN_OR_RETURN(membership, topics.Join(member));
  return absl::OkStatus();
}

// OK if the gateway continues.
absl::Status LiveGateway::Impl::TakeJoinError(const absl::Status& failed) {
  if (!absl::IsPermissionDenied(failed) && !absl::IsInvalidArgument(failed)) return failed;
  if (absl::IsInvalidArgument(failed) && !has_joined) {
    if (options.on_join_refused) options.on_join_refused(failed);
    return failed;
  }
  SetRefusal(failed);
  return absl::OkStatus();
}

absl::Status LiveGateway::Impl::FollowOwnership() {
  if (membership == nullptr) return Join();
  const absl::StatusOr<std::optional<bus::OwnershipChange>> polled = membership->Poll(absl::ZeroDuration());
  DAYBOOK_RETURN_IF_ERROR(TakeJoinError(polled.status()));
  if (polled.ok()) SetRefusal(absl::OkStatus());
  has_joined = has_joined || (polled.ok() && !membership->metadata().member_id.empty());
  if (const std::optional<bus::OwnershipChange> change = polled.value_or(std::nullopt)) {
    owner = change->kind == bus::OwnershipChange::Kind::kAcquired;
    StepDown(owner ? Phase::kTakingOver : Phase::kStandby);
    not_before = absl::ZeroDuration();
  }
  if (owner && phase.load() == Phase::kActive && !publisher->is_open()) {
    // Fenced, or something was not delivered. If another one owns the work, the group says so soon; fencing it back
    // before it has said so would go on for ever.
    StepDown(Phase::kTakingOver);
    not_before = options.clock->Monotonic() + options.session_timeout / 2;
  }
  return owner && phase.load() == Phase::kTakingOver ? TakeOver() : absl::OkStatus();
}

absl::Status LiveGateway::Impl::TakeOver() {
  if (options.clock->Monotonic() < not_before) return absl::OkStatus();
  if (!publisher->is_open()) {
    if (const absl::Status fenced = publisher->Init(kInit); !fenced.ok()) {
      const bus::TransactionFailure failure = bus::FailureOf(fenced);
      const bool is_refused = absl::IsPermissionDenied(fenced) || failure == bus::TransactionFailure::kFatal;
      if (failure == bus::TransactionFailure::kOther && !is_refused && !absl::IsUnavailable(fenced)) return fenced;
      if (is_refused) SetDelivery(fenced);
      Log(LogLevel::kWarning, "the previous active gateway could not be fenced yet; retrying",
          {{"error", fenced.ToString()}});
      not_before = options.clock->Monotonic() + (is_refused ? kAgainIfRefused : kAgain);
      return absl::OkStatus();
    }
    inputs->ForgetEnds();
    ends_known = false;
  }
  return ActivateAtEnds();
}

// Becomes active once everything is applied that the topics held at the first call.
absl::Status LiveGateway::Impl::ActivateAtEnds() {
  if (options.clock->Monotonic() < not_before) return absl::OkStatus();
  if (!ends_known) {
    const absl::Status found = inputs->FindEnds(kAskBroker, EndOfTurn());
    const bool is_refused = absl::IsPermissionDenied(found);
    if (is_refused) SetDelivery(found);
    if (is_refused || absl::IsUnavailable(found)) {
      not_before = options.clock->Monotonic() + (is_refused ? kAgainIfRefused : kAgain);
      return absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(found);
    ends_known = true;
  }
  if (!inputs->AtEnds()) return absl::OkStatus();
  inputs->SetRole(cdc::Role::kActive);
  SetPhase(Phase::kActive);
  if (!IsShared() || inputs->outbox() == 0) SetDelivery(absl::OkStatus());
  if (!IsShared()) return absl::OkStatus();
  ++takeovers;
  Log(LogLevel::kInfo, "this gateway is now active", {{"outbox", static_cast<std::int64_t>(inputs->outbox())}});
  return absl::OkStatus();
}

// What gateways have handed over, and, as long as answers let them hand over more, that too.
absl::Status LiveGateway::Impl::DeliverOutput() {
  if (publisher == nullptr) return absl::OkStatus();
  // What could not be delivered may have become a dead letter in the data directory.
  if (phase.load() == Phase::kActive && inputs->outbox() == 0) SetDelivery(absl::OkStatus());
  const absl::Duration until = EndOfTurn();
  for (int i = 0; i < kDeliveriesInARow; ++i) {
    const bool any = publisher->has_undelivered();
    const absl::Status delivered = publisher->Deliver();
    transactions.store(publisher->transactions());
    if (!delivered.ok()) {
      Log(LogLevel::kWarning, "commands were not delivered. The topics are read back before they are sent again",
          {{"error", delivered.ToString()}});
    }
    if (any || !delivered.ok()) SetDelivery(delivered);
    if (any) DAYBOOK_RETURN_IF_ERROR(inputs->Tick());
    if (!any || !delivered.ok() || options.clock->Monotonic() >= until) break;
  }
  return absl::OkStatus();
}

// Whether what was changed and not published when everything had been read, as after a first snapshot, is out. More
// comes all the time, so that it is counted, not waited for until there is none.
void LiveGateway::Impl::NoteSettled() {
  if (has_settled.load() || !inputs->CaughtUp()) return;
  const std::vector<LiveGatewayStatus::Instance> instances = inputs->Instances();
  if (!IsShared() && (phase.load() != Phase::kActive || IsResending(instances))) return;
  std::uint64_t settled = 0;
  for (const LiveGatewayStatus::Instance& one : instances) {
    settled += one.counters.published + one.counters.observed + one.counters.suppressed;
  }
  const std::uint64_t open = Unpublished(instances);
  if (!first_settled) first_settled = settled + open;
  if (open == 0 || settled >= *first_settled) has_settled.store(true);
}

absl::Status LiveGateway::Impl::Step(const std::stop_token& stop) {
  NoteAlive();
  if (IsShared()) DAYBOOK_RETURN_IF_ERROR(FollowOwnership());
  if (!IsShared() && phase.load() == Phase::kTakingOver) DAYBOOK_RETURN_IF_ERROR(ActivateAtEnds());
  if (const int requests = resend_requests.load(); requests > 0) {
    DAYBOOK_RETURN_IF_ERROR(inputs->Resend());
    resend_requests -= requests;
  }
  DAYBOOK_RETURN_IF_ERROR(
      inputs->NoteConnectors(connectors != nullptr ? connectors->reports() : std::vector<ConnectorReport>()));
  const auto make_room = [&]() -> absl::Status {
    if (stop.stop_requested()) return absl::CancelledError("stopping");
    NoteAlive();
    if (IsShared()) DAYBOOK_RETURN_IF_ERROR(FollowOwnership());
    DAYBOOK_RETURN_IF_ERROR(inputs->Tick());
    DAYBOOK_RETURN_IF_ERROR(DeliverOutput());
    daybook::internal::WaitForStop(stop, absl::Milliseconds(1));
    return absl::OkStatus();
  };
  const absl::Status applied = inputs->PollAndApply(kPoll, make_room);
  if (stop.stop_requested() && absl::IsCancelled(applied)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(applied);
  DAYBOOK_RETURN_IF_ERROR(inputs->Tick());
  return DeliverOutput();
}

absl::Status LiveGateway::Impl::Work(const std::stop_token& stop) {
  DAYBOOK_RETURN_IF_ERROR(Prepare(stop));
  if (stop.stop_requested()) return absl::OkStatus();
  NoteAlive();
  const Phase unshared = options.check_sink ? Phase::kTakingOver : Phase::kActive;
  SetPhase(IsShared() ? Phase::kStandby : unshared);
  while (!stop.stop_requested()) {
    DAYBOOK_RETURN_IF_ERROR(Step(stop));
    NoteSettled();
    ++rounds;
  }
  Drain();
  return absl::OkStatus();
}

void LiveGateway::Impl::Drain() {
  absl::Duration until = options.clock->Monotonic();
  {
    absl::MutexLock lock(&mu);
    until += grace;
  }
  while (phase.load() == Phase::kActive && inputs->outbox() > 0 && options.clock->Monotonic() < until) {
    if (!inputs->Tick().ok() || !DeliverOutput().ok()) return;
    if (publisher != nullptr && !publisher->is_open()) return;
    if (publisher != nullptr && publisher->has_undelivered()) continue;
    if (!inputs->WaitForAnswers(absl::Milliseconds(5)).ok()) return;
  }
}

void LiveGateway::Impl::Run(const std::stop_token& stop) {
  const absl::Status worked = WithNextStep(Work(stop));
  if (!worked.ok()) {
    Log(LogLevel::kError, "the gateway has stopped", {{"error", worked.ToString()}});
    absl::MutexLock lock(&mu);
    error = worked;
  }
  // Another process may be able to go on.
  if (publisher != nullptr) publisher->Close();
  if (membership != nullptr) {
    const absl::Status left = membership->Leave(kLeave);
    if (!left.ok())
      Log(LogLevel::kWarning, "this gateway could not leave its group properly", {{"error", left.ToString()}});
    membership.reset();
  }
  SetPhase(Phase::kStopped);
}

absl::StatusOr<std::unique_ptr<LiveGateway>> LiveGateway::Start(bus::Bus& bus, LiveGatewayOptions options) {
  if (options.group.empty()) options.group = options.database->service + "-gateway";
  auto impl = std::make_unique<Impl>(bus, std::move(options));
  if (impl->IsShared()) {
    TopicPublisherOptions publisher;
    publisher.database = impl->options.database;
    publisher.transactional_id = impl->options.group;
    publisher.clock = impl->options.clock;
    publisher.on_published = impl->options.on_published;
    DAYBOOK_ASSIGN_OR_RETURN(impl->publisher, TopicPublisher::Make(bus, std::move(publisher)));
  }
  DAYBOOK_ASSIGN_OR_RETURN(impl->inputs, internal::LiveInputs::Open(bus, impl->options, impl->publisher.get()));
  if (!impl->options.connect_address.empty()) {
    ConnectorWatchOptions watch{
        .address = impl->options.connect_address, .database = impl->options.database, .sources = impl->options.sources};
    watch.interval = kWatchInterval;
    DAYBOOK_ASSIGN_OR_RETURN(impl->connectors, ConnectorWatch::Start(std::move(watch)));
  }
  std::unique_ptr<LiveGateway> live(new LiveGateway(std::move(impl)));
  live->impl_->thread = daybook::internal::StartThread(
      "gateway", [impl = live->impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
  return live;
}

LiveGateway::LiveGateway(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

LiveGateway::~LiveGateway() { Stop(absl::ZeroDuration()); }

void LiveGateway::Stop(absl::Duration grace) {
  {
    absl::MutexLock lock(&impl_->mu);
    impl_->grace = grace;
  }
  impl_->thread.request_stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

std::vector<LiveGatewayStatus::Instance> LiveGateway::Impl::Instances() const {
  const bool is_requested = resend_requests.load() > 0;  // first: the counters have a request before it is taken off
  std::vector<LiveGatewayStatus::Instance> all = inputs->Instances();
  for (LiveGatewayStatus::Instance& one : all) one.counters.resending = one.counters.resending || is_requested;
  if (connectors == nullptr) return all;
  std::vector<ConnectorReport> reports = connectors->reports();
  for (std::size_t i = 0; i < reports.size() && i < all.size(); ++i) {
    // Records show some of the same problems, once for each topic.
    std::uint64_t& problems = all[i].counters.setting_problems;
    problems = std::max<std::uint64_t>(problems, reports[i].problems.size());
    all[i].connector = std::move(reports[i]);
  }
  return all;
}

absl::Status LiveGateway::Resend() {
  const Phase phase = impl_->phase.load();
  if (phase != Phase::kActive) {
    return WithReason(absl::FailedPreconditionError(absl::StrCat(
                          "This gateway is not active: its phase is \"", ToAbsl(PhaseName(phase)),
                          "\". Use the gateway whose metric gateway_active is 1, or wait until this one is ready.")),
                      "NOT_PUBLISHING");
  }
  ++impl_->resend_requests;
  Log(LogLevel::kInfo, "resending every aggregate at an operator's request");
  return absl::OkStatus();
}

const Database& LiveGateway::database() const { return *impl_->options.database; }

std::vector<store::OpenStore> LiveGateway::stores() const { return impl_->inputs->stores(); }

LiveGatewayStatus LiveGateway::status() const {
  LiveGatewayStatus status;
  status.database = impl_->options.database;
  status.phase = impl_->phase.load();
  {
    absl::MutexLock lock(&impl_->mu);
    status.error = impl_->error;
    status.delivery = impl_->delivery;
    status.bus = impl_->refusal;
  }
  status.error.Update(impl_->Stall());
  status.bus.Update(impl_->inputs->health());
  status.caught_up = status.phase != Phase::kStarting && impl_->inputs->CaughtUp();
  status.takeovers = impl_->takeovers.load();
  status.transactions = impl_->transactions.load();
  status.rounds = impl_->rounds.load();
  status.instances = impl_->Instances();
  status.partitions = impl_->inputs->Progress();
  return status;
}

absl::Status LiveGateway::Readiness() const {
  const LiveGatewayStatus now = status();
  DAYBOOK_RETURN_IF_ERROR(now.error);
  if (now.phase == Phase::kStarting) DAYBOOK_RETURN_IF_ERROR(impl_->CheckConnectorsKnown());
  if (now.phase == Phase::kStarting && !absl::IsPermissionDenied(now.bus))
    return absl::UnavailableError("has not begun to read yet");
  if (now.phase == Phase::kStopped) return absl::UnavailableError("stopped");
  DAYBOOK_RETURN_IF_ERROR(now.bus);
  if (!now.delivery.ok()) {
    return absl::UnavailableError(absl::StrCat("pending commands could not be published: ", now.delivery.message()));
  }
  if (!now.caught_up) return absl::UnavailableError("has not read every topic to its end yet");
  for (const LiveGatewayStatus::Instance& one : now.instances) {
    const absl::Status held = CheckMirror(database(), one.source.instance, one.counters);
    if (database().is_mirror && one.connector && !one.connector->problems.empty()) {
      const cdc::SettingProblem& problem = one.connector->problems.front();
      return absl::FailedPreconditionError(absl::StrCat("the connector of ", database().Called(one.source.instance),
                                                        " has a wrong ", problem.setting, ": ", problem.what,
                                                        held.ok() ? "" : "; ", held.message()));
    }
    DAYBOOK_RETURN_IF_ERROR(held);
  }
  const bool holds_back = !impl_->IsShared() && (now.phase != Phase::kActive || IsResending(now.instances));
  if (!impl_->has_settled.load() && (holds_back || Unpublished(now.instances) > 0)) {
    return absl::UnavailableError("what was read at the start is not all published yet");
  }
  return absl::OkStatus();
}

}  // namespace daybook::capture
