#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "daybook/app/app.h"
#include "daybook/app/extension.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "google/protobuf/empty.pb.h"
#include "google/protobuf/wrappers.pb.h"

namespace daybook::app {
namespace {

using Metadata = std::vector<std::pair<std::string, std::string>>;

class AppGrpcTest : public ::testing::Test {
 protected:
  void SetUp() override { Start(Settings::ForTests(directory_.path())); }

  void Start(const Settings& settings) {
    running_.reset();
    auto started = MakeParcelApp().Start(settings);
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
    channel_ = ::grpc::CreateChannel("127.0.0.1:" + std::to_string(running_->grpc_port()),
                                     ::grpc::InsecureChannelCredentials());
  }

  // What a generated client does.
  template <class Response, class Request>
  ::grpc::Status Call(const std::string& method, const Request& request, Response& response,
                      const Metadata& metadata = {}) {
    const std::string path = "/daybook_test.v1.Parcels/" + method;
    ::grpc::ClientContext context;
    for (const auto& [name, value] : metadata) context.AddMetadata(name, value);
    return ::grpc::internal::BlockingUnaryCall(
        channel_.get(), ::grpc::internal::RpcMethod(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC), &context,
        request, &response);
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
  std::shared_ptr<::grpc::Channel> channel_;
};

TEST_F(AppGrpcTest, TheServiceOfTheProtoFileIsServed) {
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Riga");
  send.set_size(pb::SIZE_SMALL);
  pb::Parcel sent;
  EXPECT_EQ(Call("SendParcel", send, sent).error_code(), ::grpc::StatusCode::INVALID_ARGUMENT);  // no key
  const Metadata key = {{"idempotency-key", "k"}, {"prefer", "wait=20"}};
  ::grpc::Status status = Call("SendParcel", send, sent, key);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(sent.to(), "Riga");
  pb::Parcel again;
  ASSERT_TRUE(Call("SendParcel", send, again, key).ok());
  EXPECT_EQ(again.id(), sent.id());

  pb::Weigh weigh;
  weigh.set_id(sent.id());
  weigh.set_grams(250);
  google::protobuf::Empty nothing;
  status = Call("WeighParcel", weigh, nothing, {{"if-match", "\"1\""}, {"prefer", "wait=20"}});
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(Call("WeighParcel", weigh, nothing, {{"if-match", "\"1\""}}).error_code(), ::grpc::StatusCode::ABORTED);

  pb::GetParcelRequest get;
  get.set_id(sent.id());
  pb::Parcel shown;
  ASSERT_TRUE(Call("GetParcel", get, shown).ok());
  EXPECT_EQ(shown.grams(), 250);

  pb::ListParcelsRequest list;
  list.set_client_id("ACME");
  pb::ListParcelsResponse page;
  ASSERT_TRUE(Call("ListParcels", list, page).ok());
  EXPECT_EQ(page.items_size(), 1);
  EXPECT_EQ(Call("ListParcels", pb::ListParcelsRequest(), page).error_code(), ::grpc::StatusCode::INVALID_ARGUMENT);
  list.set_size(pb::SIZE_LARGE);
  ASSERT_TRUE(Call("ListParcels", list, page).ok());
  EXPECT_EQ(page.items_size(), 0);
}

TEST_F(AppGrpcTest, AWriteWhoseRowCannotBeReturnedSaysThatItWasExecuted) {
  Settings settings = Settings::ForTests(directory_.path());
  settings.edges.admission.read_clients_header = "x-read";
  settings.edges.admission.write_clients_header = "x-write";
  Start(settings);
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Riga");
  pb::Parcel sent;
  const ::grpc::Status status = Call("SendParcel", send, sent,
                                     {{"idempotency-key", "k"},
                                      {"prefer", "wait=20"},
                                      {"x-caller-identity", "c"},
                                      {"x-write", "ACME"},
                                      {"x-read", "OTHER"}});
  EXPECT_EQ(status.error_code(), ::grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_TRUE(status.error_message().starts_with("The command was executed")) << status.error_message();
}

class WithoutItsSource final : public Extension {
  absl::Status Start(Engine& /*engine*/, Host& host) override {
    host.health().Set("follows", absl::UnavailableError("no broker answers"));
    return absl::OkStatus();
  }
};

TEST(AppGrpcHealthTest, AServiceThatLosesItsSourceStaysInUse) {
  const testing::TemporaryDirectory directory;
  App app = MakeParcelApp();
  app.With(std::make_unique<WithoutItsSource>());
  const auto running = app.Start(Settings::ForTests(directory.path()));
  ASSERT_TRUE(running.ok()) << running.status();
  const auto channel = ::grpc::CreateChannel("127.0.0.1:" + std::to_string((*running)->grpc_port()),
                                             ::grpc::InsecureChannelCredentials());
  constexpr std::uint32_t kServing = 1;
  EXPECT_TRUE(testing::Eventually([&] {
    ::grpc::ClientContext context;
    google::protobuf::UInt32Value answer;  // the same bytes as a HealthCheckResponse
    const ::grpc::Status asked = ::grpc::internal::BlockingUnaryCall(
        channel.get(),
        ::grpc::internal::RpcMethod("/grpc.health.v1.Health/Check", ::grpc::internal::RpcMethod::NORMAL_RPC), &context,
        google::protobuf::Empty(), &answer);
    return asked.ok() && answer.value() == kServing;
  }));
}

}  // namespace
}  // namespace daybook::app
