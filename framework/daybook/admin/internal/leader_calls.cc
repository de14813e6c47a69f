#include "daybook/admin/internal/leader_calls.h"

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kLeaderMessageDepthMax = 128;  // a row contains a process's state

absl::Status LeaderUnavailable(PartitionId partition, absl::string_view cause) {
  const std::string message = absl::StrCat("Partition ", partition.value(),
                                           " is unavailable: ", absl::StripSuffix(cause, "."), ". Try again later.");
  return WithRetryAfter(WithReason(absl::UnavailableError(message), "PARTITION_UNAVAILABLE"), absl::Seconds(1));
}

// Errors of the request itself stay as they are.
absl::Status ErrorOfLeader(PartitionId partition, const absl::Status& error) {
  const std::string reason = ReasonOf(error);
  if (reason == "PARTITION_UNAVAILABLE" || absl::IsInvalidArgument(error)) return error;
  if (absl::IsFailedPrecondition(error) && reason != "WRONG_CLUSTER") return error;
  return LeaderUnavailable(partition, absl::StrCat("the call to its leader has failed: ", error.message()));
}

absl::StatusOr<boost::json::object> ParseLeaderMessage(const std::string& message) {
  auto parsed =
      daybook::internal::ParseJsonDocument(message, {.depth_max = kLeaderMessageDepthMax, .allows_invalid_utf8 = true});
  if (!parsed || !parsed->is_object()) return absl::DataLossError("the message is malformed");
  return std::move(parsed->as_object());
}

}  // namespace

LeaderCalls::LeaderCalls(PeerChannel& peers, Engine& engine, Serve serve)
    : peers_(peers), engine_(engine), serve_(std::move(serve)) {
  peers_.Serve(PeerChannel::kProcesses, std::bind_front(&LeaderCalls::Respond, this));
}

LeaderCalls::~LeaderCalls() { peers_.Serve(PeerChannel::kProcesses, nullptr); }

void LeaderCalls::Stop() {
  stop_.request_stop();
  const absl::MutexLock lock(&calls_mu_);
}

absl::StatusOr<std::vector<boost::json::object>> LeaderCalls::Call(const Request& request) {
  const std::vector<std::string> leaders = peers_.Leaders();
  std::map<std::string, boost::json::array> shares;
  std::map<PartitionId, std::string> firsts;  // each leader, by its first partition
  for (PartitionId partition; partition.value() < leaders.size(); partition = partition.Next()) {
    if (request.only.value_or(partition) != partition) continue;
    if (leaders[partition.value()].empty()) return LeaderUnavailable(partition, "its leader is not known");
    boost::json::array& share = shares[leaders[partition.value()]];
    if (share.empty()) firsts[partition] = leaders[partition.value()];
    share.push_back(partition.value());
  }
  std::map<std::string, std::string> messages;
  for (const auto& [address, share] : shares) {
    messages[address] = boost::json::serialize(
        boost::json::object{{"route", request.route}, {"query", request.query}, {"partitions", share}});
  }
  const auto own = messages.extract(peers_.address());
  absl::StatusOr<std::string> own_reply;
  PeerReplies all;
  {
    std::jthread here;
    if (own) here = daybook::internal::StartThread("leader-call", [&] { own_reply = Respond(own.mapped()); });
    const absl::ReaderMutexLock lock(&calls_mu_);
    if (stop_.stop_requested())
      return LeaderUnavailable(request.only.value_or(PartitionId()), "this instance is stopping");
    all = AskAll(peers_, PeerChannel::kProcesses, messages, request.timeout, stop_.get_token());
  }
  if (own && own_reply.ok()) all.replies[own.key()] = *own_reply;
  if (own && !own_reply.ok()) all.absent[own.key()] = own_reply.status();
  std::vector<boost::json::object> parts;
  for (const auto& [partition, address] : firsts) {
    auto part = all.absent.contains(address) ? all.absent[address] : ParseLeaderMessage(all.replies[address]);
    if (!part.ok()) return ErrorOfLeader(partition, part.status());
    parts.push_back(*std::move(part));
  }
  return parts;
}

absl::StatusOr<std::string> LeaderCalls::Respond(const std::string& message) {
  const auto serve = [&]() -> absl::StatusOr<std::string> {
    DAYBOOK_ASSIGN_OR_RETURN(const boost::json::object request, ParseLeaderMessage(message));
    Partitions partitions;
    for (const auto& number : request.at("partitions").as_array())
      partitions.emplace(number.to_number<std::uint32_t>());
    DAYBOOK_RETURN_IF_ERROR(CheckLeads(partitions));
    DAYBOOK_ASSIGN_OR_RETURN(const boost::json::object part,
                             serve_(boost::json::value_to<std::string>(request.at("route")),
                                    boost::json::value_to<std::string>(request.at("query")), partitions));
    DAYBOOK_RETURN_IF_ERROR(CheckLeads(partitions));  // a former leader forgets the failing calls
    return boost::json::serialize(part);
  };
  absl::StatusOr<std::string> response;
  const absl::Status ran = runtime::internal::GuardUserCode("an admin request", [&] { response = serve(); });
  if (ran.ok() && response.ok()) return response;
  return ForOperators(ran.ok() ? response.status() : ran);
}

absl::Status LeaderCalls::CheckLeads(const Partitions& partitions) const {
  for (const PartitionId partition : partitions) {
    if (partition.value() >= engine_.partitions().size() || engine_.partitions()[partition.value()]->term() == 0) {
      return LeaderUnavailable(partition, "its last known leader does not lead it now");
    }
    const store::MovableLog* const log = store::MovableLog::Of(EngineCore::Of(engine_).raw_log(partition));
    if (log != nullptr && !log->has_settled_readers()) {
      return LeaderUnavailable(partition, "a to-do list of its leader is being built, or has stopped");
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
