#include "daybook/forwarding/internal/protocol.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/forwarding/internal/command_server.h"
#include "daybook/forwarding/internal/wire.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {
namespace {

constexpr absl::Duration kPatience = absl::Seconds(20);

// What an instance of release 0.4.0 reports. Release 0.5.0 adds its work.
v1::PeerReport ReportOf040(const std::string& address) {
  v1::PeerReport report;
  report.set_address(address);
  report.mutable_share()->add_partitions();
  return report;
}

// A server that sends no protocol number.
class OldServer final : public v1::Forwarding::Service {
 public:
  OldServer() {
    int port = 0;
    ::grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", ::grpc::InsecureServerCredentials(), &port);
    server_ = builder.RegisterService(this).BuildAndStart();
    address = absl::StrCat("127.0.0.1:", port);
  }
  ~OldServer() override { server_->Shutdown(); }

  ::grpc::Status DescribeCopies(::grpc::ServerContext* /*context*/, const v1::DescribeCopiesRequest* request,
                                v1::Copies* response) override {
    if (request->report().address().empty()) {
      v1::CommandSide& side = *response->mutable_command_side();
      side.set_session(is_050 ? 2 : 1);
      side.add_categories("account");
      side.add_partitions()->set_timelines("");
    } else {
      *response->mutable_report() = ReportOf040(address);
      if (is_050) response->mutable_report()->mutable_share()->add_work("the execution of commands");
    }
    return ::grpc::Status::OK;
  }
  ::grpc::Status Read(::grpc::ServerContext* /*context*/, const v1::ReadRequest* /*request*/,
                      v1::ReadAnswer* response) override {
    ++reads;
    response->set_is_placed_here(is_050);
    return ::grpc::Status::OK;
  }

  std::string address;
  std::atomic<bool> is_050 = false;
  std::atomic<int> reads = 0;

 private:
  std::unique_ptr<::grpc::Server> server_;
};

TEST(ProtocolTest, AnInstanceOlderThan050GetsNoCallsUntilItIsUpgraded) {
  OldServer peer;
  const auto links = CommandLinks::Open({}).value();
  v1::PeerReport theirs;
  const auto poll = [&] {
    return links->ExchangeReports(peer.address, ReportOf040("a:1"), kPatience, theirs).status();
  };
  const absl::Status refused = poll();
  EXPECT_EQ(ReasonOf(refused), "PEER_TOO_OLD");
  EXPECT_THAT(std::string(refused.message()), ::testing::HasSubstr("through 0.5.0"));
  EXPECT_FALSE(theirs.has_share());
  absl::Status executed;
  links->Execute(peer.address, {}, [&](const auto& outcome) { executed = outcome.status(); });
  EXPECT_EQ(executed, refused);
  v1::ReadAnswer answer;
  EXPECT_EQ(links->Read(peer.address, {}, kPatience, answer), refused);

  peer.is_050 = true;
  EXPECT_EQ(poll(), absl::OkStatus());
  EXPECT_EQ(links->Read(peer.address, {}, kPatience, answer), absl::OkStatus());
}

TEST(ProtocolTest, ACommandSideWithoutANumberIsProbedOncePerSession) {
  OldServer side;
  const auto links = CommandLinks::Open({}).value();
  v1::Copies response;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ReasonOf(links->Describe(side.address, kPatience, response)), "PEER_TOO_OLD");
  side.is_050 = true;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(links->Describe(side.address, kPatience, response), absl::OkStatus());
  EXPECT_EQ(side.reads, 2);
}

class OldCallerTest : public ::testing::Test {
 protected:
  OldCallerTest() {
    CommandServerOptions options;
    options.exchange_reports = [this](const v1::PeerReport& /*theirs*/, v1::PeerReport& /*ours*/) { ++reports_; };
    server_ = CommandServer::Start(options, router_, *partition_).value();
    stub_ = v1::Forwarding::NewStub(
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", server_->port()), ::grpc::InsecureChannelCredentials()));
  }

  absl::Status Poll(const v1::PeerReport& report) {
    ::grpc::ClientContext context;
    v1::DescribeCopiesRequest request;
    *request.mutable_report() = report;
    v1::Copies response;
    return rpc::FromGrpc(stub_->DescribeCopies(&context, request, &response));
  }

  v1::ForwardedAnswer::Error Execute(const v1::ForwardedCommand& command) {
    ::grpc::ClientContext context;
    const auto call = stub_->Execute(&context);
    v1::ForwardedCommands commands;
    *commands.add_commands() = command;
    v1::ForwardedAnswers answers;
    EXPECT_TRUE(call->Write(commands) && call->Read(&answers) && call->WritesDone() && call->Finish().ok());
    return answers.answers().empty() ? v1::ForwardedAnswer::Error() : answers.answers(0).error();
  }

  const std::unique_ptr<store::EventStore> store_ = store::NewMemoryEventStore();
  const std::unique_ptr<runtime::Partition> partition_ = runtime::Partition::Start({}, *store_).value();
  const bus::CommandRouter router_;
  std::atomic<int> reports_ = 0;
  std::unique_ptr<CommandServer> server_;
  std::unique_ptr<v1::Forwarding::Stub> stub_;
};

TEST_F(OldCallerTest, AReportOlderThan050IsNotTaken) {
  v1::PeerReport report = ReportOf040("a:1");
  EXPECT_EQ(ReasonOf(Poll(report)), "PEER_TOO_OLD");
  report.clear_share();  // release 0.3.0
  EXPECT_EQ(ReasonOf(Poll(report)), "PEER_TOO_OLD");
  EXPECT_EQ(reports_, 0);
  report.mutable_share();  // release 0.5.0, while it starts
  EXPECT_EQ(Poll(report), absl::OkStatus());
  report.mutable_share()->add_partitions();
  report.mutable_share()->add_work("the execution of commands");
  EXPECT_EQ(Poll(report), absl::OkStatus());
  EXPECT_EQ(reports_, 2);
}

TEST_F(OldCallerTest, ACommandWithUnknownRightsIsNotExecuted) {
  runtime::CommandMessage message;
  message.stream = StreamId("account", "1");
  message.options.rights = std::make_shared<runtime::CallerRights>(runtime::CallerRights{.writable = {"acme"}});
  v1::ForwardedCommand whole;
  ToWire(message, absl::UnixEpoch(), whole);
  EXPECT_THAT(Execute(whole).message(), ::testing::HasSubstr("account")) << "it reaches the router, which is empty";

  v1::ForwardedCommand without_caller = whole;
  without_caller.clear_caller();
  EXPECT_EQ(Execute(without_caller).reason(), "PEER_TOO_OLD");
  v1::ForwardedCommand without_rights = whole;
  without_rights.clear_rights();
  EXPECT_EQ(Execute(without_rights).reason(), "PEER_TOO_OLD");
}

}  // namespace
}  // namespace daybook::forwarding
