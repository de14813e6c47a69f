#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/app/app.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/core/outbox.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/host/internal/plan_upgrade.h"
#include "daybook/host/internal/verify.h"
#include "daybook/projection/states.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/sagas_command.h"
#include "daybook/tool/verify_command.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/relocate.h"

namespace daybook::topics::second_release_test {
namespace {

namespace pb = runtime::pb;
using ::testing::EndsWith;
using ::testing::HasSubstr;

constexpr int kStocks = 12;
constexpr char kNoRebuildFound[] =
    "The plan has found no rebuild, but a changed On, Evolve or TagsOf can still cause one.\nOK";

bool IsSampleThread() {
  std::array<char, 16> name = {};
  return pthread_getname_np(pthread_self(), name.data(), name.size()) == 0 &&
         std::string_view(name.data()) == "late-checks";
}

// The variables stand for the code of a release.
struct Stock : runtime::Account {
  static constexpr int kFoldVersion = 1;
  static inline int rare_bonus = 0;
  static inline bool is_grouped = false;
  static inline int factor = 1;
  static inline absl::Notification* sample_gate = nullptr;

  static std::string PlacementOf(std::string_view key) { return std::string(is_grouped ? "all" : key); }
  using Account::Evolve;
  static void Evolve(State& state, const pb::Deposited& event) {
    if (sample_gate != nullptr && IsSampleThread()) sample_gate->WaitForNotification();
    state.set_balance(state.balance() + factor * event.amount() + (event.note() == "rare" ? rare_bonus : 0));
  }
};

struct Stocks : projection::States<Stock> {
  static constexpr std::string_view kName = "stocks.v1";
};

struct Reminder {
  static constexpr std::string_view kCategory = "reminder";
  using Input = std::variant<pb::Deposited>;

  static void On(const Stock::State& /*state*/, const Recorded<pb::Deposited>& deposit, Outgoing& out) {
    out.Schedule("later", ParseTimestamp("2200-01-01T00:00:00Z").value(), deposit.stream, pb::Withdraw());
  }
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

  absl::Status Start(const Clock& clock = Clock::System()) {
    engine_.reset();
    app::EngineOptions options = {.data_dir = settings_.data_dir, .partitions = 2};
    options.clock = &clock;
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
    const absl::Status planned = app::internal::PrintUpgradePlan(app::internal::PartsOf(app_), {}, settings, out);
    return out.str() + planned.ToString();
  }
  void PrepareCopy(const std::string& choices) {
    engine_.reset();
    settings_.data_dir = directory_.path() + "/new";
    settings_.keep_branches = directory_.path() + "/choices";
    std::ofstream(settings_.keep_branches) << choices;
  }
  absl::Status Relocate(const std::string& choices) {
    PrepareCopy(choices);
    settings_.relocate_from = directory_.path() + "/old";
    return internal::Relocate(app_, settings_);
  }

  void AwaitOutbox() {
    for (const LogPlace& end : engine_->LogEnds()) {
      ASSERT_TRUE(testing::Eventually([&] {
        const auto cursors = runtime::internal::OutboxCursors::Read(engine_->log(end.partition), Reminder::kCategory);
        return cursors.ok() && cursors->oldest() >= end.position;
      }));
    }
  }
  // Stores a timer for two stocks, and then splits the streams of one of them.
  void SplitWithTimers() {
    app_.Outbox<Reminder, Stock>();
    ASSERT_EQ(Start(clock_), absl::OkStatus());
    store::StreamAppend branch;
    for (const int stock : {unmoved_, moved_}) {
      branch.stream = StreamId(Reminder::kCategory, absl::StrCat(stock));
      ASSERT_TRUE(Do(stock, runtime::Deposit(1)).ok());
      ASSERT_TRUE(testing::Eventually([&] {
        clock_.Advance(absl::Seconds(10));
        return engine_->store().Head(branch.stream)->revision != Revision();
      }));
    }
    for (const auto all = engine_->store().ReadStream(branch.stream, Revision(1), store::Direction::kForwards);
         all->Next().value();) {
      const store::EventView& event = all->event();
      branch.events.push_back({std::string(event.type), std::string(event.envelope), std::string(event.data)});
    }
    AwaitOutbox();
    engine_.reset();
    Stock::is_grouped = true;
    WriteUnchecked(moved_, {branch});
  }

  // Writes as a release without the check did. `moved` gets a second branch, in its new partition.
  void WriteUnchecked(std::optional<int> moved, const std::vector<store::StreamAppend>& more = {}) const {
    for (std::uint32_t i = 0; i < 2; ++i) {
      store::RocksEventStoreOptions options;
      options.path = absl::StrCat(settings_.data_dir, "/events/", i, "-of-2");
      options.partition = PartitionId(i);
      const auto log = store::OpenRocksEventStore(options).value();
      store::Batch batch;
      batch.epoch = log->ClaimEpoch().value();
      batch.inputs.push_back({store::internal::kPlacementSource, ""});
      if (i == HomeOf("all")) batch.appends = more;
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
  testing::FakeClock clock_{Clock::System().Now()};
  std::unique_ptr<app::Engine> engine_;
};

TEST_F(SecondReleaseTest, AChangedPlacementIsRefusedUntilTheDataIsRelocated) {
  EXPECT_THAT(Plan(), EndsWith(kNoRebuildFound));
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
  EXPECT_THAT(app_.Open({.data_dir = settings_.data_dir}).status().ToString(), HasSubstr("holds an unfinished copy"));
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

TEST_F(SecondReleaseTest, AnOutboxKeepsTheBranchOfItsAggregate) {
  ASSERT_NO_FATAL_FAILURE(SplitWithTimers());
  ASSERT_EQ(Start(), absl::OkStatus());
  AwaitOutbox();
  const std::string choice = absl::StrCat("account/", moved_, " ", 1 - HomeOf("all"), "\n");
  EXPECT_THAT(Relocate(absl::StrCat(choice, "reminder/", moved_, " ", HomeOf("all"))).ToString(),
              HasSubstr("must keep the same branch as its aggregate"));
  EXPECT_EQ(Relocate(choice), absl::OkStatus());
}

TEST_F(SecondReleaseTest, AMisplacedProcessIsListedOnceBesideTheOthers) {
  ASSERT_NO_FATAL_FAILURE(SplitWithTimers());
  app::Settings settings = app::Settings::ForTests(settings_.data_dir);
  settings.partitions = 2;
  const auto running = app_.Start(settings).value();
  const auto sagas = [&](std::vector<std::string> words) {
    words.insert(words.begin(), absl::StrCat("127.0.0.1:", running->admin_port()));
    std::ostringstream out;
    const absl::Status done = tool::SagasCommand().run(words, out);
    return out.str() + done.ToString();
  };
  ASSERT_TRUE(testing::Eventually([&] { return sagas({"--running"}).ends_with("\n2 running\nOK"); }))
      << sagas({"--running"});
  EXPECT_THAT(sagas({}), AllOf(HasSubstr(absl::StrCat("reminder/", moved_, " has events in the wrong partition")),
                               HasSubstr("\n1 failing or stuck\nOK")));
}

TEST_F(SecondReleaseTest, AnImportIntoAClusterKeepsTheChosenBranch) {
  Stock::is_grouped = true;
  WriteUnchecked(moved_);
  const auto bus = bus::NewMemoryBus();
  const auto import = [&](const std::string& choices) {
    PrepareCopy(choices);
    return ImportIntoCluster({directory_.path() + "/old", "journal", 0, 1}, app_, settings_, *bus);
  };
  EXPECT_THAT(import("").ToString(), HasSubstr("is split"));
  ASSERT_EQ(import(absl::StrCat("account/", moved_, " ", 1 - HomeOf("all"))), absl::OkStatus());
  cluster::InstanceOptions instance;
  instance.journal = "journal";
  instance.replication = 1;
  instance.drain_timeout = absl::ZeroDuration();
  app::EngineOptions options = {.data_dir = directory_.path() + "/joined", .partitions = 2};
  options.shared_log = std::make_shared<internal::ClusterLog>(*bus, instance, 2);
  engine_ = app_.Open(options).value();
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(moved_) == 10 && Do(moved_, runtime::Withdraw(3)).ok(); }));
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(moved_) == 7; }));
  engine_.reset();
}

TEST_F(SecondReleaseTest, ThePlanRefusesAnotherNumberOfPartitions) {
  settings_.partitions = 4;
  EXPECT_THAT(Plan(),
              AllOf(HasSubstr("refuse: the data needs --partitions=2, not 4"), HasSubstr("FAILED_PRECONDITION")));
  settings_.partitions = 2;
  EXPECT_THAT(Plan(), EndsWith(kNoRebuildFound));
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

TEST_F(SecondReleaseTest, AShortStreamIsReplayedUntilTheSampleHasFinished) {
  absl::Notification gate;
  Stock::sample_gate = &gate;
  Stock::factor = 2;
  std::ofstream(settings_.data_dir + "/folds") << "sampled another\n";
  EXPECT_EQ(Start(), absl::OkStatus());
  EXPECT_EQ(engine_->executor<Stock>().Load("0")->state.balance(), 20);
  gate.Notify();
  engine_.reset();
  Stock::sample_gate = nullptr;
}

TEST_F(SecondReleaseTest, ASmallLogIsComparedBeforeTheStartEvenOnASlowMachine) {
  absl::Notification gate;
  Stock::sample_gate = &gate;
  Stock::factor = 2;
  std::ofstream(settings_.data_dir + "/folds") << "sampled another\n";
  absl::Notification has_started;
  std::jthread slow_machine([&] {
    has_started.WaitForNotificationWithTimeout(absl::Seconds(2));  // longer than the start waits for a large log
    gate.Notify();
  });
  EXPECT_EQ(Start(), absl::OkStatus());
  EXPECT_TRUE(gate.HasBeenNotified());
  has_started.Notify();
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(0) == 20; }));
  engine_.reset();
  Stock::sample_gate = nullptr;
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
  EXPECT_THAT(Plan(), EndsWith(kNoRebuildFound));
  std::ofstream(settings_.data_dir + "/obsolete-models").flush();  // as such a release leaves it
  EXPECT_THAT(Plan(), HasSubstr(absl::StrCat("gives account/", rare)));
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(rare) == 7; }));
}

TEST_F(SecondReleaseTest, ADifferenceOutsideTheSampleIsFound) {
  ASSERT_EQ(Start(), absl::OkStatus());
  int rare = kStocks;  // the sample takes the lowest hashes
  const auto hash = [](int stock) { return Hash64(absl::StrCat("account/", stock)); };
  for (int i = kStocks; i < 80; ++i) rare = hash(i) > hash(rare) ? i : rare;
  for (int i = kStocks; i < 80; ++i)
    ASSERT_TRUE(Do(i, runtime::Open()).ok() && Do(i, runtime::Deposit(1, i == rare ? "rare" : "")).ok());
  ASSERT_TRUE(testing::Eventually([&] { return engine_->partition().stats().snapshots_written == 80 - kStocks; }));
  engine_.reset();
  Stock::rare_bonus = 5;
  std::ofstream(settings_.data_dir + "/folds") << "sampled another\n";
  ASSERT_EQ(Start(), absl::OkStatus());
  EXPECT_TRUE(testing::Eventually([&] { return RowOf(rare) == 6; }));
  EXPECT_TRUE(testing::Eventually([&] { return Do(rare, runtime::Withdraw(6))->event_count == 1; }));
}

TEST_F(SecondReleaseTest, ARelocatedDirectoryStillRequiresItsErasureRegister) {
  ASSERT_EQ(Start(), absl::OkStatus());
  ASSERT_EQ(app::internal::RequireRegister("/register", engine_->log(PartitionId())), absl::OkStatus());
  ASSERT_EQ(Relocate(""), absl::OkStatus());
  EXPECT_EQ(app::internal::CheckBeforeImport(app::internal::PartsOf(app_), settings_.data_dir, {}).value(),
            "/register");
}

TEST_F(SecondReleaseTest, ACorrectionReachesCachedStates) {
  Stock::factor = 2;
  ASSERT_EQ(Start(), absl::OkStatus());  // the same program, so it takes no sample
  EXPECT_EQ(Do(0, runtime::Withdraw(20))->event_count, 0U);
  app::internal::EngineCore::Of(*engine_).command_handler("account").ops()->CorrectFold(1);
  EXPECT_EQ(Do(0, runtime::Withdraw(20))->event_count, 1U);
}

// Accepts only one deposit with each note.
struct Voucher : runtime::Account {
  static constexpr std::string_view kCategory = "voucher";
  static inline std::string prefix;

  using Account::Decide;
  static Decision Decide(const State& /*state*/, const pb::Deposit& command, const Context& context) {
    if (context.LastTagged(prefix + command.note())) return Reject{Code::kAlreadyExists, "NOTE_TAKEN"};
    pb::Deposited event;
    event.set_note(command.note());
    return Emit(event);
  }
  static std::vector<std::string> TagsOf(const pb::Deposited& event) { return {prefix + event.note()}; }
};

TEST(SecondReleaseTagsTest, AChangedTagsOfIsAppliedToStoredEvents) {
  const testing::TemporaryDirectory directory;
  App app({.name = "vouchers", .about = "Vouchers.", .version = "1"});
  app.Add<Voucher>();
  const std::string data = directory.path() + "/data";
  for (const std::string prefix : {"old:", "new:"}) {
    Voucher::prefix = prefix;
    const auto engine = app.Open({.data_dir = data}).value();
    ASSERT_TRUE(testing::Eventually([&] { return app::internal::FoldRecord::Read(data).sampled_by.size() > 7; }));
    const auto outcome = engine->executor<Voucher>().ExecuteAndWait(prefix.substr(0, 3), runtime::Deposit(1, "x"), {});
    EXPECT_EQ(outcome.value().rejection.has_value(), prefix == "new:");
    std::ofstream(data + "/folds") << "sampled another\n";
  }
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
