// An import into more partitions, with process managers. The new log then runs without its cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/history.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/leave_cluster.h"
#include "daybook/topics/internal/cluster/relocate.h"

namespace daybook::topics::split_test {
namespace {

namespace pb = runtime::pb;
using process::From;
using ::testing::HasSubstr;

constexpr int kAccounts = 16;

struct Account : runtime::Account {
  static inline std::string salt;  // stands for a release's placement
  static std::string PlacementOf(std::string_view key) { return salt + std::string(key); }
};

// Adds up an account's deposits from its first withdrawal on. Its key puts it into another partition.
struct Tally {
  static constexpr std::string_view kCategory = "tally";
  using State = pb::AccountState;
  using Input = std::variant<pb::Withdrawn, pb::Deposited>;

  static std::string KeyOf(std::string_view account) { return "of-" + std::string(account); }
  static Route RouteOf(const Recorded<pb::Withdrawn>& recorded) { return Route::Start(KeyOf(recorded.stream.key())); }
  static Route RouteOf(const Recorded<pb::Deposited>& recorded) {
    return Route::Continue(KeyOf(recorded.event.note().empty() ? recorded.stream.key() : recorded.event.note()));
  }
  static void React(State& state, const Recorded<pb::Deposited>& recorded, Reaction& /*out*/) {
    state.set_balance(state.balance() + recorded.event.amount());
  }
  static void React(State& /*state*/, const auto& /*any other input*/, Reaction& /*out*/) {}
};

// Pays a bonus shortly after an account is opened for "bonus", and another one much later.
struct Bonuses {
  static constexpr std::string_view kCategory = "bonuses";
  using Input = std::variant<pb::Opened>;

  static void On(const pb::AccountState& state, const Recorded<pb::Opened>& recorded, Outgoing& out) {
    if (state.owner() != "bonus") return;
    const absl::Time now = ToAbslTime(recorded.metadata.recorded_at);
    out.Schedule("soon", FromAbslTime(now + absl::Seconds(2)), recorded.stream, runtime::Deposit(5));
    out.Schedule("late", FromAbslTime(now + absl::Hours(24)), recorded.stream, runtime::Deposit(7));
  }
};

class SplitTest : public ::testing::TestWithParam<From> {
 protected:
  void SetUp() override {
    Account::salt = "";
    app_.Add<Account>().ProcessIf<Tally, Account>([this] { return from_; }).Outbox<Bonuses, Account>();
    Open();
    for (int i = 0; i < kAccounts; ++i) Do(i, runtime::Open());
    // A single log ignores these, because no tally has started.
    for (int i = 0; i < kAccounts; ++i) Do(i, runtime::Deposit(1000, absl::StrCat((i + 1) % kAccounts)));
    for (int i = 0; i < kAccounts; ++i) Do(i, runtime::Withdraw(1));
    DepositToAll();
    ASSERT_TRUE(AllTalliesReach(1));
  }

  std::string Path(std::size_t partitions) const { return absl::StrCat(directory_.path(), "/", partitions); }
  void Open() {
    engine_.reset();
    app::EngineOptions options = {.data_dir = Path(partitions_), .partitions = partitions_};
    if (!from_) options.accept_schema_changes = {"tally"};
    engine_ = app_.Open(options).value();
  }
  absl::Status Split(std::size_t partitions) {
    engine_.reset();
    app::Settings settings;
    settings.data_dir = Path(partitions);
    DAYBOOK_RETURN_IF_ERROR(
        ImportIntoCluster({Path(partitions_), "journal", partitions, 1}, app_, settings, *bus::NewMemoryBus()));
    DAYBOOK_RETURN_IF_ERROR(
        internal::LeaveCluster({Path(partitions), partitions, absl::Hours(1)}, internal::UncutReplicas::kAccept));
    partitions_ = partitions;
    Open();
    return absl::OkStatus();
  }

  LogPlace Do(int account, const Account::Command& command) {
    return engine_->executor<Account>().ExecuteAndWait(absl::StrCat(account), command, {}).value().place();
  }
  void DepositToAll() {
    for (int i = 0; i < kAccounts; ++i) Do(i, runtime::Deposit(1));
  }
  v1::ProcessState ProcessOf(int account) {
    return engine_->executor<process::ProcessAggregate<Tally>>().Load(Tally::KeyOf(absl::StrCat(account)))->state;
  }
  std::int64_t Total() {
    std::int64_t total = 0;
    for (int i = 0; i < kAccounts; ++i) {
      Tally::State tally;
      tally.ParseFromString(ProcessOf(i).state());
      total += tally.balance();
    }
    return total;
  }
  bool AllTalliesReach(std::int64_t sum) {
    return testing::Eventually([&] { return Total() >= sum * kAccounts; }) && Total() == sum * kAccounts;
  }

  const testing::TemporaryDirectory directory_;
  std::optional<From> from_ = GetParam();
  App app_{{.name = "accounts", .about = "Accounts.", .version = "1"}};
  std::size_t partitions_ = 1;
  std::unique_ptr<app::Engine> engine_;
};

TEST_P(SplitTest, ProcessesTakeEachNewInputAndNoOldOne) {
  int sum = 1;
  for (const std::size_t partitions : {2U, 6U}) {
    ASSERT_EQ(Split(partitions), absl::OkStatus());
    DepositToAll();
    ASSERT_TRUE(AllTalliesReach(++sum)) << Total();
  }
  EXPECT_THAT(Split(8).ToString(), HasSubstr("--partitions=6 or a multiple"));
}

TEST_P(SplitTest, TimersAndProcessesSurviveASplitAndAChangedPlacement) {
  const auto all_have_one_timer = [&] {
    auto& stored = engine_->executor<process::internal::OutboxProcess<Bonuses, Account>>();
    for (int i = kAccounts; i < 2 * kAccounts; ++i) {
      if (stored.Load(absl::StrCat(i))->state.deadlines_size() != 1) return false;
      if (engine_->executor<Account>().Load(absl::StrCat(i))->state.balance() != 5) return false;
    }
    return true;
  };
  for (int i = kAccounts; i < 2 * kAccounts; ++i) Do(i, runtime::Open("bonus"));
  ASSERT_EQ(Split(2), absl::OkStatus());
  ASSERT_TRUE(testing::Eventually(all_have_one_timer));
  const auto is_idle = [&](const LogPlace& end) {
    return engine_->log(end.partition).FindInputPosition("daybook.outbox/bonuses").value() ==
           absl::StrCat(end.position.value(), " ", end.position.value());
  };
  ASSERT_TRUE(testing::Eventually([&] { return std::ranges::all_of(engine_->LogEnds(), is_idle); }));
  app::Settings settings;
  settings.relocate_from = Path(2);
  settings.data_dir = Path(4);
  settings.partitions = partitions_ = 4;
  engine_.reset();
  Account::salt = "moved";
  ASSERT_EQ(internal::Relocate(app_, settings), absl::OkStatus());
  Open();
  DepositToAll();
  EXPECT_TRUE(AllTalliesReach(2)) << Total();
  EXPECT_TRUE(all_have_one_timer());
}

TEST_P(SplitTest, GoesRedWhenInputPositionsAreKept) {
  const testing::SeededBug bug("split_keeps_input_positions");
  ASSERT_EQ(Split(4), absl::OkStatus());
  int dropped = 0;
  for (int i = 0; i < kAccounts; ++i) {
    const v1::ProcessState before = ProcessOf(i);
    if (process::internal::IsTaken(before, Pack(Do(i, runtime::Deposit(1))))) ++dropped;
  }
  EXPECT_GT(dropped, 0);
  EXPECT_TRUE(testing::Eventually([&] { return Total() == 2 * kAccounts - dropped; }));
}

TEST_P(SplitTest, GoesRedWithoutMarkers) {
  const testing::SeededBug bug("split_without_markers");
  ASSERT_EQ(Split(4), absl::OkStatus());
  EXPECT_TRUE(testing::Eventually([&] { return Total() > 1000; }));
}

TEST_P(SplitTest, APendingInputIsRefusedUntilItIsHandled) {
  from_.reset();
  Open();
  DepositToAll();
  EXPECT_THAT(Split(4).ToString(), HasSubstr("tally, which is turned off"));
  from_ = GetParam();
  EXPECT_THAT(Split(4).ToString(), HasSubstr("tally/of-0 has not handled"));
  Open();
  ASSERT_TRUE(AllTalliesReach(2));
  EXPECT_EQ(Split(4), absl::OkStatus());
}

TEST_P(SplitTest, EarlierTokensAreRefusedEvenWithoutALogIdentity) {
  const auto reason = [this](const app::ConsistencyToken& token) {
    return ReasonOf(engine_->history().PlacesOf("accounts", partitions_, {token.Encode()}).status());
  };
  app::ConsistencyToken old = engine_->history().TokenOf("accounts", {PartitionId(), Position(2)});
  ASSERT_EQ(Split(4), absl::OkStatus());
  EXPECT_EQ(reason(old), "CONSISTENCY_TOKEN_LOST");
  old.log = 0;
  EXPECT_EQ(reason(old), "CONSISTENCY_TOKEN_LOST");
  EXPECT_EQ(reason(engine_->history().TokenOf("accounts", Do(0, runtime::Deposit(1)))), "");
}

INSTANTIATE_TEST_SUITE_P(From, SplitTest, ::testing::Values(From::kNow, From::kBeginning),
                         [](const auto& one) { return one.param == From::kNow ? "Now" : "Beginning"; });

}  // namespace
}  // namespace daybook::topics::split_test
