// Projections whose rows are their folded states.
#include "daybook/projection/states.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "daybook/base/reason.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/parked.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/projector.h"
#include "daybook/projection/read_model.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/projection/tests/picky.h"
#include "daybook/store/key_value.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook_test/v1/account.pb.h"
#include "daybook_test/v1/balance.pb.h"

namespace daybook::projection {
namespace {

struct Wallet {
  [[maybe_unused]] static constexpr std::string_view kCategory = "account";
  using Event = Account::Event;
  using State = pb::Balance;

  // An aggregate should not set the id.
  static void Evolve(State& state, const pb::Opened& event) { state.set_id(event.owner()); }
  static void Evolve(State& state, const pb::Deposited& event) {
    if (event.note() == "bad") throw std::runtime_error("the note is bad");
    state.set_amount(state.amount() + event.amount());
    state.set_note(event.note() == "huge" ? std::string(internal::kValueBytesMax, 'x') : event.note());
  }
  static void Evolve(State& state, const pb::Withdrawn& event) {
    state.set_amount(state.amount() - event.amount());
    state.set_id_seen(state.id() + std::to_string(state.version()));
  }
};

struct Wallets : States<Wallet> {
  static constexpr std::string_view kName = "wallets.v1";
};

// Stores the states beside the rows, as earlier releases did.
struct WalletsWithStateRows : Wallets {
  static void On(const Folded<pb::Balance>& folded, ViewWriter& out) { Wallets::On(folded, out); }
};

class StatesTest : public ::testing::Test {
 protected:
  template <class P>
  absl::Status Project(store::KeyValue& models) {
    ProjectorOptions options;
    options.batch_events_max = 3;
    options.fold_cache_bytes_max = 1500;  // two states
    ProjectionRunner runner(log_.store(), models, options);
    EXPECT_TRUE((runner.Add<P, Wallet>()).ok());
    runner.Start();
    return runner.WaitUntil(P::kName, log_.end(), kLimit);
  }

  static std::map<std::string, std::string> RowsOf(store::KeyValue& models) {
    std::map<std::string, std::string> rows;
    const auto cursor = ReadModel::Open(models, Wallets::kName)->Scan("\1", "");
    while (cursor->Next().value()) rows.emplace(cursor->key(), cursor->value());
    return rows;
  }

  std::ptrdiff_t StateRows() {
    return std::ranges::count_if(Dump(*models_, Wallets::kName),
                                 [](const auto& row) { return row.first.starts_with(internal::kStatePrefix); });
  }

  pb::Balance BalanceOf(std::string_view key) {
    pb::Balance row;
    EXPECT_TRUE(row.ParseFromString(RowOf(*models_, Wallets::kName, key)));
    return row;
  }

  AccountLog log_;
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
};

TEST_F(StatesTest, ARowIsComparedWithARefoldWithoutItsIdAndVersion) {
  ProjectionRunner runner(log_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<Wallets, Wallet>()).ok());
  runner.Start();
  RunTo(runner, log_.Append("a", {Deposited(2), Deposited(3)}));
  for (const int amount : {5, 6}) {
    const auto refold = [&](Revision revision) -> std::unique_ptr<google::protobuf::Message> {
      EXPECT_EQ(revision, Revision(2));
      auto state = std::make_unique<pb::Balance>();
      state->set_amount(amount);
      return state;
    };
    const internal::Rebuilds& rebuilds = internal::Rebuilds::Of(runner);
    EXPECT_EQ(rebuilds.HasOtherState(Wallets::kName, StreamId("account", "a"), pb::Balance(), refold).value(),
              amount != 5);
  }
}

TEST_F(StatesTest, AnOldStateRowIsReadAndDeletedByTheNextWrite) {
  log_.Append("a", {Deposited(5)});
  log_.Append("b", {Deposited(7)});
  ASSERT_EQ(Project<WalletsWithStateRows>(*models_), absl::OkStatus());
  EXPECT_EQ(StateRows(), 2);
  for (int run = 1; run <= 2; ++run) {
    log_.Append("a", {Withdrawn(1)});
    log_.Append("c", {Withdrawn(1)});
    ASSERT_EQ(Project<Wallets>(*models_), absl::OkStatus());
    EXPECT_EQ(StateRows(), 1);
    EXPECT_EQ(BalanceOf("a").amount(), 5 - run);
  }
}

TEST_F(StatesTest, AProjectionThatNeedsStateRowsRefusesTheTable) {
  log_.Append("a", {Deposited(5)});
  ASSERT_EQ(Project<Wallets>(*models_), absl::OkStatus());
  log_.Append("b", {Deposited(5)});
  EXPECT_EQ(ReasonOf(Project<WalletsWithStateRows>(*models_)), "PROJECTION_STOPPED");
}

TEST_F(StatesTest, AStreamGoesOnAfterItsLastEventsWereDropped) {
  log_.Append("a", {Deposited(5)});
  log_.Append("a", {Deposited(100, "bad")});
  {
    ProjectionRunner runner(log_.store(), *models_, {});
    ASSERT_TRUE((runner.Add<Wallets, Wallet>()).ok());
    runner.Start();
    RunTo(runner, log_.end());
    ASSERT_TRUE(ReleaseAndWait(runner, Wallets::kName, Unpark::kDrop).ok());
  }
  log_.Append("a", {Deposited(1)});
  ASSERT_EQ(Project<Wallets>(*models_), absl::OkStatus());
  EXPECT_EQ(BalanceOf("a").amount(), 6);
  EXPECT_EQ(BalanceOf("a").version(), 3U);
  EXPECT_EQ(StateRows(), 0);
}

TEST_F(StatesTest, ARowThatIsTooLargeParksOnlyItsOwnStream) {
  log_.Append("a", {Deposited(5)});
  log_.Append("a", {Deposited(100, "huge")});
  log_.Append("b", {Deposited(7)});
  ProjectionRunner runner(log_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<Wallets, Wallet>()).ok());
  runner.Start();
  RunTo(runner, log_.end());
  EXPECT_EQ(BalanceOf("a").amount(), 5);
  EXPECT_EQ(BalanceOf("a").version(), 1U);
  EXPECT_EQ(BalanceOf("b").amount(), 7);
}

TEST_F(StatesTest, RestartsGiveTheSameRowsAsSeparateStates) {
  const auto seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  const std::unique_ptr<store::KeyValue> separate = store::NewMemoryKeyValue();
  for (int run = 0; run < 20; ++run) {
    for (int command = 0; command < 10; ++command) {
      const std::string key = std::to_string(random() % 6);
      if (random() % 5 == 0) log_.Append(key, {Opened(random() % 2 == 0 ? "own id" : "")});
      while (random() % 2 == 0) log_.Append(key, {Withdrawn(2)});
      log_.Append(key, {Withdrawn(1), Deposited(run, LongText(run, random() % 4 == 0 ? 20'000 : 5))});
    }
    ASSERT_EQ(Project<Wallets>(*models_), absl::OkStatus());
    ASSERT_EQ(Project<WalletsWithStateRows>(*separate), absl::OkStatus());
    ASSERT_TRUE(RowsOf(*models_) == RowsOf(*separate));
  }
  const std::unique_ptr<store::KeyValue> rebuilt = store::NewMemoryKeyValue();
  ASSERT_EQ(Project<Wallets>(*rebuilt), absl::OkStatus());
  EXPECT_TRUE(Dump(*models_, Wallets::kName) == Dump(*rebuilt, Wallets::kName));
}

}  // namespace
}  // namespace daybook::projection
