#include <filesystem>
#include <string>

#include "daybook/testing/data_fault.h"
#include "daybook/testing/seeded_bug.h"
#include "daybook/topics/tests/partial_cluster.h"

namespace daybook::topics {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class PartialErasureTest : public PartialClusterTest {
 protected:
  void AwaitReport(const std::string& name, const std::string& text) const {
    std::string body;
    EXPECT_TRUE(testing::Eventually([&] { return absl::StrContains(body = Admin(name, "/erasures").body, text); }))
        << body;
  }

  // Sweeps everything, and restarts without the replicas of half the partitions. The journal has the original events.
  void SweepAndRebuild(absl::Duration sweep) {
    ForgetAll();
    SweepAll("a");
    StopAll();
    for (const std::string name : {"a", "b", "c"}) {
      for (const char* const folder : {"/events/0-of-4", "/events/1-of-4"})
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
    EXPECT_THAT(Api("a", "GET", absl::StrCat("/patients/", i, "/history")),
                AllOf(HasSubstr("east"), Not(HasSubstr(erasure::kName))));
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

}  // namespace
}  // namespace daybook::topics
