#include "daybook/forwarding/internal/command_links.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/reason.h"
#include "daybook/forwarding/internal/command_server.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/tests/reserved_address.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {
namespace {

TEST(CommandLinksTest, AnInstanceTellsOfItsCopiesWhileItRuns) {
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  const auto partition = runtime::Partition::Start({}, *store);
  ASSERT_TRUE(partition.ok()) << partition.status();
  const bus::CommandRouter router;
  const std::string address = testing::ReserveAddress();
  const auto copies = [] { return std::vector<ReplicaState>{{7, absl::OkStatus()}, {0, absl::DataLossError("gone")}}; };
  const auto start = [&] {
    auto started = CommandServer::Start({.address = address, .copies = copies}, router, **partition);
    EXPECT_TRUE(started.ok()) << started.status();
    return *std::move(started);
  };
  std::unique_ptr<CommandServer> server = start();
  const auto links = CommandLinks::Open({});
  ASSERT_TRUE(links.ok()) << links.status();
  v1::PeerReport report;
  const auto ask = [&] { return (*links)->ExchangeReports(address, {}, absl::Seconds(20), report); };
  const auto told = ask();
  ASSERT_TRUE(told.ok()) << told.status();
  ASSERT_EQ(told->size(), 2u);
  EXPECT_EQ(told->front().lag, 7u);
  EXPECT_TRUE(told->front().health.ok());
  EXPECT_EQ(told->back().health.message(), "gone");
  server.reset();
  EXPECT_TRUE(absl::IsUnavailable(ask().status()));
  server = start();
  EXPECT_TRUE(testing::Eventually([&] { return ask().ok(); }));
}

TEST(CommandLinksTest, LinksIgnoreTheProxyVariables) {
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  const auto partition = runtime::Partition::Start({}, *store);
  ASSERT_TRUE(partition.ok()) << partition.status();
  const bus::CommandRouter router;
  const auto copies = [] { return std::vector<ReplicaState>(); };
  const auto server = CommandServer::Start({.address = "127.0.0.1:0", .copies = copies}, router, **partition);
  ASSERT_TRUE(server.ok()) << server.status();
  const std::string address = absl::StrCat("127.0.0.1:", (*server)->port());
  for (const char* const variable : {"grpc_proxy", "https_proxy", "http_proxy"}) {
    setenv(variable, absl::StrCat("http://", address).c_str(), 1);  // the server would refuse CONNECT
    const auto links = CommandLinks::Open({});
    ASSERT_TRUE(links.ok()) << links.status();
    v1::Copies copies;
    EXPECT_EQ((*links)->Describe(address, absl::Seconds(20), copies), absl::OkStatus()) << variable;
    unsetenv(variable);
  }
}

// Returns how many of the five unary and copying calls the server refuses for their secret.
int RefusedCalls(const std::string& address, const PeerSecret& secret) {
  const absl::Duration timeout = absl::Seconds(20);
  const auto links = CommandLinks::Open({.secret = secret}).value();
  v1::Copies copies;
  v1::ReadAnswer read;
  const auto take = [](const FolderPiece& /*piece*/) { return absl::OkStatus(); };
  int refused = 0;
  for (const absl::Status& status :
       {links->Describe(address, timeout, copies), links->Read(address, {}, timeout, read),
        links->Fetch(address, {}, timeout)->Wait(timeout).value(), links->Ask(address, "", "", timeout, {}).status(),
        CopyFolder({.address = address, .secret = secret}, take)}) {
    refused += ReasonOf(status) == "PEER_REFUSED" ? 1 : 0;
  }
  return refused;
}

TEST(CommandLinksTest, EveryCallNeedsTheSecretOfTheServer) {
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  const auto partition = runtime::Partition::Start({}, *store).value();
  const bus::CommandRouter router;
  for (const bool is_optional : {false, true}) {
    const auto server = CommandServer::Start({.secret = {"right", is_optional}}, router, *partition).value();
    const std::string address = absl::StrCat("127.0.0.1:", server->port());
    EXPECT_EQ(RefusedCalls(address, {"right"}), 0);
    EXPECT_EQ(RefusedCalls(address, {"wrong"}), 5);
    EXPECT_EQ(RefusedCalls(address, {}), is_optional ? 0 : 5);
  }
  const auto without = CommandServer::Start({}, router, *partition).value();
  EXPECT_EQ(RefusedCalls(absl::StrCat("127.0.0.1:", without->port()), {"right"}), 0);
}

TEST(CommandLinksTest, ACommandWithAWrongSecretFailsAtOnce) {
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  const auto partition = runtime::Partition::Start({}, *store).value();
  const bus::CommandRouter router;
  const auto server = CommandServer::Start({.secret = {"right"}}, router, *partition).value();
  const auto links = CommandLinks::Open({.secret = {"wrong"}}).value();
  // A stream that ends before its first write is reported as broken.
  EXPECT_TRUE(testing::Eventually([&] {
    absl::Notification done;
    absl::Status status;
    runtime::CommandMessage command;
    command.stream = StreamId::Parse("payee/7").value();
    links->Execute(absl::StrCat("127.0.0.1:", server->port()), std::move(command),
                   [&](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
                     status = outcome.status();
                     done.Notify();
                   });
    done.WaitForNotification();
    return absl::IsUnavailable(status) && ReasonOf(status) == "PEER_REFUSED";
  }));
}

}  // namespace
}  // namespace daybook::forwarding
