#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/process_metrics.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/observe/metrics.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/projector.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using process::From;
using testing::Eventually;
using ::testing::HasSubstr;

// Weighs each parcel that is sent.
struct Scales {
  static constexpr std::string_view kCategory = "scales";
  using State = pb::ParcelState;
  using Input = std::variant<pb::Sent>;

  static Route RouteOf(const Recorded<pb::Sent>& r) { return Route::Start(r.stream.key()); }
  static void React(State&, const Recorded<pb::Sent>& r, Reaction& out) {
    pb::Weigh weigh;
    weigh.set_grams(static_cast<std::int64_t>(r.event.parcel().to().size()));
    out.Send(r.stream, weigh);
  }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

// Discards a parcel a day after it was weighed.
struct Shredder {
  static constexpr std::string_view kCategory = "shredder";
  using State = pb::ParcelState;
  using Input = std::variant<pb::Weighed, pb::Discarded>;

  static Route RouteOf(const Recorded<pb::Weighed>& r) { return Route::StartOrContinue(r.stream.key()); }
  static Route RouteOf(const Recorded<pb::Discarded>& r) { return Route::Stop(r.stream.key()); }
  static void React(State&, const Recorded<pb::Weighed>&, Reaction& out) {
    out.SetDeadline("old", std::chrono::days(1));
  }
  static void React(State&, const Recorded<pb::Discarded>&, Reaction&) {}
  static void React(State&, const DeadlineReached&, Reaction& out) {
    out.Send(StreamId("parcel", out.process_key()), pb::Discard());
  }
  static void React(State&, const CommandRefused&, Reaction&) {}
};

pb::Send ToRiga() {
  pb::Send command;
  command.set_to("Riga");
  return command;
}

class ProcessesTest : public ::testing::Test {
 protected:
  std::unique_ptr<Engine> Open(const App& app) {
    EngineOptions options;
    options.clock = &clock_;
    auto engine = app.Open(options);
    EXPECT_TRUE(engine.ok()) << engine.status();
    return *std::move(engine);
  }

  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
};

TEST_F(ProcessesTest, TwoProcessManagersWorkSideBySideAndAreCountedApart) {
  App app = MakeParcelApp();
  app.Process<Scales, From::kBeginning, ParcelAggregate>();
  app.Process<Shredder, From::kNow, ParcelAggregate>();
  const auto engine = Open(app);
  observe::Metrics metrics;
  ExposeProcesses(engine->processes(), metrics);
  const auto shows = [&](const std::string& line) { return metrics.Text().find(line + "\n") != std::string::npos; };
  auto& parcels = engine->executor<ParcelAggregate>();
  ASSERT_TRUE(parcels.ExecuteAndWait("a", ToRiga(), {}).ok());
  EXPECT_TRUE(Eventually([&] { return shows(R"(process_deadlines{process="shredder"} 1)"); }));
  EXPECT_TRUE(shows(R"(process_deadlines{process="scales"} 0)"));
  clock_.Advance(absl::Hours(24));
  EXPECT_TRUE(Eventually([&] { return !parcels.Load("a")->state.is_there(); }));
  EXPECT_TRUE(Eventually([&] { return shows(R"(process_deadlines{process="shredder"} 0)"); }));
}

struct Mistyped : Scales {
  using Scales::React;
  static void React(State&, const Recorded<pb::Sent>& r, Reaction& out) {
    out.Send(StreamId("parcle", r.stream.key()), pb::Weigh());
  }
};

TEST_F(ProcessesTest, ACommandForAMistypedCategoryIsLoggedAndCounted) {
  App app = MakeParcelApp();
  app.Process<Mistyped, From::kBeginning, ParcelAggregate>();
  ::testing::internal::CaptureStderr();
  {
    const auto engine = Open(app);
    observe::Metrics metrics;
    ExposeProcesses(engine->processes(), metrics);
    EXPECT_TRUE(engine->executor<ParcelAggregate>().ExecuteAndWait("a", ToRiga(), {}).ok());
    EXPECT_TRUE(Eventually([&] {
      return metrics.Text().find(R"(process_commands_misrouted_total{process="scales"} 1)") != std::string::npos;
    }));
  }
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              HasSubstr(R"("process":"scales/a","category":"parcle","command":"daybook_test.v1.Weigh")"));
}

// The discarded parcel shows that the runner has looked at the clock again.
TEST_F(ProcessesTest, APauseBeyondTheOutcomeRetentionIsLogged) {
  App app = MakeParcelApp();
  app.Process<Shredder, From::kBeginning, ParcelAggregate>();
  const auto engine = Open(app);
  for (const int days : {2, 8}) {
    const std::string key = absl::StrCat(days);
    pb::Weigh weigh;
    weigh.set_grams(1);
    ASSERT_TRUE(engine->executor<ParcelAggregate>().ExecuteAndWait(key, ToRiga(), {}).ok());
    ASSERT_TRUE(engine->executor<ParcelAggregate>().ExecuteAndWait(key, weigh, {}).ok());
    ASSERT_TRUE(Eventually([&] { return engine->store().Head({"shredder", key})->revision != Revision(); }));
    ::testing::internal::CaptureStderr();
    clock_.Advance(absl::Hours(24) * days);
    EXPECT_TRUE(Eventually([&] { return engine->store().Head({"parcel", key})->revision == Revision(3); }));
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(log.find("longer than --outcome_retention") != std::string::npos, days == 8) << log;
  }
}

TEST_F(ProcessesTest, RemovingAProcessManagerIsRefusedOnceIfInstancesWaitForEvents) {
  const testing::TemporaryDirectory directory;
  EngineOptions options;
  options.data_dir = directory.path();
  App app = MakeParcelApp();
  app.Process<Scales, From::kBeginning, ParcelAggregate>();
  {
    const auto engine = app.Open(options).value();
    ASSERT_TRUE(engine->executor<ParcelAggregate>().ExecuteAndWait("a", ToRiga(), {}).ok());
    ASSERT_TRUE(Eventually([&] {
      const auto list = engine->models().Model("todo.scales");
      return engine->store().Head({"parcel", "a"})->revision == Revision(2) && list->Get("ka")->has_value();
    }));
  }
  EXPECT_THAT(MakeParcelApp().Open(options).status().ToString(), HasSubstr("--accept_schema_changes=scales"));
  options.accept_schema_changes = {"scales"};
  EXPECT_EQ(MakeParcelApp().Open(options).status(), absl::OkStatus());
  options.accept_schema_changes.clear();
  EXPECT_EQ(MakeParcelApp().Open(options).status(), absl::OkStatus());
}

TEST_F(ProcessesTest, EachScrapeCountsTheListsOnce) {
  int counted = 0;
  const auto count = [&] {
    process::ProcessStatus one;
    one.name = "one";
    one.inputs = one.deadlines = static_cast<std::uint64_t>(++counted);
    process::ProcessStatus other = one;
    other.name = "other";
    return std::vector{one, other};
  };
  observe::Metrics metrics;
  ExposeProcesses({"one", "other"}, count, metrics);
  for (int scrape = 1; scrape <= 3; ++scrape) {
    const std::string text = metrics.Text();
    EXPECT_EQ(counted, scrape);
    for (const char* const process : {"one", "other"}) {
      for (const char* const figure : {"process_inputs_waiting", "process_deadlines"}) {
        EXPECT_THAT(text, HasSubstr(absl::StrCat(figure, "{process=\"", process, "\"} ", scrape, "\n")));
      }
    }
  }
}

TEST_F(ProcessesTest, ATodoListThatIsBehindKeepsNobodyWaiting) {
  const auto events = store::NewMemoryEventStore();
  const auto models = store::NewMemoryKeyValue();
  projection::ProjectionRunner runner(*events, *models, {});
  const auto add_todo_list = [&] {
    return runner.Add<process::TodoList<Scales, From::kNow>, ParcelAggregate, process::ProcessAggregate<Scales>>();
  };
  ASSERT_TRUE(add_todo_list().ok());
  EXPECT_TRUE(absl::IsUnavailable(runner.Readiness()));  // it has not started
  EXPECT_EQ(ReadinessForCallers(runner), absl::OkStatus());
  EXPECT_TRUE(NamesForCallers(runner).empty());
  ASSERT_TRUE((runner.Add<Parcels<false>, ParcelAggregate>()).ok());
  EXPECT_TRUE(absl::IsUnavailable(ReadinessForCallers(runner)));
}

TEST_F(ProcessesTest, SettingsDecideWhetherAProcessManagerRuns) {
  const auto open = [&](std::optional<From> from) {
    App app = MakeParcelApp();
    app.ProcessIf<Scales, ParcelAggregate>([from] { return from; });
    return Open(app);
  };
  EXPECT_TRUE(open(std::nullopt)->processes().Names().empty());
  EXPECT_THAT(open(std::nullopt)->models().Names(), ::testing::Not(::testing::Contains(HasSubstr("todo"))));
  EXPECT_THAT(open(From::kNow)->models().Names(), ::testing::Contains("todo.scales.now"));
  const auto engine = open(From::kBeginning);
  EXPECT_THAT(engine->models().Names(), ::testing::Contains("todo.scales"));
  auto& parcels = engine->executor<ParcelAggregate>();
  ASSERT_TRUE(parcels.ExecuteAndWait("a", ToRiga(), {}).ok());
  EXPECT_TRUE(Eventually([&] { return parcels.Load("a")->revision == Revision(2); }));
}

}  // namespace
}  // namespace daybook::app
