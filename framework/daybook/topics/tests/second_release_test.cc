#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/upgrade/plan_upgrade.h"
#include "daybook/app/verify.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/memory/memory_bus.h"
#include "daybook/projection/states.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/verify_command.h"
#include "daybook/topics/cluster_import.h"
#include "daybook/topics/internal/cluster/relocate.h"

namespace daybook::topics::second_release_test {
namespace {

namespace pb = runtime::pb;
using ::testing::HasSubstr;

constexpr int kStocks = 12;

// The variables stand for the code of a release.
struct Stock : runtime::Account {
  static constexpr int kFoldVersion = 1;
  static inline int rare_bonus = 0;
  static inline bool is_grouped = false;
  static inline int factor = 1;

  static std::string PlacementOf(std::string_view key) { return std::string(is_grouped ? "all" : key); }
  using Account::Evolve;
  static void Evolve(State& state, const pb::Deposited& event) {
    state.set_balance(state.balance() + factor * event.amount() + (event.note() == "rare" ? rare_bonus : 0));
  }
};

struct Stocks : projection::States<Stock> {
  static constexpr std::string_view kName = "stocks.v1";
};

// Opens another order, in one atomic command.
struct Order : runtime::Account {
  static constexpr std::string_view kCategory = "order";
  using Account::Decide;
  static Decision Decide(const State& /*state*/, const pb::Withdraw& /*command*/, const Context& context) {
    if (const auto refusal = context.Try<Order>("other", runtime::Open())) return *refusal;
    return Emit(pb::Withdrawn());
  }
};

class SecondReleaseTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Stock::is_grouped = false;
    Stock::factor = 1;
    Stock::rare_bonus = 0;
    app_.Add<Stock>({.snapshots = runtime::SnapshotPolicy::EveryEvents(2)}).Project<Stocks, Stock>();
    settings_.data_dir = directory_.path() + "/old";
    ASSERT_EQ(Start(), absl::OkStatus());
    for (int i = 0; i < kStocks; ++i) {
      ASSERT_TRUE(Do(i, runtime::Open()).ok());
      ASSERT_TRUE(Do(i, runtime::Deposit(10)).ok());
    }
    ASSERT_TRUE(testing::Eventually([&] { return engine_->partition().stats().snapshots_written == kStocks; }));
    ASSERT_EQ(engine_->models().CatchUp(engine_->LogEnds(), absl::Minutes(1)), absl::OkStatus());
    engine_.reset();
  }

  absl::Status Start() {
    engine_.reset();
    app::EngineOptions options = {.data_dir = settings_.data_dir, .partitions = 2};
    options.accept_schema_changes = settings_.accept_schema_changes;
    DAYBOOK_ASSIGN_OR_RETURN(engine_, app_.Open(options));
    return absl::OkStatus();
  }
  absl::StatusOr<runtime::CommandOutcome> Do(int stock, const Stock::Command& command) {
    return engine_->executor<Stock>().ExecuteAndWait(absl::StrCat(stock), command, {});
  }
  std::int64_t RowOf(int stock) {
    const auto row = engine_->models().Model(Stocks::kName)->Get(absl::StrCat(stock));
    pb::AccountState state;
    return row.ok() && row->has_value() && state.ParseFromString(**row) ? state.balance() : -1;
  }
  std::string Plan() {
    app::Settings settings = settings_;
    settings.plan_upgrade = settings_.data_dir;
    std::ostringstream out;
    const absl::Status planned = app::internal::PrintUpgradePlan(app_.parts(), {}, settings, out);
    return out.str() + planned.ToString();
  }
  absl::Status Relocate(const std::string& choices) {
    engine_.reset();
    settings_.relocate_from = directory_.path() + "/old";
    settings_.data_dir = directory_.path() + "/new";
    settings_.keep_branches = directory_.path() + "/choices";
    std::ofstream(settings_.keep_branches) << choices;
    return internal::Relocate(app_, settings_);
  }

  // Writes as a release without the check did. `moved` gets a second branch, in its new partition.
  void WriteUnchecked(std::optional<int> moved) const {
    for (std::uint32_t i = 0; i < 2; ++i) {
      store::RocksEventStoreOptions options;
      options.path = absl::StrCat(settings_.data_dir, "/events/", i, "-of-2");
      options.partition = PartitionId(i);
      const auto log = store::OpenRocksEventStore(options).value();
      store::Batch batch;
      batch.epoch = log->ClaimEpoch().value();
      batch.inputs.push_back({store::internal::kPlacementSource, ""});
      ASSERT_TRUE(log->Append(batch).ok());
      if (!moved || i != HomeOf("all")) continue;
      const auto partition = runtime::Partition::Start({.partition = PartitionId(i)}, *log).value();
      ASSERT_TRUE(runtime::Executor<Stock>(*partition).ExecuteAndWait(absl::StrCat(*moved), runtime::Open(), {}).ok());
    }
  }
  static std::uint32_t HomeOf(const std::string& key) { return runtime::PartitionOf({"account", key}, {}, 2)->value(); }
  static int StockIn(std::uint32_t partition) {
    int stock = 0;
    while (HomeOf(absl::StrCat(stock)) != partition) ++stock;
    return stock;
  }

  const int moved_ = StockIn(1 - HomeOf("all"));
  const int unmoved_ = StockIn(HomeOf("all"));
  const testing::TemporaryDirectory directory_;
  App app_{{.name = "stocks", .about = "Stocks.", .version = "1"}};
  app::Settings settings_;
  std::unique_ptr<app::Engine> engine_;
};

TEST_F(SecondReleaseTest, AChangedPlacementIsRefusedUntilTheDataIsRelocated) {
  EXPECT_THAT(Plan(), HasSubstr("rebuild nothing.\nOK"));
  Stock::is_grouped = true;
  EXPECT_THAT(Plan(), AllOf(HasSubstr("refuse: the placement of account"), HasSubstr("FAILED_PRECONDITION")));
  EXPECT_EQ(ReasonOf(Start()), "PLACEMENT_CHANGED");
  WriteUnchecked(std::nullopt);
  EXPECT_EQ(ReasonOf(Start()), "PLACEMENT_CHANGED");
  ASSERT_EQ(Relocate(""), absl::OkStatus());
  ASSERT_EQ(Start(), absl::OkStatus());
  for (int i = 0; i < kStocks; ++i) EXPECT_EQ(Do(i, runtime::Withdraw(10))->revision, Revision(3));
  EXPECT_THAT(Relocate("").ToString(), HasSubstr("has data"));
  Stock::is_grouped = false;
  EXPECT_EQ(ReasonOf(Start()), "PLACEMENT_CHANGED");
}

TEST_F(SecondReleaseTest, AnAcceptedPlacementSplitsNoStream) {
  Stock::is_grouped = true;
  settings_.accept_schema_changes = {"account.PlacementOf"};
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Do(moved_, runtime::Open()).status()), "STREAM_MISPLACED");
  engine_->Stop(absl::Minutes(1));
  settings_.accept_schema_changes.clear();
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(ReasonOf(engine_->executor<Stock>().Load(absl::StrCat(moved_)).status()), "STREAM_MISPLACED");
  Stock::is_grouped = false;
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(Do(moved_, runtime::Withdraw(10))->revision, Revision(3));
}

TEST_F(SecondReleaseTest, ASplitStreamIsRefusedUntilABranchIsChosen) {
  Stock::is_grouped = true;
  WriteUnchecked(moved_);
  const std::string stream = absl::StrCat("account/", moved_);
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Do(moved_, runtime::Deposit(1)).status()), "STREAM_MISPLACED");
  EXPECT_EQ(Do(unmoved_, runtime::Deposit(1))->revision, Revision(3));
  EXPECT_THAT(Relocate("").ToString(), HasSubstr(stream + " is split"));
  EXPECT_THAT(Relocate(stream + " 7").ToString(), HasSubstr("Name one of these"));
  EXPECT_THAT(Relocate(stream).ToString(), HasSubstr("line 1"));
  ASSERT_EQ(Relocate(absl::StrCat("\xef\xbb\xbf# the older one\r\n ", stream, "\t", 1 - HomeOf("all"), " \r\n")),
            absl::OkStatus());
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(Do(moved_, runtime::Deposit(1))->revision, Revision(3));
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(moved_) == 11; }));
  engine_.reset();
  std::ostringstream out;
  EXPECT_EQ(tool::VerifyCommand().run({settings_.data_dir}, out), absl::OkStatus());
  EXPECT_FALSE(tool::VerifyCommand().run({settings_.relocate_from}, out).ok());
  EXPECT_THAT(out.str(), HasSubstr(stream + " is split"));
  EXPECT_THAT(app::Verify(app_, settings_.relocate_from)->findings, Contains(HasSubstr(stream + " is split")));
}

TEST_F(SecondReleaseTest, AForgottenFoldVersionIsCorrected) {
  Stock::factor = 2;
  std::ofstream(settings_.data_dir + "/folds") << "sampled another\n";
  EXPECT_THAT(Plan(), HasSubstr("rebuild: the snapshots and state rows of account"));
  for (const int stock : {0, 1}) {  // the second start takes no sample, and must still ignore the old snapshots
    ASSERT_EQ(Start(), absl::OkStatus());
    EXPECT_TRUE(testing::Eventually([&] { return RowOf(stock) == 20; }));
    EXPECT_TRUE(testing::Eventually([&] { return Do(stock, runtime::Withdraw(20))->event_count == 1; }));
  }
  engine_.reset();
  EXPECT_THAT(Plan(), ::testing::Not(HasSubstr("snapshots")));
}

TEST_F(SecondReleaseTest, EveryRowIsComparedAfterAReleaseThatIgnoredTheVersion) {
  ASSERT_EQ(Start(), absl::OkStatus());
  int rare = kStocks;  // the sample takes the lowest hashes
  const auto hash = [](int stock) { return Hash64(absl::StrCat("account/", stock)); };
  for (int i = kStocks; i < 80; ++i) {
    ASSERT_TRUE(Do(i, runtime::Open()).ok() && Do(i, runtime::Deposit(1)).ok());
    if (hash(i) > hash(rare)) rare = i;
  }
  ASSERT_TRUE(Do(rare, runtime::Deposit(1, "rare")).ok());
  ASSERT_TRUE(testing::Eventually([&] { return RowOf(rare) == 2; }));
  engine_.reset();
  Stock::rare_bonus = 5;
  EXPECT_THAT(Plan(), HasSubstr("rebuild nothing"));
  std::ofstream(settings_.data_dir + "/obsolete-models").flush();  // as such a release leaves it
  EXPECT_THAT(Plan(), HasSubstr(absl::StrCat("gives account/", rare)));
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(rare) == 7; }));
}

TEST_F(SecondReleaseTest, ARelocatedDirectoryStillRequiresItsErasureRegister) {
  ASSERT_EQ(Start(), absl::OkStatus());
  ASSERT_EQ(app::internal::RequireRegister("/register", engine_->log(PartitionId())), absl::OkStatus());
  ASSERT_EQ(Relocate(""), absl::OkStatus());
  EXPECT_EQ(app::internal::CheckBeforeImport(app_.parts(), settings_.data_dir, {}).value(), "/register");
}

TEST_F(SecondReleaseTest, ACorrectionReachesCachedStates) {
  Stock::factor = 2;
  ASSERT_EQ(Start(), absl::OkStatus());  // the same program, so it takes no sample
  EXPECT_EQ(Do(0, runtime::Withdraw(20))->event_count, 0U);
  engine_->commander("account").ops()->CorrectFold(1);
  EXPECT_EQ(Do(0, runtime::Withdraw(20))->event_count, 1U);
}

TEST(SecondReleaseImportTest, AtomicCommandsKeepOnePartition) {
  const testing::TemporaryDirectory directory;
  App app({.name = "orders", .about = "Orders.", .version = "1"});
  app.Add<Order>();
  const std::string from = directory.path() + "/old";
  ASSERT_TRUE(
      app.Open({.data_dir = from}).value()->executor<Order>().ExecuteAndWait("1", runtime::Withdraw(1), {}).ok());
  app::Settings settings;
  settings.data_dir = directory.path() + "/new";
  EXPECT_EQ(ReasonOf(ImportIntoCluster({from, "journal", 2, 1}, app, settings, *bus::NewMemoryBus())),
            "ACROSS_PARTITIONS");
  ASSERT_EQ(ImportIntoCluster({from, "journal", 0, 1}, app, settings, *bus::NewMemoryBus()), absl::OkStatus());
  EXPECT_EQ(app::PartitionsIn(settings.data_dir), 1U);
}

}  // namespace

}  // namespace daybook::topics::second_release_test
