#ifndef DAYBOOK_FORWARDING_INTERNAL_COMMAND_SERVER_H_
#define DAYBOOK_FORWARDING_INTERNAL_COMMAND_SERVER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/base/internal/tls.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/core/strong.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/forwarding/internal/replica_state.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::v1 {
class CommandSide;
class LogName;
class LogQueries;
class PeerReport;
class ReadAnswer;
}  // namespace daybook::v1

namespace daybook::forwarding {

struct CommandServerOptions {
  std::string address = "127.0.0.1:0";  // "host:port"; port 0 takes a free one
  // With it, only instances with a certificate of its client_authority are let in. nullopt: no TLS.
  std::optional<TlsFiles> tls;
  // Returns the states of the local replicas for other instances, by partition. Called from any thread.
  std::function<std::vector<ReplicaState>()> copies = [] { return std::vector<ReplicaState>(); };
  // New instances of this journal may copy this instance's files. If it is empty, none may.
  std::string journal;
  MakeFolder make_folder;
  RisingClock* clock = nullptr;  // as in CommandLinksOptions
  // Returns the local replica of a partition for other instances to read (remote_event_store.h), or null. The pointer
  // keeps it open. Called from any thread. If the function is empty, no replica can be read.
  std::function<std::shared_ptr<store::EventStore>(PartitionId partition)> copy_of;
  // Internal to the framework. Set if the callers are query services: fills in everything but the session. Called from
  // any thread.
  std::function<void(v1::CommandSide&)> describe = nullptr;
  // For callers that do not know the leaders: commands are forwarded to them, and an outcome is reported as missing
  // only after this replica has caught up.
  bool relays = false;
  // Unless it returns OK, no events are served. Called from any thread. May be empty.
  std::function<absl::Status()> check_reads = nullptr;
  // Internal to the framework: the serialized schemas that have written the log, for query services.
  std::vector<std::string> schemas = {};
  // Internal to the framework. Both are called from any thread, and may be empty. The first refuses calls meant
  // for another log. The second takes a peer's report, and fills in this instance's.
  std::function<absl::Status(const v1::LogName&)> check_log = nullptr;
  std::function<void(const v1::PeerReport& theirs, v1::PeerReport& ours)> exchange_reports = nullptr;
  // Internal to the framework: serves peers that lack a replica. Called from any thread. May be empty.
  std::function<void(const v1::LogQueries&, v1::ReadAnswer&)> read_logs = nullptr;
  // For instances that take over a replica. May be empty.
  MakePartitionFolder make_partition_folder = nullptr;
  // Internal to the framework: responds to CommandLinks::Ask. It may block. May be empty.
  std::function<absl::StatusOr<std::string>(const std::string& subject, const std::string& body)> respond = nullptr;
  // Every call must have it, if there is one.
  PeerSecret secret = {};
};

// Takes commands that other instances pass on (command_links.h), and gives new ones a copy (folder_copy.h).
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto server, CommandServer::Start({.address = "10.0.0.1:7000"}, router, partition));
//
// Thread safety: every method from any thread.
class CommandServer {
 public:
  // `router` takes the commands of every aggregate to executors on `partition`. Both outlive the server. Errors as
  // rpc::Server::Start; kInvalidArgument if there is TLS without a client_authority.
  static absl::StatusOr<std::unique_ptr<CommandServer>> Start(const CommandServerOptions& options,
                                                              const bus::CommandRouter& router,
                                                              runtime::Partition& partition);
  // Ends the calls. Commands that are under way are carried out, but not answered.
  ~CommandServer();

  int port() const;

 private:
  struct Impl;
  explicit CommandServer(std::unique_ptr<Impl> impl);
  const std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_COMMAND_SERVER_H_
