// A release's TagsOf no longer returns tags that are stored.
#include <gtest/gtest.h>

#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/runtime/tests/named_releases.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/tests/cluster_instance.h"

namespace daybook::topics::changed_tags_test {
namespace {

namespace pb = runtime::pb;
using runtime::Named;

constexpr std::uint64_t kMoreThanAPage = 2100;

// The variables stand for the code of a release.
struct Owned : Named {
  static inline bool tags_claims = true;
  static inline bool tags_releases = true;

  static std::vector<std::string> TagsOf(const pb::Opened& event) {
    return tags_claims ? Named::TagsOf(event) : std::vector<std::string>();
  }
  static std::vector<std::string> TagsOf(const pb::Deposited& event) {
    return tags_releases ? Named::TagsOf(event) : std::vector<std::string>();
  }
};

class ChangedTagsTest : public ::testing::Test {
 protected:
  void SetUp() override { Owned::tags_claims = Owned::tags_releases = true; }

  // Without ForgetBuild, it takes the data for its own, and checks nothing.
  template <class A = Owned>
  void Start() {
    engine_.reset();
    App app({.name = "owners", .about = "Owners.", .version = "1"});
    app.Add<A>();
    app::EngineOptions options = bus_ == nullptr ? app::EngineOptions() : ClusterInstanceOptions(*bus_, 1);
    options.data_dir = data_;
    engine_ = app.Open(std::move(options)).value();
    ASSERT_TRUE(testing::Eventually([&] { return app::internal::FoldRecord::Read(data_).sampled_by.size() > 7; }));
  }
  void ForgetBuild() {
    engine_.reset();
    std::ofstream(data_ + "/folds") << "sampled another\n";
  }

  // Returns the reason of the refusal or rejection, or "".
  std::string Do(const Owned::Command& command) {
    const auto outcome = engine_->executor<Owned>().ExecuteAndWait(absl::StrCat(++key_), command, {});
    if (!outcome.ok())
      return ReasonOf(outcome.status()).empty() ? outcome.status().ToString() : ReasonOf(outcome.status());
    return outcome->rejection ? outcome->rejection->reason : "";
  }
  std::string Claim(const std::string& owner) {
    std::string reason;
    EXPECT_TRUE(testing::Eventually([&] { return (reason = Do(runtime::Open(owner))) != "CATCHING_UP"; }));
    return reason;
  }
  Position Find(const std::string& owner) { return engine_->log(PartitionId()).FindTag(Named::TagOf(owner)).value(); }

  // Leaves a claim of "ada" at position 1, and its release more than a page later.
  void ClaimAndRelease() {
    ASSERT_EQ(Do(runtime::Open("ada")), "");
    for (std::uint64_t i = 0; i < kMoreThanAPage; ++i) {
      engine_->executor<Owned>().Execute("other", runtime::Deposit(0, absl::StrCat(i)), {}, [](const auto&) {});
    }
    ASSERT_EQ(Do(runtime::Deposit(0, "ada")), "");
    ASSERT_GT(Find("ada").value(), kMoreThanAPage);
  }

  const testing::TemporaryDirectory directory_;
  std::string data_ = directory_.path() + "/data";
  std::shared_ptr<bus::Bus> bus_;
  std::unique_ptr<app::Engine> engine_;
  int key_ = 0;
};

TEST_F(ChangedTagsTest, TheCheckRemovesASurplusTag) {
  Start();
  ASSERT_EQ(Do(runtime::Open("ada")), "");
  ASSERT_EQ(Do(runtime::Deposit(0, "eve")), "");
  ForgetBuild();
  Owned::tags_claims = false;
  Start();
  EXPECT_EQ(Find("ada"), Position());
  EXPECT_EQ(Find("eve"), Position(2));
  EXPECT_EQ(Do(runtime::Open("ada")), "");
}

TEST_F(ChangedTagsTest, ASurplusTagGoesBackToItsPreviousEvent) {
  Start();
  ClaimAndRelease();
  ForgetBuild();
  Owned::tags_releases = false;
  Start();
  EXPECT_EQ(Find("ada"), Position(1));
  EXPECT_EQ(Find("0"), Position());
  EXPECT_EQ(Find("999"), Position());
  EXPECT_EQ(Do(runtime::Open("ada")), "OWNER_TAKEN");
}

// As after the restore of a backup that was taken during the repair.
TEST_F(ChangedTagsTest, ALookUpRefusesASurplusTagThatTheCheckHasNotSeenAndHasItRepaired) {
  Start();
  ClaimAndRelease();
  ASSERT_EQ(Do(runtime::Open("eve")), "");
  engine_.reset();
  Owned::tags_releases = false;
  Start();
  EXPECT_EQ(Do(runtime::Open("eve")), "OWNER_TAKEN");
  EXPECT_EQ(Do(runtime::Open("ada")), "CATCHING_UP");
  EXPECT_EQ(Claim("ada"), "OWNER_TAKEN");
}

TEST_F(ChangedTagsTest, AnAggregateLosesItsLastTagsOfAndGetsItBack) {
  Start();
  ASSERT_EQ(Do(runtime::Open("ada")), "");
  ForgetBuild();
  Start<runtime::Unnamed>();
  EXPECT_EQ(Find("ada"), Position());
  Start();
  EXPECT_EQ(Do(runtime::Open("ada")), "OWNER_TAKEN");
}

TEST_F(ChangedTagsTest, AReplicaThatIsBuiltFromTheJournalLosesItsSurplusTags) {
  bus_ = bus::NewMemoryBus();
  Start();
  ASSERT_EQ(Claim("ada"), "");
  engine_.reset();
  Owned::tags_claims = false;
  data_ = directory_.path() + "/second";
  Start();
  EXPECT_EQ(Find("ada"), Position());
  EXPECT_EQ(Claim("ada"), "");
}

}  // namespace
}  // namespace daybook::topics::changed_tags_test
