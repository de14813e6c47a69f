// The floor of ./dev bench transfers: a switch that stores nothing. It makes the four HTTP exchanges of a transfer with
// the service's own server and client, and parses both JSON bodies. Each message goes to its FSPIOP-Destination.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/extension.h"
#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"
#include "daybook/core/decision.h"
#include "daybook/http/client.h"
#include "daybook/http/clients.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"
#include "daybook/http/router.h"
#include "daybook/http/types.h"
#include "transfers/account.h"
#include "transfers/v1/transfers.pb.h"

namespace daybook::bench {
namespace {

using http::Method;
using http::StatusCode;

template <class Body>
std::optional<Body> Parse(const http::Request& request) {
  Body body;
  std::vector<Violation> malformed;
  if (!app::ReadJson(request.body(), body, malformed)) return std::nullopt;
  return body;
}

class Relay final : public app::Extension {
 public:
  absl::Status Serve(const app::ApiContext&, http::Router& router, std::vector<rpc::ServiceEntry>&) override {
    router.Add(Method::kPut, "/accounts/{id}", [this](const http::Request& request, http::Responder responder) {
      responder.Send(http::Response(Register(request) ? StatusCode::kOk : StatusCode::kBadRequest));
    });
    router.Add(Method::kPost, "/transfers", [this](const http::Request& request, http::Responder responder) {
      Forward<transfers::v1::TransferRequest>(request, std::move(responder), StatusCode::kAccepted);
    });
    router.Add(Method::kPut, "/transfers/{id}", [this](const http::Request& request, http::Responder responder) {
      Forward<transfers::v1::TransferAnswer>(request, std::move(responder), StatusCode::kOk);
    });
    return absl::OkStatus();
  }

 private:
  bool Register(const http::Request& request) {
    const auto account = Parse<transfers::v1::Open>(request);
    if (!account) return false;
    const std::string_view id = request.PathParam("id");
    const absl::MutexLock lock(&mu_);
    endpoints_[std::string(id.substr(0, id.rfind('.')))] = account->endpoint();
    return true;
  }

  std::string EndpointOf(std::string_view participant) {
    const absl::MutexLock lock(&mu_);
    const auto found = endpoints_.find(participant);
    return found == endpoints_.end() ? "" : found->second;
  }

  template <class Body>
  void Forward(const http::Request& request, http::Responder responder, StatusCode accepted) {
    const std::string endpoint = EndpointOf(request.Header("FSPIOP-Destination").value_or(""));
    if (endpoint.empty() || !Parse<Body>(request)) return responder.Send(http::Response(StatusCode::kBadRequest));
    http::ClientRequest forwarded;
    forwarded.method = request.method();
    forwarded.target = request.target();
    forwarded.body = request.body();
    for (const char* const name : {"Content-Type", "Accept", "Date", "FSPIOP-Source", "FSPIOP-Destination"}) {
      if (const auto value = request.Header(name)) forwarded.headers.emplace_back(name, *value);
    }
    responder.Send(http::Response(accepted));
    clients_.Send(endpoint, std::move(forwarded), [](const absl::StatusOr<http::ClientResponse>&) {});
  }

  static http::ClientOptions PatientClient() {
    http::ClientOptions options;
    options.waiting_max = 1 << 20;  // the relay does not retry, so it must not drop anything
    options.request_timeout = absl::Minutes(2);
    return options;
  }

  http::Clients clients_{PatientClient()};
  absl::Mutex mu_;
  StringMap<std::string> endpoints_ ABSL_GUARDED_BY(mu_);  // by participant
};

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  daybook::AppInfo info;
  info.name = "transfer-relay";
  info.about = "Forwards transfers between participants and stores nothing.";
  info.version = "0.1.0";
  daybook::App app(std::move(info));
  app.Add<transfers::Account>();  // never used: a service needs an aggregate
  return app.With(std::make_unique<daybook::bench::Relay>()).Main(argc, argv);
}
