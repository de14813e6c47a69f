#ifndef DAYBOOK_HTTP_TESTS_SCRIPTED_SERVER_H_
#define DAYBOOK_HTTP_TESTS_SCRIPTED_SERVER_H_

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace daybook::http {

// A server that says byte for byte what the test scripts: each accepted connection takes the next script.
class ScriptedServer {
 public:
  using Script = std::function<void(int socket)>;

  explicit ScriptedServer(std::vector<Script> scripts) : scripts_(std::move(scripts)) {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    if (bind(listener_, reinterpret_cast<sockaddr*>(&address), size) != 0 || listen(listener_, 16) != 0 ||
        getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) != 0) {
      ADD_FAILURE() << "no listener";
    }
    port_ = ntohs(address.sin_port);
    thread_ = std::jthread([this] {
      for (const Script& script : scripts_) {
        pollfd ready{listener_, POLLIN, 0};
        if (poll(&ready, 1, 20'000) != 1) return;
        const int socket = accept(listener_, nullptr, nullptr);
        if (socket < 0) return;
        script(socket);
        close(socket);
      }
    });
  }
  ~ScriptedServer() {
    shutdown(listener_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }
  std::string address() const { return absl::StrCat("127.0.0.1:", port_); }

  // Reads one request's head.
  static std::string Hear(int socket) {
    std::string heard;
    std::array<char, 4096> bytes;
    while (heard.find("\r\n\r\n") == std::string::npos) {
      const ssize_t size = recv(socket, bytes.data(), bytes.size(), 0);
      if (size <= 0) return heard;
      heard.append(bytes.data(), static_cast<std::size_t>(size));
    }
    return heard;
  }
  static void Say(int socket, std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t size = send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (size <= 0) return;
      bytes.remove_prefix(static_cast<std::size_t>(size));
    }
  }
  static Script Saying(std::string text) {
    return [text = std::move(text)](int socket) {
      Hear(socket);
      Say(socket, text);
    };
  }

 private:
  int listener_ = -1;
  std::uint16_t port_ = 0;
  std::vector<Script> scripts_;
  std::jthread thread_;
};

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_TESTS_SCRIPTED_SERVER_H_
