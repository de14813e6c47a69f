#include "daybook/forwarding/internal/protocol.h"

#include <cstdint>
#include <limits>

#include "daybook/base/reason.h"

namespace daybook::forwarding {
namespace {

constexpr std::uint32_t kProtocolOf050 = 1;
constexpr std::uint32_t kOldestProtocol = kProtocolOf050;

// Release 0.5.0 reports its work together with its partitions. Until then, a share affects no placement.
std::uint32_t ProtocolOfReport(const v1::PeerReport& report) {
  const bool is_050 = report.has_share() && (report.share().partitions().empty() || !report.share().work().empty());
  return is_050 ? kProtocolOf050 : 0;
}

// Asks for events that no stream has. Release 0.5.0 then compares the placement, and confirms or refuses it.
absl::StatusOr<std::uint32_t> ProtocolOfCommandSide(
    const v1::CommandSide& side, absl::FunctionRef<absl::Status(const v1::ReadRequest&, v1::ReadAnswer&)> read) {
  for (int i = 0; i < side.partitions_size() && !side.categories().empty(); ++i) {
    if (!side.partitions(i).has_timelines()) continue;  // it has no replica
    v1::ReadRequest request;
    request.set_session(side.session());
    request.set_partition(static_cast<std::uint32_t>(i));
    request.mutable_events()->set_stream(side.categories(0) + "/protocol");
    request.mutable_events()->set_from(std::numeric_limits<std::int64_t>::max());
    request.mutable_events()->set_events_max(1);
    v1::ReadAnswer answer;
    const absl::Status status = read(request, answer);
    if (status.ok()) return answer.is_placed_here() ? kProtocolOf050 : 0;
    if (absl::IsDeadlineExceeded(status) || absl::IsCancelled(status)) break;
    // PlacementOf may also refuse the key.
    if (!absl::IsUnavailable(status) || ReasonOf(status) == "PLACEMENT_DIFFERS") return kProtocolOf050;
  }
  return absl::UnavailableError("it serves no stream");
}

}  // namespace

absl::Status CheckProtocol(std::uint32_t protocol) {
  if (protocol >= kOldestProtocol) return absl::OkStatus();
  return WithReason(
      absl::UnavailableError("A peer runs a release of Daybook older than 0.5.0, and is refused. Roll all "
                             "instances through 0.5.0 first, or stop them all and then upgrade them."),
      "PEER_TOO_OLD");
}

std::uint32_t ProtocolOf(const v1::ForwardedCommands& message, const v1::ForwardedCommand& command) {
  // Release 0.5.0 also passes on the commands of older peers, which lack the caller's rights.
  if (!command.has_caller() || !(command.has_rights() || command.is_unrestricted())) return 0;
  return message.protocol() != 0 ? message.protocol() : kProtocolOf050;
}

std::uint32_t ProtocolOf(const v1::DescribeCopiesRequest& request) {
  if (request.protocol() != 0) return request.protocol();
  // A query service reports nothing. Its commands are checked.
  return request.report().address().empty() ? kProtocolOf050 : ProtocolOfReport(request.report());
}

absl::StatusOr<std::uint32_t> ProtocolOf(
    const v1::Copies& response, absl::FunctionRef<absl::Status(const v1::ReadRequest&, v1::ReadAnswer&)> read) {
  if (response.protocol() != 0) return response.protocol();
  if (response.has_command_side()) return ProtocolOfCommandSide(response.command_side(), read);
  return ProtocolOfReport(response.report());
}

}  // namespace daybook::forwarding
