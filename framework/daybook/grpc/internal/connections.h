#ifndef DAYBOOK_GRPC_INTERNAL_CONNECTIONS_H_
#define DAYBOOK_GRPC_INTERNAL_CONNECTIONS_H_

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/budget.h"

namespace daybook::rpc::internal {

// One connection, and what its calls hold. gRPC owns the socket, and tells nobody when it closes it. So the socket is
// known by its inode, and is shut down instead of closed.
//
// Thread safety: any thread.
struct ConnectionUse {
  explicit ConnectionUse(int socket);

  bool IsOpen() const;
  void ShutDown() const;
  void NoteProgress();
  // Returns how much of what the client has sent still waits in the socket.
  std::size_t UnreceivedBytes() const;

  const int descriptor;
  const ino_t inode;
  std::atomic<std::size_t> calls = 0;  // without health checks
  std::atomic<std::size_t> streams = 0;
  std::atomic<std::size_t> call_bytes = 0;
  std::atomic<std::size_t> unread_bytes = 0;
  std::atomic<std::size_t> waiting_calls = 0;  // for the client to send their request, or to read their response
  // When it was accepted, a wait ended, or the only one began. On the monotonic clock.
  std::atomic<std::int64_t> progress_at_ns = 0;
};

// The open connections of one server.
//
// Thread safety: Find, NoteRefusal and limit from any thread, and the rest from the one that accepts.
class Connections {
 public:
  Connections(std::size_t connections_max, daybook::internal::Allowance& files, absl::Duration stall_timeout)
      : files_(connections_max, &files), stall_timeout_(stall_timeout) {}

  // Adds a new socket. At the limit, the longest idle connection gives way, or else a stalled one.
  // Returns false if there is neither. `peer` is spelled as by ServerContext::peer.
  bool Add(int socket, const std::string& peer) ABSL_LOCKS_EXCLUDED(mu_);
  // Forgets the sockets that gRPC has closed.
  void ForgetClosed() ABSL_LOCKS_EXCLUDED(mu_);
  // Shuts down the connections whose calls have long been waiting for their client.
  void CloseStalled();
  // Shuts down the connections that send calls faster than they are refused. That fails all their calls at once, which
  // would otherwise wait ever longer. Call it at intervals. It needs two of them with refusals and a full socket.
  void CloseFlooding();

  // Never null: an unknown peer gets a record of its own.
  std::shared_ptr<ConnectionUse> Find(const std::string& peer) const ABSL_LOCKS_EXCLUDED(mu_);
  void NoteRefusal() { has_refused_ = true; }
  std::size_t limit() const { return files_.limit(); }

 private:
  struct Socket {
    std::string peer;
    std::shared_ptr<ConnectionUse> use;
    daybook::internal::Lease file;
    bool is_shut_down = false;
    bool was_behind = false;
  };

  bool MakeRoom();
  bool IsStalled(const ConnectionUse& use, absl::Duration now) const;
  void ShutDown(Socket& socket);
  void AwaitClosing();
  void Forget(int descriptor) ABSL_LOCKS_EXCLUDED(mu_);

  daybook::internal::Allowance files_;
  const absl::Duration stall_timeout_;
  std::atomic<bool> has_refused_ = false;  // since the last CloseFlooding

  // Only for the thread that accepts.
  std::unordered_map<int, Socket> sockets_;
  std::vector<int> closing_;  // shut down, but perhaps still open
  absl::Duration swept_at_ = -absl::InfiniteDuration();

  mutable absl::Mutex mu_;
  std::unordered_map<std::string, std::shared_ptr<ConnectionUse>> by_peer_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_CONNECTIONS_H_
