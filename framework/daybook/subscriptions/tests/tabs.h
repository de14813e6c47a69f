#ifndef DAYBOOK_SUBSCRIPTIONS_TESTS_TABS_H_
#define DAYBOOK_SUBSCRIPTIONS_TESTS_TABS_H_

#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/v1/subscriptions.grpc.pb.h"
#include "daybook_test/v1/tab.pb.h"

// A service and a gRPC subscriber for the tests of this module.
namespace daybook::subscriptions {

namespace pb = daybook_test::v1;

struct Tab {
  static constexpr std::string_view kCategory = "tab";
  using State = pb::TabState;
  using Command = std::variant<pb::Order, pb::Settle>;
  using Event = std::variant<pb::Ordered, pb::Settled>;

  static Decision<Event> Decide(const State&, const pb::Order& order, const Context&) {
    pb::Ordered ordered;
    ordered.set_item(order.item());
    ordered.set_cents(order.cents());
    return Decision<Event>(std::vector<Event>(static_cast<std::size_t>(std::max(order.times(), 1)), ordered));
  }
  static Decision<Event> Decide(const State&, const pb::Settle&, const Context&) { return Emit(pb::Settled()); }
  static void Evolve(State& state, const pb::Ordered& event) { state.set_cents(state.cents() + event.cents()); }
  static void Evolve(State&, const pb::Settled&) {}
};

template <class A = Tab>
App TabApp(AggregateOptions options = {}) {
  App app({.name = "tabs", .about = "Tabs.", .version = "1"});
  app.Add<A>(std::move(options));
  app.Command<A, pb::Order>(http::Method::kPut, "/tabs/{id}");
  app.Command<A, pb::Settle>(http::Method::kDelete, "/tabs/{id}");
  app.With(Serve());
  return app;
}

// One call of Follow, with gRPC's default limit of 4 MiB unless the channel has another.
class Follower {
 public:
  Follower(const std::shared_ptr<::grpc::Channel>& channel, const v1::FollowRequest& request,
           const http::testing::Headers& metadata = {}) {
    for (const auto& [name, value] : metadata) context_.AddMetadata(name, value);
    stream_ = v1::Events::NewStub(channel)->Follow(&context_, request);
  }
  ~Follower() { context_.TryCancel(); }

  absl::StatusOr<v1::Page> Next() {
    v1::Page page;
    if (stream_->Read(&page)) return page;
    return rpc::FromGrpc(stream_->Finish());
  }
  // Reads until the subscriber has caught up, and has at least `count` events. Returns them with the last cursor.
  v1::Page CatchUp(int count = 0) {
    v1::Page all;
    while (!all.caught_up() || all.events_size() < count) {
      const absl::StatusOr<v1::Page> page = Next();
      EXPECT_TRUE(page.ok()) << page.status();
      if (!page.ok()) break;
      all.MergeFrom(*page);
      all.set_caught_up(page->caught_up());
    }
    return all;
  }
  // Returns the error that ends the stream.
  absl::Status Error() {
    while (true) {
      if (const absl::StatusOr<v1::Page> page = Next(); !page.ok()) return page.status();
    }
  }

 private:
  ::grpc::ClientContext context_;
  std::unique_ptr<::grpc::ClientReader<v1::Page>> stream_;
};

inline v1::FollowRequest After(const std::string& cursor, const std::string& type = "",
                               const std::string& subject = "") {
  v1::FollowRequest request;
  request.set_after(cursor);
  if (!type.empty()) request.add_types(type);
  if (!subject.empty()) request.add_subjects(subject);
  return request;
}

// Returns "tab/a@1 tab/a@2 ".
inline std::string RevisionsIn(const v1::Page& page) {
  std::string text;
  for (const v1::Event& event : page.events()) absl::StrAppend(&text, event.subject(), "@", event.revision(), " ");
  return text;
}

class TabsTest : public ::testing::Test {
 protected:
  void Start(const App& app) {
    running_.reset();
    auto started = app.Start(settings_);
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
    client_ = std::make_unique<http::testing::Client>(running_->http_port(), absl::Minutes(1));
    channel_ = ::grpc::CreateChannel(address(), ::grpc::InsecureChannelCredentials());
  }
  std::string address() const { return absl::StrCat("127.0.0.1:", running_->grpc_port()); }

  void Order(const std::string& id, int cents = 1, int times = 1, const std::string& item = "tea") {
    Write("PUT", id, absl::StrCat(R"({"item":")", item, R"(","cents":)", cents, R"(,"times":)", times, "}"));
  }
  void Settle(const std::string& id) { Write("DELETE", id, ""); }
  void Write(std::string_view method, const std::string& id, const std::string& body) {
    const auto reply = client_->Send(method, "/tabs/" + id, {}, body);
    ASSERT_TRUE(reply.ok()) << reply.status();
    ASSERT_LT(reply->status, 300) << reply->body;
  }
  std::string Metrics() const {
    return http::testing::Client(running_->admin_port()).Get("/metrics").value_or(http::testing::Reply()).body;
  }

  testing::TemporaryDirectory directory_;
  app::Settings settings_ = app::Settings::ForTests(directory_.path() + "/data");
  std::unique_ptr<RunningApp> running_;
  std::unique_ptr<http::testing::Client> client_;
  std::shared_ptr<::grpc::Channel> channel_;
};

}  // namespace daybook::subscriptions

#endif  // DAYBOOK_SUBSCRIPTIONS_TESTS_TABS_H_
