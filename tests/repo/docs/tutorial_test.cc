// The steps of docs/tutorial.md. They extend the project that `daybook new` writes, whose tests also run here.
#include <gmock/gmock.h>

#include "framework/daybook/tool/template/tests/service_test.cc"  // NOLINT(bugprone-suspicious-include)

// [includes]
#include <google/protobuf/empty.pb.h>

#include <chrono>
// [includes]

#include "daybook/testing/fake_clock.h"
#include "daybook/testing/process_spec.h"
#include "my_service/v1/closing.pb.h"

namespace my_service {
namespace {

// [closings]
struct Closings {
  static constexpr std::string_view kName = "closings.v1";
  using RowMessage = v1::Closing;

  static void On(const daybook::Recorded<v1::ItemClosed>& closed, daybook::ViewWriter& out) {
    v1::Closing row;
    row.set_id(std::string(closed.stream.key()));
    row.set_reason(closed.event.reason());
    out.Put(closed.stream.key(), row);
  }
  static void On(const auto&, daybook::ViewWriter&) {}  // it ignores all other events
};
// [closings]

// [expiry]
struct Expiry {
  static constexpr std::string_view kCategory = "expiry";       // stored, like an aggregate's
  using State = google::protobuf::Empty;                        // it needs no state
  using Input = std::variant<v1::ItemCreated, v1::ItemClosed>;  // the events that it listens to

  // Each item has one instance of the process, until it is closed.
  static daybook::Route RouteOf(const daybook::Recorded<v1::ItemCreated>& created) {
    return daybook::Route::Start(created.stream.key());
  }
  static daybook::Route RouteOf(const daybook::Recorded<v1::ItemClosed>& closed) {
    return daybook::Route::Stop(closed.stream.key());
  }

  static void React(State&, const daybook::Recorded<v1::ItemCreated>&, daybook::Reaction& out) {
    out.SetDeadline("expired", std::chrono::days(30));
  }
  static void React(State&, const daybook::DeadlineReached&, daybook::Reaction& out) {
    v1::CloseItem close;
    close.set_reason("expired");
    out.Send(daybook::StreamId(Item::kCategory, out.process_key()), close);
  }
  static void React(State&, const daybook::Recorded<v1::ItemClosed>&, daybook::Reaction&) {}  // Stop ends it
  static void React(State&, const daybook::CommandRefused&, daybook::Reaction& out) { out.End(); }
};
// [expiry]

daybook::App MakeExtendedService() {
  daybook::App app = MakeService();
  // [project]
  app.Project<Closings, Item>();
  app.List<Closings, v1::Closing>("/closings");
  // [project]
  // [process]
  app.Process<Expiry, daybook::process::From::kNow, Item>();
  // [process]
  return app;
}

TEST(ExpirySpec, AnItemIsClosedAfter30Days) {
  using ExpirySpec = daybook::testing::ProcessSpec<Expiry>;
  ExpirySpec().When("item/desk", Created("Desk")).ThenWaits("expired", std::chrono::days(30));
  ExpirySpec().Given("item/desk", Created("Desk")).WhenDeadline("expired").ThenSends("item/desk", Close("expired"));
  ExpirySpec().Given("item/desk", Created("Desk")).When("item/desk", Closed("sold")).ThenEnds();
}

TEST_F(ItemServiceTest, TheTutorialsRequestsGetItsResponses) {
  using ::testing::HasSubstr;
  Client client(running_->http_port());
  EXPECT_EQ(client.Send("PUT", "/items/desk", {{"Prefer", "wait=5"}}, R"({"name":"Desk"})")->body,
            R"({"id":"desk","name":"Desk","status":"STATUS_OPEN","version":1})");
  EXPECT_THAT(client.Get("/items?status.ne=STATUS_CLOSED")->body, HasSubstr(R"({"items":[{"id":"desk",)"));
  const auto closed =
      client.Post("/items/desk:close", R"({"reason":"sold"})", {{"Idempotency-Key", "k1"}, {"Prefer", "wait=5"}});
  EXPECT_EQ(closed->status, 200);
  EXPECT_THAT(client.Get("/items?status.ne=STATUS_CLOSED")->body, HasSubstr(R"({"items":[])"));
  const auto nameless = client.Send("PUT", "/items/lamp", {}, R"({"name":""})");
  EXPECT_EQ(nameless->status, 422);
  EXPECT_THAT(nameless->body, HasSubstr(R"("pointer":"/name","code":"REQUIRED")"));

  running_.reset();
  running_ = MakeExtendedService().Start(daybook::app::Settings::ForTests(directory_.path())).value();
  std::string shown;
  EXPECT_TRUE(Eventually([&] {
    shown = Client(running_->http_port()).Get("/closings")->body;
    return shown.starts_with(R"({"items":[{"id":"desk","reason":"sold"}])");
  })) << shown;
}

TEST(TutorialTest, TheServiceClosesAnItemAfter30Days) {
  daybook::testing::FakeClock clock(daybook::Timestamp::FromMillis(1'700'000'000'000));
  daybook::app::EngineOptions options;  // in memory
  options.clock = &clock;
  const auto engine = MakeExtendedService().Open(options).value();
  ASSERT_TRUE(engine->executor<Item>().ExecuteAndWait("desk", Create("Desk"), {}).ok());

  const auto status = [&] { return engine->executor<Item>().Load("desk")->state.status(); };
  EXPECT_TRUE(Eventually([&] { return engine->processes().Status()[0].deadlines == 1; }));
  EXPECT_EQ(status(), v1::ItemState::STATUS_OPEN);
  clock.Advance(absl::Hours(30 * 24));
  EXPECT_TRUE(Eventually([&] { return status() == v1::ItemState::STATUS_CLOSED; }));
}

}  // namespace
}  // namespace my_service
