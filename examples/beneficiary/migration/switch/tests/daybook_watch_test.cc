#include "beneficiary/migration/switch/daybook_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/app/host.h"
#include "daybook/base/clock.h"
#include "daybook/testing/eventually.h"

namespace beneficiary::switching {
namespace {

using daybook::MonotonicNow;
using daybook::testing::Eventually;
using ::testing::HasSubstr;
using WatchState = Following::State;

constexpr char kStatus[] =
    R"({"at":"2026-03-01T10:00:09Z","models":[{"last_shown_at":"2026-03-01T10:00:00Z","stages":[)"
    R"({"stage":"query_to_model","recent_max_ms":9000},{"stage":"bos_to_model","recent_max_ms":120.5}]}]})";

// One of Daybook's processes, as it looks from outside.
class Process {
 public:
  explicit Process(const std::string& status = kStatus) {
    host_.pages().Add(daybook::http::Method::kGet, "/status",
                      daybook::http::Answering([status](const daybook::http::Request&) {
                        return daybook::http::Response(daybook::http::StatusCode::kOk, "application/json", status);
                      }));
    const absl::Status served = host_.ServeAdmin("127.0.0.1:0");
    EXPECT_TRUE(served.ok()) << served;
    host_.NoteStarted();
  }
  std::string address() const { return host_.admin_address(); }
  void Set(const absl::Status& status) { host_.health().Set("follows", status); }
  void Stop() { host_.Stop(); }

 private:
  daybook::app::Host host_{{"process", "1", ""}};
};

TEST(DaybookWatchTest, ItNamesTheFirstStageThatDoesNotFollow) {
  Process gateway;
  Process standby;
  Process query;
  auto watch = DaybookWatch::Start({{gateway.address(), standby.address()}, {}, {query.address()}});
  ASSERT_TRUE(watch.ok()) << watch.status();
  const auto now = [&] { return (*watch)->Now(MonotonicNow()); };
  ASSERT_TRUE(Eventually([&] { return now().state == WatchState::kFollows; }));
  EXPECT_EQ(now().behind, absl::Microseconds(120'500));

  gateway.Set(absl::UnavailableError("the connector is silent"));
  standby.Set(absl::OkStatus());
  query.Set(absl::UnavailableError("no broker answers"));
  ASSERT_TRUE(Eventually([&] { return now().state == WatchState::kDoesNot; }));
  EXPECT_EQ(now().why, "the query service is not ready (follows: no broker answers)") << "one gateway is enough";

  standby.Set(absl::UnavailableError("the connector is silent"));
  ASSERT_TRUE(Eventually([&] { return now().why == "the gateway is not ready (follows: the connector is silent)"; }));
  gateway.Stop();
  standby.Stop();
  ASSERT_TRUE(Eventually([&] { return now().why == "the gateway does not respond"; }));
  EXPECT_THAT(now().next_step, HasSubstr("Start the gateway"));
  EXPECT_GT(now().lasted, absl::ZeroDuration());
}

TEST(DaybookWatchTest, GatewaysThatOnlyWaitForEachOtherDoNotFollow) {
  Process one(R"({"phase":"standby"})");
  auto publishing = std::make_unique<Process>(R"({"phase":"active"})");
  auto watch = DaybookWatch::Start({{one.address(), publishing->address()}, {}, {}});
  ASSERT_TRUE(watch.ok()) << watch.status();
  const absl::Duration begin = MonotonicNow();
  ASSERT_TRUE(Eventually([&] { return (*watch)->Now(begin).state == WatchState::kFollows; }));
  publishing.reset();
  EXPECT_EQ((*watch)->Now(begin + absl::Seconds(10)).state, WatchState::kFollows) << "it may take over yet";
  absl::Duration now = begin;
  const auto later = [&] { return (*watch)->Now(now += absl::Minutes(1)); };
  ASSERT_TRUE(Eventually([&] { return later().state == WatchState::kDoesNot; }));
  EXPECT_EQ(later().why, "no gateway is active, and the running gateways are on standby");
  EXPECT_THAT(later().next_step, HasSubstr("Restart a gateway that hangs"));
}

TEST(DaybookWatchTest, OfSeveralReasonsItTellsTheCauseBriefly) {
  Process gateway;
  auto watch = DaybookWatch::Start({{gateway.address()}, {}, {}});
  ASSERT_TRUE(watch.ok()) << watch.status();
  gateway.Set(absl::UnavailableError(
      absl::StrCat("CONNECTOR_SILENT: no sign of life; brokers: BROKERS_AWAY: none answers", std::string(500, '.'))));
  const auto why = [&] { return (*watch)->Now(MonotonicNow()).why; };
  EXPECT_TRUE(Eventually([&] { return why() == "the gateway is not ready (brokers: BROKERS_AWAY: none …)"; })) << why();
  gateway.Set(absl::UnavailableError("CONNECTOR_SILENT: no sign of life. Do this"));
  EXPECT_TRUE(Eventually([&] {
    return why() == "the gateway is not ready (follows: CONNECTOR_SILENT: no sign of life)";
  })) << why();
}

TEST(DaybookWatchTest, WithoutAddressesNothingIsKnown) {
  auto watch = DaybookWatch::Start({});
  ASSERT_TRUE(watch.ok()) << watch.status();
  EXPECT_EQ((*watch)->Now(MonotonicNow()).state, WatchState::kUnknown);
}

TEST(DaybookWatchTest, AnOldChangeOrNoStatusSaysNothing) {
  const std::string status = kStatus;
  EXPECT_EQ(BehindOf(status), absl::Microseconds(120'500));
  const std::string later = absl::StrReplaceAll(status, {{"10:00:09", "10:00:21"}});
  const std::string without = absl::StrReplaceAll(status, {{"recent_max_ms", "last_ms"}});
  for (const std::string& one : {later, without, std::string(), std::string("[]"), std::string("{}")}) {
    EXPECT_EQ(BehindOf(one), std::nullopt) << one;
  }
}

TEST(DaybookWatchTest, AStageThatHasStoppedCountsBeforeOneThatIsBehind) {
  Process gateway;
  Process command;
  Process query;
  gateway.Set(absl::UnavailableError("FALLEN_BEHIND: 9 records wait"));
  command.Set(absl::UnavailableError("NO_ROUTE: publishing stops here"));
  query.Set(absl::UnavailableError("EVENT_OVERTAKEN: an event is missing"));
  auto watch = DaybookWatch::Start({{gateway.address()}, {command.address()}, {query.address()}});
  ASSERT_TRUE(watch.ok()) << watch.status();
  const auto now = [&] { return (*watch)->Now(MonotonicNow()); };
  ASSERT_TRUE(Eventually([&] { return now().state == WatchState::kDoesNot; }));
  EXPECT_EQ(now().why, "the command service is not ready (follows: NO_ROUTE: publishing stops here)");
  EXPECT_THAT(now().next_step, HasSubstr(command.address()));
}

}  // namespace
}  // namespace beneficiary::switching
