// A new version of a read model beside the old one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "absl/synchronization/notification.h"
#include "daybook/base/reason.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::projection {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

// How often each account had an event; each version writes its name in front.
template <int kVersion>
struct Counts {
  static constexpr std::string_view kName = kVersion == 1 ? "counts.v1" : kVersion == 2 ? "counts.v2" : "counts.v3";
  template <class E>
  static void On(const Recorded<E>& r, ViewWriter& out) {
    if (kVersion == 3) Gate().WaitForNotification();
    const std::string key(r.stream.key());
    const int before = std::stoi(out.Get(key).value_or("v0:0").substr(3));
    out.Put(key, "v" + std::to_string(kVersion) + ":" + std::to_string(before + 1));
  }
  // The third version is built no further than this allows.
  static absl::Notification& Gate() {
    static absl::Notification gate;
    return gate;
  }
};

class VersionsTest : public ::testing::Test {
 protected:
  VersionsTest() {
    for (int i = 0; i < 5; ++i) log_.Append("a", {Deposited(i)});
    // What the release before left.
    ProjectionRunner runner(log_.store(), *models_, {});
    EXPECT_TRUE((runner.Add<Counts<1>, Account>()).ok());
    runner.Start();
    EXPECT_TRUE(runner.WaitUntil("counts.v1", log_.end(), kLimit).ok());
  }

  template <int kNew = 2>
  std::unique_ptr<ProjectionRunner> Start() {
    auto runner = std::make_unique<ProjectionRunner>(log_.store(), *models_, ProjectorOptions());
    EXPECT_TRUE((runner->Add<Counts<1>, Account>()).ok());
    EXPECT_TRUE((runner->Add<Counts<kNew>, Account>()).ok());
    EXPECT_TRUE(runner->Replace(Counts<kNew>::kName, "counts.v1").ok());
    runner->Start();
    return runner;
  }
  static absl::Status Serve(ProjectionRunner& runner, std::string_view name) {
    absl::Notification answered;
    absl::Status status;
    runner.Serve(name, kLimit, [&](absl::Status done) {
      status = std::move(done);
      answered.Notify();
    });
    answered.WaitForNotification();
    return status;
  }
  static std::string Read(const ProjectionRunner& runner, std::string_view name) {
    return **runner.Model(name)->Get("a");
  }

  AccountLog log_;
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
};

TEST_F(VersionsTest, TheOldOneIsServedWhileTheNewOneIsBuilt) {
  const auto runner = Start<3>();
  const struct Opens {
    ~Opens() {
      if (!Counts<3>::Gate().HasBeenNotified()) Counts<3>::Gate().Notify();
    }
  } opens_the_gate_after_a_failure;
  const std::vector<std::string> both = {"counts.v1", "counts.v3"};
  ASSERT_TRUE(runner->WaitUntil(both, log_.Append("a", {Deposited(1)}), kLimit).ok());
  for (const char* const name : {"counts.v1", "counts.v3"}) {
    EXPECT_EQ(Read(*runner, name), "v1:6");
    EXPECT_EQ(runner->ServedVersion(name), "counts.v1");
  }
  EXPECT_TRUE(runner->Readiness().ok()) << runner->Readiness();
  EXPECT_THAT(runner->ServedNames(), ElementsAre("counts.v1"));
  EXPECT_TRUE(runner->Pending({"counts.v3"}, log_.end()).empty());
  EXPECT_FALSE(runner->Status().back().served);
  const absl::Status early = Serve(*runner, "counts.v3");
  EXPECT_TRUE(absl::IsUnavailable(early));
  EXPECT_THAT(std::string(early.message()), HasSubstr("counts.v3 is at position 0 of 6"));

  Counts<3>::Gate().Notify();
  ASSERT_TRUE(runner->CatchUp(log_.end(), kLimit).ok());
  ASSERT_TRUE(Serve(*runner, "counts.v3").ok());
  EXPECT_EQ(Read(*runner, "counts.v1"), "v3:6");
}

TEST_F(VersionsTest, ASwitchIsForAllReadersAndSurvivesARestart) {
  {
    const auto runner = Start();
    ASSERT_TRUE(runner->CatchUp(log_.end(), kLimit).ok());
    const ReadModel reader = *runner->Model("counts.v1");
    const ReadModel snapshot = reader.Snapshot();
    EXPECT_EQ(**reader.Get("a"), "v1:5");
    ASSERT_TRUE(Serve(*runner, "counts.v2").ok());
    EXPECT_EQ(**reader.Get("a"), "v2:5");
    EXPECT_EQ(**snapshot.Get("a"), "v1:5") << "a snapshot stays with its version";
  }
  const auto runner = Start();
  EXPECT_EQ(Read(*runner, "counts.v1"), "v2:5");
  ASSERT_TRUE(runner->CatchUp(log_.end(), kLimit).ok());
  ASSERT_TRUE(Serve(*runner, "counts.v1").ok());
  EXPECT_EQ(Read(*runner, "counts.v2"), "v1:5");
}

TEST_F(VersionsTest, AReadIsNeverOlderThanWhatWasWaitedForHoweverOftenTheVersionChanges) {
  const auto runner = Start();
  ASSERT_TRUE(runner->CatchUp(log_.end(), kLimit).ok());
  std::atomic<bool> done = false;
  std::atomic<int> switches = 0;
  std::jthread switching([&] {
    for (int i = 0; !done; ++i) {
      if (Serve(*runner, i % 2 == 0 ? "counts.v2" : "counts.v1").ok()) ++switches;
    }
  });
  int older = 0;
  const ReadModel reader = *runner->Model("counts.v1");
  for (int events = 6; events < 500 || switches < 20; ++events) {
    const Position position = log_.Append("a", {Deposited(1)});
    ASSERT_TRUE(runner->WaitUntil("counts.v1", position, kLimit).ok());
    if (std::stoi((**reader.Get("a")).substr(3)) < events) ++older;
  }
  done = true;
  EXPECT_EQ(older, 0) << testing::DataFault("a read is older than what was waited for");
}

TEST_F(VersionsTest, ARemovedVersionLeavesNothingAndIsNotBuiltAgain) {
  {
    const auto runner = Start();
    EXPECT_TRUE(absl::IsFailedPrecondition(runner->RemoveVersion("counts.v1"))) << "it is served";
    ASSERT_TRUE(runner->CatchUp(log_.end(), kLimit).ok());
    ASSERT_TRUE(Serve(*runner, "counts.v2").ok());
    EXPECT_TRUE(runner->RemoveVersion("counts.v1").ok());
    EXPECT_THAT(models_->TableNames(), Not(Contains("counts.v1")));
    EXPECT_TRUE(absl::IsNotFound(Serve(*runner, "counts.v1")));
    EXPECT_EQ(runner->Status().size(), 1u);
  }
  const auto runner = Start();
  ASSERT_TRUE(runner->WaitUntil("counts.v1", log_.Append("a", {Deposited(1)}), kLimit).ok());
  EXPECT_EQ(Read(*runner, "counts.v1"), "v2:6");
  EXPECT_THAT(models_->TableNames(), Not(Contains("counts.v1")));
}

TEST_F(VersionsTest, WhereThereIsNoDataOnlyTheNewestIsBuiltAndServed) {
  const auto models = store::NewMemoryKeyValue();
  for (int start = 0; start < 2; ++start) {
    ProjectionRunner runner(log_.store(), *models, {});
    ASSERT_TRUE((runner.Add<Counts<1>, Account>()).ok());
    ASSERT_TRUE((runner.Add<Counts<2>, Account>()).ok());
    ASSERT_TRUE(runner.Replace("counts.v2", "counts.v1").ok());
    runner.Start();
    EXPECT_EQ(runner.ServedVersion("counts.v1"), "counts.v2") << "start " << start;
    ASSERT_TRUE(runner.CatchUp(log_.end(), kLimit).ok());
    EXPECT_EQ(runner.Status().size(), 1u);
    EXPECT_THAT(models->TableNames(), Not(Contains("counts.v1")));
  }
}

TEST_F(VersionsTest, OldVersionsWithoutDataAreBuiltIfAskedFor) {
  const auto models = store::NewMemoryKeyValue();
  ProjectionRunner runner(log_.store(), *models, {.builds_old_versions = true});
  ASSERT_TRUE((runner.Add<Counts<1>, Account>()).ok());
  ASSERT_TRUE((runner.Add<Counts<2>, Account>()).ok());
  ASSERT_TRUE(runner.Replace("counts.v2", "counts.v1").ok());
  runner.Start();
  ASSERT_TRUE(runner.CatchUp(log_.end(), kLimit).ok());
  EXPECT_EQ(runner.Status().size(), 2u);
  EXPECT_EQ(runner.ServedVersion("counts.v1"), "counts.v2");
}

TEST_F(VersionsTest, MistakesAreNamed) {
  ProjectionRunner runner(log_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<Counts<2>, Account>()).ok());
  EXPECT_THAT(std::string(runner.Replace("counts.v2", "counts.v1").message()), HasSubstr("counts.v1"));
  EXPECT_TRUE(absl::IsInvalidArgument(runner.Replace("counts.v2", "counts.v2")));
  runner.Start();
  EXPECT_TRUE(absl::IsFailedPrecondition(Serve(runner, "counts.v2")));
  EXPECT_TRUE(absl::IsNotFound(Serve(runner, "nobody")));
}

}  // namespace
}  // namespace daybook::projection
