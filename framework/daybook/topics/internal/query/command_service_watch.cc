#include "daybook/topics/internal/query/command_service_watch.h"

#include <algorithm>
#include <optional>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kAskEvery = absl::Milliseconds(200);
constexpr absl::Duration kSilenceMax = absl::Seconds(2);
constexpr absl::Duration kFetchTimeout = absl::Minutes(1);
constexpr char kRebuildFromCommandSide[] =
    ". Check --writes_address. If it is right, the command side was restored or replaced: start this query service "
    "with a new --data_dir, and keep the old one, which may hold lost changes";

absl::StatusOr<v1::Copies> DescribeInstance(forwarding::CommandLinks& links, const std::string& address,
                                            const ExpectedCommandSide& expected) {
  v1::Copies described;
  const absl::Status status = links.Describe(address, kSilenceMax, described);
  const std::string reason = ReasonOf(status);
  if (reason == "PEER_TOO_OLD" || reason == "PEER_REFUSED")
    return Annotate(status, "the command service at " + address);
  const bool is_command_side =
      described.has_command_side() && described.copies_size() == described.command_side().partitions_size();
  if (absl::IsUnimplemented(status) || (status.ok() && !is_command_side)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the server at ", address, " is not a command service: set --writes_address to the command service's address"));
  }
  if (!status.ok()) {
    return absl::UnavailableError(
        absl::StrCat("the command service does not respond at ", address, " (", status.message(),
                     "): check that it runs with this --writes_address, and that both sides agree on TLS"));
  }
  const auto& theirs = described.command_side().categories();
  const auto& ours = expected.categories;
  if (ours.empty() || std::find_first_of(ours.begin(), ours.end(), theirs.begin(), theirs.end()) != ours.end())
    return described;
  return absl::FailedPreconditionError(absl::StrCat(
      "the server at ", address, " belongs to another service: it has the aggregates ", absl::StrJoin(theirs, ", "),
      " instead of ", absl::StrJoin(ours, ", "), ". Correct --writes_address"));
}

absl::Status AcceptsNoCommands(const std::string& address, const std::string& why) {
  return absl::UnavailableError(
      absl::StrCat("the command service at ", address, " accepts no commands (", why, "): see its /readyz?verbose"));
}

std::ptrdiff_t CountHeld(const std::vector<HeldEvent>& events) {
  return std::count_if(events.begin(), events.end(), [](const auto& held) { return held.mark.position != Position(); });
}

std::uint64_t LogIdOf(const v1::Copies& described) {
  const v1::CommandSide& side = described.command_side();
  return side.partitions().empty() ? 0 : side.partitions(0).log_id();
}

bool IsSameLog(const v1::LogName& a, const v1::LogName& b) {
  if (a.journal() != b.journal()) return false;
  return a.terms().empty() || b.terms().empty() ||
         std::find_first_of(a.terms().begin(), a.terms().end(), b.terms().begin(), b.terms().end()) != a.terms().end();
}

absl::Status OtherCluster(const std::string& address, const v1::LogName& log) {
  return WithReason(
      absl::UnavailableError(
          absl::StrCat("the instance at ", address, " belongs to another cluster, whose journal is ", log.journal(),
                       ". Check --writes_address. If the cluster was replaced on purpose, restart this query service")),
      "WRONG_CLUSTER");
}

// An instance that cannot read all partitions still has those that it leads.
bool HasEventsOf(const v1::CommandSide& side, int partition) {
  return side.has_whole_log() || side.partitions(partition).is_leader();
}

bool IsSchemaConflict(const absl::Status& status) { return ReasonOf(status) == "SCHEMA_INCOMPATIBLE"; }

void AppendCause(const absl::Status& cause, std::string& causes) {
  absl::StrAppend(&causes, causes.empty() ? "" : "; ", cause.message());
}

}  // namespace

absl::StatusOr<std::size_t> PartitionsOfCommandSide(forwarding::CommandLinks& links,
                                                    const ExpectedCommandSide& expected) {
  std::string causes;
  bool may_appear = false;
  for (const std::string& address : expected.addresses) {
    const absl::StatusOr<v1::Copies> described = DescribeInstance(links, address, expected);
    if (described.ok()) return static_cast<std::size_t>(described->copies_size());
    may_appear = may_appear || absl::IsUnavailable(described.status());
    AppendCause(described.status(), causes);
  }
  return may_appear ? absl::UnavailableError(causes) : absl::FailedPreconditionError(causes);
}

absl::Status ExplainFetchError(const std::string& address, const absl::Status& error) {
  if (!absl::IsFailedPrecondition(error)) {
    return absl::UnavailableError(
        absl::StrCat("the events cannot be read from ", address, " (", error.message(), "): see its /readyz?verbose"));
  }
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the log at ", address, " lacks events that this query service has: ", error.message(),
                        kRebuildFromCommandSide)),
                    "HISTORY_CONFLICT");
}

struct CommandServiceWatch::Instance {
  // Empty until a response has been accepted.
  const v1::CommandSide::Partition& Partition(int number) const {
    return accepted.has_command_side() ? accepted.command_side().partitions(number)
                                       : v1::CommandSide::Partition::default_instance();
  }

  // A cluster's instance queues commands while a partition fails over.
  absl::Status TakesCommands(int partition) const {
    if (!status.ok() || accepted.command_side().is_cluster()) return status;
    const std::string& error = accepted.copies(partition).error();
    return error.empty() ? absl::OkStatus() : AcceptsNoCommands(address, error);
  }

  absl::Status ServesEvents(int partition) const {
    if (!status.ok() || HasEventsOf(accepted.command_side(), partition)) return status;
    return absl::UnavailableError(absl::StrCat(
        "the instance at ", address, " runs with --copies, cannot read all partitions, and does not lead partition ",
        partition, ": see its /cluster page"));
  }

  std::string address;

  // Only its poll uses these. They belong to the session that responded last.
  std::uint64_t session = 0;
  std::vector<bool> is_verified;
  bool has_compared_schemas = false;
  absl::Status conflict;
  std::pair<absl::StatusCode, std::string> logged = {absl::StatusCode::kUnknown, ""};  // with the reason

  // Guarded by mu_.
  absl::Status status = absl::UnavailableError("not polled yet");
  std::ptrdiff_t compared_partitions = 0;
  std::uint64_t foreign_log = 0;            // the id of its log, if that failed the last comparison
  v1::Copies accepted;                      // the last response with which `status` was OK
  std::vector<absl::Duration> progress_at;  // when each replica last advanced, or was not behind another one
};

CommandServiceWatch::CommandServiceWatch(forwarding::CommandLinks& links, ExpectedCommandSide expected,
                                         std::size_t partitions, FollowedHistory& history)
    : links_(links),
      expected_(std::move(expected)),
      partitions_(partitions),
      history_(history),
      held_(partitions),
      choices_(partitions) {
  for (const std::string& address : expected_.addresses) {
    Instance& instance = *instances_.emplace_back(std::make_unique<Instance>());
    instance.address = address;
    instance.is_verified.resize(partitions);
    instance.progress_at.resize(partitions);
  }
  {
    std::vector<std::jthread> first_polls;
    for (const auto& instance : instances_) {
      first_polls.push_back(daybook::internal::StartThread("first-poll", [this, &instance] { Poll(*instance); }));
    }
  }
  for (const auto& instance : instances_) polls_.emplace_back(kAskEvery, [this, &instance] { Poll(*instance); });
}

CommandServiceWatch::~CommandServiceWatch() = default;

void CommandServiceWatch::Poll(Instance& instance) {
  std::vector<HeldEvent> held;
  {
    const absl::MutexLock lock(&mu_);
    held = held_;  // before the request, so that the log in its response must have these events
  }
  absl::StatusOr<v1::Copies> described = DescribeInstance(links_, instance.address, expected_);
  absl::Status status = described.ok() ? Compare(instance, *described, held) : described.status();
  const bool has_compared_events = status.ok() && described->command_side().has_whole_log() && CountHeld(held) > 0;
  if (status.ok() && !has_compared_events) status = CompareClusters(instance, *described);
  if (status.ok()) status = FollowTimelines(*described);
  if (absl::IsFailedPrecondition(status) || ReasonOf(status) == "WRONG_CLUSTER") links_.Reconnect(instance.address);
  {
    const absl::MutexLock lock(&mu_);
    instance.status = status;
    instance.compared_partitions = CountHeld(held);
    for (int i = 0; status.ok() && i < described->command_side().partitions_size(); ++i) {
      if (described->command_side().partitions(i).end() != instance.Partition(i).end()) {
        instance.progress_at[static_cast<std::size_t>(i)] = MonotonicNow();
      }
    }
    if (described.ok() && absl::IsFailedPrecondition(status) && !IsSchemaConflict(status))
      instance.foreign_log = LogIdOf(*described);
    if (status.ok()) {
      instance.foreign_log = 0;
      instance.accepted = *std::move(described);
    }
    if (!expected_.supplies_events) history_.SetForeignLogs(ForeignLogs());
    for (int i = 0; i < static_cast<int>(partitions_); ++i) {
      Choose(i);
      status.Update(instance.TakesCommands(i));
    }
  }
  const std::pair state(status.code(), ReasonOf(status));
  if (std::exchange(instance.logged, state) == state) return;
  if (status.ok())
    return Log(LogLevel::kInfo, "the command service accepts writes", {{"writes_address", instance.address}});
  Log(LogLevel::kWarning, health().ok() ? "an instance of the command side is not used" : "writes are refused",
      {{"reason", std::string(status.message())}});
}

absl::Status CommandServiceWatch::Compare(Instance& instance, const v1::Copies& described,
                                          const std::vector<HeldEvent>& held) const {
  if (static_cast<std::size_t>(described.copies_size()) != partitions_) {
    return WithReason(absl::FailedPreconditionError(absl::StrCat(
                          "the number of partitions is ", described.copies_size(), " at ", instance.address, ", but ",
                          partitions_, " in this query service", kRebuildFromCommandSide)),
                      "PARTITION_COUNT_MISMATCH");
  }
  const v1::CommandSide& side = described.command_side();
  if (!side.unavailable().empty()) return AcceptsNoCommands(instance.address, side.unavailable());
  if (std::exchange(instance.session, side.session()) != side.session()) {
    instance.is_verified.assign(partitions_, false);
    instance.has_compared_schemas = false;
    instance.conflict = absl::OkStatus();
  }
  if (side.has_schemas() && !instance.has_compared_schemas) DAYBOOK_RETURN_IF_ERROR(CompareSchemas(instance));
  if (!instance.conflict.ok() || !side.has_whole_log()) return instance.conflict;
  for (std::uint32_t i = 0; i < partitions_; ++i) {
    // Only a replica can be behind. Any other log that is shorter is a copy that has diverged since it was verified.
    const bool is_short =
        !side.is_cluster() && side.partitions(static_cast<int>(i)).end() < held[i].mark.position.value();
    if (held[i].mark.position == Position() || (instance.is_verified[i] && !is_short)) continue;
    const absl::Status verified = Verify({instance.address, side.session()}, PartitionId(i), held[i]).status();
    if (absl::IsFailedPrecondition(verified)) instance.conflict = verified;
    DAYBOOK_RETURN_IF_ERROR(verified);
    instance.is_verified[i] = true;
  }
  return absl::OkStatus();
}

absl::Status CommandServiceWatch::CompareClusters(const Instance& instance, const v1::Copies& described) const {
  const v1::CommandSide& side = described.command_side();
  const absl::ReaderMutexLock lock(&mu_);
  if (!side.has_log() || instance.accepted.command_side().session() == side.session()) return absl::OkStatus();
  bool differs = false;
  for (const auto& known : instances_) {
    if (!known->accepted.command_side().has_log()) continue;
    const v1::LogName& log = known->accepted.command_side().log();
    // The terms of an instance that is gone may all have ended.
    const bool is_running = known.get() != &instance && known->status.ok();
    if (is_running && IsSameLog(log, side.log())) return absl::OkStatus();
    differs = differs || is_running || log.journal() != side.log().journal();
  }
  return differs ? OtherCluster(instance.address, side.log()) : absl::OkStatus();
}

absl::Status CommandServiceWatch::CompareSchemas(Instance& instance) const {
  const std::string source = "the command service at " + instance.address;
  v1::ReadRequest request;
  request.set_session(instance.session);
  request.set_schemas(true);
  v1::ReadAnswer response;
  if (const absl::Status read = links_.Read(instance.address, request, kSilenceMax, response); !read.ok()) {
    return absl::UnavailableError(absl::StrCat(source, " has not sent its schemas: ", read.message()));
  }
  const app::internal::SchemaHistory writers(response.schemas().begin(), response.schemas().end());
  instance.has_compared_schemas = true;
  instance.conflict = app::internal::CheckAgainstWriters(expected_.reader, writers, source);
  return instance.conflict;
}

absl::Status CommandServiceWatch::SchemaConflict() const {
  const absl::ReaderMutexLock lock(&mu_);
  absl::Status conflict;
  for (const auto& instance : instances_) {
    if (instance->status.ok()) return absl::OkStatus();
    if (IsSchemaConflict(instance->status)) conflict = instance->status;
  }
  return conflict;
}

absl::Status CommandServiceWatch::FollowTimelines(const v1::Copies& described) {
  PartitionId number;
  for (const v1::CommandSide::Partition& partition : described.command_side().partitions()) {
    // A log that is recovered from its topics gets a new identity, but the tokens of their readers stay valid.
    store::internal::LogIdentity identity;
    if (expected_.supplies_events) identity = {partition.log_id(), Position(partition.log_id_after())};
    const bool is_complete =
        HasEventsOf(described.command_side(), static_cast<int>(number.value())) || !expected_.supplies_events;
    if (partition.has_timelines() && is_complete) {
      DAYBOOK_RETURN_IF_ERROR(history_.FromCommandService(number, partition.timelines(), identity));
    }
    number = number.Next();
  }
  return absl::OkStatus();
}

std::vector<std::uint64_t> CommandServiceWatch::ForeignLogs() const {
  std::vector<std::uint64_t> ids;
  for (const auto& instance : instances_) {
    if (instance->foreign_log != 0) ids.push_back(instance->foreign_log);
  }
  // A diverged copy of the right log has the same id.
  for (const auto& instance : instances_) {
    if (instance->foreign_log == 0) std::erase(ids, LogIdOf(instance->accepted));
  }
  return ids;
}

void CommandServiceWatch::Choose(int partition) {
  const auto index = static_cast<std::size_t>(partition);
  const absl::Duration now = MonotonicNow();
  std::uint64_t end = 0;
  for (const auto& instance : instances_) {
    if (instance->status.ok()) end = std::max(end, instance->Partition(partition).end());
  }
  for (const auto& instance : instances_) {
    if (instance->Partition(partition).end() >= end) instance->progress_at[index] = now;
  }
  // An instance that has lost the brokers still responds, and may believe that it leads.
  const auto rank = [&](const Instance& instance) {
    return std::tuple(now - instance.progress_at[index] < kSilenceMax,
                      instance.accepted.copies(partition).error().empty(), instance.Partition(partition).is_leader());
  };
  const auto improve = [&](const Instance*& chosen, const auto& is_usable) {
    for (const auto& instance : instances_) {
      if (!is_usable(*instance)) continue;
      if (chosen == nullptr || !is_usable(*chosen) || rank(*chosen) < rank(*instance)) chosen = instance.get();
    }
  };
  improve(choices_[index].for_commands, [&](const Instance& one) { return one.TakesCommands(partition).ok(); });
  improve(choices_[index].for_events, [&](const Instance& one) { return one.ServesEvents(partition).ok(); });
}

Position CommandServiceWatch::EndOf(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  Position end;
  for (const auto& instance : instances_) {
    if (absl::IsFailedPrecondition(instance->status)) continue;  // it may have another log
    end = std::max(end, Position(instance->Partition(static_cast<int>(partition.value())).end()));
  }
  return end;
}

absl::Status CommandServiceWatch::health() const {
  for (std::uint32_t i = 0; i < partitions_; ++i) DAYBOOK_RETURN_IF_ERROR(health(PartitionId(i)));
  return absl::OkStatus();
}

absl::Status CommandServiceWatch::health(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  const int number = static_cast<int>(partition.value());
  const Instance* const chosen = choices_[partition.value()].for_commands;
  if (chosen != nullptr && chosen->TakesCommands(number).ok()) return absl::OkStatus();
  std::string causes;
  for (const auto& instance : instances_) AppendCause(instance->TakesCommands(number), causes);
  return absl::UnavailableError(causes);
}

std::string CommandServiceWatch::AddressOf(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  const Instance* const chosen = choices_[partition.value()].for_commands;
  return chosen == nullptr ? "" : chosen->address;
}

std::uint64_t CommandServiceWatch::SessionOf(const std::string& address) const {
  const absl::ReaderMutexLock lock(&mu_);
  for (const auto& instance : instances_) {
    if (instance->address == address) return instance->accepted.command_side().session();
  }
  return 0;
}

absl::StatusOr<CommandServiceWatch::Route> CommandServiceWatch::EventsOf(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  const Instance* const chosen = choices_[partition.value()].for_events;
  const int number = static_cast<int>(partition.value());
  if (chosen != nullptr && chosen->ServesEvents(number).ok()) {
    const v1::CommandSide& side = chosen->accepted.command_side();
    return Route{chosen->address, side.session(), side.loading()};
  }
  std::string causes;
  for (const auto& instance : instances_) {
    // An address that has always been wrong says nothing about the log while the right ones are down.
    const bool matters = chosen == nullptr || instance->accepted.has_command_side();
    if (matters && absl::IsFailedPrecondition(instance->status)) return instance->status;
    AppendCause(instance->ServesEvents(number), causes);
  }
  return absl::UnavailableError(causes);
}

bool CommandServiceWatch::HasCompared() const {
  const absl::ReaderMutexLock lock(&mu_);
  const std::ptrdiff_t held = CountHeld(held_);
  return std::all_of(instances_.begin(), instances_.end(), [&](const auto& instance) {
    return !instance->status.ok() || instance->compared_partitions == held;
  });
}

void CommandServiceWatch::NoteHeld(PartitionId partition, const HeldEvent& event) {
  const absl::MutexLock lock(&mu_);
  if (held_[partition.value()].mark.position < event.mark.position) held_[partition.value()] = event;
}

std::unique_ptr<forwarding::PendingFetch> CommandServiceWatch::Fetch(const Route& route, PartitionId partition,
                                                                     const HeldEvent& held,
                                                                     const store::BatchLimits& limits) const {
  const store::internal::LogMark& mark = held.mark;
  v1::FetchRequest request;
  request.set_session(route.session);
  request.set_partition(partition.value());
  request.set_after(mark.position.value());
  if (mark.tip != store::internal::LogTip()) request.set_tip(mark.tip.data(), mark.tip.size());
  if (held.id) request.set_event_id(std::string(held.id->raw()));
  request.set_events_max(limits.events_max);
  request.set_bytes_max(limits.bytes_max / partitions_);  // a read model holds one page for each partition
  return links_.Fetch(route.address, request, kFetchTimeout);
}

absl::StatusOr<Position> CommandServiceWatch::Verify(const Route& route, PartitionId partition,
                                                     const HeldEvent& held) const {
  const auto fetch = Fetch(route, partition, held, {.events_max = 0});
  const absl::Status status = fetch->Wait(kSilenceMax).value_or(absl::DeadlineExceededError("it does not respond"));
  if (!status.ok()) return ExplainFetchError(route.address, status);
  return Position(fetch->response().end());
}

}  // namespace daybook::topics::internal
