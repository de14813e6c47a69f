// A full queue, seen by the clients of REST and gRPC.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "beneficiary/api/tests/api_fixture.h"
#include "beneficiary/api/tests/overload_kit.h"
#include "beneficiary/api/v1/commands.grpc.pb.h"
#include "daybook/base/reason.h"
#include "daybook/grpc/internal/status.h"

namespace beneficiary {
namespace {

using ::testing::HasSubstr;

class OverloadTest : public ApiTest {
 protected:
  void Configure(daybook::app::EngineOptions& options) override { LeaveLittleRoom(options); }
};

TEST_F(OverloadTest, AFullQueueIs429WithRetryAfterAndWhatWasTakenIsDone) {
  Standstill standstill(*engine_);
  std::vector<std::unique_ptr<daybook::http::testing::Client>> clients;
  for (int i = 0; i < kMoreThanThereIsRoomFor; ++i) {
    auto& client = clients.emplace_back(std::make_unique<daybook::http::testing::Client>(running_->http_port()));
    ASSERT_TRUE(client
                    ->SendRaw(absl::StrCat("POST ", kCollection, " HTTP/1.1\r\nHost: x\r\nIdempotency-Key: k", i,
                                           "\r\nContent-Type: application/json\r\nContent-Length: ",
                                           std::string_view(kAcme).size(), "\r\n\r\n", kAcme))
                    .ok());
  }
  ASSERT_TRUE(standstill.AwaitRefused(kMoreThanThereIsRoomFor - kRoomMax));
  EXPECT_EQ(Get("/v1/beneficiary-requirements?bank_country=ES&currency=EUR").status, 200) << "reads go on";
  standstill.LetGo();
  int accepted = 0;
  for (const auto& client : clients) {
    const auto reply = client->ReadReply();
    ASSERT_TRUE(reply.ok()) << reply.status();
    if (reply->status == 202) {
      ++accepted;
      continue;
    }
    EXPECT_EQ(reply->status, 429) << reply->body;
    EXPECT_EQ(reply->Header("Retry-After"), "1");
    EXPECT_EQ(reply->Header("Content-Type"), "application/problem+json");
    EXPECT_THAT(reply->body, HasSubstr("urn:daybook:problem:queue-full"));
  }
  EXPECT_GT(accepted, 0);
  EXPECT_LE(accepted, kRoomMax);
  // The same keys again: those that were taken are done once, those that were refused are done now.
  for (int i = 0; i < kMoreThanThereIsRoomFor; ++i) {
    EXPECT_EQ(Write("POST", kCollection, kAcme, {{"Idempotency-Key", absl::StrCat("k", i)}}).status, 201);
  }
  EXPECT_EQ(engine_->partition().stats().commands_committed, kMoreThanThereIsRoomFor);
  EXPECT_EQ(engine_->partition().stats().commands_duplicate, static_cast<std::uint64_t>(accepted));
}

struct OneCall {
  ::grpc::ClientContext context;
  api::v1::CreateBeneficiaryRequest request;
  api::v1::WriteResponse response;
  ::grpc::Status status;
  absl::Notification done;
};

TEST_F(OverloadTest, AFullQueueIsResourceExhaustedWithARetryDelay) {
  const auto stub = api::v1::BeneficiaryCommands::NewStub(Channel());
  Standstill standstill(*engine_);
  std::deque<OneCall> calls(kMoreThanThereIsRoomFor);
  int number = 0;
  for (OneCall& call : calls) {
    call.context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(60));
    call.request.set_client_id(kClientId);
    call.request.mutable_beneficiary()->set_name("Acme");
    call.request.mutable_beneficiary()->set_type(api::v1::ENTITY_TYPE_BUSINESS);
    call.request.mutable_options()->set_request_id(absl::StrCat("k", ++number));
    stub->async()->CreateBeneficiary(&call.context, &call.request, &call.response, [&call](::grpc::Status status) {
      call.status = std::move(status);
      call.done.Notify();
    });
  }
  EXPECT_TRUE(standstill.AwaitRefused(kMoreThanThereIsRoomFor - kRoomMax));
  standstill.LetGo();
  int accepted = 0;
  for (OneCall& call : calls) {
    call.done.WaitForNotification();
    if (call.status.ok()) {
      ++accepted;
      continue;
    }
    EXPECT_EQ(call.status.error_code(), ::grpc::StatusCode::RESOURCE_EXHAUSTED) << call.status.error_message();
    const absl::Status status = daybook::rpc::FromGrpc(call.status);
    EXPECT_EQ(daybook::ReasonOf(status), "QUEUE_FULL");
    EXPECT_GT(daybook::RetryAfterOf(status).value_or(absl::ZeroDuration()), absl::ZeroDuration());
  }
  EXPECT_GT(accepted, 0);
  EXPECT_LE(accepted, kRoomMax);
}

}  // namespace
}  // namespace beneficiary
