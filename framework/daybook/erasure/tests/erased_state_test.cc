// Earlier states of an erased aggregate.
#include <string>

#include "daybook/erasure/tests/patients.h"

namespace daybook::erasure {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Its state has the fields `id` and `version`, and keeps the name after an erasure if `kKeepsName` is set.
template <bool kKeepsName>
struct VersionedPatient : Patient {
  using State = pb::PatientRow;

  template <class C>
  static Decision<Event> Decide(const State& /*state*/, const C& command, const Context& context) {
    return Patient::Decide(Patient::State(), command, context);
  }
  static void Evolve(State& state, const pb::Admitted& event) { state.set_name(event.name()); }
  static void Evolve(State& state, const pb::Forgotten& /*event*/) {
    if (!kKeepsName) state.clear_name();
  }
  static void Evolve(State& /*state*/, const pb::Discharged& /*event*/) {}
};

class ErasedStateTest : public PatientsTest {
 protected:
  template <class A>
  void AdmitAndForget(Revision snapshot) {
    const auto is_due = [snapshot](const runtime::SnapshotFacts& facts) { return facts.revision == snapshot; };
    App app({.name = "patients", .about = "Patients.", .version = "1"});
    app.Add<A>({.snapshots = runtime::SnapshotPolicy::When(is_due)}).template StateAt<A>("/patients/{id}/state");
    app.Command<A, pb::Admit>(http::Method::kPut, "/patients/{id}");
    app.Command<A, pb::Forget>(http::Method::kDelete, "/patients/{id}");
    Start(std::move(app));
    ASSERT_TRUE(Admit("a", kName));
    const http::testing::Reply admitted = Api("GET", "/patients/a/state");
    ASSERT_THAT(admitted.body, HasSubstr(kName));
    admitted_at_ = admitted.Header("Recorded-Time");
    Forget("a");
    ASSERT_TRUE(testing::Eventually([&] { return engine().partition().stats().snapshots_written == 1; }));
  }
  void ExpectNoName() {
    EXPECT_EQ(Api("GET", "/patients/a/state?revision=1").body, R"({"id":"a","name":"","version":1})");
    EXPECT_EQ(Api("GET", "/patients/a/state?at=" + admitted_at_).body, R"({"id":"a","name":"","version":1})");
    EXPECT_EQ(Api("GET", "/patients/a/state").body, R"({"id":"a","name":"","version":2})");
    EXPECT_THAT(Admin("GET", "/state?stream=patient/a&at=1").body, AllOf(HasSubstr("version"), Not(HasSubstr(kName))));
  }

 private:
  std::string admitted_at_;
};

TEST_F(ErasedStateTest, ASnapshotFromBeforeTheErasureShowsNothingBeforeOrAfterTheSweep) {
  ASSERT_NO_FATAL_FAILURE(AdmitAndForget<VersionedPatient<false>>(Revision(1)));
  ExpectNoName();
  EXPECT_EQ(SweepNow().pending(), 0U);
  ExpectNoName();
}

TEST_F(ErasedStateTest, ASnapshotOfAFaultyEvolveShowsNothing) {
  ASSERT_NO_FATAL_FAILURE(AdmitAndForget<VersionedPatient<true>>(Revision(2)));
  ExpectNoName();
}

}  // namespace
}  // namespace daybook::erasure
