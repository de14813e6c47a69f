#include "daybook/host/internal/tracing.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/base/config.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

DAYBOOK_DECLARE_FLAG(std::string, trace_endpoint);

namespace daybook::app {
namespace {

using ::testing::ElementsAre;
using testing::Eventually;

constexpr char kTrace[] = "4bf92f3577b34da6a3ce929d0e0e4736";
constexpr char kCaller[] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

// Weighs each parcel that is sent.
struct Weigher {
  static constexpr std::string_view kCategory = "weigher";
  using State = pb::ParcelState;
  using Input = std::variant<pb::Sent>;

  static Route RouteOf(const Recorded<pb::Sent>& r) { return Route::Start(r.stream.key()); }
  static void React(State&, const Recorded<pb::Sent>& r, Reaction& out) {
    pb::Weigh weigh;
    weigh.set_grams(250);
    out.Send(r.stream, weigh);
  }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

// A collector that takes what is sent to it.
class Collector {
 public:
  Collector() {
    http::Router router;
    router.Add(http::Method::kPost, "/v1/traces", http::Answering([this](const http::Request& request) {
                 Take(boost::json::parse(std::string(request.body())));
                 return http::Response(http::StatusCode::kOk, http::kJson, "{}");
               }));
    server_ = *http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  }

  std::string url() const { return "http://" + server_->address(); }

  // The names on the way from the first step to this one, if all have arrived.
  std::vector<std::string> WayTo(const std::string& name) const {
    absl::MutexLock lock(&mu_);
    std::vector<std::string> way;
    const auto named = std::find_if(steps_.begin(), steps_.end(), [&](const auto& step) {
      return step.second.name == name && step.second.trace == kTrace;
    });
    for (auto step = named; step != steps_.end(); step = steps_.find(step->second.parent)) {
      way.insert(way.begin(), step->second.name);
    }
    return way;
  }

  std::string StateOf(const std::string& name) const {
    absl::MutexLock lock(&mu_);
    for (const auto& [id, step] : steps_) {
      if (step.name == name) return step.state;
    }
    return "";
  }

 private:
  struct Step {
    std::string trace;
    std::string parent;
    std::string name;
    std::string state;
  };

  void Take(const boost::json::value& message) {
    absl::MutexLock lock(&mu_);
    for (const auto& span : message.at("resourceSpans").at(0).at("scopeSpans").at(0).at("spans").as_array()) {
      const auto text = [&span](const char* member) {
        const boost::json::value* const found = span.as_object().if_contains(member);
        return found == nullptr ? std::string() : std::string(found->as_string());
      };
      steps_[text("spanId")] = {text("traceId"), text("parentSpanId"), text("name"), text("traceState")};
    }
  }

  mutable absl::Mutex mu_;
  std::map<std::string, Step> steps_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<http::Server> server_;
};

class TracingTest : public ::testing::Test {
 protected:
  void SetUp() override {
    absl::SetFlag(&FLAGS_trace_endpoint, collector_.url());
    App app = MakeParcelApp();
    app.Process<Weigher, process::From::kBeginning, ParcelAggregate>();
    auto started = app.Start(Settings::ForTests(directory_.path()));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }
  void TearDown() override { absl::SetFlag(&FLAGS_trace_endpoint, ""); }

  Collector collector_;
  testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
};

TEST_F(TracingTest, ARequestIsFollowedIntoTheReadModelAndThroughTheProcessManager) {
  http::testing::Client client(running_->http_port());
  const auto sent = client.Send("POST", "/clients/ACME/parcels", {{"Idempotency-Key", "k"}, {"traceparent", kCaller}},
                                R"({"to":"Riga"})");
  ASSERT_TRUE(sent.ok()) << sent.status();
  const std::string request = "POST /clients/{client_id}/parcels";
  EXPECT_TRUE(Eventually([&] { return collector_.WayTo("command Weigh").size() == 4; }));
  EXPECT_THAT(collector_.WayTo("command Weigh"),
              ElementsAre(request, "command Send", "command ProcessInput", "command Weigh"));
  EXPECT_TRUE(Eventually([&] { return collector_.WayTo("read model parcels.v1").size() >= 3; }));
  EXPECT_THAT(collector_.WayTo("read model parcels.v1").front(), request);
  const auto metrics = http::testing::Client(running_->admin_port()).Get("/metrics");
  EXPECT_TRUE(absl::StrContains(metrics->body, "trace_spans_dropped_total 0\n"));
}

TEST_F(TracingTest, ACallOfGrpcIsAStepToo) {
  const auto channel =
      ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
  ::grpc::ClientContext context;
  context.AddMetadata("traceparent", kCaller);
  context.AddMetadata("tracestate", "vendor=1");
  context.AddMetadata("idempotency-key", "k");
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Riga");
  pb::Parcel parcel;
  const ::grpc::Status status = ::grpc::internal::BlockingUnaryCall(
      channel.get(),
      ::grpc::internal::RpcMethod("/daybook_test.v1.Parcels/SendParcel", ::grpc::internal::RpcMethod::NORMAL_RPC),
      &context, send, &parcel);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_TRUE(Eventually([&] { return collector_.WayTo("command Send").size() == 2; }));
  EXPECT_THAT(collector_.WayTo("command Send"), ElementsAre("daybook_test.v1.Parcels/SendParcel", "command Send"));
  EXPECT_EQ(collector_.StateOf("command Send"), "vendor=1");
}

}  // namespace
}  // namespace daybook::app
