#ifndef DAYBOOK_TOPICS_TESTS_FREEZABLE_PROXY_H_
#define DAYBOOK_TOPICS_TESTS_FREEZABLE_PROXY_H_

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"

namespace daybook::topics {

// A TCP proxy to a loopback port. Once frozen, it keeps its connections open and relays nothing, like a stopped
// process.
// Thread safety: every method from any thread.
class FreezableProxy {
 public:
  explicit FreezableProxy(std::uint16_t target)
      : target_(target), sockets_{{::socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0}} {
    sockaddr_in local = Loopback(0);
    socklen_t size = sizeof local;
    auto* const name = reinterpret_cast<sockaddr*>(&local);
    const int listener = sockets_.front().fd;
    DAYBOOK_CHECK(
        ::bind(listener, name, size) == 0 && ::listen(listener, 16) == 0 && ::getsockname(listener, name, &size) == 0,
        "a loopback port is free");
    address_ = absl::StrCat("127.0.0.1:", ntohs(local.sin_port));
    thread_ = std::jthread([this] {
      while (!is_frozen_) Relay();
    });
  }
  ~FreezableProxy() {
    Freeze();
    for (const pollfd& socket : sockets_) ::close(socket.fd);
  }

  const std::string& address() const { return address_; }
  void Freeze() {
    if (!is_frozen_.exchange(true)) thread_.join();
  }
  // Returns whether a client has sent `text` since the proxy was frozen. Call it after Freeze has returned.
  bool HasWithheld(const std::string& text) const {
    for (std::size_t i = 1; i < sockets_.size(); i += 2) {
      std::string bytes(1 << 20, '\0');
      const ssize_t size = ::recv(sockets_[i].fd, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
      if (size > 0 && bytes.find(text) != std::string::npos) return true;
    }
    return false;
  }

 private:
  static sockaddr_in Loopback(std::uint16_t port) { return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}}; }

  void Relay() {
    if (::poll(sockets_.data(), sockets_.size(), 20) <= 0) return;
    for (std::size_t i = 1; i < sockets_.size(); ++i) {
      if (sockets_[i].revents == 0) continue;
      std::array<char, 16384> bytes{};
      const int peer = sockets_[i % 2 == 1 ? i + 1 : i - 1].fd;
      const ssize_t size = ::read(sockets_[i].fd, bytes.data(), bytes.size());
      if (size > 0 && ::send(peer, bytes.data(), static_cast<std::size_t>(size), MSG_NOSIGNAL) == size) continue;
      ::shutdown(peer, SHUT_RDWR);
      ::close(sockets_[i].fd);
      sockets_[i].fd = -1;
    }
    if (sockets_.front().revents == 0) return;
    sockets_.push_back({::accept(sockets_.front().fd, nullptr, nullptr), POLLIN, 0});
    sockets_.push_back({::socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0});
    const sockaddr_in remote = Loopback(target_);
    DAYBOOK_CHECK(::connect(sockets_.back().fd, reinterpret_cast<const sockaddr*>(&remote), sizeof remote) == 0,
                  "the target is listening");
  }

  const std::uint16_t target_;
  std::vector<pollfd> sockets_;  // the listener, then pairs of client and server
  std::string address_;
  std::atomic<bool> is_frozen_ = false;
  std::jthread thread_;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_FREEZABLE_PROXY_H_
