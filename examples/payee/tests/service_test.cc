#include "payee/service.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "payee/v1/payee.pb.h"

namespace payee {
namespace {

using daybook::http::testing::Client;
using ::testing::HasSubstr;

class PayeeServiceTest : public ::testing::Test {
 protected:
  void SetUp() override { Start(); }

  void Start() {
    running_.reset();  // one directory has one owner
    auto started = MakeService().Start(daybook::app::Settings::ForTests(directory_.path()));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }

  daybook::testing::TemporaryDirectory directory_;
  std::unique_ptr<daybook::RunningApp> running_;
};

TEST_F(PayeeServiceTest, WhatIsWrittenIsShownAndSurvivesARestart) {
  const std::string suspended = R"({"id":"7","name":"Alice","suspended_because":"fraud","version":2})";
  {
    Client client(running_->http_port());
    auto registered = client.Send("PUT", "/payees/7", {{"Prefer", "wait=5"}}, R"({"name":"Alice"})");
    EXPECT_EQ(registered->status, 201);
    EXPECT_EQ(registered->body, R"({"id":"7","name":"Alice","suspended_because":"","version":1})");
    auto answer =
        client.Post("/payees/7:suspend", R"({"reason":"fraud"})", {{"Idempotency-Key", "k1"}, {"Prefer", "wait=5"}});
    EXPECT_EQ(answer->body, suspended);
  }
  Start();
  Client client(running_->http_port());
  EXPECT_EQ(
      client.Post("/payees/7:suspend", R"({"reason":"fraud"})", {{"Idempotency-Key", "k1"}, {"Prefer", "wait=5"}})
          ->body,
      suspended);
}

TEST_F(PayeeServiceTest, WhatIsWrongIsAProblemThatSaysSo) {
  Client client(running_->http_port());
  EXPECT_TRUE(daybook::testing::Eventually([&] { return client.Get("/payees/8")->status == 404; }));  // 503 at first
  EXPECT_EQ(client.Post("/payees/8:suspend", R"({"reason":"fraud"})", {{"Idempotency-Key", "k"}})->status, 404);
  EXPECT_EQ(client.Send("PUT", "/payees/8", {}, R"({"name":)")->status, 400);
  auto nameless = client.Send("PUT", "/payees/8", {}, R"({"name":""})");
  EXPECT_EQ(nameless->status, 422);
  EXPECT_THAT(nameless->body, HasSubstr(R"("pointer":"/name")"));
  ASSERT_EQ(client.Send("PUT", "/payees/8", {}, R"({"name":"Bob"})")->status, 202);
  EXPECT_EQ(client.Send("PUT", "/payees/8", {}, R"({"name":"Eve"})")->status, 409);
}

TEST_F(PayeeServiceTest, OperatorsSeeWhetherItIsReady) {
  Client client(running_->http_port());
  ASSERT_EQ(client.Send("PUT", "/payees/7", {{"Prefer", "wait=5"}}, R"({"name":"Alice"})")->status, 201);
  Client operators(running_->admin_port());
  EXPECT_EQ(operators.Get("/livez")->status, 200);
  EXPECT_EQ(operators.Get("/readyz?verbose")->body, "[+]partition ok\n[+]read_models ok\nok\n");
  EXPECT_TRUE(daybook::testing::Eventually([&] {
    return operators.Get("/metrics")->body.find("process_deadlines{process=\"expiry\"} 1") != std::string::npos;
  }));
}

// What a generated client does, for one call.
template <class Response, class Request>
::grpc::Status Call(std::uint16_t port, const std::string& method, const Request& request, Response& response) {
  const auto channel = ::grpc::CreateChannel("127.0.0.1:" + std::to_string(port), ::grpc::InsecureChannelCredentials());
  ::grpc::ClientContext context;
  return ::grpc::internal::BlockingUnaryCall(
      channel.get(), ::grpc::internal::RpcMethod(method.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC), &context,
      request, &response);
}

TEST_F(PayeeServiceTest, TheSameOverGrpc) {
  v1::Register command;
  command.set_id("7");
  command.set_name("Alice");
  v1::Entry registered;
  const ::grpc::Status status = Call(running_->grpc_port(), "/payee.v1.Payees/RegisterPayee", command, registered);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(registered.name(), "Alice");
  v1::GetPayeeRequest request;
  request.set_id("8");
  v1::Entry entry;
  EXPECT_EQ(Call(running_->grpc_port(), "/payee.v1.Payees/GetPayee", request, entry).error_code(),
            ::grpc::StatusCode::NOT_FOUND);
}

}  // namespace
}  // namespace payee
