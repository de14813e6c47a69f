#include "daybook/http/clients.h"

#include "absl/strings/str_cat.h"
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
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<Client> client, Client::Start(std::move(options)));
  if (!key.first.empty()) ++tenant_clients_;
  return clients_[key] = std::move(client);
}

}  // namespace daybook::http
