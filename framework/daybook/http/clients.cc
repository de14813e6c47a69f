#include "daybook/http/clients.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/status.h"

namespace daybook::http {

void Clients::Send(const std::string& address, ClientRequest request, Client::Callback done) {
  SendFor("", address, std::move(request), std::move(done));
}

void Clients::SendFor(const std::string& tenant, const std::string& address, ClientRequest request,
                      Client::Callback done) {
  const absl::StatusOr<std::shared_ptr<Client>> client = ClientOf(tenant, address);
  if (!client.ok()) return done(client.status());
  (*client)->Send(std::move(request), std::move(done));
}

void Clients::Stop() {
  std::map<Key, std::shared_ptr<Client>> clients;
  {
    absl::MutexLock lock(&mu_);
    stopped_ = true;
    clients.swap(clients_);
  }
  for (const auto& [key, client] : clients) client->BeginStop();
  for (const auto& [key, client] : clients) client->Stop();
}

absl::StatusOr<std::shared_ptr<Client>> Clients::ClientOf(const std::string& tenant, const std::string& address) {
  absl::MutexLock lock(&mu_);
  if (stopped_) return absl::CancelledError("the clients were stopped");
  Key key(tenant, address);
  if (tenant_clients_ >= kAddressesMax && !clients_.contains(key)) key.first.clear();
  const auto known = clients_.find(key);
  if (known != clients_.end()) return known->second;
  if (key.first.empty() && clients_.size() - tenant_clients_ >= kAddressesMax) {
    return absl::ResourceExhaustedError(absl::StrCat("requests go to ", kAddressesMax, " addresses already"));
  }
  ClientOptions options = options_;
  options.address = address;
  // Each thread needs three files. A slow name look-up delays the others of its thread.
  constexpr std::size_t kFilesPerThread = 64;
  const std::size_t threads_max =
      std::max<std::size_t>(daybook::internal::Budget::OfProcess().outgoing_files().limit() / kFilesPerThread, 1);
  const Client* const neighbor =
      thread_owners_.size() < threads_max ? nullptr : thread_owners_[clients_.size() % thread_owners_.size()];
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<Client> client, Client::StartBeside(neighbor, std::move(options)));
  if (neighbor == nullptr) thread_owners_.push_back(client.get());
  if (!key.first.empty()) ++tenant_clients_;
  return clients_[key] = std::move(client);
}

}  // namespace daybook::http
