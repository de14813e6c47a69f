#include "daybook/app/ticks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/core/projection.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/host/internal/verify.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"
#include "ticks_test/v1/ledger.pb.h"

namespace ticks_test {
namespace {

namespace app = daybook::app;
using daybook::App;
using daybook::Daily;
using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;
using daybook::Ticks;
using daybook::testing::DataFault;
using daybook::testing::Eventually;
using std::chrono::hours;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// It is not idempotent, so a duplicate would show.
struct Ledger {
  static constexpr std::string_view kCategory = "ledger";
  using State = v1::LedgerState;
  using Command = std::variant<v1::CloseDay>;
  using Event = std::variant<v1::DayClosed>;

  static void Evolve(State& state, const v1::DayClosed& event) { state.add_closed_us(event.until_us()); }
  static daybook::Decision<Event> Decide(const State&, const v1::CloseDay& command, const daybook::Context&) {
    v1::DayClosed event;
    event.set_until_us(command.until_us());
    return daybook::Emit(event);
  }
};

struct OwnClock : Ledger {
  static constexpr std::string_view kCategory = "clock";
};

// [process]
struct Closing {
  static constexpr std::string_view kCategory = "closing";
  using State = v1::ClosingState;
  using Input = std::variant<daybook::v1::TimePassed>;

  static Route RouteOf(const Recorded<daybook::v1::TimePassed>& tick) {
    return tick.event.name() == "end-of-day" ? Route::StartOrContinue("main") : Route::Ignore();
  }
  static void React(State&, const Recorded<daybook::v1::TimePassed>& tick, Reaction& out) {
    v1::CloseDay close;
    close.set_until_us(tick.event.due_us());
    out.Send(daybook::StreamId(Ledger::kCategory, "main"), close);
  }
  static void React(State&, const daybook::CommandRefused&, Reaction&) {}
  static void React(State&, const daybook::DeadlineReached&, Reaction&) {}
};
// [process]

// [projection]
struct LastTicks {
  static constexpr std::string_view kName = "last_ticks.v1";
  using RowMessage = daybook::v1::TimePassed;

  static void On(const Recorded<daybook::v1::ScheduleStarted>&, daybook::ViewWriter&) {}
  static void On(const Recorded<daybook::v1::TimePassed>& tick, daybook::ViewWriter& out) {
    out.Put(tick.event.name(), tick.event);
  }
};
// [projection]

App Books() {
  App app({.name = "books"});
  app.Add<Ledger>();
  return app;
}

App ScheduledBooks() {
  App app = Books();
  // [declare]
  app.Every("end-of-day", daybook::Daily("17:00", "Europe/London"));
  app.Every("overdue", std::chrono::minutes(5), daybook::Missed::kLatest);
  app.Process<Closing, daybook::process::From::kNow, daybook::Ticks>();
  app.Project<LastTicks, daybook::Ticks>();
  // [declare]
  app.View<LastTicks, daybook::v1::TimePassed>("/ticks/{name}").Shared();
  return app;
}

absl::Time Utc(const std::string& minute) {
  return daybook::ToAbslTime(daybook::ParseTimestamp(minute + ":00Z").value());
}

TEST(ScheduleTest, EveryDayOfAYearHasOneDueTime) {
  for (const char* zone : {"UTC", "Europe/London", "America/Santiago", "America/Havana", "Australia/Lord_Howe"}) {
    for (const char* time : {"00:00", "00:30", "01:00", "01:45", "02:00", "02:15", "17:00", "23:30"}) {
      const daybook::Schedule daily = Daily(time, zone);
      int count = 0;
      absl::Time previous = daily.LastUpTo(Utc("2023-01-01T00:00"));
      for (absl::Time due; (due = daily.FirstAfter(previous)) <= Utc("2024-01-01T00:00"); previous = due, ++count) {
        ASSERT_EQ(daily.LastUpTo(due), due);
        ASSERT_EQ(daily.LastUpTo(due - absl::Microseconds(1)), previous);
        ASSERT_LE(absl::AbsDuration(due - previous - absl::Hours(24)), absl::Hours(1));
      }
      EXPECT_EQ(count, 365) << time << " " << zone;
    }
  }
}

TEST(ScheduleTest, ASkippedTimeIsDueAtTheChangeAndARepeatedOneOnlyOnce) {
  const daybook::Schedule daily = Daily(" 1:30:00 ", " Europe/London ");
  EXPECT_EQ(daily.FirstAfter(Utc("2023-03-25T12:00")), Utc("2023-03-26T01:00"));
  EXPECT_EQ(daily.FirstAfter(Utc("2023-10-28T12:00")), Utc("2023-10-29T00:30"));
  EXPECT_EQ(daily.FirstAfter(Utc("2023-10-29T00:30")), Utc("2023-10-30T01:30"));
}

class TicksTest : public ::testing::Test {
 protected:
  struct Probe final : app::Extension {
    explicit Probe(TicksTest& test) : test(test) {}
    absl::Status Configure(app::EngineOptions& options, app::Host&) override {
      options.clock = &test.clock_;
      options.hooks.is_gated = test.is_gated_;
      return absl::OkStatus();
    }
    absl::Status Start(app::Engine& engine, app::Host&) override {
      test.engine_ = &engine;
      return absl::OkStatus();
    }
    TicksTest& test;
  };

  // Stops the previous run, and starts the app after an outage. Returns the error's message, or "".
  std::string Start(App& app, absl::Duration outage = {}) {
    running_.reset();
    clock_.Advance(outage);
    auto started = app.With(std::make_unique<Probe>(*this)).Start(settings_);
    if (!started.ok()) return std::string(started.status().message());
    running_ = *std::move(started);
    return "";
  }
  std::string Start(App&& app, absl::Duration outage = {}) { return Start(app, outage); }

  // Waits for `count` ticks, checks that they form a chain, and returns the due times of all as HH:MM.
  std::vector<std::string> AwaitTicks(std::string_view name, std::size_t count) {
    EXPECT_TRUE(Eventually([&] {
      const auto loaded = engine_->executor<Ticks>().Load(name);
      return loaded.ok() && loaded->revision.value() > count;
    }));
    const auto cursor =
        engine_->store().ReadStream({"clock", name}, daybook::Revision(2), daybook::store::Direction::kForwards);
    std::vector<std::string> times;
    std::int64_t previous_us = absl::ToUnixMicros(start_);
    for (daybook::v1::TimePassed tick; cursor->Next().value(); previous_us = tick.due_us()) {
      EXPECT_TRUE(tick.ParseFromString(std::string(cursor->event().data)));
      EXPECT_EQ(tick.previous_us(), previous_us) << DataFault("the ticks do not form a chain");
      times.push_back(absl::FormatTime("%H:%M", absl::FromUnixMicros(tick.due_us()), absl::UTCTimeZone()));
    }
    return times;
  }

  static bool Shows(std::uint16_t port, const char* path, const std::string& text) {
    daybook::http::testing::Client client(port);
    return Eventually([&] { return absl::StrContains(client.Get(path).value().body, text); });
  }
  bool AdminShows(const char* path, const std::string& text) { return Shows(running_->admin_port(), path, text); }

  const absl::Time start_ = Utc("2023-01-01T00:02");
  daybook::testing::FakeClock clock_{daybook::FromAbslTime(start_)};
  daybook::testing::TemporaryDirectory folder_;
  app::Settings settings_ = app::Settings::ForTests(folder_.path());
  bool is_gated_ = false;
  app::Engine* engine_ = nullptr;
  std::unique_ptr<daybook::RunningApp> running_;
};

TEST_F(TicksTest, AProcessManagerClosesEachDayOfAYearOnceAndInOrder) {
  settings_.partitions = 4;
  settings_.edges.open_access = true;
  ASSERT_EQ(Start(ScheduledBooks().AcrossOwners().OwnedBy("client_id")), "");
  for (std::size_t days = 73; days <= 365; days += 73) {
    clock_.Advance(absl::Hours(24 * 73));
    ASSERT_EQ(AwaitTicks("end-of-day", days).size(), days);
  }
  const auto closed = [&] { return engine_->executor<Ledger>().Load("main").value().state.closed_us(); };
  ASSERT_TRUE(Eventually([&] { return closed().size() >= 365; }));
  std::vector<std::int64_t> expected;
  for (absl::Time day = Utc("2023-01-01T17:00"); day < Utc("2024-01-01T00:00"); day += absl::Hours(24)) {
    const bool is_summer = day > Utc("2023-03-26T01:00") && day < Utc("2023-10-29T01:00");
    expected.push_back(absl::ToUnixMicros(day - absl::Hours(is_summer ? 1 : 0)));
  }
  EXPECT_THAT(closed(), ::testing::ElementsAreArray(expected)) << DataFault("a day was lost, repeated or reordered");
  EXPECT_TRUE(Shows(running_->http_port(), "/ticks/end-of-day", std::to_string(expected.back())));
  running_.reset();
  EXPECT_THAT(app::Verify(ScheduledBooks(), folder_.path()).value().findings, ElementsAre());
}

TEST_F(TicksTest, AnOutageFromBeforeTheFirstDueTimeIsFollowedByAllTicksOrTheLatest) {
  App app = Books();
  app.Every("all", absl::Minutes(1)).Every("latest", absl::Minutes(1), daybook::Missed::kLatest);
  ASSERT_EQ(Start(app), "");
  ASSERT_EQ(Start(app, absl::Minutes(250.5)), "");
  EXPECT_THAT(AwaitTicks("latest", 1), ElementsAre("04:12"));
  const std::vector<std::string> all = AwaitTicks("all", 250);
  ASSERT_EQ(all.size(), 250);
  EXPECT_EQ(all.front(), "00:03");
  EXPECT_EQ(all.back(), "04:12");
}

TEST_F(TicksTest, AChangedScheduleContinuesAfterItsLastTick) {
  ASSERT_EQ(Start(Books().Every("a", hours(2))), "");
  clock_.Advance(absl::Hours(3));
  EXPECT_THAT(AwaitTicks("a", 1), ElementsAre("02:00"));
  ASSERT_EQ(Start(Books().Every("a", hours(1)), absl::Hours(1)), "");
  EXPECT_THAT(AwaitTicks("a", 3), ElementsAre("02:00", "03:00", "04:00"));
}

TEST_F(TicksTest, EachDateTicksOnceAlthoughTheTimeOrZoneChanges) {
  ASSERT_EQ(Start(Books().Every("a", Daily("01:00", "UTC"))), "");
  clock_.Advance(absl::Hours(1));
  AwaitTicks("a", 1);
  ASSERT_EQ(Start(Books().Every("a", Daily("18:00", "UTC")), absl::Hours(41)), "");  // until January 2, 18:02
  EXPECT_THAT(AwaitTicks("a", 2), ElementsAre("01:00", "18:00"));
  // In Tokyo, the last tick was on January 3 already.
  ASSERT_EQ(Start(Books().Every("a", Daily("10:00", "Asia/Tokyo")), absl::Hours(7)), "");
  EXPECT_THAT(AwaitTicks("a", 3), ElementsAre("01:00", "18:00", "01:00"));
  // In New York, the last tick was still on January 2.
  ASSERT_EQ(Start(Books().Every("a", Daily("10:00", "America/New_York")), absl::Hours(38)), "");
  EXPECT_THAT(AwaitTicks("a", 4), ElementsAre("01:00", "18:00", "01:00", "15:00"));
}

TEST_F(TicksTest, TheAggregateMustStayWhenTheLastScheduleIsRemoved) {
  ASSERT_EQ(Start(Books().Every("a", hours(1))), "");
  EXPECT_THAT(Start(Books()), HasSubstr("Replace the last App::Every with App::Add<daybook::Ticks>()"));
  ASSERT_EQ(Start(Books().Add<Ticks>(), absl::Hours(2)), "");
  EXPECT_FALSE(engine_->router().HasCategory("clock"));
  ASSERT_EQ(Start(Books().Add<Ticks>().Every("a", hours(1), daybook::Missed::kLatest), absl::Hours(1)), "");
  EXPECT_THAT(AwaitTicks("a", 1), ElementsAre("03:00"));
}

TEST_F(TicksTest, AClockThatIsSetBackRepeatsNothingAndIsReported) {
  ASSERT_EQ(Start(Books().Every("a", hours(1))), "");
  clock_.StepWall(absl::Hours(2));
  AwaitTicks("a", 2);
  clock_.StepWall(-absl::Hours(1));
  EXPECT_TRUE(AdminShows("/readyz?verbose", "until the wall clock passes 2023-01-01T02:00:00"));
  EXPECT_TRUE(AdminShows("/metrics", "schedule_stalled{schedule=\"a\"} 1"));
  clock_.Advance(absl::Hours(2));
  EXPECT_THAT(AwaitTicks("a", 3), ElementsAre("01:00", "02:00", "03:00"));
  EXPECT_TRUE(AdminShows("/metrics", "schedule_stalled{schedule=\"a\"} 0"));
}

TEST_F(TicksTest, TicksWaitVisiblyForTheCommandGate) {
  is_gated_ = true;
  ASSERT_EQ(Start(Books().Every("a", hours(1))), "");
  clock_.Advance(absl::Hours(2));
  EXPECT_TRUE(AdminShows("/metrics", "schedule_lag_seconds{schedule=\"a\"} 3720"));
  EXPECT_TRUE(AdminShows("/readyz?verbose", "overdue: " + std::string(engine_->CommandsReadiness().message())));
  EXPECT_EQ(engine_->store().DurableWatermark(), daybook::Position());
  daybook::app::internal::EngineCore::Of(*engine_).gate()->OnCompared(absl::OkStatus());
  EXPECT_THAT(AwaitTicks("a", 2), ElementsAre("01:00", "02:00"));
}

TEST_F(TicksTest, ATestCanSendTicksButTheRouterCannot) {
  const auto engine = ScheduledBooks().Open({}).value();
  // [test]
  daybook::v1::Tick tick;
  tick.add_due_us(daybook::ParseTimestamp("2027-01-04T17:00:00Z")->micros());
  ASSERT_TRUE(engine->executor<daybook::Ticks>().ExecuteAndWait("end-of-day", tick, {}).ok());
  // [test]
  EXPECT_EQ(engine->executor<Ticks>().ExecuteAndWait("end-of-day", tick, {}).value().event_count, 0);
  EXPECT_TRUE(Eventually([&] { return engine->executor<Ledger>().Load("main").value().state.closed_us_size() == 1; }));
  daybook::bus::BusCommand forged;
  forged.stream = {"clock", "end-of-day"};
  forged.type = tick.GetTypeName();
  EXPECT_EQ(daybook::ReasonOf(engine->router().Execute(forged, {}, [](const auto&) {})), "UNKNOWN_COMMAND_TYPE");
}

TEST_F(TicksTest, OnlyAServiceWithoutSchedulesMayHaveItsOwnClock) {
  EXPECT_THAT(Start(Books().Add<OwnClock>().Every("a", hours(1))), HasSubstr("needs the category clock"));
  EXPECT_THAT(Start(Books().Every("a", hours(1)).Add<OwnClock>()), HasSubstr("needs the category clock"));
  ASSERT_EQ(Start(Books().Add<OwnClock>()), "");
  EXPECT_TRUE(engine_->router().HasCategory("clock"));
}

TEST_F(TicksTest, MistakesPreventTheStart) {
  for (const char* time : {"", "17", "24:00", "17:60", "17:0", "5:00pm", "-1:00", "17:00:60", "17:00:00:00"}) {
    EXPECT_THAT(Start(Books().Every("a", Daily(time, "UTC"))), HasSubstr("is not a time of day")) << time;
  }
  for (const char* zone : {"", "Europe", "Europe/Londres", "localtime", "/etc/localtime"}) {
    EXPECT_THAT(Start(Books().Every("a", Daily("17:00", zone))), HasSubstr("install tzdata")) << zone;
  }
  for (const daybook::Schedule& period :
       std::vector<daybook::Schedule>{std::chrono::milliseconds(999), hours(-1), hours::max()}) {
    EXPECT_THAT(Start(Books().Every("a", period)), HasSubstr("from 1s to 366 days"));
  }
  EXPECT_THAT(Start(Books().Every("a b", hours(1))), HasSubstr("App::Every(\"a b\"): a name has"));
  EXPECT_THAT(Start(Books().Every("a", hours(1)).Every("a", hours(2))), HasSubstr("its own name"));
}

}  // namespace
}  // namespace ticks_test
