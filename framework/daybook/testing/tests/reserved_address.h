#ifndef DAYBOOK_TESTING_TESTS_RESERVED_ADDRESS_H_
#define DAYBOOK_TESTING_TESTS_RESERVED_ADDRESS_H_

#include <arpa/inet.h>
#include <sys/socket.h>

#include <string>

#include "daybook/base/internal/check.h"

namespace daybook::testing {

// Returns a loopback address for a server that restarts. The port stays reserved until the process exits.
//
// A socket holds the port without listening. Linux then gives it to no other socket that asks for any port, but a
// server with SO_REUSEADDR can still bind it by number. Connections are refused while no server listens.
//
// Thread safety: from any thread.
inline std::string ReserveAddress() {
  const int holder = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int enabled = 1;
  sockaddr_in local = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof local;
  auto* const name = reinterpret_cast<sockaddr*>(&local);
  DAYBOOK_CHECK(::setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled) == 0 &&
                    ::bind(holder, name, size) == 0 && ::getsockname(holder, name, &size) == 0,
                "a loopback port is free");
  return "127.0.0.1:" + std::to_string(ntohs(local.sin_port));
}

}  // namespace daybook::testing

#endif  // DAYBOOK_TESTING_TESTS_RESERVED_ADDRESS_H_
