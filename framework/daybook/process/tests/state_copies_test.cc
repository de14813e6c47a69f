// A call handler loads the aggregate that triggered its call from memory, and gets what a replay would give.
#include "daybook/runtime/internal/state_copies.h"

#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/budget.h"
#include "daybook/process/tests/bank.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::process {
namespace {

using runtime::internal::StateCopies;
using testing::Eventually;
namespace pb = daybook_test::v1;

// Makes a call for each deposit.
struct DepositAlert {
  static constexpr std::string_view kCategory = "deposit_alert";
  using State = pb::AccountState;
  using Input = std::variant<pb::Deposited>;

  static Route RouteOf(const Recorded<pb::Deposited>& recorded) {
    return Route::StartOrContinue(recorded.stream.key());
  }
  static void React(State& /*state*/, const Recorded<pb::Deposited>& /*recorded*/, Reaction& out) {
    out.Call("owner", google::protobuf::StringValue(), "ask");
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& /*out*/) {}
  static void React(State& /*state*/, const CommandRefused& /*refused*/, Reaction& /*out*/) {}
  static void React(State& /*state*/, const CallAnswered& /*answered*/, Reaction& /*out*/) {}
};

class ReplayCounter final : public runtime::PassingStore {
 public:
  using PassingStore::PassingStore;

  std::unique_ptr<store::EventCursor> ReadStream(const StreamId& stream, Revision from,
                                                 store::Direction direction) override {
    if (stream.category() == Account::kCategory) ++replays_;
    return PassingStore::ReadStream(stream, from, direction);
  }
  int replays() const { return replays_; }

 private:
  std::atomic<int> replays_ = 0;
};

TEST(StateCopiesTest, ACallHandlerReplaysItsTriggerOnlyIfItHasChanged) {
  const auto events = store::NewMemoryEventStore();
  const auto models = store::NewMemoryKeyValue();
  ReplayCounter log(*events);
  absl::Mutex gate;
  std::atomic<std::int64_t> seen = 0;
  BankWith<DepositAlert, From::kBeginning> bank(log, *models, Clock::System());
  bank.processes().CarryOut("owner", {}, [&](const OutsideCall& call, AnswerHandler done) {
    const absl::MutexLock lock(&gate);
    seen = bank.Balance(call.process_key);
    done(OutsideAnswer());
  });
  // Returns the balance that the handler loads after both commands.
  const auto loaded_after = [&](std::int64_t deposit, std::int64_t withdrawal) {
    {
      const absl::MutexLock lock(&gate);
      seen = 0;
      bank.Do("a", runtime::Deposit(deposit));
      if (withdrawal > 0) bank.Do("a", runtime::Withdraw(withdrawal));
    }
    EXPECT_TRUE(Eventually([&] { return seen != 0; }));
    return seen.load();
  };
  bank.Do("a", runtime::Open());
  EXPECT_EQ(loaded_after(10, 0), 10);
  EXPECT_EQ(log.replays(), 1) << "nothing is copied before the first load";
  EXPECT_EQ(loaded_after(10, 0), 20);
  EXPECT_EQ(log.replays(), 1);
  EXPECT_EQ(loaded_after(10, 3), 27);
  EXPECT_EQ(log.replays(), 2);
}

TEST(StateCopiesTest, OnlyDurableCopiesAreUsedAndMemoryIsBounded) {
  const runtime::internal::TypedOps<Account> ops(runtime::SnapshotPolicy::EveryEvents(100), {});
  const store::StreamHead head = {Revision(1), Position(7)};
  const auto is_durable = std::make_shared<std::atomic<bool>>(false);
  StateCopies copies;
  const StateCopies::Scope scope(&copies);
  const auto stream = [](std::size_t number) { return StreamId("account", std::to_string(number)); };
  const auto put = [&](std::size_t number) {
    copies.Put(stream(number),
               {&ops, {ops.NewState(), head.revision, head.position}, StateCopies::kStateBytesMax, is_durable});
  };
  put(0);
  EXPECT_FALSE(StateCopies::Take(ops, stream(0), head)) << testing::DataFault("an uncommitted state was read");
  *is_durable = true;
  const std::size_t fitting = daybook::internal::FitCache(StateCopies::kBytesMax) / StateCopies::kStateBytesMax;
  for (std::size_t number = 0; number <= fitting; ++number) put(number);
  EXPECT_FALSE(StateCopies::Take(ops, stream(0), head));
  EXPECT_TRUE(StateCopies::Take(ops, stream(fitting), head));
  EXPECT_TRUE(copies.Wants(StateCopies::kStateBytesMax));
  EXPECT_FALSE(copies.Wants(StateCopies::kStateBytesMax + 1));
}

}  // namespace
}  // namespace daybook::process
