#include "daybook/grpc/internal/connections.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"

namespace daybook::rpc::internal {
namespace {

constexpr std::size_t kOwnConnections = 4;  // even if other servers of the process fill the share
constexpr std::size_t kClosingMax = 8;
constexpr std::size_t kBehindBytes = std::size_t{16} << 10U;  // about a hundred small calls
constexpr int kClosingChecksMax = 100;
constexpr absl::Duration kClosingPause = absl::Milliseconds(1);
constexpr absl::Duration kSweepPauseMin = absl::Milliseconds(50);

// Returns 0 if the descriptor is not a socket.
ino_t SocketInode(int descriptor) {
  struct stat status = {};
  return fstat(descriptor, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

}  // namespace

ConnectionUse::ConnectionUse(int socket) : descriptor(socket), inode(SocketInode(socket)) {}

bool ConnectionUse::IsOpen() const { return inode != 0 && SocketInode(descriptor) == inode; }

void ConnectionUse::ShutDown() const {
  if (!IsOpen()) return;
  // The copy stays the same socket, even if gRPC closes the original and its number is used again.
  const int copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  if (copy < 0) return;
  if (SocketInode(copy) == inode) shutdown(copy, SHUT_RDWR);
  close(copy);
}

void ConnectionUse::NoteProgress() {
  progress_at_ns.store(absl::ToInt64Nanoseconds(MonotonicNow()), std::memory_order_relaxed);
}

std::size_t ConnectionUse::UnreceivedBytes() const {
  int bytes = 0;
  return ioctl(descriptor, FIONREAD, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

bool Connections::Add(int socket, const std::string& peer) {
  Forget(socket);  // its number is in use again
  if (!MakeRoom()) return false;
  const auto use = std::make_shared<ConnectionUse>(socket);
  use->NoteProgress();
  sockets_.emplace(socket, Socket{peer, use, daybook::internal::Lease(files_, 1)});
  const absl::MutexLock lock(&mu_);
  by_peer_[peer] = use;
  return true;
}

bool Connections::MakeRoom() {
  AwaitClosing();
  if (closing_.size() >= kClosingMax) return false;
  if (!files_.HasRoom(1) && MonotonicNow() - swept_at_ >= kSweepPauseMin) ForgetClosed();
  if (files_.HasRoom(1)) return true;
  const absl::Duration now = MonotonicNow();
  const auto rank = [](const Socket& socket) {
    return std::pair(socket.use->calls > 0, socket.use->progress_at_ns.load());
  };
  Socket* oldest = nullptr;
  for (auto& [descriptor, socket] : sockets_) {
    if (socket.is_shut_down || (socket.use->calls > 0 && !IsStalled(*socket.use, now))) continue;
    if (oldest == nullptr || rank(socket) < rank(*oldest)) oldest = &socket;
  }
  if (files_.used() < std::min(kOwnConnections, files_.limit())) return true;
  if (oldest != nullptr) ShutDown(*oldest);
  return oldest != nullptr;
}

// A flood of connections must not outpace the thread that closes the old ones. Under overload, that thread is slow,
// and waiting for it would leave new connections in the listening socket's backlog.
void Connections::AwaitClosing() {
  const int checks_max = has_refused_ ? 1 : kClosingChecksMax;
  for (int check = 0; closing_.size() >= kClosingMax && check < checks_max; ++check) {
    if (check > 0) daybook::internal::Sleep(kClosingPause);
    for (const int descriptor : std::vector(closing_)) {
      if (!sockets_.at(descriptor).use->IsOpen()) Forget(descriptor);
    }
  }
}

bool Connections::IsStalled(const ConnectionUse& use, absl::Duration now) const {
  return use.waiting_calls > 0 && now - absl::Nanoseconds(use.progress_at_ns.load()) >= stall_timeout_;
}

void Connections::ShutDown(Socket& socket) {
  socket.is_shut_down = true;
  socket.file.GiveBack();
  closing_.push_back(socket.use->descriptor);
  socket.use->ShutDown();
}

void Connections::CloseStalled() {
  const absl::Duration now = MonotonicNow();
  for (auto& [descriptor, socket] : sockets_) {
    if (!socket.is_shut_down && IsStalled(*socket.use, now)) ShutDown(socket);
  }
}

void Connections::CloseFlooding() {
  const bool is_overloaded = has_refused_.exchange(false);
  for (auto& [descriptor, socket] : sockets_) {
    if (socket.is_shut_down) continue;
    const bool is_behind = is_overloaded && socket.use->UnreceivedBytes() >= kBehindBytes;
    if (std::exchange(socket.was_behind, is_behind) && is_behind) ShutDown(socket);
  }
}

void Connections::ForgetClosed() {
  std::vector<int> closed;
  for (const auto& [descriptor, socket] : sockets_) {
    if (!socket.use->IsOpen()) closed.push_back(descriptor);
  }
  for (const int descriptor : closed) Forget(descriptor);
  swept_at_ = MonotonicNow();
}

void Connections::Forget(int descriptor) {
  const auto node = sockets_.extract(descriptor);
  if (node.empty()) return;
  if (node.mapped().is_shut_down) std::erase(closing_, descriptor);
  const absl::MutexLock lock(&mu_);
  const auto found = by_peer_.find(node.mapped().peer);
  if (found != by_peer_.end() && found->second == node.mapped().use) by_peer_.erase(found);
}

std::shared_ptr<ConnectionUse> Connections::Find(const std::string& peer) const {
  const absl::ReaderMutexLock lock(&mu_);
  const auto found = by_peer_.find(peer);
  return found == by_peer_.end() ? std::make_shared<ConnectionUse>(-1) : found->second;
}

}  // namespace daybook::rpc::internal
