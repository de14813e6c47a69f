#include "daybook/topics/cluster.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/build_id.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/ports.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/instance_access.h"
#include "daybook/cluster/internal/instance_copy.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/replica_source.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/host/internal/store_repair.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/topics/client.h"
#include "daybook/topics/internal/cluster/backup_catch_up.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/cluster_page.h"
#include "daybook/topics/internal/cluster/cluster_probes.h"
#include "daybook/topics/internal/cluster/cluster_watch.h"
#include "daybook/topics/internal/cluster/damaged_replicas.h"
#include "daybook/topics/internal/cluster/expired_replica.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/cluster/leave_cluster.h"
#include "daybook/topics/internal/cluster/relocate.h"
#include "daybook/topics/internal/cluster/replica_folders.h"
#include "daybook/topics/internal/cluster/store_folders.h"
#include "daybook/topics/internal/hosted_bus.h"
#include "daybook/topics/internal/schemas_topic.h"
#include "daybook/topics/internal/topic_copies.h"

DAYBOOK_FLAG(
    std::string, cluster, "Cluster", "",
    "the journal topic that holds the log of all instances, such as payee.journal; empty = this is the only instance");
DAYBOOK_FLAG(std::string, cluster_address, "Cluster", "127.0.0.1:0",
             "host:port where this instance listens for the others; port 0 = any free port");
DAYBOOK_FLAG(std::string, cluster_advertised_address, "Cluster", "",
             "host or host:port where the other instances reach this one, which is required if --cluster_address is a "
             "wildcard such as 0.0.0.0; empty = --cluster_address");
DAYBOOK_FLAG(int, cluster_partitions, "Cluster", 0,
             "number of partitions of the journal, which may be 1; 0 = that of the existing journal, or else "
             "--partitions if it is above 1, or else 16");
DAYBOOK_FLAG(int, cluster_replication, "Cluster", 3,
             "required replication factor of the journal topic; with 1, losing a broker can lose commands, and with 2, "
             "commands wait while a broker is down");
DAYBOOK_FLAG(std::string, cluster_retention, "Cluster", "",
             "how long the journal keeps its records, such as 21d, or forever; an older replica or backup is replaced "
             "with another instance's data; empty = forever, but a service with personal data must choose");
DAYBOOK_FLAG(std::string, cluster_certificate_file, "Cluster", "",
             "TLS between the instances: this instance's certificate (PEM); empty = no TLS");
DAYBOOK_FLAG(std::string, cluster_key_file, "Cluster", "",
             "TLS between the instances: the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, cluster_ca_file, "Cluster", "",
             "TLS between the instances: the CA that signed their certificates (PEM)");
DAYBOOK_FLAG(
    std::string, cluster_import, "Instead of serving", "",
    "copy the log of a stopped service or instance into the cluster's new topic: its data directory, or a backup");
DAYBOOK_FLAG(bool, accept_inconsistent, "Cluster", false,
             "with cluster_import, relocate_from or leave_cluster: use replicas that may be from different moments");
DAYBOOK_FLAG(bool, leave_cluster, "Cluster", false,
             "take data_dir out of its cluster permanently, and run standalone on it; it can never rejoin");
DAYBOOK_FLAG(absl::Duration, cluster_session_timeout, "Cluster", absl::Seconds(6),
             "how long an instance may be unreachable before its partitions fail over; the brokers set a minimum");
DAYBOOK_FLAG(std::string, cluster_retired, "Cluster", "",
             "the categories of removed process managers and outboxes, separated by commas; an instance leads no "
             "partition on which another manager has run that it lacks");
DAYBOOK_FLAG(
    int, copies, "Cluster", 0,
    "number of replicas of each partition, at least 2, spread evenly over the instances; 0 = one on every instance");
DAYBOOK_FLAG(absl::Duration, copies_move_after, "Cluster", absl::Minutes(5),
             "with --copies: how long a replica may be missing before it is replaced, and how long membership must be "
             "stable before replicas are rebalanced; set it longer than a restart takes");
DAYBOOK_FLAG(std::string, cluster_zone, "Cluster", "",
             "with --copies: this instance's availability zone or rack; a partition's replicas go to different zones; "
             "empty = a zone of its own");

namespace daybook::topics {
namespace {

// Whether the local replicas stay up to date. An instance that is cut off does not even learn who has taken over.
// Each partition has its own watch, so that busy ones do not hide one that is stuck.
absl::Status CheckFollowsJournal(const cluster::Instance& instance, std::deque<observe::LagWatch>& watches) {
  absl::Status follows;
  for (const cluster::PartitionState& known : instance.Partitions()) {
    if (known.kind == forwarding::ReplicaState::Kind::kNone) continue;
    const auto read = static_cast<std::uint64_t>(known.copy.next.value());
    follows.Update(known.copy.connection);
    follows.Update(watches[known.partition.value()].Check(read, read + known.copy.lag(), MonotonicNow()));
  }
  for (PartitionId id; id.value() < watches.size(); id = id.Next()) follows.Update(instance.CheckCurrent(id));
  return follows;
}

// Returns 0 if the settings leave the number open. --partitions=1 does, because it is the default.
absl::StatusOr<std::size_t> ReadJournalPartitions(const app::Settings& settings) {
  const auto wanted = static_cast<std::size_t>(FlagValue(FLAGS_cluster_partitions));
  if (wanted > runtime::kPartitionsMax) {
    return absl::InvalidArgumentError(absl::StrCat("--cluster_partitions must be 0 to ", runtime::kPartitionsMax));
  }
  if (settings.partitions == 1) return wanted;
  if (wanted == 0 || wanted == settings.partitions) return settings.partitions;
  return absl::InvalidArgumentError("--cluster_partitions and --partitions differ: set only one of them");
}

// Returns the modes whose work only leaders do. Instances compare these names, so they must not change.
std::vector<std::string> LeaderRolesOf(const app::Settings& settings) {
  using enum app::internal::ProcessRole;
  std::vector<std::string> roles;
  if (settings.roles.Has(kPublisher)) roles.emplace_back("--publish_events");
  if (settings.roles.Has(kConsumer)) roles.emplace_back("--consume_commands");
  if (settings.roles.Has(kListener)) roles.emplace_back("--listen");
  if (settings.roles.Has(kTopicListener)) roles.emplace_back("--listen_topics");
  return roles;
}

// Each leader writes its partitions' rows of a read model in another database.
void AddExternalModels(const app::internal::ServiceParts& parts, cluster::InstanceOptions& options) {
  for (const app::internal::ModelPart& model : parts.models) {
    if (!model.is_external || (model.is_wanted && !model.is_wanted())) continue;
    options.roles.push_back(internal::RoleOfModel(model.name));
  }
  for (const std::string& model : parts.replaced_models) {
    const bool is_declared = std::ranges::count(parts.models, model, &app::internal::ModelPart::name) > 0;
    if (!is_declared) options.retired_processes.push_back(internal::RoleOfModel(model));
  }
}

absl::Status CheckCanBeCopied(const cluster::Instance& instance) {
  for (const cluster::PartitionState& known : instance.Partitions()) DAYBOOK_RETURN_IF_ERROR(known.damage);
  return instance.health();
}

absl::Status ReplacementWaits() {
  return WithReason(
      absl::UnavailableError("a replica is damaged, and the next start will use its verified replacement"),
      "RESTART_NEEDED");
}

class ClusterExtension final : public app::Extension,
                               public app::internal::StoreRepair,
                               public app::internal::TopicWriter {
 public:
  void AdjustSettings(const App& /*app*/, app::Settings& settings) override {
    using enum app::internal::ProcessRole;
    settings.roles.DeclareIfSet(kCluster, "cluster");
    settings.roles.DeclareIfSet(kClusterListener, "cluster_address");
    settings.roles.DeclareIfSet(kImport, "cluster_import");
    settings.roles.DeclareIfSet(kLeavesCluster, "leave_cluster");
  }

  absl::Status ReadSettings(const app::Settings& settings) override {
    options_.journal = FlagValue(FLAGS_cluster);
    import_from_ = FlagValue(FLAGS_cluster_import);
    leaves_cluster_ = FlagValue(FLAGS_leave_cluster);
    if (FlagValue(FLAGS_accept_inconsistent)) uncut_ = internal::UncutReplicas::kAccept;
    is_published_ = settings.roles.Has(app::internal::ProcessRole::kPublisher);
    if (options_.journal.empty()) {
      if (FlagValue(FLAGS_copies) != 0) return absl::InvalidArgumentError("--copies needs --cluster");
      if (FlagValue(FLAGS_cluster_partitions) != 0) {
        return absl::InvalidArgumentError("--cluster_partitions needs --cluster");
      }
      if (!FlagValue(FLAGS_cluster_retention).empty()) {
        return absl::InvalidArgumentError("--cluster_retention needs --cluster");
      }
      return absl::OkStatus();
    }
    DAYBOOK_ASSIGN_OR_RETURN(partitions_, ReadJournalPartitions(settings));
    options_.build = app::BuildId();
    options_.address = FlagValue(FLAGS_cluster_address);
    options_.advertised_address = FlagValue(FLAGS_cluster_advertised_address);
    options_.zone = absl::AsciiStrToLower(absl::StripAsciiWhitespace(FlagValue(FLAGS_cluster_zone)));
    options_.session_timeout = FlagValue(FLAGS_cluster_session_timeout);
    options_.drain_timeout = settings.edges.drain_timeout;
    replication_ = FlagValue(FLAGS_cluster_replication);
    if (replication_ < 1 || replication_ > 32) {
      return absl::InvalidArgumentError("--cluster_replication must be 1 to 32");
    }
    options_.replication = replication_;
    const int copies = FlagValue(FLAGS_copies);
    options_.copies_move_after = FlagValue(FLAGS_copies_move_after);
    if (copies < 0 || copies == 1 || options_.copies_move_after < absl::ZeroDuration()) {
      return absl::InvalidArgumentError(
          "--copies must be 0 or at least 2: with a single replica, failover is impossible. --copies_move_after must "
          "not be negative");
    }
    options_.copies = static_cast<std::size_t>(copies);
    DAYBOOK_ASSIGN_OR_RETURN(
        options_.retention, daybook::internal::ParseRetention("cluster_retention", FlagValue(FLAGS_cluster_retention)));
    options_.retired_processes =
        absl::StrSplit(FlagValue(FLAGS_cluster_retired), absl::ByAnyChar(", "), absl::SkipEmpty());
    options_.roles = LeaderRolesOf(settings);
    const TlsFiles tls = {FlagValue(FLAGS_cluster_certificate_file), FlagValue(FLAGS_cluster_key_file),
                          FlagValue(FLAGS_cluster_ca_file)};
    const int given = !tls.certificate_chain.empty() + !tls.private_key.empty() + !tls.client_authority.empty();
    if (given == 3) options_.tls = tls;
    if (given == 1 || given == 2) {
      return absl::InvalidArgumentError(
          "TLS between instances needs --cluster_certificate_file, --cluster_key_file and --cluster_ca_file");
    }
    DAYBOOK_ASSIGN_OR_RETURN(kafka_, ReadKafkaSettings(options_.journal));
    if (kafka_.brokers.empty()) return absl::InvalidArgumentError("--cluster needs --kafka_brokers");
    if (!import_from_.empty()) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(cluster::CheckReachable(options_));
    DAYBOOK_ASSIGN_OR_RETURN(options_.secret,
                             app::ProtectPeerPort(settings.edges, "cluster", options_.address, options_.tls));
    return absl::OkStatus();
  }

  std::vector<Retention> UnchosenRetentions() const override {
    if (options_.journal.empty() || !FlagValue(FLAGS_cluster_retention).empty()) return {};
    return {{"cluster_retention", cluster::internal::kBackUpBeforeRetention}};
  }

  std::optional<absl::Status> RunInstead(const App& app, const app::Settings& settings) override {
    if (!settings.relocate_from.empty()) return internal::Relocate(app, settings, uncut_);
    if (settings.init && !options_.journal.empty()) return Init(settings);
    if (import_from_.empty()) return std::nullopt;
    return Import(app, settings);
  }

  absl::Status Configure(app::EngineOptions& options, app::Host& host) override {
    if (leaves_cluster_)
      return internal::LeaveCluster({options.data_dir, options.partitions, options.outcome_retention}, uncut_);
    if (options_.journal.empty()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(bus::Bus* const bus, internal::OpenHostedBus(kafka_, host));
    DAYBOOK_RETURN_IF_ERROR(internal::AwaitBrokers(*bus, kafka_.brokers, host));
    host.NoteStartStep("checking the journal " + options_.journal);
    internal::JournalRequest request = RequestFor(options.data_dir);
    request.needs_init = std::exchange(options.needs_init, false);  // the journal refills a replica
    DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, internal::PlanJournal(request, *bus));
    if (!plan.creates_topic && options.hooks.parts != nullptr) {
      DAYBOOK_RETURN_IF_ERROR(internal::CheckNewInstance(
          {options.hooks.parts->aggregates, options.accept_schema_changes}, options.data_dir, *bus, options_.journal));
    }
    DAYBOOK_RETURN_IF_ERROR(internal::CreateJournal(request, plan, *bus));
    const std::size_t partitions = plan.partitions;
    replicas_ = {options.data_dir, partitions, options.outcome_retention, options.stream_directory_bytes_max};
    options_.folders = ReplicaFoldersOf(replicas_);
    if (!options.data_dir.empty()) {
      options_.admission_file = options.data_dir + "/cluster-processes";
      options_.share_file = options.data_dir + "/cluster-share";
    }
    DAYBOOK_RETURN_IF_ERROR(internal::AdoptReplacements(replicas_, options_));
    if (options.hooks.parts != nullptr) AddExternalModels(*options.hooks.parts, options_);
    const bool has_all = options_.copies == 0;
    if (has_all) {
      options_.make_folder = [folders = folders_] { return folders->Make(); };
    } else {
      DAYBOOK_RETURN_IF_ERROR(internal::SetExpiredPartitionsAside(options.data_dir, options_.journal, plan));
    }
    app::internal::HostAccess(host).copies().push_back(
        internal::CopyOnTopics(bus->admin(), "journal " + options_.journal, {options_.journal},
                               absl::StrCat("Give every instance a time in --cluster_retention, and run the "
                                            "kafka-configs.sh command that they then log. ",
                                            cluster::internal::kBackUpBeforeRetention, ".")));
    options_.on_catch_up = [&host](std::uint64_t left) {
      host.NoteStartStep(absl::StrCat("reading the journal: ", left, " records left"));
    };
    auto log = std::make_shared<internal::ClusterLog>(*bus, options_, partitions);
    log_ = log.get();
    bus_ = bus;
    options.shared_log = std::move(log);
    if (has_all) DAYBOOK_RETURN_IF_ERROR(CopyFromOthers(*bus, options, plan, host));
    internal::AddExpiredReplicaCopies(options.data_dir, app::internal::HostAccess(host).copies());
    return internal::AwaitBrokers(*bus, kafka_.brokers, host);  // a copy can take hours
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (log_ == nullptr) return absl::OkStatus();
    const cluster::Instance& instance = *log_->instance();
    folders_->Open(engine.directory().path, engine.stores(), [&instance] { return CheckCanBeCopied(instance); });
    DAYBOOK_RETURN_IF_ERROR(internal::ServeClusterBackups(
        internal::BackupSourceOf(instance, options_.journal, replicas_, kafka_), engine, *log_, host));
    host.health().AddCheck("cluster", [&instance] { return instance.health(); });
    host.health().AddCheck("peers",
                           [&instance] { return cluster::internal::InstanceAccess::CheckProtocols(instance); });
    host.health().AddCheck("isolated", [&instance] { return instance.isolation(); });
    host.health().AddCheck("process_managers", [&instance] { return instance.admission(); });
    host.health().AddCheck("replicas", [&instance] { return instance.share_readiness(); });
    host.health().AddNote("stalled_work", [&instance] { return instance.stalled_work().description; });
    log_->WatchTodoLists(engine.models());
    host.health().AddNote("journal", [&instance] { return std::string(instance.topic_health().message()); });
    const auto lags = std::make_shared<std::deque<observe::LagWatch>>();
    for (std::size_t i = 0; i < log_->partitions(); ++i) lags->emplace_back(absl::StrCat("records of partition ", i));
    host.AddSharedCheck("follows", [&instance, lags] { return CheckFollowsJournal(instance, *lags); });
    ClusterWatch& watch = host.Keep(std::make_unique<ClusterWatch>(instance));
    host.AtStop([&watch] { watch.Stop(); });
    host.Keep(std::make_unique<internal::SchemaPublisher>(
        *bus_, internal::SchemasTopicOf({options_.journal}),
        app::internal::SchemaHistoryOf(app::internal::EngineCore::Of(engine).aggregates(), engine.directory().path),
        internal::SchemaPublisher::IfMissing::kCreate));
    const ClusterLook look = [&watch] { return watch.Look(); };
    host.metrics().AddCallback("cluster_replica_replaced_timestamp_seconds",
                               "When this instance last replaced a damaged replica; 0 if it never has", {},
                               std::bind_front(internal::LastReplacementIn, replicas_.data_dir));
    ExposeCluster(look, log_->partitions(), host.metrics());
    host.AddRestartCheck([look] { return internal::CheckNeedsRestart(look()); });
    host.AddRestartCheck([&instance] {
      return cluster::internal::InstanceAccess::NeedsRestart(instance) ? ReplacementWaits() : absl::OkStatus();
    });
    AddClusterPage(look, host.pages());
    Log(LogLevel::kInfo, "this instance is in the cluster",
        {{"journal", options_.journal}, {"address", instance.address()}});
    return absl::OkStatus();
  }

  absl::Status Repair(const absl::Status& failure, app::Host& host) override {
    if (bus_ == nullptr || !cluster::internal::IsDamage(failure)) return failure;
    host.NoteStartStep("verifying the replicas, and replacing the damaged ones");
    const absl::StatusOr<int> received = internal::FetchReplacements(replicas_, options_, *bus_);
    if (received.ok() && *received == 0) return failure;
    Log(LogLevel::kError, "a replica is damaged", {{"error", failure.ToString()}});
    return received.ok() ? ReplacementWaits() : received.status();
  }

 private:
  internal::JournalRequest RequestFor(const std::string& data_dir) const {
    internal::JournalRequest request = {
        .topic = options_.journal, .data_dir = data_dir, .replication = replication_, .retention = options_.retention};
    request.Require(partitions_);
    return request;
  }

  absl::Status Init(const app::Settings& settings) const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<bus::Bus> bus, bus::OpenKafkaBus(kafka_));
    return internal::InitJournal(RequestFor(settings.data_dir), *bus);
  }

  absl::Status Import(const App& app, const app::Settings& settings) const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<bus::Bus> bus, bus::OpenKafkaBus(kafka_));
    return ImportIntoCluster({import_from_, options_.journal, partitions_, replication_, is_published_,
                              FlagValue(FLAGS_accept_inconsistent)},
                             app, settings, *bus);
  }

  absl::Status CopyFromOthers(bus::Bus& bus, const app::EngineOptions& engine, const internal::JournalPlan& plan,
                              app::Host& host) const {
    const bool is_new = !engine.data_dir.empty() && app::PartitionsIn(engine.data_dir) == 0;
    if (is_new && engine.must_exist) return absl::OkStatus();  // the engine refuses the directory
    cluster::InstanceCopyOptions copy = {options_.journal, plan.partitions, options_.tls, engine.data_dir};
    copy.secret = options_.secret;
    copy.verify = internal::VerifyInstanceCopy;
    copy.on_progress = [&host](std::uint64_t bytes, std::uint64_t total) {
      host.NoteStartStep(absl::StrCat("copying a replica: ", bytes, " of ", total, " bytes"));
    };
    host.NoteStartStep("looking for a replica to copy");
    if (internal::HasExpiredRecords(plan)) return internal::RefillExpiredReplica(copy, plan, bus);
    // The journal has everything, too: without a copy, the start only takes longer.
    const absl::Status copied = is_new ? cluster::CopyFromInstance(copy, bus) : absl::OkStatus();
    if (copied.ok()) return copied;
    Log(LogLevel::kInfo, "this new instance reads the whole journal, since no other instance sent it a replica",
        {{"journal", options_.journal}, {"reason", copied.ToString()}});
    return absl::OkStatus();
  }

  std::string import_from_;
  internal::UncutReplicas uncut_ = internal::UncutReplicas::kRefuse;
  bool leaves_cluster_ = false;
  bool is_published_ = false;
  cluster::InstanceOptions options_;  // without a journal: this is the only instance
  std::size_t partitions_ = 0;        // 0 = not given
  int replication_ = 3;
  bus::KafkaOptions kafka_;
  ReplicaFoldersOptions replicas_;
  const std::shared_ptr<StoreFolders> folders_ = std::make_shared<StoreFolders>();
  bus::Bus* bus_ = nullptr;
  internal::ClusterLog* log_ = nullptr;  // the engine's: it needs the bus, which the host keeps
};

}  // namespace

std::unique_ptr<app::Extension> Cluster() { return std::make_unique<ClusterExtension>(); }

}  // namespace daybook::topics
