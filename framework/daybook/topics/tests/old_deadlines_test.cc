// A release that adds deadlines for old events, in a cluster with --copies.
#include <chrono>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/core/outbox.h"
#include "daybook/topics/tests/partial_cluster.h"

namespace daybook::topics::old_deadlines_test {
namespace {

namespace pb = daybook_test::v1;
using erasure::Patient;

// Both of these discharge each patient who was not forgotten. A repeated command would store another event.
struct DischargeTimers {
  static constexpr std::string_view kCategory = "timers";
  using Input = std::variant<pb::Admitted, pb::Forgotten>;

  static void On(const pb::PatientState& /*state*/, const Recorded<pb::Admitted>& admitted, Outgoing& out) {
    out.Schedule("discharge", admitted.metadata.recorded_at - std::chrono::years(1), admitted.stream, pb::Discharge());
  }
  static void On(const pb::PatientState& /*state*/, const Recorded<pb::Forgotten>& /*forgotten*/, Outgoing& out) {
    out.Cancel("discharge");
  }
};

struct DischargeDeadlines {
  static constexpr std::string_view kCategory = "deadlines";
  using State = pb::Letter;
  using Input = std::variant<pb::Admitted, pb::Forgotten>;

  static Route RouteOf(const Recorded<pb::Admitted>& admitted) { return Route::Start(admitted.stream.key()); }
  static Route RouteOf(const Recorded<pb::Forgotten>& forgotten) { return Route::Stop(forgotten.stream.key()); }
  static void React(State& /*state*/, const Recorded<pb::Admitted>& admitted, Reaction& out) {
    out.SetDeadline("discharge", admitted.metadata.recorded_at - std::chrono::years(1));
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& out) {
    out.Send(StreamId(Patient::kCategory, out.process_key()), pb::Discharge());
  }
  static void React(State& /*state*/, const auto& /*other*/, Reaction& /*out*/) {}
};

class PartialOldDeadlinesTest : public PartialClusterTest {
 protected:
  App NewApp() const override {
    App app = BadgeApp();
    if (!is_upgraded_) return app;
    app.Outbox<DischargeTimers, Patient>(process::From::kBeginning);
    app.Process<DischargeDeadlines, process::From::kBeginning, Patient>();
    return app;
  }
  void RestartEach() {
    for (const char* const name : {"a", "b", "c"}) {
      Start(name);
      EXPECT_TRUE(testing::Eventually([&] { return Admin(name, "/readyz").status == 200; }));
    }
    AwaitPlacement();  // during a rollout, the upgraded instances hold more than their share
  }
  bool HasEvents(int patient, int events) {
    const std::string history = Api("a", "GET", absl::StrCat("/patients/", patient, "/history"));
    const auto has = [&](int revision) { return history.contains(absl::StrCat("\"revision\":", revision)); };
    return has(events) && !has(events + 1);
  }

  bool is_upgraded_ = false;
};

TEST_F(PartialOldDeadlinesTest, EachFiresOnceUnlessALaterOldEventCancelsIt) {
  for (int i = 1; i < kPatients; i += 2) Api("a", "DELETE", absl::StrCat("/patients/", i));
  is_upgraded_ = true;
  for (int round = 0; round < 2; ++round) {
    RestartEach();
    for (int i = 0; i < kPatients; i += 2) EXPECT_TRUE(testing::Eventually([&] { return HasEvents(i, 3); })) << i;
    for (int i = 1; i < kPatients; i += 2) EXPECT_TRUE(HasEvents(i, 2)) << i;
  }
}

}  // namespace
}  // namespace daybook::topics::old_deadlines_test
