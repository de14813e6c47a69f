#ifndef DAYBOOK_HTTP_CLIENTS_H_
#define DAYBOOK_HTTP_CLIENTS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/http/client.h"

namespace daybook::http {

// HTTP clients for servers whose addresses are only known at run time. The first request to an address creates its
// client.
//
//   Clients clients;
//   clients.Send("127.0.0.1:9001", {.target = "/transfers"}, [](absl::StatusOr<ClientResponse> answer) { … });
//
// Each address keeps a thread until this object is stopped. Addresses share threads if the process has few files.
//
// Thread safety: every method from any thread, but a callback must not stop or destroy this object.
class Clients {
 public:
  static constexpr std::size_t kAddressesMax = 1000;

  // `options` apply to every client, except that their address is ignored.
  explicit Clients(ClientOptions options = {}) : options_(std::move(options)) {}
  // Calls Stop().
  ~Clients() { Stop(); }

  // Like Client::Send. `done` may also be called before Send returns, with kInvalidArgument if the address is
  // malformed, kResourceExhausted if kAddressesMax other addresses are in use, or kCancelled after Stop.
  void Send(const std::string& address, ClientRequest request, Client::Callback done);

  // Like Send, over connections that only `tenant` uses. A tenant whose requests hang then delays no other at the
  // same address, such as a proxy. Once there are kAddressesMax such clients, further tenants share those of Send.
  void SendFor(const std::string& tenant, const std::string& address, ClientRequest request, Client::Callback done);

  // Completes every pending request with kCancelled. Idempotent.
  void Stop();

 private:
  using Key = std::pair<std::string, std::string>;  // a tenant, or "", and an address

  absl::StatusOr<std::shared_ptr<Client>> ClientOf(const std::string& tenant, const std::string& address)
      ABSL_LOCKS_EXCLUDED(mu_);

  const ClientOptions options_;
  absl::Mutex mu_;
  std::map<Key, std::shared_ptr<Client>> clients_ ABSL_GUARDED_BY(mu_);
  std::vector<const Client*> thread_owners_ ABSL_GUARDED_BY(mu_);
  std::size_t tenant_clients_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_CLIENTS_H_
