#ifndef DAYBOOK_SUBSCRIPTIONS_TESTS_LISTENING_H_
#define DAYBOOK_SUBSCRIPTIONS_TESTS_LISTENING_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/app.h"
#include "daybook/base/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/subscriptions/listen.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/testing/tests/reserved_address.h"
#include "daybook_test/v1/tab.pb.h"

// Two services for the tests of listeners: orders on a tab become deposits to the account with the same key.
namespace daybook::listening {

namespace pb = daybook_test::v1;
using subscriptions::Commands;
using testing::Eventually;

inline std::atomic<bool> has_bugs = true;
inline std::function<void()> on_deposit;  // set only while no listener runs

struct Tab {
  static constexpr std::string_view kCategory = "tab";
  using State = pb::TabState;
  using Command = std::variant<pb::Order, pb::Settle>;
  using Event = std::variant<pb::Ordered, pb::Settled>;

  static Decision<Event> Decide(const State&, const pb::Order& order, const Context&) {
    pb::Ordered ordered;
    ordered.set_item(order.item());
    ordered.set_cents(order.cents());
    return Decision<Event>(std::vector<Event>(static_cast<std::size_t>(order.times()), ordered));
  }
  static Decision<Event> Decide(const State&, const pb::Settle&, const Context&) { return Emit(pb::Settled()); }
  static void Evolve(State&, const pb::Ordered&) {}
  static void Evolve(State&, const pb::Settled&) {}
};

struct Account : runtime::Account {
  using runtime::Account::Decide;
  static Decision Decide(const State& state, const pb::Deposit& deposit, const Context& context) {
    if (on_deposit) on_deposit();
    if (has_bugs && deposit.note() == "bug in Decide") throw std::runtime_error("Decide has a bug");
    return runtime::Account::Decide(state, deposit, context);
  }
};

struct OnTabs {
  static constexpr std::string_view kName = "tabs";
  using Input = std::variant<pb::Ordered>;

  static void On(const Recorded<pb::Ordered>& r, Commands& out) {
    if (has_bugs && r.event.item() == "bug in On") throw std::runtime_error("On has a bug");
    if (r.event.cents() < 0) return out.Send<Account>(r.stream.key(), runtime::Withdraw(-r.event.cents()));
    out.Send<Account>(r.stream.key(), runtime::Open());
    if (r.event.item() == "bug in Decide") out.Send<Account>(r.stream.key(), runtime::Deposit(1000));
    out.Send<Account>(r.stream.key(), runtime::Deposit(r.event.cents(), r.event.item().substr(0, 20)));
    if (r.event.item() == "bug in Decide") out.Send<Account>(r.stream.key(), runtime::Deposit(2000));
  }
};

// A service that can be restarted, with access to its engine.
class Service {
 public:
  explicit Service(std::size_t partitions = 1) {
    settings.partitions = partitions;
    settings.edges.grpc_address = testing::ReserveAddress();
  }

  // `listener` may be null.
  absl::Status TryStart(std::unique_ptr<app::Extension> listener = nullptr) {
    Stop();
    App app({.name = "test", .about = "A test.", .version = "1"});
    app.Add<Tab>().Add<Account>().With(subscriptions::Serve(present)).With(std::make_unique<Probe>(*this));
    if (listener != nullptr) app.With(std::move(listener));
    declare(app);
    DAYBOOK_ASSIGN_OR_RETURN(running_, app.Start(settings));
    return absl::OkStatus();
  }
  // Throws on failure. After an ASSERT here, the test would continue without a service.
  void Start(std::unique_ptr<app::Extension> listener = nullptr) {
    const absl::Status started = TryStart(std::move(listener));
    if (!started.ok()) throw std::runtime_error("the service did not start: " + started.ToString());
  }
  void Stop() { running_.reset(); }
  std::uint16_t http_port() const { return running_->http_port(); }
  const std::string& address() const { return settings.edges.grpc_address; }

  void Order(const std::string& key, int cents, const std::string& item = "tea", int times = 1,
             runtime::CommandOptions options = {}) const {
    pb::Order order;
    order.set_item(item);
    order.set_cents(cents);
    order.set_times(times);
    ASSERT_EQ(engine->executor<Tab>().ExecuteAndWait(key, order, std::move(options)).status(), absl::OkStatus());
  }
  // Returns the amounts of an account's deposits: "1 2 3".
  std::string Deposits(const std::string& key) const {
    std::vector<std::int64_t> amounts;
    const auto events = engine->store().ReadStream(StreamId("account", key), Revision(1), store::Direction::kForwards);
    while (events->Next().value_or(false)) {
      pb::Deposited deposited;
      if (events->event().type != deposited.GetTypeName()) continue;
      EXPECT_TRUE(deposited.ParseFromString(std::string(events->event().data)));
      amounts.push_back(deposited.amount());
    }
    return absl::StrJoin(amounts, " ");
  }
  void AwaitDeposits(const std::string& key, const std::string& expected) const {
    EXPECT_TRUE(Eventually([&] { return Deposits(key).size() >= expected.size(); })) << Get("/readyz?verbose");
    EXPECT_EQ(Deposits(key), expected) << key;
  }

  http::testing::Reply Send(std::string_view method, const std::string& path, const std::string& body = "") const {
    return http::testing::Client(running_->admin_port()).Send(method, path, {}, body).value_or(http::testing::Reply());
  }
  std::string Get(const std::string& path) const { return Send("GET", path).body; }
  void Await(const std::string& path, const std::string& text) const {
    EXPECT_TRUE(Eventually([&] { return Get(path).find(text) != std::string::npos; })) << text << "\n" << Get(path);
  }
  void AwaitCount(const std::string& of, const std::string& result, int count) const {
    Await("/metrics", absl::StrCat("listener_", of, R"(_total{listener="tabs",result=")", result, "\"} ", count, "\n"));
  }
  // Returns the ids of the dead letters.
  std::vector<std::string> Letters() const {
    const std::string list = Get("/dead-letters?limit=10000");
    std::vector<std::string> ids;
    for (std::size_t at = 0; (at = list.find(R"("id":")", at)) != std::string::npos; at += 6) {
      ids.push_back(list.substr(at + 6, 12));
    }
    return ids;
  }

  testing::TemporaryDirectory directory;
  app::Settings settings = app::Settings::ForTests(directory.path() + "/data");
  std::function<void(app::EngineOptions&)> configure = [](app::EngineOptions&) {};
  std::function<void(App&)> declare = [](App&) {};
  subscriptions::Presenter present;
  app::Engine* engine = nullptr;

 private:
  struct Probe final : app::Extension {
    explicit Probe(Service& of) : service(of) {}
    absl::Status Configure(app::EngineOptions& options, app::Host&) override {
      service.configure(options);
      return absl::OkStatus();
    }
    absl::Status Start(app::Engine& started, app::Host&) override {
      service.engine = &started;
      return absl::OkStatus();
    }
    Service& service;
  };

  std::unique_ptr<RunningApp> running_;
};

}  // namespace daybook::listening

#endif  // DAYBOOK_SUBSCRIPTIONS_TESTS_LISTENING_H_
