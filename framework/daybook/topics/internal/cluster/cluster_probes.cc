#include "daybook/topics/internal/cluster/cluster_probes.h"

#include <algorithm>
#include <array>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kFirstContactTimeout = absl::Seconds(2);
constexpr absl::Duration kContactTimeoutMax = absl::Seconds(30);
constexpr absl::Duration kContactPause = absl::Milliseconds(200);
// A broker that is starting can refuse valid credentials for a moment.
constexpr int kBrokerRefusalsMax = 3;

// librdkafka reports these like an outage, so only the text tells them apart.
bool IsRefusalOfCredentials(const absl::Status& status) {
  constexpr std::array kTexts = {"SASL authentication error", "Unsupported SASL mechanism", "certificate verify failed",
                                 "alert bad certificate",     "alert certificate",          "alert unknown ca"};
  return std::ranges::any_of(kTexts, [&](const char* text) { return absl::StrContains(status.message(), text); });
}

// The instance may know only old addresses, so silence does not show that no peer has the data.
bool MayGetReplica(const ClusterView& view) {
  bool has_response = false;
  for (const auto& [address, copies] : view.others) {
    if (!copies.ok()) continue;
    if (std::ranges::all_of(*copies, [](const auto& copy) { return copy.health.ok(); })) return true;
    has_response = true;
  }
  return !has_response;
}

}  // namespace

absl::Status AwaitBrokers(bus::Bus& bus, const std::string& brokers, app::Host& host) {
  const std::string step = "waiting for the Kafka brokers " + brokers;
  host.NoteStartStep(step);
  absl::Duration timeout = kFirstContactTimeout;
  const auto is_away = [&] { return absl::IsUnavailable(bus.admin().ListTopics(timeout).status()); };
  if (!is_away()) return absl::OkStatus();
  Log(LogLevel::kWarning,
      "waiting for the Kafka brokers. If they are running, check --kafka_brokers and --kafka_security",
      {{"brokers", brokers}});
  // Unlike the admin client, a producer says why it has no connection.
  DAYBOOK_ASSIGN_OR_RETURN(const auto witness, bus.NewProducer({.name = "startup"}));
  for (int refusals = 0; is_away(); timeout = std::min(timeout * 2, kContactTimeoutMax)) {
    const absl::Status cause = witness->health();
    refusals = IsRefusalOfCredentials(cause) ? refusals + 1 : 0;
    if (refusals == kBrokerRefusalsMax) {
      return absl::FailedPreconditionError(
          absl::StrCat(cause.message(), ". Correct the Kafka credentials or certificates in this program's settings"));
    }
    host.NoteStartStep(absl::StrCat(step, ": ", cause.ok() ? "none responds" : cause.message()));
    daybook::internal::Sleep(kContactPause);  // observe::LongStart handles signals
  }
  Log(LogLevel::kInfo, "the Kafka brokers respond", {{"brokers", brokers}});
  return absl::OkStatus();
}

absl::Status CheckNeedsRestart(const ClusterView& view) {
  const std::string reason = ReasonOf(view.health);
  const bool helps = reason == "LEFT_GROUP" || (reason == "REPLICA_EXPIRED" && MayGetReplica(view));
  return helps ? view.health : absl::OkStatus();
}

}  // namespace daybook::topics::internal
