#include "daybook/http/clients.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/internal/budget.h"
#include "daybook/http/router.h"
#include "daybook/http/server.h"

namespace daybook::http {
namespace {

std::unique_ptr<Server> ServerThatSays(const std::string& text) {
  Router router;
  router.Add(Method::kGet, "/", [text](const Request&, Responder responder) {
    responder.Send(Response(StatusCode::kOk, "text/plain", text));
  });
  return *Server::Start(std::move(router), {.address = "127.0.0.1:0"});
}

// The body, or the error's code.
std::string Ask(Clients& clients, const std::string& address) {
  absl::Notification done;
  std::string said;
  clients.Send(address, {.target = "/"}, [&](const absl::StatusOr<ClientResponse>& answer) {
    said = answer.ok() ? answer->body : absl::StatusCodeToString(answer.status().code());
    done.Notify();
  });
  done.WaitForNotification();
  return said;
}

TEST(ClientsTest, EachAddressIsAskedByItsOwnClient) {
  const auto first = ServerThatSays("first");
  const auto second = ServerThatSays("second");
  Clients clients;
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Ask(clients, absl::StrCat("127.0.0.1:", first->port())), "first");
    EXPECT_EQ(Ask(clients, absl::StrCat("127.0.0.1:", second->port())), "second");
  }
  EXPECT_EQ(Ask(clients, "no address"), "INVALID_ARGUMENT");
  clients.Stop();
  EXPECT_EQ(Ask(clients, absl::StrCat("127.0.0.1:", first->port())), "CANCELLED");
}

TEST(ClientsTest, HangingServersShareFewFilesAndLeaveSomeForOthers) {
  constexpr std::size_t kFiles = 48;
  daybook::internal::Allowance& files = daybook::internal::Budget::OfProcess().outgoing_files();
  const std::size_t limit = files.limit();
  const absl::Cleanup restore = [&] { files.set_limit(limit); };
  files.set_limit(kFiles);
  std::vector<Responder> unanswered;
  Router router;
  router.Add(Method::kGet, "/",
             [&](const Request&, Responder responder) { unanswered.push_back(std::move(responder)); });
  const auto hanging = *Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  const auto healthy = ServerThatSays("healthy");
  Clients clients;
  for (int request = 0; request < 16 * 20; ++request) {
    clients.SendFor(absl::StrCat("tenant", request / 20), hanging->address(), {.timeout = absl::Minutes(5)},
                    [](const absl::StatusOr<ClientResponse>&) {});
  }
  EXPECT_EQ(Ask(clients, healthy->address()), "healthy");
  EXPECT_LE(files.used(), kFiles);
  EXPECT_LE(hanging->stats().connections_accepted, kFiles);
  clients.Stop();
}

TEST(ClientsTest, ATenantWhoseRequestsHangDelaysNoOtherAtTheSameAddress) {
  std::vector<Responder> unanswered;
  absl::Notification hangs;
  Router router;
  router.Add(Method::kGet, "/hang", [&](const Request&, Responder responder) {
    unanswered.push_back(std::move(responder));
    hangs.Notify();
  });
  const auto server = *Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  const std::string address = absl::StrCat("127.0.0.1:", server->port());
  Clients clients({.connections_max = 1, .request_timeout = absl::Hours(1)});
  clients.SendFor("slow", address, {.target = "/hang"}, [](const auto& /*response*/) {});
  hangs.WaitForNotification();
  absl::Notification done;
  clients.SendFor("quick", address, {.target = "/"}, [&](const auto& /*response*/) { done.Notify(); });
  EXPECT_TRUE(done.WaitForNotificationWithTimeout(absl::Minutes(1)));
  unanswered.front().Send(Response(StatusCode::kOk));
  clients.Stop();
}

}  // namespace
}  // namespace daybook::http
