#include "daybook/topics/internal/query/remote_writes.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/shared_log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/forwarding/internal/remote_event_store.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/runtime/internal/remote_partition.h"
#include "daybook/runtime/internal/standing_partition.h"

namespace daybook::topics::internal {
namespace {

// The command service applies its own --outcome_retention.
constexpr absl::Duration kAnyRetention = absl::Hours(24 * 365 * 30);

// For callers, who are not told internal addresses.
absl::Status CommandServiceAway() {
  return WithRetryAfter(
      WithReason(absl::UnavailableError(
                     "The command service is not available, so this request was not executed. Try again later."),
                 "COMMAND_SERVICE_AWAY"),
      absl::Seconds(1));
}

// The log of the command side, for the engine. Nothing of it is stored here. Without a watch it refuses everything,
// because an empty store would make every aggregate look new.
class CommandServiceLog final : public app::SharedLog {
 public:
  CommandServiceLog(std::size_t partitions, const CommandServiceWatch* watch,
                    std::shared_ptr<forwarding::CommandLinks> links, absl::Duration timeout)
      : partitions_(partitions), watch_(watch), timeout_(timeout), links_(std::move(links)) {}

  std::size_t partitions() const override { return partitions_; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& /*stores*/) override {
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    runtime::PartitionOptions options = each;
    for (std::uint32_t i = 0; i < partitions_; ++i) {
      options.partition = PartitionId(i);
      parts.push_back(watch_ != nullptr ? OpenRemote(options) : OpenRefusing(options));
    }
    if (parts.size() == 1) {
      partition_ = std::move(parts.front());
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(partition_, runtime::PartitionSet::Join(std::move(parts)));
    }
    return partition_.get();
  }
  absl::Status Start(const bus::CommandRouter& /*router*/) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration /*grace*/) override {
    if (partition_ != nullptr) partition_->Stop(absl::ZeroDuration());  // the listeners have drained by now
  }

  absl::Status health() const { return watch_->health(); }
  std::uint64_t waiting_commands() const { return partition_ == nullptr ? 0 : partition_->stats().queue_commands; }

 private:
  std::unique_ptr<runtime::Partition> OpenRemote(const runtime::PartitionOptions& options) {
    const PartitionId id = options.partition;
    runtime::RemoteLeader leader;
    leader.health = [this, id] { return watch_->health(id).ok() ? absl::OkStatus() : CommandServiceAway(); };
    leader.timeout = timeout_;
    leader.current_address = [this, id] { return watch_->AddressOf(id); };
    const forwarding::ReplicaLocation place = {
        .address = [this, id] { return watch_->health(id).ok() ? watch_->AddressOf(id) : ""; },
        .if_silent = CommandServiceAway()};
    return runtime::NewRemotePartition(options, std::move(leader), copies_.emplace_back(links_, id, place), *links_);
  }

  std::unique_ptr<runtime::Partition> OpenRefusing(const runtime::PartitionOptions& options) {
    const forwarding::ReplicaLocation place = {.address = [] { return std::string(); }, .if_silent = NotServedHere()};
    auto partition =
        std::make_unique<runtime::StandingPartition>(options, copies_.emplace_back(nullptr, options.partition, place));
    partition->Refuse(NotServedHere());
    return partition;
  }

  const std::size_t partitions_;
  const CommandServiceWatch* const watch_;
  const absl::Duration timeout_;
  // Stopped first, but destroyed after the links: they answer their open calls when they end.
  std::unique_ptr<runtime::Partition> partition_;
  const std::shared_ptr<forwarding::CommandLinks> links_;
  std::list<forwarding::RemoteEventStore> copies_;
};

// Not a check of readiness: reads do not need the command service.
void ExposeCommandService(const CommandServiceLog& log, app::Host& host) {
  host.health().AddNote("writes", [&log] {
    const absl::Status health = log.health();
    return health.ok() ? "" : absl::StrCat("refused, because ", health.message());
  });
  host.metrics().AddCallback("command_service_away",
                             "1 while writes are refused because the command service is not available", {},
                             [&log] { return log.health().ok() ? 0.0 : 1.0; });
  host.metrics().AddCallback("command_service_waiting", "Writes waiting for a response from the command service", {},
                             [&log] { return static_cast<double>(log.waiting_commands()); });
}

}  // namespace

absl::Status NotServedHere() {
  return WithReason(
      absl::UnimplementedError("This process only serves queries. Send writes and operation lookups to a query service "
                               "with --writes_address, or start this one and the command service with that setting."),
      "NOT_SERVED_HERE");
}

absl::Status ConfigureRemoteWrites(const QueryRoleOptions& role, std::size_t partitions,
                                   const CommandServiceWatch* watch, app::EngineOptions& options, app::Host& host) {
  if (watch == nullptr) {
    options.shared_log = std::make_shared<CommandServiceLog>(partitions, nullptr, nullptr, role.writes_timeout);
    return absl::OkStatus();
  }
  forwarding::CommandLinksOptions linking;
  linking.tls = role.writes.tls;
  linking.secret = role.writes.secret;
  linking.session_of = [watch](const std::string& address) { return watch->SessionOf(address); };
  DAYBOOK_ASSIGN_OR_RETURN(auto links, forwarding::CommandLinks::Open(linking));
  const auto log = std::make_shared<CommandServiceLog>(partitions, watch, std::move(links), role.writes_timeout);
  options.shared_log = log;
  options.outcome_retention = kAnyRetention;
  ExposeCommandService(*log, host);
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
