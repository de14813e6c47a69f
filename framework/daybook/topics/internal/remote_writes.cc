#include "daybook/topics/internal/remote_writes.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/shared_log.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/command_links.h"
#include "daybook/forwarding/remote_copy.h"
#include "daybook/runtime/remote_partition.h"
#include "daybook/runtime/standing_partition.h"
#include "daybook/topics/internal/command_service_watch.h"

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

// The log of the command service, for the engine. Nothing of it is stored here.
class CommandServiceLog final : public app::SharedLog {
 public:
  CommandServiceLog(std::shared_ptr<forwarding::CommandLinks> links, std::string address, absl::Duration timeout)
      : address_(std::move(address)),
        timeout_(timeout),
        links_(std::move(links)),
        watch_(*links_, address_),
        copy_(links_, PartitionId(0),
              {.address = [this] { return health().ok() ? address_ : ""; }, .if_silent = CommandServiceAway()}) {}

  std::size_t partitions() const override { return 1; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& /*stores*/) override {
    const auto takes_commands = [this] { return health().ok() ? absl::OkStatus() : CommandServiceAway(); };
    partition_ = runtime::NewRemotePartition(each, {address_, takes_commands, timeout_}, copy_, *links_);
    return partition_.get();
  }
  absl::Status Start(const bus::CommandRouter& /*router*/) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration grace) override {
    if (partition_ != nullptr) partition_->Stop(grace);
  }

  absl::Status health() const { return watch_.health(); }
  std::uint64_t waiting_commands() const { return partition_ == nullptr ? 0 : partition_->stats().queue_commands; }

 private:
  const std::string address_;
  const absl::Duration timeout_;
  // Stopped first, but destroyed after the links: they answer their open calls when they end.
  std::unique_ptr<runtime::Partition> partition_;
  const std::shared_ptr<forwarding::CommandLinks> links_;
  CommandServiceWatch watch_;
  forwarding::RemoteCopy copy_;
};

// Replaces CommandServiceLog if there is no address. An empty store would make every aggregate look new.
class UnreachableLog final : public app::SharedLog {
 public:
  std::size_t partitions() const override { return 1; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& /*stores*/) override {
    partition_ = std::make_unique<runtime::StandingPartition>(each, copy_);
    partition_->Refuse(NotServedHere());
    return partition_.get();
  }
  absl::Status Start(const bus::CommandRouter& /*router*/) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration /*grace*/) override {}

 private:
  forwarding::RemoteCopy copy_{
      nullptr, PartitionId(0), {.address = [] { return std::string(); }, .if_silent = NotServedHere()}};
  std::unique_ptr<runtime::StandingPartition> partition_;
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

absl::Status ConfigureRemoteWrites(const WritesSettings& settings, absl::Duration timeout, FollowedHistory& history,
                                   app::EngineOptions& options, app::Host& host) {
  if (settings.address.empty()) {
    options.shared_log = std::make_shared<UnreachableLog>();
    return absl::OkStatus();
  }
  forwarding::CommandLinksOptions linking;
  linking.tls = settings.tls;
  linking.on_timelines = [&history](const std::string& timelines) {
    const absl::Status taken = history.FromCommandService(timelines);
    if (!taken.ok())
      Log(LogLevel::kError, "the command service's timelines are ignored", {{"error", taken.ToString()}});
  };
  DAYBOOK_ASSIGN_OR_RETURN(auto links, forwarding::CommandLinks::Open(linking));
  const auto log = std::make_shared<CommandServiceLog>(std::move(links), settings.address, timeout);
  options.shared_log = log;
  options.outcome_retention = kAnyRetention;
  ExposeCommandService(*log, host);
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
