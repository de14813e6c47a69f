#ifndef DAYBOOK_FORWARDING_INTERNAL_COMMAND_LINKS_H_
#define DAYBOOK_FORWARDING_INTERNAL_COMMAND_LINKS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/base/internal/tls.h"
#include "daybook/forwarding/internal/replica_state.h"
#include "daybook/runtime/internal/command_transport.h"

namespace daybook::v1 {
class Copies;
class FetchRequest;
class FetchResponse;
class LogName;
class PeerReport;
class ReadAnswer;
class ReadRequest;
}  // namespace daybook::v1

namespace daybook::forwarding {

struct CommandLinksOptions {
  // The certificate of this instance, and the authority that has signed those of the others. nullopt: no TLS.
  std::optional<TlsFiles> tls;
  // Is set forward to the times of the others, and tells them its own. nullptr: no times are exchanged.
  RisingClock* clock = nullptr;
  // Returns the session that the server at an address must have to accept commands and reads; 0 = any. Called from any
  // thread. May be empty.
  std::function<std::uint64_t(const std::string& address)> session_of = nullptr;
  // Internal to the framework: names the log that a call is meant for. Called from any thread. May be empty.
  std::function<void(v1::LogName&)> name_log = nullptr;
  // Is sent with every call. A server that refuses it gives kUnavailable, reason PEER_REFUSED.
  PeerSecret secret = {};
};

// A request for stored events. The destructor cancels it. Thread safety: every method from any thread.
class PendingFetch {
 public:
  virtual ~PendingFetch() = default;
  // Returns the status of the call, or nullopt if it has not ended within `timeout`.
  virtual std::optional<absl::Status> Wait(absl::Duration timeout) const = 0;
  // Precondition: Wait has returned OK.
  virtual const v1::FetchResponse& response() const = 0;
};

// Connections to the other instances, one for each address, over gRPC. Each is opened when it is needed, and again
// after it breaks. Once a poll has shown that an instance is too old, its polls, commands and reads fail with
// kUnavailable, reason PEER_TOO_OLD.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto links, CommandLinks::Open({.tls = tls}));
//   links->Execute("10.0.0.2:7000", std::move(command), done);
//
// Thread safety: as CommandTransport.
class CommandLinks final : public runtime::CommandTransport {
 public:
  // kInvalidArgument, naming a TLS file that cannot be used.
  static absl::StatusOr<std::unique_ptr<CommandLinks>> Open(const CommandLinksOptions& options);
  // Breaks the connections: commands that are under way are answered with LINK_BROKEN.
  ~CommandLinks() override;

  void Execute(const std::string& address, runtime::CommandMessage command, runtime::OutcomeHandler done) override;

  // For RemoteEventStore: asks the instance at `address` what its replica of a partition holds.
  absl::Status Read(const std::string& address, const v1::ReadRequest& question, absl::Duration timeout,
                    v1::ReadAnswer& answer);

  // Asks the instance at `address` about its replicas. kUnavailable, kDeadlineExceeded: it has not responded.
  absl::Status Describe(const std::string& address, absl::Duration timeout, v1::Copies& response);
  // Like Describe, but exchanges reports, and returns the replicas by the number of their partition.
  absl::StatusOr<std::vector<ReplicaState>> ExchangeReports(const std::string& address, const v1::PeerReport& ours,
                                                            absl::Duration timeout, v1::PeerReport& theirs);
  // Internal to the framework: starts to fetch stored events. The links must outlive the result.
  std::unique_ptr<PendingFetch> Fetch(const std::string& address, const v1::FetchRequest& request,
                                      absl::Duration timeout);
  // Internal to the framework: sends a v1::PeerRequest, and waits for its response.
  absl::StatusOr<std::string> Ask(const std::string& address, const std::string& subject, const std::string& body,
                                  absl::Duration timeout, const std::stop_token& stop);

  // Internal to the framework: resolves the address again, because the wrong server has responded.
  void Reconnect(const std::string& address);

 private:
  class Link;
  struct Credentials;

  CommandLinks(std::unique_ptr<Credentials> credentials, CommandLinksOptions options);
  Link& LinkTo(const std::string& address);

  const std::unique_ptr<Credentials> credentials_;
  const CommandLinksOptions options_;
  absl::Mutex mu_;
  std::map<std::string, std::unique_ptr<Link>> links_ ABSL_GUARDED_BY(mu_);  // by address
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_COMMAND_LINKS_H_
