#include "daybook/grpc/internal/listener.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <limits>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"

namespace daybook::rpc::internal {
namespace {

constexpr int kReviewMs = 1000;
constexpr int kUnacknowledgedMs = 20'000;  // as with gRPC's own listener
constexpr absl::Duration kAcceptPause = absl::Milliseconds(50);

void SetSocketOption(int socket, int level, int name, int value) {
  setsockopt(socket, level, name, &value, sizeof value);
}

struct SocketAddress {
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }

  std::pair<std::string, std::string> HostAndPort() {
    std::array<char, NI_MAXHOST> host = {};
    std::array<char, NI_MAXSERV> port = {};
    getnameinfo(get(), size, host.data(), host.size(), port.data(), port.size(), NI_NUMERICHOST | NI_NUMERICSERV);
    return {host.data(), port.data()};
  }

  // Spells it like ServerContext::peer.
  std::string Peer() {
    constexpr std::string_view kMapped = "::ffff:";
    auto [host, port] = HostAndPort();
    if (host.starts_with(kMapped) && host.find('.') != std::string::npos) host.erase(0, kMapped.size());
    if (host.find(':') == std::string::npos) return absl::StrCat("ipv4:", host, ":", port);
    if (const std::size_t zone = host.find('%'); zone != std::string::npos) {
      host = absl::StrCat(host.substr(0, zone), "%25", reinterpret_cast<sockaddr_in6*>(&storage)->sin6_scope_id);
    }
    return absl::StrCat("ipv6:%5B", host, "%5D:", port);
  }

  sockaddr_storage storage = {};
  socklen_t size = sizeof storage;
};

// Returns the socket, or the negated errno.
int ListenAt(const addrinfo& address, std::uint16_t port) {
  const int listening = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (listening < 0) return -errno;
  SetSocketOption(listening, SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.ai_family == AF_INET6) {
    SetSocketOption(listening, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    reinterpret_cast<sockaddr_in6*>(address.ai_addr)->sin6_port = htons(port);
  } else {
    reinterpret_cast<sockaddr_in*>(address.ai_addr)->sin_port = htons(port);
  }
  if (bind(listening, address.ai_addr, address.ai_addrlen) == 0 &&
      listen(listening, std::numeric_limits<int>::max()) == 0) {
    return listening;
  }
  const int error = errno;
  close(listening);
  return -error;
}

}  // namespace

absl::Status Listener::Bind(std::string host, std::uint16_t port) {
  port_ = port;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const bool is_wildcard = host == "0.0.0.0" || host == "::";
  int error = BindAll(is_wildcard ? "::" : host);
  if (is_wildcard && sockets_.empty()) error = BindAll("0.0.0.0");
  if (!sockets_.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(std::generic_category().message(error));
}

int Listener::BindAll(const std::string& host) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return EADDRNOTAVAIL;
  int error = 0;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    const int listening = ListenAt(*address, port_);
    if (listening < 0) {
      error = -listening;
      continue;
    }
    sockets_.push_back(listening);
    SocketAddress bound;
    getsockname(listening, bound.get(), &bound.size);
    if (unsigned port = 0; absl::SimpleAtoi(bound.HostAndPort().second, &port)) {
      port_ = static_cast<std::uint16_t>(port);
    }
  }
  freeaddrinfo(found);
  return error;
}

void Listener::Start(std::unique_ptr<::grpc::experimental::ExternalConnectionAcceptor> acceptor) {
  acceptor_ = std::move(acceptor);
  thread_ = daybook::internal::StartThread("grpc-accept", [this](const std::stop_token& stop) { Run(stop); });
}

void Listener::Stop() {
  thread_.request_stop();
  for (const int listening : sockets_) shutdown(listening, SHUT_RDWR);  // ends the poll
  if (thread_.joinable()) thread_.join();
  for (const int listening : std::exchange(sockets_, {})) close(listening);
}

void Listener::Run(const std::stop_token& stop) {
  std::vector<pollfd> polled;
  polled.reserve(sockets_.size());
  for (const int listening : sockets_) polled.push_back({.fd = listening, .events = POLLIN, .revents = 0});
  absl::Duration reviewed_at = MonotonicNow();
  while (!stop.stop_requested()) {
    poll(polled.data(), polled.size(), kReviewMs);
    for (const pollfd& port : polled) {
      if (port.revents != 0 && !stop.stop_requested()) Accept(port.fd);
    }
    if (MonotonicNow() - reviewed_at < absl::Milliseconds(kReviewMs)) continue;
    reviewed_at = MonotonicNow();
    limits_.connections().ForgetClosed();
    limits_.connections().CloseFlooding();
    if (limits_.IsUnderPressure()) limits_.connections().CloseStalled();
  }
}

void Listener::Accept(int listening) {
  SocketAddress peer;
  const int socket = accept4(listening, peer.get(), &peer.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (socket < 0) {
    const int error = errno;
    if (error != EMFILE && error != ENFILE && error != ENOMEM && error != ENOBUFS) return;
    Log(LogLevel::kWarning, "gRPC accept failed", {{"error", std::generic_category().message(error)}});
    return daybook::internal::Sleep(kAcceptPause);
  }
  if (!limits_.connections().Add(socket, peer.Peer())) {
    close(socket);
    return;
  }
  SetSocketOption(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  SetSocketOption(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs);
  ::grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
  connection.listener_fd = listening;
  connection.fd = socket;
  acceptor_->HandleNewConnection(&connection);
}

}  // namespace daybook::rpc::internal
