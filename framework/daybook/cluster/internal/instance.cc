#include "daybook/cluster/internal/instance.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/announced_address.h"
#include "daybook/cluster/internal/candidacy.h"
#include "daybook/cluster/internal/gated_partition.h"
#include "daybook/cluster/internal/instance_access.h"
#include "daybook/cluster/internal/joint_consumer.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_leader.h"
#include "daybook/cluster/internal/journal_survey.h"
#include "daybook/cluster/internal/journal_watch.h"
#include "daybook/cluster/internal/known_terms.h"
#include "daybook/cluster/internal/log_server.h"
#include "daybook/cluster/internal/peer_logs.h"
#include "daybook/cluster/internal/peers.h"
#include "daybook/cluster/internal/placer.h"
#include "daybook/cluster/internal/progress_watch.h"
#include "daybook/cluster/internal/read_sources.h"
#include "daybook/cluster/internal/replica_checks.h"
#include "daybook/cluster/internal/replica_guard.h"
#include "daybook/cluster/internal/replica_source.h"
#include "daybook/cluster/internal/watched_producer.h"
#include "daybook/forwarding/internal/remote_event_store.h"
#include "daybook/runtime/internal/forwarding_partition.h"
#include "daybook/runtime/internal/partition_set.h"

namespace daybook::cluster {
namespace {

constexpr absl::Duration kLogEvery = absl::Seconds(5);
// For replicas that come and go. Each has a reader of its own.
constexpr std::size_t kQueueBytes = 16 * 1024 * 1024;
constexpr absl::Duration kBrokerTimeout = absl::Seconds(5);
constexpr absl::Duration kSearchTimeout = absl::Seconds(30);
constexpr absl::Duration kSearchAgain = absl::Milliseconds(100);
constexpr absl::Duration kElectionTime = absl::Seconds(5);  // of a failover, after the session timeout

// Half a log would be served as if it was all.
absl::Status CheckComplete(const bus::TopicPartition& journal, const Term& term) {
  if (term.generation != kImportGeneration) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the journal ", journal.ToString(),
                        " does not hold the whole log yet: the import is still running, or was interrupted. Wait until "
                        "it ends, or run it again")),
                    "IMPORT_UNFINISHED");
}

// Checks for an unfinished import without a local replica. An import closes the partitions in order, and reopens them
// in the same order. So the first or the last one is closed until it ends.
absl::Status CheckComplete(bus::Bus& bus, const std::string& topic, std::size_t partitions) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<LeaderSearch> search, LeaderSearch::Open(bus));
  const absl::Duration until = MonotonicNow() + kSearchTimeout;
  for (const std::size_t partition : {std::size_t{0}, partitions - 1}) {
    const bus::TopicPartition journal = {topic, bus::BusPartition(static_cast<std::int32_t>(partition))};
    absl::StatusOr<Term> term = search->Find(journal, kBrokerTimeout);
    while (!term.ok() && !absl::IsDataLoss(term.status()) && MonotonicNow() < until) {  // it may have no leader yet
      daybook::internal::Sleep(kSearchAgain);
      term = search->Find(journal, kBrokerTimeout);
    }
    if (!term.ok()) return Annotate(term.status(), absl::StrCat("journal ", journal.ToString()));
    DAYBOOK_RETURN_IF_ERROR(CheckComplete(journal, *term));
  }
  return absl::OkStatus();
}

// It is kept by a store, which may outlive the bus. So it must not keep the watch, which reads from the bus.
forwarding::ReplicaLocation PlaceOfLeader(const std::weak_ptr<LeaderWatch>& leaders, PartitionId partition) {
  forwarding::ReplicaLocation place;
  place.address = [leaders, partition] {
    const std::shared_ptr<LeaderWatch> watch = leaders.lock();
    return watch == nullptr ? std::string() : watch->TermOf(partition).address;
  };
  place.is_wrong = [leaders, partition] {
    if (const std::shared_ptr<LeaderWatch> watch = leaders.lock()) watch->Doubt(partition);
  };
  return place;
}

runtime::internal::WorkProgress ProgressOfCommits(HostedPartition& hosted) {
  const runtime::PartitionStats stats = hosted.partition().stats();
  return {stats.batches + stats.commands_unchanged + stats.commands_rejected + stats.commands_duplicate +
              stats.states_loaded,
          stats.queue_commands > 0};
}

// Looks for another leader when the present one does not carry out a command.
class LeaderRefreshingTransport final : public runtime::CommandTransport {
 public:
  LeaderRefreshingTransport(runtime::CommandTransport& links, std::shared_ptr<LeaderWatch> leaders,
                            PartitionId partition)
      : links_(links), leaders_(std::move(leaders)), partition_(partition) {}
  void Execute(const std::string& address, runtime::CommandMessage command, runtime::OutcomeHandler done) override {
    links_.Execute(address, std::move(command),
                   [leaders = leaders_, partition = partition_,
                    done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
                     if (absl::IsUnavailable(outcome.status())) leaders->Doubt(partition);
                     done(std::move(outcome));
                   });
  }

 private:
  runtime::CommandTransport& links_;
  const std::shared_ptr<LeaderWatch> leaders_;
  const PartitionId partition_;
};

}  // namespace

absl::Status CheckReachable(const InstanceOptions& options) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto announced,
                           internal::ChooseAnnouncedAddress(options.address, options.advertised_address));
  return options.tls ? daybook::internal::CheckPeerCertificate(*options.tls, announced.ToString(0)) : absl::OkStatus();
}

Instance::Instance(const InstanceOptions& options)
    : options_(options),
      checks_(std::make_unique<internal::ReplicaChecks>(
          options.check_replica, [this](const absl::Status& conflict) { RefuseCommands(conflict); })),
      progress_(std::make_shared<internal::ProgressWatch>(options.session_timeout)),
      terms_(std::make_shared<internal::KnownTerms>(options.journal)),
      clock_(options.partition.event_clock == nullptr ? *options.partition.clock : *options.partition.event_clock,
             Timestamp()) {}

Instance::~Instance() { Stop(absl::ZeroDuration()); }

absl::StatusOr<std::unique_ptr<Instance>> Instance::Open(const InstanceOptions& options, bus::Bus& bus,
                                                         const std::vector<store::EventStore*>& stores) {
  std::unique_ptr<Instance> instance(new Instance(options));
  DAYBOOK_RETURN_IF_ERROR(instance->Connect(bus));
  for (std::uint32_t i = 0; i < stores.size() && options.folders.remove_leftovers; ++i) {
    DAYBOOK_RETURN_IF_ERROR(options.folders.remove_leftovers(PartitionId(i)));  // of an earlier run with `copies`
  }
  DAYBOOK_RETURN_IF_ERROR(instance->OpenReplicas(stores));
  DAYBOOK_RETURN_IF_ERROR(
      instance->JoinPartitions(std::vector<runtime::CommandTransport*>(stores.size(), instance->links_.get())));
  DAYBOOK_RETURN_IF_ERROR(instance->WatchJournal());
  DAYBOOK_RETURN_IF_ERROR(Annotate(instance->CatchUp(), options.journal));
  for (const Replica* const replica : instance->replicas_) {
    DAYBOOK_RETURN_IF_ERROR(CheckComplete(replica->follower().journal(), replica->follower().term()));
  }
  for (store::EventStore* const store : stores) {
    DAYBOOK_ASSIGN_OR_RETURN(auto history, internal::HistoryOf(*store));
    instance->history_.push_back(internal::EncodeHistory(std::move(history)));
  }
  return instance;
}

absl::StatusOr<std::unique_ptr<Instance>> Instance::Open(const InstanceOptions& options, bus::Bus& bus,
                                                         const std::vector<MovingStore*>& stores) {
  std::unique_ptr<Instance> instance(new Instance(options));
  DAYBOOK_RETURN_IF_ERROR(instance->Connect(bus));
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(bus, options.journal, stores.size()));
  DAYBOOK_RETURN_IF_ERROR(instance->CheckStoredReplicas(stores.size()));
  DAYBOOK_ASSIGN_OR_RETURN(auto history,
                           internal::ReadImportedHistory(bus, options.journal, stores.size(), kSearchTimeout));
  for (std::size_t i = 0; i < stores.size(); ++i) stores[i]->KeepInputs(history[i]);
  for (auto& inputs : history) instance->history_.push_back(internal::EncodeHistory(std::move(inputs)));
  DAYBOOK_RETURN_IF_ERROR(instance->OpenMovableReplicas(stores));
  std::vector<runtime::CommandTransport*> transports;
  for (std::size_t i = 0; i < stores.size(); ++i) {
    instance->transports_.push_back(std::make_unique<LeaderRefreshingTransport>(
        *instance->links_, instance->leaders_, PartitionId(static_cast<std::uint32_t>(i))));
    transports.push_back(instance->transports_.back().get());
  }
  DAYBOOK_RETURN_IF_ERROR(instance->JoinPartitions(transports));
  DAYBOOK_RETURN_IF_ERROR(instance->WatchJournal());
  return instance;
}

absl::Status Instance::Connect(bus::Bus& bus) {
  DAYBOOK_RETURN_IF_ERROR(CheckReachable(options_));
  bus_ = &bus;
  DAYBOOK_ASSIGN_OR_RETURN(auto producer, bus.NewProducer({.name = "journal", .topics = {options_.journal}}));
  producer_ = std::make_unique<internal::WatchedProducer>(std::move(producer));
  const auto name_log = [this](v1::LogName& name) { NameLog(name); };
  DAYBOOK_ASSIGN_OR_RETURN(
      links_, forwarding::CommandLinks::Open(
                  {.tls = options_.tls, .clock = &clock_, .name_log = name_log, .secret = options_.secret}));
  peers_ = std::make_unique<internal::Peers>(
      *links_, options_.session_timeout, [this](absl::Duration time) { producer_->Pause(time); },
      [this] { placer_->Wake(); });
  placer_ = std::make_unique<internal::Placer>(options_, *peers_, *progress_);
  guard_ = std::make_unique<internal::ReplicaGuard>(options_, bus, *links_, *peers_, *terms_);
  return absl::OkStatus();
}

absl::Status Instance::JoinPartitions(const std::vector<runtime::CommandTransport*>& transports) {
  std::vector<std::unique_ptr<runtime::Partition>> parts;
  for (std::size_t i = 0; i < hosted_.size(); ++i) {
    auto gate = std::make_unique<internal::GatedPartition>(
        std::make_unique<runtime::ForwardingPartition>(hosted_[i]->partition(), *hosted_[i], *transports[i]));
    gates_.push_back(gate.get());
    parts.push_back(std::move(gate));
  }
  DAYBOOK_ASSIGN_OR_RETURN(partition_, runtime::PartitionSet::Join(std::move(parts)));
  return absl::OkStatus();
}

ReplicaOptions Instance::OptionsOf(PartitionId partition, std::size_t partitions) {
  ReplicaOptions options;
  options.partitions = partitions;
  options.follower.clock = &clock_;
  options.follower.journal_expires = journal_expires();
  options.follower.journal = {options_.journal, bus::BusPartition(static_cast<std::int32_t>(partition.value()))};
  options.partition = options_.partition;
  options.partition.event_clock = &clock_;
  options.partition.partition = partition;
  options.drain_timeout = options_.drain_timeout;
  options.known_damage = options_.folders.known_damage;
  options.may_lead = [this, partition] { return checks_->HasPassed(partition); };
  options.may_replace = [this, partition](const Term& term) { return placer_->MayReplace(partition, term); };
  return options;
}

absl::Status Instance::OpenReplicas(const std::vector<store::EventStore*>& stores) {
  const FollowerOptions follower;
  DAYBOOK_ASSIGN_OR_RETURN(consumer_,
                           internal::JointConsumer::Open(*bus_, {.name = "journal",
                                                                 .isolation = bus::Isolation::kReadUncommitted,
                                                                 .queue_bytes_max = follower.queue_bytes_max,
                                                                 .on_refusal = bus::OnRefusal::kRetry}));
  for (std::size_t i = 0; i < stores.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Replica> opened,
                             Replica::Open(OptionsOf(PartitionId(static_cast<std::uint32_t>(i)), stores.size()),
                                           consumer_->NewPart(), *producer_, *stores[i]));
    replicas_.push_back(opened.get());
    hosted_.push_back(std::move(opened));
  }
  const absl::Status started = consumer_->Start(follower.broker_timeout);
  return started.ok() ? started : Follower::CannotContinue(started, options_.journal);
}

absl::Status Instance::CheckStoredReplicas(std::size_t partitions) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto joint,
                           internal::JointConsumer::Open(*bus_, {.name = "journal-check",
                                                                 .isolation = bus::Isolation::kReadUncommitted,
                                                                 .queue_bytes_max = kQueueBytes}));
  std::vector<std::unique_ptr<store::EventStore>> stores;
  std::vector<std::unique_ptr<Follower>> followers;
  const auto open = [&](PartitionId partition) -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(stores.emplace_back(), options_.folders.open(partition));
    DAYBOOK_ASSIGN_OR_RETURN(followers.emplace_back(), Follower::Open(OptionsOf(partition, partitions).follower,
                                                                      joint->NewPart(), *stores.back()));
    return absl::OkStatus();
  };
  absl::Status damage;
  for (PartitionId partition; partition.value() < partitions; partition = partition.Next()) {
    const absl::Status opened = options_.folders.has(partition) ? open(partition) : absl::OkStatus();
    if (!internal::IsDamage(opened) || !options_.folders.replace) DAYBOOK_RETURN_IF_ERROR(opened);
    damage.Update(opened);
  }
  // Damaged files are replaced only if something shows that the directory belongs to a cluster.
  if (std::error_code error; followers.empty() && !std::filesystem::exists(options_.admission_file, error))
    return damage;
  const absl::Status started = followers.empty() ? absl::OkStatus() : joint->Start(kSearchTimeout);
  return started.ok() ? started : Follower::CannotContinue(started, options_.journal);
}

absl::Status Instance::OpenMovableReplicas(const std::vector<MovingStore*>& stores) {
  DAYBOOK_ASSIGN_OR_RETURN(leaders_, LeaderWatch::Start(*bus_, options_.journal, stores.size()));
  const auto name_log = [terms = terms_](v1::LogName& name) { terms->Name(name); };
  DAYBOOK_ASSIGN_OR_RETURN(
      remote_, forwarding::CommandLinks::Open({.tls = options_.tls, .name_log = name_log, .secret = options_.secret}));
  std::vector<forwarding::ReplicaLocation> places;
  for (std::uint32_t i = 0; i < stores.size(); ++i) places.push_back(PlaceOfLeader(leaders_, PartitionId(i)));
  peer_logs_ = std::make_shared<internal::PeerLogs>(
      internal::PeerLogs::Options{std::bind_front(&forwarding::CommandLinks::Read, remote_), places, options_.build,
                                  options_.session_timeout + kElectionTime, &clock_});
  moving_stores_ = stores;
  for (std::size_t i = 0; i < stores.size(); ++i) {
    const PartitionId partition(static_cast<std::uint32_t>(i));
    MovableReplicaOptions options;
    options.replica = OptionsOf(partition, stores.size());
    options.replica.follower.queue_bytes_max = kQueueBytes;
    options.replica.follower.broker_timeout = kBrokerTimeout;
    // Its successor may have to get a replica first.
    options.replica.drain_timeout = absl::InfiniteDuration();
    options.folders = options_.folders;
    options.copies = options_.copies;
    options.move_after = options_.copies_move_after;
    options.replicas_elsewhere = [this, partition] { return guard_->CountVerifiedElsewhere(partition); };
    options.fetch = [this, partition](const auto& is_over) {
      return guard_->source().Fetch(partition, std::nullopt, is_over);
    };
    options.fetch_replacement = [this, partition](const auto& is_over) {
      return guard_->source().Fetch(partition, peer_logs_->end(partition), is_over);
    };
    options.check_room = [this, partition] { return guard_->source().CheckRoomLeft(partition); };
    options.elsewhere =
        std::make_shared<forwarding::RemoteEventStore>(remote_, partition, peer_logs_->ResponsiveLeader(partition));
    stores[i]->Connect({peer_logs_, partition, options.elsewhere.get(), options_.folders.has});
    hosted_.push_back(std::make_unique<MovableReplica>(std::move(options), *bus_, *producer_, leaders_, *stores[i]));
  }
  return absl::OkStatus();
}

forwarding::MakeFolder::result_type Instance::OfferReplica(PartitionId partition) {
  const std::shared_ptr<store::EventStore> replica =
      partition.value() < hosted_.size() ? hosted_[partition.value()]->copy() : nullptr;
  if (replica == nullptr || !options_.folders.offer) return absl::NotFoundError("it has no files of the partition");
  DAYBOOK_RETURN_IF_ERROR(hosted_[partition.value()]->health());
  if (!hosted_[partition.value()]->state().damage.ok()) return absl::NotFoundError("its replica is damaged");
  return options_.folders.offer(*replica);
}

absl::Status Instance::CatchUp() {
  const absl::Duration until = MonotonicNow() + options_.catch_up_timeout;
  for (Replica* const replica : replicas_) {
    const std::uint64_t asked = replica->RequestBarrier();
    while (true) {
      const absl::Duration left = until - MonotonicNow();
      const absl::Status read = replica->CatchUp(std::min(left, kLogEvery));
      if (read.ok() || replica->HasReachedBarrier(asked)) break;
      if (const std::string loss = watch_->findings().loss; !loss.empty()) return DescribeLoss(loss);
      if (!absl::IsDeadlineExceeded(read) || left <= kLogEvery) return read;
      std::uint64_t lag = 0;
      for (const auto& each : replicas_) lag += each->follower().stats().lag();
      if (options_.on_catch_up) options_.on_catch_up(lag);
      Log(LogLevel::kInfo, "reading the journal before this instance can serve",
          {{"journal", options_.journal}, {"records_left", static_cast<std::int64_t>(lag)}});
    }
  }
  return absl::OkStatus();
}

absl::Status Instance::WatchJournal() {
  DAYBOOK_ASSIGN_OR_RETURN(watch_, internal::JournalWatch::Start({.topic = options_.journal,
                                                                  .interval = options_.journal_check_interval,
                                                                  .replication = options_.replication,
                                                                  .retention = options_.retention,
                                                                  .replicas = [this] { return Partitions(); },
                                                                  .on_loss = [this](const auto& what) { Fence(what); }},
                                                                 *bus_));
  return absl::OkStatus();
}

absl::Status Instance::DescribeLoss(const std::string& finding) const {
  std::vector<std::optional<Position>> ends;
  for (const PartitionState& known : Partitions()) {
    ends.emplace_back();
    if (known.kind != forwarding::ReplicaState::Kind::kNone) ends.back() = known.position;
  }
  return internal::JournalLost(options_.journal, finding, internal::DescribeReplica(ends));
}

// The replicas continue to follow. After an expiry, they therefore all end at the same positions.
void Instance::Fence(const std::string& finding) {
  const absl::Status refusal = WithReason(
      absl::UnavailableError(
          "The service's journal has lost records. It accepts no writes until an operator has recovered it."),
      "JOURNAL_LOST");
  for (internal::GatedPartition* const gate : gates_) gate->Close(refusal);
  for (const auto& hosted : hosted_) hosted->Fence(refusal);
  Log(LogLevel::kError, "the journal is lost: this instance refuses all writes",
      {{"journal", options_.journal}, {"error", DescribeLoss(finding).ToString()}});
}

void Instance::RefuseCommands(const absl::Status& why) {
  if (refuses_commands_.exchange(true)) return;
  // Callers are not told about topics and flags.
  const absl::Status refusal = WithRetryAfter(
      WithReason(
          absl::UnavailableError("The command service accepts no commands now, so this request was not executed."),
          "COMMAND_SERVICE_AWAY"),
      absl::Seconds(1));
  for (internal::GatedPartition* const gate : gates_) gate->Close(refusal);
  for (const auto& hosted : hosted_) hosted->Fence(why);
  Log(LogLevel::kError, "no commands are executed", {{"journal", options_.journal}, {"error", why.ToString()}});
}

void Instance::SuspendCommands(const absl::Status& isolation) {
  const absl::Status refusal = WithRetryAfter(
      WithReason(absl::UnavailableError(
                     "This instance is cut off from its cluster, and executes no requests. Use another instance."),
                 "INSTANCE_ISOLATED"),
      absl::Seconds(1));
  for (internal::GatedPartition* const gate : gates_) {
    if (isolation.ok()) {
      gate->Resume();
    } else {
      gate->Suspend(refusal);
    }
  }
}

void Instance::NoteTerms() const {
  std::vector<Uuid> current;
  current.reserve(hosted_.size());
  for (const auto& hosted : hosted_) current.push_back(hosted->leader().term);
  terms_->Note(current);
}

void Instance::NameLog(v1::LogName& name) const {
  NoteTerms();
  terms_->Name(name);
}

absl::Status Instance::Serve(const bus::CommandRouter& router) {
  forwarding::CommandServerOptions server;
  server.address = options_.address;
  server.tls = options_.tls;
  server.secret = options_.secret;
  server.clock = &clock_;
  server.copies = [this] { return ReplicaStates(); };
  server.journal = options_.journal;
  server.respond = [this](const std::string& subject, const std::string& body) -> absl::StatusOr<std::string> {
    if (subject == internal::ReplicaGuard::kSubject) return guard_->Respond(body);
    return options_.respond ? options_.respond(subject, body) : absl::UnimplementedError("the subject is unknown");
  };
  server.make_folder = options_.make_folder;
  server.make_partition_folder = [this](PartitionId partition) { return OfferReplica(partition); };
  server.copy_of = [this](PartitionId partition) {
    return partition.value() < hosted_.size() ? hosted_[partition.value()]->copy() : nullptr;
  };
  server.check_log = [this](const v1::LogName& callers) {
    NoteTerms();
    return terms_->Check(callers);
  };
  server.exchange_reports = [this](const auto& theirs, auto& ours) { peers_->Exchange(theirs, ours); };
  internal::LogServer logs = {{}, moving_stores_, options_.build, &clock_};
  for (const auto& hosted : hosted_) logs.partitions.push_back(hosted.get());
  server.read_logs = std::bind_front(&internal::LogServer::Serve, std::move(logs));
  DAYBOOK_ASSIGN_OR_RETURN(server_, forwarding::CommandServer::Start(server, router, *partition_));
  DAYBOOK_ASSIGN_OR_RETURN(const auto announced,
                           internal::ChooseAnnouncedAddress(options_.address, options_.advertised_address));
  address_ = announced.ToString(server_->port());
  if (!options_.tls) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto renewed,
                           daybook::internal::RenewedTls::Open(*options_.tls, daybook::internal::TlsRole::kServer));
  renewed->RequireAcceptanceAt(address_);  // the server shares this object
  return absl::OkStatus();
}

absl::Status Instance::Start(const bus::CommandRouter& router) {
  NoteTerms();
  std::vector<HostedPartition*> partitions;
  for (const auto& hosted : hosted_) partitions.push_back(hosted.get());
  guard_->Start(partitions);
  DAYBOOK_RETURN_IF_ERROR(Serve(router));
  if (journal_expires()) watch_->Announce(address_, history_);
  for (const auto& hosted : hosted_) hosted->Announce(address_);
  sources_ = std::make_unique<internal::ReadSources>(
      internal::ReadSources::Options{address_, options_.session_timeout + 2 * options_.journal_check_interval, *peers_,
                                     *watch_, [this] { return Partitions(); }, peer_logs_.get()});
  commit_watch_ = progress_->Watch(
      {"the execution of commands", [this](PartitionId id) { return ProgressOfCommits(*hosted_[id.value()]); }});
  checks_->Start(partitions);  // before joining, so that no handover waits for it
  const auto refuse = [this](PartitionId partition, const absl::Status& why) { gates_[partition.value()]->Block(why); };
  DAYBOOK_RETURN_IF_ERROR(placer_->Start(address_, partitions, leaders_.get(), refuse));
  return refuses_commands_ ? absl::OkStatus() : Join(partitions);
}

absl::Status Instance::Join(const std::vector<HostedPartition*>& partitions) {
  bus::MembershipOptions group;
  group.group = options_.journal;
  group.topics = {options_.journal};
  group.session_timeout = options_.session_timeout;
  group.heartbeat_interval = options_.session_timeout / 3;
  group.name = address_;
  const Member::Proposed proposed = std::bind_front(&internal::Placer::Propose, placer_.get());
  candidacy_ = std::make_unique<internal::Candidacy>(internal::Candidacy::Options{
      .group = group,
      .admin = bus_->admin(),
      .peers = *peers_,
      .journal = *watch_,
      .producer = *producer_,
      .partitions = [this] { return Partitions(); },
      .join = [=, this] { return Member::Join(group, *bus_, partitions, proposed); },
      .on_resignation = [this](const absl::Status& isolation) { SuspendCommands(isolation); }});
  return candidacy_->Start();
}

void Instance::Leave() {
  if (candidacy_ != nullptr) candidacy_->Leave();
}

void Instance::Stop(absl::Duration grace) {
  const absl::Duration until = MonotonicNow() + grace;
  const auto left = [until] { return std::max(until - MonotonicNow(), absl::ZeroDuration()); };
  if (watch_ != nullptr) watch_->RequestStop();
  Leave();
  {
    // The others begin meanwhile, and get what is still asked here.
    std::vector<std::jthread> stopping;
    for (const auto& hosted : hosted_) {
      stopping.push_back(daybook::internal::StartThread("stop", [&hosted, &left] { hosted->Stop(left()); }));
    }
  }
  if (partition_ != nullptr) partition_->Stop(left());
  checks_->Stop();
  commit_watch_.reset();
  if (guard_ != nullptr) guard_->Stop();
  if (placer_ != nullptr) placer_->Stop();
  if (peers_ != nullptr) peers_->Stop();
  if (peer_logs_ != nullptr) peer_logs_->Stop();
  server_.reset();
  links_.reset();  // before the partitions: they wait for its answers
  // The candidacy stays, since health() may be asked meanwhile.
}

absl::Status Instance::topic_health() const {
  const internal::JournalWatch::Findings found = watch_->findings();
  return found.topic.ok() ? found.retention : found.topic;
}

std::string Instance::disagreement() const { return placer_->disagreement(); }

absl::Status Instance::admission() const { return placer_->admission(); }

absl::Status Instance::share_readiness() const { return placer_->share_readiness(); }

ReplicaShortage Instance::shortage() const { return {internal::ReplicasNeeded(options_), placer_->overdue()}; }

absl::Status Instance::CheckCurrent(PartitionId partition) const { return sources_->CheckCurrent(partition); }

std::shared_ptr<void> internal::InstanceAccess::Watch(Instance& instance, runtime::internal::LeaderWork work) {
  return instance.progress_->Watch(std::move(work));
}

absl::Status internal::InstanceAccess::CheckProtocols(const Instance& instance) {
  return instance.peers_->CheckProtocols();
}

bool internal::InstanceAccess::NeedsRestart(const Instance& instance) {
  return instance.watch_->contact().is_reached && instance.watch_->findings().loss.empty() &&
         instance.guard_->needs_restart(instance.address_);
}

StalledWork Instance::stalled_work() const { return placer_->stalled_work(); }

void Instance::WatchTodoLists(std::function<std::vector<std::string>()> stopped) {
  placer_->WatchTodoLists(std::move(stopped));
}

absl::Status Instance::move_error() const {
  for (std::size_t i = 0; i < moving_stores_.size(); ++i) {
    DAYBOOK_RETURN_IF_ERROR(
        Annotate(static_cast<const MovableReplica&>(*hosted_[i]).move_error(), absl::StrCat("partition ", i)));
  }
  return guard_->repair_error();
}

std::size_t Instance::unused_partitions() const { return watch_->findings().unused_partitions; }

absl::Status Instance::health() const {
  const internal::JournalWatch::Findings found = watch_->findings();
  if (!found.loss.empty()) return DescribeLoss(found.loss);
  if (found.is_replica_expired) {
    return internal::ReplicaExpired(absl::StrCat("records of the journal ", options_.journal,
                                                 " expired before this instance had read them. Restart it: it then "
                                                 "copies the data of another instance"));
  }
  for (const auto& hosted : hosted_) DAYBOOK_RETURN_IF_ERROR(hosted->health());
  DAYBOOK_RETURN_IF_ERROR(checks_->health());
  return candidacy_ == nullptr ? absl::OkStatus() : candidacy_->health();
}

void Instance::RequestPause(absl::Duration time) const { peers_->RequestPause(time); }

absl::Status Instance::isolation() const {
  if (candidacy_ == nullptr) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(candidacy_->isolation());
  return sources_->isolation();
}

std::map<std::string, absl::StatusOr<std::vector<forwarding::ReplicaState>>> Instance::PeerReplicas() const {
  std::map<std::string, absl::StatusOr<std::vector<forwarding::ReplicaState>>> responses;
  for (const auto& [address, peer] : peers_->states()) {
    if (peer.response) responses.emplace(address, *peer.response);
  }
  return responses;
}

absl::StatusOr<std::string> Instance::Ask(const std::string& address, const std::string& subject,
                                          const std::string& body, absl::Duration timeout,
                                          const std::stop_token& stop) const {
  return links_->Ask(address, subject, body, timeout, stop);
}

std::map<std::string, std::string> Instance::Zones() const {
  std::map<std::string, std::string> zones = {{address_, options_.zone}};
  for (const auto& [address, peer] : peers_->states()) {
    if (peer.report) zones[address] = peer.report->share().zone();
  }
  std::erase_if(zones, [](const auto& entry) { return entry.second.empty(); });
  return zones;
}

std::vector<std::string> Instance::IsolatedPeers() const {
  std::vector<std::string> addresses;
  for (const auto& [address, peer] : peers_->states()) {
    if (peer.report && peer.report->is_isolated()) addresses.push_back(address);
  }
  return addresses;
}

std::vector<forwarding::ReplicaState> Instance::ReplicaStates() const {
  std::vector<forwarding::ReplicaState> all;
  for (const PartitionState& known : Partitions()) {
    all.push_back({known.copy.lag(), known.health.ok() ? known.damage : known.health, known.kind});
  }
  return all;
}

std::vector<PartitionState> Instance::Partitions() const {
  std::vector<PartitionState> all;
  for (const auto& hosted : hosted_) all.push_back(hosted->state());
  return all;
}

}  // namespace daybook::cluster
