#include <fstream>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/match.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/erasure/internal/stream_search.h"
#include "daybook/erasure/tests/patients.h"
#include "daybook/host/internal/verify.h"
#include "daybook/process/saga.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::erasure {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

using SweepTest = PatientsTest;

TEST_F(SweepTest, RemovesOnlyTheEarlierValuesOfTheErasedStream) {
  settings().partitions = 3;
  Start();
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_TRUE(Admit("b", "Bea"));
  Forget("a");
  ASSERT_TRUE(Admit("a", "Later"));
  const std::string other = History("b");
  const std::string hidden = History("a");
  EXPECT_EQ(Report().erasures(0).state(), "pending");
  EXPECT_THAT(Admin("GET", "/metrics").body, HasSubstr("\nerasures_pending 1\n"));
  ASSERT_THAT(Traces(), Not(IsEmpty()));

  const v1::ErasureReport report = SweepNow();
  EXPECT_THAT(Traces(), IsEmpty());
  EXPECT_EQ(report.pending(), 0U);
  EXPECT_EQ(report.erasures(0).state(), "swept");
  EXPECT_THAT(History("a"), ::testing::AllOf(Not(HasSubstr(kName)), HasSubstr("east"), HasSubstr("Later")));
  EXPECT_EQ(History("a"), hidden);
  EXPECT_EQ(History("b"), other);
  Start();
  EXPECT_EQ(Report().erasures(0).swept_at(), report.erasures(0).swept_at());
  EXPECT_FALSE(Admit("a", "Later"));
  EXPECT_TRUE(Admit("a", kName));  // its tag is gone
  Stop();
  EXPECT_THAT(app::Verify(PatientApp(), settings().data_dir).value().findings, IsEmpty());
}

TEST_F(SweepTest, ANewBuildTakesNoTagOfAnErasedStreamForADifference) {
  const auto expect_no_difference = [&] {
    Stop();
    std::ofstream(settings().data_dir + "/folds") << "sampled another\n";
    Start();
    std::string record;
    ASSERT_TRUE(testing::Eventually([&] {
      std::getline(std::ifstream(settings().data_dir + "/folds"), record, '\0');
      return record.contains("sampled ") && !record.contains("sampled another") && !record.contains("sampled \n");
    }));
    EXPECT_THAT(record, Not(HasSubstr("corrected")));
  };
  Start();
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  expect_no_difference();
  SweepNow();
  expect_no_difference();
  EXPECT_THAT(Traces(), IsEmpty());
}

// The variables stand for the code of a release.
struct ReleasedPatient : Patient {
  static inline std::string ward_prefix;
  static inline bool keeps_name = false;

  using Patient::Evolve;
  static void Evolve(State& state, const pb::Admitted& event) {
    state.set_name(event.name());
    state.set_ward(ward_prefix + event.ward());
  }
  static void Evolve(State& state, const pb::Forgotten& /*event*/) {
    if (!keeps_name) state.clear_name();
  }
};

class ErasedSnapshotTest : public PatientsTest {
 protected:
  void SetUp() override {
    ReleasedPatient::ward_prefix = "";
    ReleasedPatient::keeps_name = false;
  }
  // Takes a snapshot only at `revision`.
  static App NewApp(Revision revision) {
    const auto is_due = [revision](const runtime::SnapshotFacts& facts) { return facts.revision == revision; };
    App app({.name = "patients", .about = "Patients.", .version = "1"});
    app.Add<ReleasedPatient>({.snapshots = runtime::SnapshotPolicy::When(is_due)});
    app.Command<ReleasedPatient, pb::Admit>(http::Method::kPut, "/patients/{id}");
    app.Command<ReleasedPatient, pb::Forget>(http::Method::kDelete, "/patients/{id}");
    return app;
  }
  // The erasure gets revision 2.
  void AdmitAndForget(Revision snapshot) {
    Start(NewApp(snapshot));
    ASSERT_TRUE(Admit("a", kName));
    Forget("a");
    ASSERT_TRUE(testing::Eventually([&] { return engine().partition().stats().snapshots_written == 1; }));
    Stop();
  }
  // Returns whether its check has found a difference.
  bool StartNewBuild() {
    Stop();
    std::ofstream(settings().data_dir + "/folds") << "sampled another\n";
    Start(NewApp(Revision()));
    app::internal::FoldRecord record;
    EXPECT_TRUE(testing::Eventually([&] {
      record = app::internal::FoldRecord::Read(settings().data_dir);
      return !record.sampled_by.empty() && record.sampled_by != "another";
    }));
    return !record.corrected_by.empty();
  }
  pb::PatientState State() { return engine().executor<ReleasedPatient>().Load("a").value().state; }
};

TEST_F(ErasedSnapshotTest, ACorrectedErasureReplacesTheSnapshot) {
  ReleasedPatient::keeps_name = true;
  ASSERT_NO_FATAL_FAILURE(AdmitAndForget(Revision(2)));
  EXPECT_FALSE(StartNewBuild());  // a blocked erasure does not count as a difference
  Stop();
  ReleasedPatient::keeps_name = false;
  EXPECT_TRUE(StartNewBuild());
  EXPECT_EQ(State().name(), "");
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(ErasedSnapshotTest, AnotherEvolveIsFoundAfterTheSweep) {
  Start(NewApp(Revision(3)));
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_EQ(SweepNow().pending(), 0U);
  ASSERT_TRUE(Admit("a", "Another Name"));
  ASSERT_TRUE(testing::Eventually([&] { return engine().partition().stats().snapshots_written == 1; }));
  EXPECT_FALSE(StartNewBuild());
  Stop();
  ReleasedPatient::ward_prefix = "south-";
  EXPECT_TRUE(StartNewBuild());
  EXPECT_EQ(State().ward(), "south-east");
}

TEST_F(ErasedSnapshotTest, AnotherEvolveIsFoundInASnapshotFromBeforeTheErasure) {
  ASSERT_NO_FATAL_FAILURE(AdmitAndForget(Revision(1)));
  ReleasedPatient::ward_prefix = "south-";
  EXPECT_TRUE(StartNewBuild());
  EXPECT_EQ(State().ward(), "south-east");
}

TEST_F(SweepTest, RemovesASurplusTagThatHasArrivedAfterTheCheck) {
  Start();
  ASSERT_TRUE(Admit("a", kName));
  const Position admitted = engine().store().FindTag(absl::StrCat("name:", kName)).value();
  // A leader of another release would store it.
  ASSERT_TRUE(engine().store().AddTags({{absl::StrCat("surname:", kName), admitted}}).ok());
  Forget("a");
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(SweepTest, WaitsForTheSecondTableOfARebuild) {
  Start();
  ASSERT_TRUE(Admit("a", kName));
  auto& rebuilds = projection::internal::Rebuilds::Of(engine().models());
  {
    const projection::ReadModel keeps_the_old_table = engine().models().Model("patients.v1")->Snapshot();
    std::shared_ptr<void> as_a_sweep = rebuilds.Hold();
    EXPECT_EQ(Admin("PUT", "/models/patients.v1/rebuild?wrong").status, 200);
    EXPECT_EQ(Api("GET", "/patients/a").status, 503);
    as_a_sweep.reset();
    EXPECT_TRUE(testing::Eventually([&] { return Api("GET", "/patients/a").status == 200; }));
    Forget("a");
    EXPECT_EQ(Admin("POST", "/erasures/sweep").status, 200);
    EXPECT_TRUE(
        testing::Eventually([&] { return absl::StrContains(Admin("GET", "/erasures").body, "being rebuilt"); }));
  }
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(SweepTest, RewritesNothingWhileItIsTurnedOff) {
  options().interval = absl::InfiniteDuration();
  Start();
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_THAT(Admin("POST", "/erasures/sweep").body, HasSubstr("--erasure_sweep"));
  EXPECT_EQ(Report().erasures(0).copies(0).until(), "indefinitely");
  EXPECT_THAT(Traces(), Not(IsEmpty()));
}

TEST_F(SweepTest, AServiceInMemoryHidesErasedValuesToo) {
  settings().data_dir = "";
  Start();
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_THAT(History("a"), ::testing::AllOf(HasSubstr("east"), Not(HasSubstr(kName))));
}

TEST(StreamSearchTest, HidesErasedValuesWithoutFollowingTheLog) {
  const std::unique_ptr<app::Engine> engine = PatientApp().Open({}).value();
  const auto search = internal::NewStreamSearch(app::internal::EngineCore::Of(*engine).aggregates(), engine->store());
  const auto log = search->Filter(engine->store());
  const auto admit = [&](const std::string& name) {
    pb::Admit command;
    command.set_name(name);
    ASSERT_TRUE(engine->executor<Patient>().ExecuteAndWait("a", command, {}).ok());
  };
  admit(kName);
  ASSERT_TRUE(engine->executor<Patient>().ExecuteAndWait("a", pb::Forget(), {}).ok());
  admit("Later");
  std::string data;
  for (const auto events = log->ReadAll(Position(1)); events->Next().value();) data += events->event().data;
  EXPECT_THAT(data, ::testing::AllOf(HasSubstr("Later"), Not(HasSubstr(kName))));
}

TEST_F(SweepTest, TheReportCanBeFilteredAndLimited) {
  Start();
  for (const std::string id : {"a", "b"}) Forget(id);
  SweepNow();
  Forget("c");
  const v1::ErasureReport two = Report("?limit=2");
  ASSERT_EQ(two.erasures_size(), 2);
  EXPECT_EQ(two.erasures(0).stream() + two.erasures(1).stream(), "patient/cpatient/b");
  EXPECT_TRUE(two.has_more());
  EXPECT_FALSE(Report("?limit=3").has_more());
  EXPECT_EQ(Report("?stream=patient/a").erasures(0).stream(), "patient/a");
  EXPECT_EQ(Admin("GET", "/erasures?stream=a").status, 400);
  EXPECT_EQ(Admin("GET", "/erasures?stream=patinet/a").status, 400);
  EXPECT_EQ(Admin("GET", "/erasures?limit=0").status, 400);
}

struct CarelessPatient : Patient {
  using Patient::Evolve;
  static void Evolve(State& /*state*/, const pb::Forgotten& /*event*/) {}
};

TEST_F(SweepTest, AnErasureThatWouldChangeTheStateIsBlockedUntilTheDomainIsCorrected) {
  Start(PatientApp<CarelessPatient>());
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  Forget("b");
  const v1::ErasureReport report = SweepNow();
  EXPECT_EQ(report.erasures(0).state(), "blocked");
  EXPECT_THAT(report.erasures(0).reason(), HasSubstr("name in daybook_test.v1.PatientState"));
  EXPECT_EQ(report.erasures(1).state(), "swept");
  EXPECT_THAT(Admin("GET", "/metrics").body, HasSubstr("\nerasures_blocked 1\n"));
  EXPECT_THAT(Traces(), Not(IsEmpty()));
  EXPECT_THAT(History("a") + Admin("GET", "/console/state?stream=patient/a").body, Not(HasSubstr(kName)));
  Start();
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());  // also in the snapshot that the faulty Evolve made
}

TEST_F(SweepTest, GoesRedIfTheStateIsNotChecked) {
  const testing::SeededBug bug("sweep_ignores_state");
  Start(PatientApp<CarelessPatient>());
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_EQ(SweepNow().erasures(0).state(), "swept");
}

struct FailingPatients : Patients {
  using Patients::On;
  static void On(const Recorded<pb::Forgotten>& /*recorded*/, ViewWriter& out) { out.Fail("not now"); }
};

TEST_F(SweepTest, AnErasureWaitsWhileAReadModelHasParkedIt) {
  Start(PatientApp<Patient, FailingPatients>());
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  const v1::ErasureReport report = SweepNow();
  EXPECT_EQ(report.erasures(0).state(), "waiting");
  EXPECT_THAT(report.erasures(0).reason(), HasSubstr("patients.v1"));
  Start();
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());
}

struct NeverDischarged : Patients {
  using Patients::On;
  static void On(const Recorded<pb::Discharged>& /*recorded*/, ViewWriter& out) { out.Fail("not now"); }
};

TEST_F(SweepTest, ADropStillAppliesAnErasureThatWaitsBehindTheFailedEvent) {
  Start(PatientApp<Patient, NeverDischarged>());
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_EQ(Api("DELETE", "/patients/a/stay").status / 100, 2);
  Forget("a");
  EXPECT_THAT(Admin("POST", "/models/patients.v1/parked:drop?all").body, HasSubstr(R"("applied":1)"));
  EXPECT_EQ(SweepNow().pending(), 0U);
  EXPECT_THAT(Traces(), IsEmpty());
}

struct PublicPatient : Patient {
  using PublicEvent = std::variant<pb::PatientChanged>;
  template <class E>
  static std::optional<PublicEvent> PublicEventOf(const State& after, const E& /*event*/) {
    pb::PatientChanged changed;
    changed.set_name(after.name());
    return changed;
  }
};

TEST_F(SweepTest, SubscribersDoNotGetErasedValuesFromCachedStates) {
  App app = PatientApp<PublicPatient>();
  app.With(subscriptions::Serve());
  Start(std::move(app));
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_THAT(Api("GET", "/events").body, HasSubstr(kName));
  Forget("a");
  EXPECT_THAT(Api("GET", "/events").body, ::testing::AllOf(HasSubstr("PatientChanged"), Not(HasSubstr(kName))));
}

// An earlier release, which stores a name in the event Old.
template <class Old>
struct EarlierPatient {
  static constexpr std::string_view kCategory = Patient::kCategory;
  using State = Patient::State;
  using Command = std::variant<pb::Admit>;
  using Event = std::variant<Old>;

  static void Evolve(State& /*state*/, const Old& /*event*/) {}
  static Decision<Event> Decide(const State& /*state*/, const pb::Admit& command, const Context& /*context*/) {
    Old event;
    if constexpr (requires { event.next_of_kin(); }) {
      event.set_next_of_kin(command.name());
    } else {
      event.set_name(command.name());
    }
    return Emit(event);
  }
};

template <class Old>
App EarlierApp() {
  App app({.name = "patients", .about = "Patients.", .version = "0"});
  app.Add<EarlierPatient<Old>>();
  app.Command<EarlierPatient<Old>, pb::Admit>(http::Method::kPut, "/patients/{id}");
  return app;
}

template <class Old>
pb::Admitted AdmittedOf(const Old& old) {
  pb::Admitted admitted;
  admitted.set_name(old.name());
  admitted.set_ward("west");
  return admitted;
}

class OldEventsTest : public PatientsTest {
 protected:
  v1::ErasureReport::Erasure SweepAfterUpgrade(App earlier, codec::Upcasters upcasters) {
    Start(std::move(earlier));
    EXPECT_TRUE(Admit("a", kName));
    Start(PatientApp(std::move(upcasters)));
    Forget("a");
    EXPECT_THAT(Traces(), Not(IsEmpty()));
    return SweepNow().erasures(0);
  }
};

TEST_F(OldEventsTest, AnUpcastEventLosesTheFieldsThatItsUpcasterDrops) {
  SweepAfterUpgrade(EarlierApp<pb::CheckedIn>(),
                    codec::Upcasters().Add<pb::CheckedIn, pb::Admitted>(AdmittedOf<pb::CheckedIn>));
  EXPECT_THAT(Traces(), IsEmpty());
  EXPECT_THAT(History("a"), HasSubstr("west"));
}

TEST_F(OldEventsTest, ADroppedEventIsEmptied) {
  SweepAfterUpgrade(EarlierApp<pb::Viewed>(), codec::Upcasters().Drop<pb::Viewed>());
  EXPECT_THAT(Traces(), IsEmpty());
}

template <class Old>
codec::Upcasters SplitVisit() {
  return codec::Upcasters().Split<Old>([](const Old& old) { return Emit(AdmittedOf(old), pb::Discharged()); });
}

TEST_F(OldEventsTest, ASplitEventIsErasedByItsOwnMarks) {
  SweepAfterUpgrade(EarlierApp<pb::Visited>(), SplitVisit<pb::Visited>());
  EXPECT_THAT(Traces(), IsEmpty());
  EXPECT_THAT(History("a"), ::testing::AllOf(HasSubstr("west"), HasSubstr("Discharged")));
}

TEST_F(OldEventsTest, ASplitEventWithoutMarksBlocksTheErasure) {
  const auto erasure = SweepAfterUpgrade(EarlierApp<pb::VisitedUnmarked>(), SplitVisit<pb::VisitedUnmarked>());
  EXPECT_EQ(erasure.state(), "blocked");
  EXPECT_THAT(History("a"), ::testing::AllOf(HasSubstr("Discharged"), Not(HasSubstr(kName))));
  EXPECT_THAT(erasure.reason(), HasSubstr("Mark the personal fields of daybook_test.v1.VisitedUnmarked"));
}

class PublisherFilterTest : public OldEventsTest {
 protected:
  // Returns the data that a new publisher sends if its topic ends before `from`.
  absl::StatusOr<std::string> PublishedFrom(Position from) {
    const auto filter =
        internal::NewPublisherFilter(engine(), app::internal::EngineCore::Of(engine()).aggregates(), PartitionId());
    DAYBOOK_RETURN_IF_ERROR(filter->Resume());
    std::string data;
    for (const auto events = engine().partition().store().ReadAll(from); events->Next().value();) {
      store::EventView event = events->event();
      DAYBOOK_RETURN_IF_ERROR(filter->Apply(event));
      data += event.data;
    }
    return data;
  }
};

TEST_F(PublisherFilterTest, AStreamIsPublishedAsItWasBegunAlsoAfterARestart) {
  Start();
  ASSERT_TRUE(Admit("a", "First"));
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  ASSERT_TRUE(Admit("a", "Later"));
  EXPECT_THAT(PublishedFrom(Position(2)).value(), HasSubstr(kName));
  const auto is_filtered = ::testing::AllOf(Not(HasSubstr("First")), Not(HasSubstr(kName)), HasSubstr("Later"));
  EXPECT_THAT(PublishedFrom(Position(1)).value(), is_filtered);
  Start();
  EXPECT_THAT(PublishedFrom(Position(2)).value(), is_filtered);
}

TEST_F(PublisherFilterTest, AnEventThatCannotBeRewrittenIsNotPublishedEmpty) {
  SweepAfterUpgrade(EarlierApp<pb::VisitedUnmarked>(), SplitVisit<pb::VisitedUnmarked>());
  EXPECT_THAT(PublishedFrom(Position(1)).status().ToString(), HasSubstr("Mark the personal fields"));
}

// Keeps the patient's name, and sends it to the post office.
struct Mailing {
  static constexpr std::string_view kCategory = "mailing";
  using State = pb::Letter;
  using Input = std::variant<pb::Admitted, pb::Forgotten, pb::Discharged>;

  static Route RouteOf(const Recorded<pb::Admitted>& recorded) { return Route::Start(recorded.stream.key()); }
  static Route RouteOf(const Recorded<pb::Forgotten>& recorded) { return Route::Continue(recorded.stream.key()); }
  static Route RouteOf(const Recorded<pb::Discharged>& recorded) { return Route::Stop(recorded.stream.key()); }

  static void React(State& state, const Recorded<pb::Admitted>& recorded, Reaction& out) {
    state.set_name(recorded.event.name());
    out.Call("post", state, "letter");
  }
  static void React(State& state, const Recorded<pb::Forgotten>& /*recorded*/, Reaction& /*out*/) { state.Clear(); }
  static void React(State& /*state*/, const auto& /*other*/, Reaction& /*out*/) {}
};

// An earlier release, which does not listen to the erasing event.
struct DeafMailing : Mailing {
  using Input = std::variant<pb::Admitted, pb::Discharged>;
};

class PostOffice final : public app::Extension {
 public:
  absl::Status Start(app::Engine& engine, app::Host& /*host*/) override {
    engine.processes().AnswerCalls<pb::Letter, pb::Discharge>(
        "post", {}, [](const auto& /*call*/, const pb::Letter& letter, process::AnswerOf<pb::Discharge> done) {
          EXPECT_EQ(letter.name(), kName);
          done(pb::Discharge());
        });
    return absl::OkStatus();
  }
};

template <class P>
App MailingApp(std::unique_ptr<PostOffice> post = std::make_unique<PostOffice>()) {
  App app = PatientApp();
  app.Process<P, process::From::kBeginning, Patient>();
  if (post != nullptr) app.With(std::move(post));
  return app;
}

class ProcessErasureTest : public PatientsTest {
 protected:
  void AwaitEnd(const std::string& instance) const {
    const auto has_ended = [&] { return absl::StrContains(Admin("GET", "/state?stream=" + instance).body, "_ENDED"); };
    ASSERT_TRUE(testing::Eventually(has_ended));
  }
};

TEST_F(ProcessErasureTest, APendingCallWithAnErasedValueFailsInsteadOfBeingMade) {
  Start(MailingApp<Mailing>(nullptr));
  ASSERT_TRUE(Admit("a", "Erased Person"));  // whom the post office must not see
  Forget("a");
  Start(MailingApp<Mailing>());
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Admin("GET", "/console/events?stream=mailing/a").body, HasSubstr("DATA_ERASED"));
  EXPECT_THAT(Traces("Erased Person"), IsEmpty());
}

struct StubbornMailing : DeafMailing {
  using Mailing::React;
  static void React(State& state, const CallAnswered& /*answered*/, Reaction& out) {
    out.Call("post", state, "letter");
  }
};

TEST_F(ProcessErasureTest, AnInstanceThatMissesTheErasingEventCannotSendTheValueAgain) {
  Start(MailingApp<StubbornMailing>(nullptr));
  ASSERT_TRUE(Admit("a", "Erased Person"));
  Forget("a");
  Start(MailingApp<StubbornMailing>());
  EXPECT_TRUE(testing::Eventually([&] { return engine().store().Head({"mailing", "a"})->revision > Revision(5); }));
}

struct SharedMailing : Mailing {
  static Route RouteOf(const auto& /*recorded*/) { return Route::StartOrContinue("all"); }
};

TEST_F(ProcessErasureTest, AnotherPersonsCallIsMadeAndItsPayloadIsRemovedOnlyAfterItsResponse) {
  Start(MailingApp<SharedMailing>(nullptr));
  ASSERT_TRUE(Admit("a", std::string(kName, 3)));
  ASSERT_TRUE(Admit("b", kName));
  Forget("a");
  EXPECT_THAT(SweepNow().erasures(0).reason(), HasSubstr("waiting for the response to daybook_test.v1.Letter"));
  Start(MailingApp<SharedMailing>());
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Admin("GET", "/console/events?stream=mailing/all").body, Not(HasSubstr("DATA_ERASED")));
}

TEST_F(ProcessErasureTest, AnInstanceThatHasEndedLosesItsLastState) {
  settings().partitions = 3;
  Start(MailingApp<Mailing>());
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_EQ(Api("DELETE", "/patients/a/stay").status / 100, 2);
  Forget("a");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
  EXPECT_THAT(Admin("GET", "/metrics").body, ::testing::ContainsRegex("\nprocess_events_not_taken[^ ]* 0\n"));
}

TEST_F(ProcessErasureTest, AnInstanceThatDoesNotRouteTheErasingEventBlocksTheErasureUntilItEnds) {
  Start(MailingApp<DeafMailing>());
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_THAT(SweepNow().erasures(0).reason(), HasSubstr("mailing/a has personal data in its state"));
  EXPECT_THAT(Admin("GET", "/state?stream=mailing/a").body, Not(HasSubstr(kName)));
  Start(MailingApp<Mailing>());
  EXPECT_THAT(SweepNow().erasures(0).reason(), HasSubstr("mailing/a has personal data in its state"));
  ASSERT_EQ(Api("DELETE", "/patients/a/stay").status / 100, 2);
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
}

struct RenamedMailing : Mailing {
  static Route RouteOf(const auto& /*recorded*/) { return Route::Continue("another"); }
};

TEST_F(ProcessErasureTest, AnInstanceIsErasedAlthoughItsRouteHasChanged) {
  settings().partitions = 3;
  Start(MailingApp<Mailing>());
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_EQ(Api("DELETE", "/patients/a/stay").status / 100, 2);
  AwaitEnd("mailing/a");
  Start(MailingApp<RenamedMailing>());
  Forget("a");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
}

struct Welcome {
  static constexpr std::string_view kCategory = "welcome";
  using Data = pb::Letter;
  using StartsOn = std::variant<pb::Admitted>;
  using CancelsOn = void;

  static Data Start(const Recorded<pb::Admitted>& admitted) {
    Data letter;
    letter.set_name(admitted.event.name());
    return letter;
  }
  static std::vector<process::SagaStep> Steps(const Data& letter) {
    return {{.name = "post", .action = process::SagaStep::Call("post", letter)}};
  }
};

// How a saga had to be erased in release 0.3.0.
struct ErasableWelcome : process::Saga<Welcome> {
  using Input = std::variant<pb::Admitted, pb::Forgotten>;
  using Saga::React;
  using Saga::RouteOf;

  static Route RouteOf(const Recorded<pb::Forgotten>& forgotten) {
    return Route::Continue(std::string(forgotten.stream.key()) + "/1");
  }
  static void React(State& state, const Recorded<pb::Forgotten>& /*forgotten*/, Reaction& out) {
    state.Clear();
    out.End();
  }
};

TEST_F(ProcessErasureTest, ASagaIsErasedWithItsStream) {
  Start(MailingApp<process::Saga<Welcome>>());
  ASSERT_TRUE(Admit("a", kName));
  const auto state = [&] { return Admin("GET", "/state?stream=welcome/a/1").body; };
  AwaitEnd("welcome/a/1");
  ASSERT_THAT(state(), HasSubstr(kName));
  Forget("a");
  EXPECT_THAT(state(), Not(HasSubstr(kName)));
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
}

struct Farewell : Welcome {
  using StartsOn = std::variant<pb::Discharged>;
  static Data Start(const Recorded<pb::Discharged>& /*discharged*/) { return {}; }
  static std::vector<process::SagaStep> Steps(const Data& /*letter*/) { return {}; }
};

TEST_F(ProcessErasureTest, ASagaIsErasedAlthoughItNoLongerStartsOnTheEvent) {
  Start(MailingApp<process::Saga<Welcome>>());
  ASSERT_TRUE(Admit("a", kName));
  AwaitEnd("welcome/a/1");
  Start(MailingApp<process::Saga<Farewell>>());
  Forget("a");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(ProcessErasureTest, ARemovedManagerIsReportedUntilItReturnsTurnedOff) {
  Start(MailingApp<Mailing>());
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_EQ(Api("DELETE", "/patients/a/stay").status / 100, 2);
  AwaitEnd("mailing/a");
  settings().accept_schema_changes = {"mailing"};
  Start(MailingApp<process::Saga<Farewell>>());
  settings().accept_schema_changes.clear();
  Forget("a");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Report().DebugString(), HasSubstr("process manager mailing, which was removed"));
  App app = MailingApp<process::Saga<Farewell>>();
  Start(std::move(app.ProcessIf<Mailing, Patient>([] { return std::optional<process::From>(); })));
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Report().DebugString(), Not(HasSubstr("which was removed")));
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(ProcessErasureTest, ASagaThatRoutesTheErasingEventItselfIsStillErased) {
  Start(MailingApp<ErasableWelcome>(nullptr));
  ASSERT_TRUE(Admit("a", kName));
  Forget("a");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(PatientsTest, ASweepRemovesANameFromSortAndSearchIndexes) {
  App app = PatientApp();
  app.List<Patients, pb::PatientRow>("/patients").SortedBy("name").SearchedBy("name");
  Start(std::move(app));
  const std::string folded = "zq7wxk2lmp9v";
  ASSERT_TRUE(Admit("7", kName));
  EXPECT_THAT(Api("GET", "/patients?q=" + folded).body, ::testing::HasSubstr(kName));
  EXPECT_FALSE(Traces(folded).empty());
  Forget("7");
  for (const char* const target : {"/patients?q=zq", "/patients?sort=-name&name.gte=z"}) {
    EXPECT_THAT(Api("GET", target).body, ::testing::HasSubstr(R"("items":[])"));
  }
  SweepNow();
  Stop();
  EXPECT_THAT(Traces(folded), ::testing::IsEmpty());
}

TEST_F(PatientsTest, ASweepRemovesANameFromTheCopiesInSortEntries) {
  App app = PatientApp();
  app.List<Patients, pb::PatientRow>("/patients").SortedBy("id");
  Start(std::move(app));
  ASSERT_TRUE(Admit("7", kName));
  EXPECT_THAT(Api("GET", "/patients?sort=id").body, HasSubstr(kName));
  Forget("7");
  EXPECT_THAT(Api("GET", "/patients?sort=id").body, Not(HasSubstr(kName)));
  SweepNow();
  Stop();
  EXPECT_THAT(Traces(), IsEmpty());
}

}  // namespace
}  // namespace daybook::erasure
