#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "daybook/app/internal/host_access.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/models_command.h"
#include "daybook/topics/tests/partial_cluster.h"

namespace daybook::topics {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// Gives the instance c a copy outside its data directory, as --publish_events does.
class ExportOfC final : public app::Extension {
 public:
  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (engine.directory().path.ends_with("/c"))
      app::internal::HostAccess(host).copies().push_back(
          {"the export of c", [] { return std::optional(absl::InfiniteDuration()); }});
    return absl::OkStatus();
  }
};

class PartialErasureTest : public PartialClusterTest {
 protected:
  App NewApp() const override {
    App app = BadgeApp();
    app.With(std::make_unique<ExportOfC>());
    return app;
  }

  void AwaitReport(const std::string& name, const std::string& text) const {
    std::string body;
    EXPECT_TRUE(testing::Eventually([&] { return absl::StrContains(body = Admin(name, "/erasures").body, text); }))
        << body;
  }

  // Sweeps everything, and restarts without the replicas of half the partitions. The journal has the original events.
  void SweepAndRebuild(absl::Duration sweep, const std::string& also_lost = "/nothing") {
    ForgetAll();
    SweepAll("a");
    StopAll();
    for (const std::string name : {"a", "b", "c"}) {
      for (const char* const folder : {"/events/0-of-4", "/events/1-of-4", also_lost.c_str()})
        std::filesystem::remove_all(PathOf(name + folder));
      Start(name, 2, sweep);
    }
    AwaitPlacement();
  }
};

TEST_F(PartialErasureTest, OneSweepRemovesTwoErasuresOfEachStreamFromAllInstances) {
  ForgetAll();
  AdmitAll();
  ForgetAll();
  for (int i = 0; i < kPatients; ++i) {
    for (const char* const route : {"/history", "/state?revision=1"}) {
      EXPECT_THAT(Api("a", "GET", absl::StrCat("/patients/", i, route)),
                  AllOf(HasSubstr("east"), Not(HasSubstr(erasure::kName))));
    }
  }
  ASSERT_THAT(Traces(), Not(IsEmpty()));
  SweepAll("b");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
  EXPECT_EQ(Report("c").erasures_size(), 2 * kPatients);
  Start("c", 2, absl::InfiniteDuration());
  EXPECT_THAT(Admin("c", "/metrics").body, HasSubstr("\nerasures_pending 0\n"));
}

TEST_F(PartialErasureTest, AnInstanceThatDoesNotSweepKeepsBothErasuresOfAStreamOpen) {
  Start("c", 2, absl::InfiniteDuration());
  AwaitPlacement();
  for (int round = 1; round <= 2; ++round) {
    AdmitAll();
    ForgetAll();
    EXPECT_TRUE(testing::Eventually([&] { return !Sweep("a").ends_with("OK") && Traces("a").empty(); }));
    EXPECT_EQ(Report("a").pending(), round * kPatients);
  }

  Stop("b");  // so the unswept replicas are copied
  AwaitPlacement();
  Start("b");
  Start("c");
  AwaitPlacement();
  SweepAll("a");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

TEST_F(PartialErasureTest, AnAbsentInstanceIsNamedAfterARestartUntilItIsForgotten) {
  ForgetAll();
  EXPECT_THAT(Report("a").absent_instances(), IsEmpty());
  StopAll();
  Start("a");
  Start("b");
  AwaitPlacement();
  EXPECT_THAT(Sweep("a"), AllOf(HasSubstr(PathOf("c")), HasSubstr("Pending: 8."), Not(EndsWith("OK"))));
  EXPECT_THAT(Tool(tool::ErasuresCommand(), {AddressOf("a"), "--forget=" + AddressOf("b")}),
              HasSubstr("No stopped instance"));
  std::filesystem::remove_all(PathOf("c"));
  ForgetAbsentInstance();
  SweepAll("b");
  EXPECT_THAT(Traces(), IsEmpty());
}

TEST_F(PartialErasureTest, AnInstanceThatStoppedBeforeCopiesWereTurnedOnIsAbsent) {
  StopAll();
  for (const std::string name : {"a", "b", "c"}) std::filesystem::remove_all(PathOf(name));
  for (const char* const name : {"a", "b", "c"}) Start(name, 0);
  ASSERT_TRUE(testing::Eventually([&] {
    return std::filesystem::exists(PathOf("a/instances")) && !store::FilesWith(PathOf("c"), PathOf("a")).empty();
  }));
  Stop("c");
  for (const char* const name : {"a", "b"}) Start(name);
  AwaitPlacement();
  ForgetAll();
  EXPECT_THAT(Sweep("a"), AllOf(HasSubstr(PathOf("c")), Not(EndsWith("OK"))));
}

TEST_F(PartialErasureTest, TheReportNamesTheCopiesThatOnlyOtherInstancesKnow) {
  ForgetAll();
  for (const char* const name : {"a", "b"}) AwaitReport(name, "the export of c");
}

TEST_F(PartialErasureTest, LeftoversOfAMoveKeepErasuresOpenBeforeAndAfterTheSweep) {
  ForgetAll();
  // The instance never deletes these, so they stand for a replica that it cannot delete.
  for (const std::string& leftover : {PathOf("c/events/1-of-4.old"), PathOf("c/expired-replica-1")}) {
    std::filesystem::create_directory(leftover);
    EXPECT_TRUE(testing::Eventually([&] { return absl::StrContains(Sweep("a"), leftover); }));
    EXPECT_EQ(Report("a").pending(), kPatients);
    std::filesystem::remove(leftover);
    SweepAll("a");
  }
}

TEST_F(PartialErasureTest, AReplicaThatIsRebuiltFromTheJournalIsHiddenAndSweptAgain) {
  SweepAndRebuild(absl::InfiniteDuration());
  ASSERT_THAT(Traces(), Not(IsEmpty()));
  for (const char* const name : {"a", "b", "c"}) AwaitReport(name, "a new replica");
  for (int i = 0; i < kPatients; ++i) {
    EXPECT_THAT(Api("b", "GET", absl::StrCat("/patients/", i, "/history")), Not(HasSubstr(erasure::kName)));
  }
  for (const char* const name : {"a", "b", "c", "d"}) Start(name);  // d has never seen the original routes
  AwaitPlacement();
  SweepAll("d");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

// An instance has no such notes if it has swept without --copies.
TEST_F(PartialErasureTest, ARebuiltReplicaIsSweptAlthoughNoInstanceRemembersTheRoutes) {
  SweepAndRebuild(absl::Hours(24), "/erasure-notes");
  SweepAll("a");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

TEST_F(PartialErasureTest, GoesRedIfANewReplicaCountsAsSwept) {
  const testing::SeededBug bug("new_replica_counts_as_swept");
  SweepAndRebuild(absl::InfiniteDuration());
  AwaitReport("a", R"("pending":0)");
  EXPECT_THAT(Traces(), Not(IsEmpty()));
}

TEST_F(PartialErasureTest, GoesRedIfOnlyRewrittenEventsAreRouted) {
  const testing::SeededBug bug("sweep_routes_rewritten_events");
  SweepAndRebuild(absl::Hours(24));
  SweepAll("a");
  EXPECT_THAT(Traces(), Not(IsEmpty()));
}

TEST_F(PartialErasureTest, ARebuiltReadModelReopensTheErasures) {
  ForgetAll();
  SweepAll("a");
  Stop("c");
  std::filesystem::remove_all(PathOf("c/read-models"));
  Start("c", 2, absl::InfiniteDuration());
  EXPECT_THAT(Admin("c", "/metrics").body, HasSubstr("\nerasures_pending 8\n"));
}

TEST_F(PartialErasureTest, AnInstanceThatDropsCopiesSweepsWithoutBeingAsked) {
  ForgetAll();
  SweepAll("a");
  Start("a", 0);
  EXPECT_TRUE(testing::Eventually([&] { return Report("a").sweeps() > 0; }));
}

TEST_F(PartialErasureTest, AnInstanceWithAllPartitionsTakesPart) {
  ForgetAll();
  Start("full", 0);
  EXPECT_TRUE(testing::Eventually([&] { return std::filesystem::exists(PathOf("full/instances")); }));
  SweepAll("full");
  StopAll();
  EXPECT_THAT(Traces(), IsEmpty());
}

// Lists patients by name until their second admission, so it needs the second event's value to find its row.
struct Newcomers {
  static constexpr std::string_view kName = "newcomers.v1";

  static void On(const Recorded<daybook_test::v1::Admitted>& admitted, ViewWriter& out) {
    const std::string key = absl::StrCat(std::string(admitted.stream.key()), "/", admitted.event.name().substr(0, 12));
    admitted.revision == Revision(1) ? out.Put(key, "1") : out.Delete(key);
  }
  static void On(const Recorded<daybook_test::v1::Forgotten>& /*forgotten*/, ViewWriter& /*out*/) {}
  template <class Event>
  static void On(const Recorded<Event>& /*other*/, ViewWriter& /*out*/) {}
};

class RestoredModelTest : public PartialErasureTest {
 protected:
  App NewApp() const override {
    App app = BadgeApp();
    app.Project<Newcomers, erasure::Patient>();
    return app;
  }

  void AwaitModels(const std::string& name) {
    for (int i = 0; i < kPatients; ++i) Api(name, "DELETE", absl::StrCat("/patients/", i, "/stay"));
  }

  // Returns the instance c to a snapshot of its volume from before a sweep.
  void SweepAndRollBack() {
    const testing::TemporaryDirectory snapshot;
    AwaitModels("c");
    Stop("c");
    std::filesystem::copy(PathOf("c"), snapshot.path(), std::filesystem::copy_options::recursive);
    Start("c");
    AwaitPlacement();
    AdmitAll();
    ForgetAll();
    SweepAll("a");
    Stop("c");
    std::filesystem::remove_all(PathOf("c"));
    std::filesystem::copy(snapshot.path(), PathOf("c"), std::filesystem::copy_options::recursive);
    Start("c");
  }

  // Adds an instance after an erasure that nobody has swept.
  std::vector<std::string> TracesInANewModel() {
    ForgetAll();
    Api("a", "PUT", "/patients/later", R"({"name":"Bea"})");
    Start("d");
    AwaitPlacement();
    AwaitModels("d");
    Api("d", "DELETE", "/patients/later/stay");
    Stop("d");
    EXPECT_THAT(store::FilesWith("later/Bea", PathOf("d/read-models")), Not(IsEmpty()));
    return store::FilesWith(absl::StrCat("/", erasure::kName), PathOf("d/read-models"));
  }

  void ExpectRebuild() {
    EXPECT_TRUE(testing::Eventually(
        [&] { return absl::StrContains(Admin("c", "/readyz?verbose").body, "may keep erased values"); }));
    EXPECT_GT(Report("a").pending(), 0U) << testing::DataFault("an erasure counts as swept");
    Start("c");
    AwaitPlacement();
  }
};

TEST_F(RestoredModelTest, AModelFromAVolumeSnapshotIsRebuiltIfItHasMissedASweep) {
  SweepAndRollBack();
  EXPECT_TRUE(testing::Eventually([&] { return absl::StrContains(Admin("c", "/livez").body, "needs a restart"); }));
  ExpectRebuild();
  SweepAll("a");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

TEST_F(RestoredModelTest, GoesRedIfTheModelContinues) {
  const testing::SeededBug bug("resumed_models_are_trusted");
  SweepAndRollBack();
  AwaitPlacement();
  SweepAll("a");
  EXPECT_THAT(Traces("c/read-models"), Not(IsEmpty()));
}

TEST_F(RestoredModelTest, AModelFromABackupIsRebuiltIfItHasMissedASweep) {
  const testing::TemporaryDirectory backups;
  AwaitModels("c");
  ASSERT_THAT(Tool(tool::BackupCommand(), {AddressOf("c"), backups.path()}), EndsWith("OK"));
  AdmitAll();
  ForgetAll();
  SweepAll("a");
  Stop("c");
  std::filesystem::remove_all(PathOf("c"));
  ASSERT_THAT(Tool(tool::RestoreCommand(), {backups.path(), PathOf("c")}), EndsWith("OK"));
  Start("c");
  ExpectRebuild();
  ForgetAbsentInstance();  // the old directory had another port
  SweepAll("a");
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

// Its feed may move to a swept replica at any event, so the original values must not reach it in the first place.
TEST_F(RestoredModelTest, ANewModelGetsNoErasedValuesFromUnsweptReplicas) {
  EXPECT_THAT(TracesInANewModel(), IsEmpty()) << testing::DataFault("a new model has stored an erased value");
}

TEST_F(RestoredModelTest, AnOnlineRebuildGetsNoErasedValuesFromUnsweptReplicas) {
  ForgetAll();
  AwaitModels("c");
  EXPECT_THAT(Tool(tool::ModelsCommand(), {AddressOf("c"), "rebuild", "newcomers.v1"}), EndsWith("rebuilt\nOK"));
  AwaitModels("c");
  SweepAll("a");
  EXPECT_THAT(Traces("c"), IsEmpty()) << testing::DataFault("a rebuilt model has stored an erased value");
}

TEST_F(RestoredModelTest, GoesRedIfANewModelGetsTheStoredEvents) {
  const testing::SeededBug bug("new_model_gets_stored_events");
  EXPECT_THAT(TracesInANewModel(), Not(IsEmpty()));
}

TEST_F(RestoredModelTest, AnInstanceThatWasOnlyStoppedKeepsItsModels) {
  AwaitModels("c");
  Stop("c");
  AdmitAll();
  ForgetAll();
  EXPECT_THAT(Sweep("a"), Not(EndsWith("OK")));
  Start("c");
  AwaitPlacement();
  SweepAll("a");
  EXPECT_FALSE(std::filesystem::exists(PathOf("c/read-models/REBUILD-newcomers.v1")));
  EXPECT_THAT(Traces(), IsEmpty()) << testing::DataFault("a swept value is in a file");
}

}  // namespace
}  // namespace daybook::topics
