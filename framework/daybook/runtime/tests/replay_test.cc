#include "daybook/runtime/replay.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/runtime/tests/harness.h"

namespace daybook::runtime {
namespace {

// Shows the events of another cursor, and then fails instead of ending.
class CursorWithDamagedEnd final : public store::EventCursor {
 public:
  explicit CursorWithDamagedEnd(std::unique_ptr<store::EventCursor> events) : events_(std::move(events)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events_->Next());
    if (!more) return absl::DataLossError("a page is damaged");
    return true;
  }
  const store::EventView& event() const override { return events_->event(); }

 private:
  const std::unique_ptr<store::EventCursor> events_;
};

// Shows the events of another cursor with the revisions 1, 3, 5, and so on.
class CursorWithRevisionGaps final : public store::EventCursor {
 public:
  explicit CursorWithRevisionGaps(std::unique_ptr<store::EventCursor> events) : events_(std::move(events)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events_->Next());
    if (!more) return false;
    event_ = events_->event();
    event_.revision = Revision(2 * event_.revision.value() - 1);
    return true;
  }
  const store::EventView& event() const override { return event_; }

 private:
  const std::unique_ptr<store::EventCursor> events_;
  store::EventView event_;
};

class ReplayTest : public ::testing::Test {
 protected:
  void Append(const StreamId& stream, const std::string& type, const std::string& data) {
    store::Batch batch;
    store::StreamAppend& append = batch.appends.emplace_back();
    append.stream = stream;
    append.events.push_back({type, "", data});
    ASSERT_TRUE(log_->Append(batch).ok());
  }
  void AppendDeposit(const StreamId& stream, std::int64_t amount, const std::string& note = "") {
    pb::Deposited deposited;
    deposited.set_amount(amount);
    deposited.set_note(note);
    Append(stream, "daybook_test.v1.Deposited", deposited.SerializeAsString());
  }
  absl::StatusOr<StringMap<Replayed<Account>>> ReplayLog(codec::Upcasters upcasters = {}) {
    return Replay<Account>(*log_->ReadAll(Position(1)), std::move(upcasters));
  }

  const StreamId ada_{"account", "ada"};
  const std::unique_ptr<store::EventStore> log_ = NewTestedStore();
};

TEST_F(ReplayTest, CountsEveryEventOnceWhateverTheLengthOfTheLog) {
  const auto empty = ReplayLog();
  ASSERT_TRUE(empty.ok()) << empty.status();
  EXPECT_TRUE(empty->empty());
  for (std::int64_t events = 1; events <= 200; ++events) {
    AppendDeposit(ada_, events);
    const auto accounts = ReplayLog();
    ASSERT_TRUE(accounts.ok()) << accounts.status();
    EXPECT_EQ(accounts->at("ada").state.balance(), events * (events + 1) / 2);
    EXPECT_EQ(accounts->at("ada").revision, Revision(static_cast<std::uint64_t>(events)));
  }
}

TEST_F(ReplayTest, SkipsOtherCategoriesEvenIfTheirNamesBeginAlike) {
  AppendDeposit(StreamId("accounts", "ada"), 1);
  AppendDeposit(StreamId("acc", "unt/ada"), 2);
  Append(StreamId("payee", "ada"), "acme.v1.Unknown", "\xff");
  AppendDeposit(StreamId("account", "ada/savings"), 4);
  const auto accounts = ReplayLog();
  ASSERT_TRUE(accounts.ok()) << accounts.status();
  ASSERT_EQ(accounts->size(), 1U);
  EXPECT_EQ(accounts->at("ada/savings").state.balance(), 4);
}

TEST_F(ReplayTest, AnOldTypeNeedsItsUpcaster) {
  AppendDeposit(ada_, 1);
  pb::Deposited old;
  old.set_amount(2);
  Append(ada_, "daybook_test.v0.PaidIn", old.SerializeAsString());
  const absl::Status refused = ReplayLog().status();
  EXPECT_TRUE(absl::IsDataLoss(refused)) << refused;
  EXPECT_EQ(ReasonOf(refused), "UNKNOWN_EVENT_TYPE");
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("position 2 (stream account/ada revision 2)"));

  const auto accounts = ReplayLog(codec::Upcasters().Rename("daybook_test.v0.PaidIn", "daybook_test.v1.Deposited"));
  ASSERT_TRUE(accounts.ok()) << accounts.status();
  EXPECT_EQ(accounts->at("ada").state.balance(), 3);
}

TEST_F(ReplayTest, RefusesAnUpcasterThatLeadsNowhere) {
  const absl::Status refused = ReplayLog(codec::Upcasters().Rename("a.v1.Old", "a.v1.Missing")).status();
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("a.v1.Missing"));
}

TEST_F(ReplayTest, NamesAnEventThatDoesNotParse) {
  Append(ada_, "daybook_test.v1.Deposited", "\xff");
  const absl::Status refused = ReplayLog().status();
  EXPECT_TRUE(absl::IsDataLoss(refused)) << refused;
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("position 1 (stream account/ada revision 1)"));
}

TEST_F(ReplayTest, NamesTheEventOnWhichEvolveThrew) {
  AppendDeposit(StreamId("account", "bob"), 1);
  AppendDeposit(ada_, 1, "throw in evolve");
  AppendDeposit(ada_, 1);
  const absl::Status refused = ReplayLog().status();
  EXPECT_TRUE(absl::IsInternal(refused)) << refused;
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("position 2 (stream account/ada revision 1): Evolve threw"));
}

TEST_F(ReplayTest, RefusesACursorThatSkipsTheBeginningOfTheLog) {
  AppendDeposit(StreamId("account", "bob"), 1);
  AppendDeposit(ada_, 2);
  const absl::Status refused = Replay<Account>(*log_->ReadAll(Position(2))).status();
  EXPECT_TRUE(absl::IsInvalidArgument(refused)) << refused;
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("ReadAll(Position(1))"));
}

TEST_F(ReplayTest, RefusesAStreamThatLacksARevision) {
  AppendDeposit(ada_, 1);
  AppendDeposit(ada_, 2);
  CursorWithRevisionGaps events(log_->ReadAll(Position(1)));
  const absl::Status refused = Replay<Account>(events).status();
  EXPECT_TRUE(absl::IsDataLoss(refused)) << refused;
  EXPECT_THAT(refused.ToString(), ::testing::HasSubstr("(stream account/ada revision 3): expected revision 2"));
}

TEST_F(ReplayTest, ReturnsNoStatesFromADamagedLog) {
  AppendDeposit(ada_, 1);
  CursorWithDamagedEnd events(log_->ReadAll(Position(1)));
  EXPECT_EQ(Replay<Account>(events).status(), absl::DataLossError("a page is damaged"));
}

using ReplayOfCommandsTest = RuntimeTest;

TEST_F(ReplayOfCommandsTest, EveryStateIsTheOneThatACommandWouldSee) {
  const std::uint32_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937 random(seed);
  std::size_t opened = 0;
  for (int i = 0; i < 1000; ++i) {
    const bool opens = opened == 0 || random() % 4 == 0;
    const std::string key = absl::StrCat("key-", opens ? opened++ : random() % opened);
    const auto times = static_cast<std::uint32_t>(1 + random() % 5);
    const Outcome done = opens ? Do(key, Open(key)) : Do(key, Deposit(i, absl::StrCat("note ", i % 3), times));
    ASSERT_TRUE(done.ok()) << done.status();
  }
  const auto accounts = Replay<Account>(*store_->ReadAll(Position(1)));
  ASSERT_TRUE(accounts.ok()) << accounts.status();
  EXPECT_EQ(accounts->size(), opened);
  Executor<Account> executor(*partition_);
  for (const auto& [key, account] : *accounts) {
    const auto loaded = executor.Load(key);
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ(account.revision, loaded->revision) << key;
    EXPECT_EQ(codec::SerializeDeterministically(account.state), codec::SerializeDeterministically(loaded->state))
        << key;
  }
}

}  // namespace
}  // namespace daybook::runtime
