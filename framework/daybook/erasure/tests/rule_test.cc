// What a service with personal data needs in order to start, and when its first sweep runs.
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "daybook/base/clock.h"
#include "daybook/erasure/internal/peers/note_store.h"
#include "daybook/erasure/internal/sweep/first_sweep.h"
#include "daybook/erasure/tests/patients.h"
#include "daybook/store/internal/register_file.h"

namespace daybook::erasure {
namespace {

using ::testing::HasSubstr;

using RuleTest = PatientsTest;

TEST_F(RuleTest, PersonalFieldsNeedTheSweep) {
  EXPECT_THAT(PatientApp().Start(settings()).status().ToString(), HasSubstr("app.With(daybook::erasure::Sweep())"));
  EXPECT_FALSE(std::filesystem::exists(settings().data_dir));
}

struct Ward {
  static constexpr std::string_view kCategory = "ward";
  using State = pb::PatientState;
  using Command = std::variant<pb::Discharge>;
  using Event = std::variant<pb::Discharged>;

  static void Evolve(State& /*state*/, const pb::Discharged& /*event*/) {}
  static Decision<Event> Decide(const State& /*state*/, const pb::Discharge& /*command*/, const Context& /*context*/) {
    return Emit(pb::Discharged());
  }
};

TEST_F(RuleTest, WithoutPersonalFieldsTheSweepDoesNothing) {
  App app({.name = "wards", .about = "Wards.", .version = "1"});
  app.Add<Ward>();
  options() = {};
  Start(std::move(app));
  EXPECT_EQ(Admin("GET", "/erasures").status, 404);
  EXPECT_FALSE(std::filesystem::exists(settings().data_dir + "/" + store::internal::kRegisterFile));
}

struct IgnoresTheRest {
  static constexpr std::string_view kName = "other.v1";

  static void On(const auto& /*any other event*/, ViewWriter& /*out*/) {}
};
struct NameCards : IgnoresTheRest {
  using IgnoresTheRest::On;
  static void On(const Recorded<pb::Admitted>& one, ViewWriter& out) { out.Put(one.stream.key(), one.event.name()); }
};
struct ErasedNameCards : NameCards {
  using NameCards::On;
  static void On(const Recorded<pb::Forgotten>& one, ViewWriter& out) { out.Delete(one.stream.key()); }
};
struct Departures : IgnoresTheRest {
  using IgnoresTheRest::On;
  static void On(const Recorded<pb::Discharged>& one, ViewWriter& out) { out.Put(one.stream.key(), "gone"); }
};
struct AuditTrail {
  static constexpr std::string_view kName = "other.v1";

  template <class Event>
  static void On(const Recorded<Event>& one, ViewWriter& out) {
    if (one.event.ByteSizeLong() > 0) out.Put(absl::StrCat(one.position.value()), one.event.SerializeAsString());
  }
};

template <class Model>
App PatientsWith() {
  App app = PatientApp();
  app.Project<Model, Patient>();
  return app;
}

TEST_F(RuleTest, AProjectionThatTakesPersonalFieldsMustHandleTheirErasure) {
  const auto is_refused = ::testing::AllOf(HasSubstr("other.v1 takes the personal fields of daybook_test.v1.Admitted"),
                                           HasSubstr("Recorded<Forgotten>"));
  EXPECT_THAT(TryStart(PatientsWith<NameCards>()).ToString(), is_refused);
  EXPECT_THAT(TryStart(PatientsWith<AuditTrail>()).ToString(), is_refused);
  EXPECT_EQ(TryStart(PatientsWith<ErasedNameCards>()), absl::OkStatus());
  EXPECT_EQ(TryStart(PatientsWith<Departures>()), absl::OkStatus());
}

class FirstSweepTest : public PatientsTest {
 protected:
  // Leaves data with an erasure, as a release that had no sweep by default would.
  void SetUp() override {
    options().interval = absl::InfiniteDuration();
    Start();
    ASSERT_TRUE(Admit("a", kName));
    Forget("a");
    options().interval = absl::Milliseconds(1);
    Start();
  }

  absl::Duration UntilNextSweep() const {
    return ToAbslTime(ParseTimestamp(Report().next_sweep_at()).value()) - ToAbslTime(Clock::System().Now());
  }
  void RestartWithWaitLeft(absl::Duration left) {
    const auto notes = internal::NewNotesInLogs({&engine().partition().store()});
    ASSERT_EQ(internal::WriteFirstSweepWait(*notes, left), absl::OkStatus());
    Start();
  }
};

TEST_F(FirstSweepTest, WaitsForADayAcrossRestarts) {
  EXPECT_GT(UntilNextSweep(), absl::Hours(23));
  RestartWithWaitLeft(absl::Hours(2));
  Start();
  EXPECT_GT(UntilNextSweep(), absl::Hours(1));
  EXPECT_LE(UntilNextSweep(), absl::Hours(2));
  RestartWithWaitLeft(absl::Hours(1000));  // the clock was ahead
  EXPECT_LE(UntilNextSweep(), absl::Hours(24));
  EXPECT_THAT(Traces(), ::testing::Not(::testing::IsEmpty()));

  RestartWithWaitLeft(absl::ZeroDuration());
  EXPECT_TRUE(testing::Eventually([&] { return Report().pending() == 0; }));
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
}

TEST_F(FirstSweepTest, AnOperatorsSweepEndsTheWait) {
  EXPECT_EQ(SweepNow().pending(), 0U);
  Start();
  EXPECT_LT(UntilNextSweep(), absl::Minutes(1));
}

}  // namespace
}  // namespace daybook::erasure
