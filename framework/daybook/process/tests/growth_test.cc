// What waits, and what was done before, costs nothing.
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/budget.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/runner/backlog.h"
#include "daybook/process/tests/bank.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/tests/passing_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"

namespace daybook::process {
namespace {

using google::protobuf::StringValue;
using runtime::Deposit;
using runtime::Open;
using testing::Eventually;
namespace pb = daybook_test::v1;

// Counts the rows that cursors read.
class CountingKeyValue final : public store::PassingKeyValue {
 public:
  explicit CountingKeyValue(std::unique_ptr<store::KeyValue> real) : PassingKeyValue(*real), real_(std::move(real)) {}

  std::uint64_t rows_read() const { return *rows_; }
  int deadlines_deleted() const { return deadlines_deleted_; }

  absl::Status Write(const store::WriteBatch& batch, store::Durability durability) override {
    for (const store::WriteBatch::Change& change : batch.changes()) {
      if (change.kind == store::WriteBatch::Change::Kind::kDelete && change.key.starts_with('d')) ++deadlines_deleted_;
    }
    return real_->Write(batch, durability);
  }
  std::unique_ptr<store::KeyValueReader> Snapshot() const override {
    return std::make_unique<Reader>(real_->Snapshot(), rows_);
  }
  std::unique_ptr<store::KeyValueCursor> Scan(store::TableId table, std::string_view begin,
                                              std::string_view end) const override {
    return std::make_unique<Cursor>(real_->Scan(table, begin, end), rows_);
  }

 private:
  using Count = std::shared_ptr<std::atomic<std::uint64_t>>;

  class Cursor final : public store::KeyValueCursor {
   public:
    Cursor(std::unique_ptr<store::KeyValueCursor> real, Count rows) : real_(std::move(real)), rows_(std::move(rows)) {}
    absl::StatusOr<bool> Next() override {
      ++*rows_;
      return real_->Next();
    }
    std::string_view key() const override { return real_->key(); }
    std::string_view value() const override { return real_->value(); }

   private:
    const std::unique_ptr<store::KeyValueCursor> real_;
    const Count rows_;
  };

  class Reader final : public store::KeyValueReader {
   public:
    Reader(std::unique_ptr<store::KeyValueReader> real, Count rows) : real_(std::move(real)), rows_(std::move(rows)) {}
    absl::StatusOr<std::optional<std::string>> Get(store::TableId table, std::string_view key) const override {
      return real_->Get(table, key);
    }
    absl::StatusOr<bool> AppendTo(store::TableId table, std::string_view key, std::string& out) const override {
      return real_->AppendTo(table, key, out);
    }
    std::unique_ptr<store::KeyValueCursor> Scan(store::TableId table, std::string_view begin,
                                                std::string_view end) const override {
      return std::make_unique<Cursor>(real_->Scan(table, begin, end), rows_);
    }

   private:
    const std::unique_ptr<store::KeyValueReader> real_;
    const Count rows_;
  };

  const std::unique_ptr<store::KeyValue> real_;
  const Count rows_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::atomic<int> deadlines_deleted_ = 0;
};

// Each account has a process, which calls a bureau that nobody has opened, and sets a deadline far away. Those whose
// keys start with "ill" throw.
struct Patient {
  static constexpr std::string_view kCategory = "patient";
  using State = pb::AccountState;  // `balance`: what was deposited
  using Input = std::variant<pb::Opened, pb::Deposited>;
  static inline std::atomic<bool> is_cured = false;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }
  static Route RouteOf(const Recorded<pb::Deposited>& r) { return Route::Continue(r.stream.key()); }

  static void React(State&, const Recorded<pb::Opened>&, Reaction& out) {
    out.Call("bureau", StringValue(), "ask");
    out.SetDeadline("check-up", std::chrono::hours(1));
  }
  static void React(State& state, const Recorded<pb::Deposited>& r, Reaction& out) {
    if (r.event.note() == "set") out.SetDeadline("check-up", std::chrono::hours(1));
    if (r.event.note() == "cancel") out.CancelDeadline("check-up");
    if (r.stream.key().starts_with("ill") && !is_cured) throw std::runtime_error("ill");
    state.set_balance(state.balance() + r.event.amount());
  }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
  static void React(State&, const CallAnswered&, Reaction&) {}
};

using PatientBank = BankWith<Patient, From::kBeginning>;

std::int64_t BalanceOf(PatientBank& bank, const std::string& key) {
  pb::AccountState state;
  state.ParseFromString(bank.Process(key).state.state());
  return state.balance();
}

TEST(ProcessGrowthTest, WhatWaitsIsNotReadAgain) {
  constexpr int kWaiting = 1500;
  constexpr int kDone = 50;
  const auto events = store::NewMemoryEventStore();
  CountingKeyValue models(store::NewMemoryKeyValue());
  const testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
  PatientBank bank(*events, models, clock);
  bank.Do("ill", Open());
  bank.Do("well", Open());
  for (int i = 0; i < kWaiting; ++i) bank.Do("ill", Deposit(1));
  ASSERT_TRUE(Eventually([&] { return bank.Status().held == 1 && bank.Status().inputs == kWaiting; }));
  const std::uint64_t before = models.rows_read();
  for (int i = 0; i < kDone; ++i) {
    bank.Do("well", Deposit(1));
    ASSERT_TRUE(Eventually([&] { return BalanceOf(bank, "well") == i + 1; }));
  }
  EXPECT_LT(models.rows_read() - before, kWaiting);  // 1 row for each of them would be `kDone` times as many
  EXPECT_EQ(BalanceOf(bank, "ill"), 0);
}

// The clock stands still, so the deadline always has the same row.
TEST(ProcessGrowthTest, OnlyAStoredDeadlineLeavesATombstone) {
  const auto events = store::NewMemoryEventStore();
  CountingKeyValue models(store::NewMemoryKeyValue());
  const testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
  PatientBank bank(*events, models, clock);
  bank.Do("a", Open());
  ASSERT_TRUE(Eventually([&] { return bank.Status().deadlines == 1; }));
  for (int round = 0; round < 2; ++round) {
    {
      runtime::CommandBatch together(bank.partition());
      bank.accounts().Execute("a", Deposit(1, "set"), {}, [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
      bank.Do("a", Deposit(1, "cancel"));
    }
    ASSERT_TRUE(Eventually([&] { return bank.IsQuiet(); }));
    EXPECT_EQ(bank.Status().deadlines, 0);
    EXPECT_EQ(models.deadlines_deleted(), 1);
  }
}

// More than fits in memory.
TEST(ProcessGrowthTest, AllThatWaitsIsDoneInTheEnd) {
  constexpr std::uint64_t kAccounts = 6000;
  const auto events = store::NewMemoryEventStore();
  const auto models = store::NewMemoryKeyValue();
  testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
  PatientBank bank(*events, *models, clock);
  for (std::uint64_t i = 0; i < kAccounts; ++i) bank.Do(absl::StrCat("a", i), Open());
  ASSERT_TRUE(Eventually([&] { return bank.IsQuiet() && bank.Status().calls == kAccounts; }));
  std::atomic<std::uint64_t> calls = 0;
  bank.processes().CarryOut("bureau", {}, [&](const OutsideCall&, AnswerHandler done) {
    ++calls;
    done(absl::NotFoundError("closed"));
  });
  EXPECT_TRUE(Eventually([&] { return bank.Status().calls == 0; }));
  EXPECT_EQ(calls, kAccounts);
  clock.Advance(absl::Hours(1));
  EXPECT_TRUE(Eventually([&] { return bank.Status().deadlines == 0; }));
}

// Each queue has only its guaranteed memory.
class FullBacklogTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kAccounts = 3000;

  FullBacklogTest() {
    memory_.set_limit(0);
    for (std::uint64_t i = 0; i < kAccounts; ++i) bank_.Do(absl::StrCat("ill", i), Open());
  }
  void TearDown() override {
    memory_.set_limit(usual_limit_);
    Patient::is_cured = false;
  }

  void ExpectAFullQueue() {
    ASSERT_TRUE(Eventually([&] { return memory_.used() >= internal::Backlog::kGuaranteedBytes; }));
    ASSERT_TRUE(Eventually([&] { return bank_.Status().held > kAccounts / 4; }));
    EXPECT_LT(memory_.used(), internal::Backlog::kGuaranteedBytes * 5 / 4);
    EXPECT_LT(bank_.Status().held, kAccounts);
  }

  daybook::internal::Allowance& memory_ = daybook::internal::Budget::OfProcess().backlog_bytes();
  const std::size_t usual_limit_ = memory_.limit();
  std::atomic<bool> is_down_ = true;
  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  PatientBank bank_{*events_, *models_, clock_};
};

TEST_F(FullBacklogTest, FurtherCallsWaitOnDisk) {
  const CallOptions options = {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()};
  bank_.processes().CarryOut("bureau", options, [this](const OutsideCall&, AnswerHandler done) {
    if (is_down_) return done(absl::UnavailableError("down"));
    done(OutsideAnswer{"google.protobuf.StringValue", ""});
  });
  ExpectAFullQueue();
  bank_.Do("well", Open());
  bank_.Do("well", Deposit(1));
  EXPECT_TRUE(Eventually([&] { return BalanceOf(bank_, "well") == 1; }));
  is_down_ = false;
  EXPECT_TRUE(Eventually([&] {
    bank_.processes().RetryAllNow("patient");
    return bank_.Status().calls == 0 && memory_.used() == 0;
  }));
}

TEST_F(FullBacklogTest, FurtherInputsWaitOnDisk) {
  for (std::uint64_t i = 0; i < kAccounts; ++i) bank_.Do(absl::StrCat("ill", i), Deposit(1));
  ExpectAFullQueue();
  Patient::is_cured = true;
  ASSERT_TRUE(Eventually([&] {
    bank_.processes().RetryAllNow("patient");
    return bank_.IsQuiet() && memory_.used() == 0;
  }));
  for (std::uint64_t i = 0; i < kAccounts; ++i) ASSERT_EQ(BalanceOf(bank_, absl::StrCat("ill", i)), 1);
}

}  // namespace
}  // namespace daybook::process
