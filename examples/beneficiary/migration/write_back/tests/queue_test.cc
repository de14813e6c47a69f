#include "beneficiary/migration/write_back/queue.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace beneficiary::write_back {
namespace {

class QueueTest : public ::testing::Test {
 protected:
  v1::Refusal Refusal(const std::string& reason) {
    v1::Refusal refusal;
    refusal.set_reason(reason);
    return refusal;
  }
  Queue::Done Noting(const std::string& name) {
    return [this, name](const absl::StatusOr<v1::Decision>& decision) {
      decided_.emplace_back(name, decision.value().what());
    };
  }

  std::set<std::string> here_ = {"a", "b", "c"};
  std::set<std::string> refused_ = {"a", "b"};
  std::vector<std::pair<std::string, v1::Decision::What>> decided_;
  Queue queue_{{[this](const std::string& one) { return here_.contains(one); },
                [this](const std::string& one) { return refused_.contains(one); },
                [this](const std::string&, const v1::Refusal&) { return mark_; }}};
  std::string mark_ = "1f";
};

TEST_F(QueueTest, TheOldestComesFirstUntilBosHasAnswered) {
  queue_.NoteAsked("a", 30);
  queue_.NoteAsked("b", 10);
  queue_.NoteAsked("c", 20);
  EXPECT_EQ(queue_.GetWaiting().front().beneficiary, "b");
  queue_.NoteAnswered("b");
  EXPECT_EQ(queue_.GetWaiting().front().beneficiary, "c");
}

// Otherwise it would grow older here for ever, though BOS has it.
TEST_F(QueueTest, WhatAnotherInstanceHasTakenOverDoesNotWaitHere) {
  queue_.NoteAsked("a", 10);
  here_.erase("a");
  EXPECT_TRUE(queue_.GetWaiting().empty());
  here_.insert("a");
  EXPECT_TRUE(queue_.GetWaiting().empty());  // BOS may have it by now
}

TEST_F(QueueTest, OnlyTheLeaderListsAndResolvesARefusedChange) {
  queue_.AddRefused("a", Refusal("X"), Noting("a"));
  here_.erase("a");
  EXPECT_TRUE(queue_.GetRefused().empty());
  EXPECT_TRUE(absl::IsNotFound(queue_.Decide("a", v1::Decision::WHAT_UNDO, "")));
  here_.insert("a");
  EXPECT_EQ(queue_.GetRefused().size(), 1u);
  EXPECT_TRUE(decided_.empty());
}

TEST_F(QueueTest, AFormerLeaderEndsTheCallOfAParkedChange) {
  queue_.AddParked("a", v1::Parked(), Noting("a"));
  here_.erase("a");
  EXPECT_TRUE(queue_.GetWaiting().empty());
  EXPECT_EQ(decided_.size(), 1u);
}

TEST_F(QueueTest, AFailureIsTheChangesOwnIfBosTakesOthersMeanwhile) {
  queue_.NoteAsked("a", 10);
  queue_.NoteTaken();
  EXPECT_FALSE(queue_.NoteFailed("a", "WRONG_STATUS", "500"));
  EXPECT_FALSE(queue_.NoteFailed("a", "WRONG_STATUS", "500"));
  queue_.NoteTaken();
  queue_.NoteAsked("a", 10);
  EXPECT_TRUE(queue_.NoteFailed("a", "WRONG_STATUS", "500"));
  EXPECT_EQ(queue_.GetWaiting().front().error, "500");
}

TEST_F(QueueTest, FailedAndRefusedChangesAreAProblem) {
  queue_.NoteAsked("a", 1);
  EXPECT_EQ(queue_.Problem(), "");
  queue_.NoteFailed("a", "WRONG_STATUS", "");
  EXPECT_EQ(queue_.Problem(), "BOS lacks changes (1 failing, 0 refused). See /write-back.");
  queue_.NoteAnswered("a");
  queue_.AddRefused("b", Refusal("INVALID"), Noting("b"));
  EXPECT_EQ(queue_.Problem(), "BOS lacks changes (0 failing, 1 refused). See /write-back.");
}

TEST_F(QueueTest, EachParkedChangeIsRetriedOnce) {
  for (const char* const one : {"a", "b", "c"}) queue_.AddParked(one, v1::Parked(), Noting(one));
  EXPECT_EQ(queue_.Retry("b"), 1u);
  EXPECT_EQ(queue_.Retry("b"), 0u);
  queue_.NoteAsked("c", 10);
  EXPECT_EQ(queue_.Retry(""), 1u);
  EXPECT_EQ(decided_.size(), 3u);
  EXPECT_EQ(queue_.GetWaiting().size(), 3u);
}

TEST_F(QueueTest, APersonDecidesOnceAboutEachRefusedChange) {
  queue_.AddRefused("a", Refusal("CLIENT_NOT_FOUND"), Noting("a"));
  ASSERT_EQ(queue_.GetRefused().size(), 1u);
  EXPECT_EQ(queue_.GetRefused()[0].refusal.reason(), "CLIENT_NOT_FOUND");
  EXPECT_TRUE(queue_.Decide("a", v1::Decision::WHAT_UNDO, "").ok());
  EXPECT_EQ(decided_, (std::vector{std::pair(std::string("a"), v1::Decision::WHAT_UNDO)}));
  EXPECT_TRUE(absl::IsNotFound(queue_.Decide("a", v1::Decision::WHAT_UNDO, "")));
  EXPECT_TRUE(absl::IsNotFound(queue_.Decide("b", v1::Decision::WHAT_UNDO, "")));
}

TEST_F(QueueTest, ADecisionCountsForWhatThePersonHasSeen) {
  v1::Decision decision;
  queue_.AddRefused("a", Refusal("X"), [&](const absl::StatusOr<v1::Decision>& made) { decision = made.value(); });
  const std::string seen = queue_.MarkOf(queue_.GetRefused()[0]);
  mark_ = "2e";
  EXPECT_TRUE(absl::IsAborted(queue_.Decide("a", v1::Decision::WHAT_UNDO, seen)));
  EXPECT_TRUE(queue_.Decide("a", v1::Decision::WHAT_UNDO, queue_.MarkOf(queue_.GetRefused()[0])).ok());
  EXPECT_EQ(decision.seen(), "2e");
}

TEST_F(QueueTest, WhatBosHasTakenSinceNeedsNoDecision) {
  queue_.AddRefused("a", Refusal("FIRST"), Noting("first"));
  queue_.AddRefused("a", Refusal("SECOND"), Noting("second"));
  EXPECT_EQ(decided_, (std::vector{std::pair(std::string("first"), v1::Decision::WHAT_UNSPECIFIED)}));
  refused_.erase("a");
  EXPECT_TRUE(absl::IsNotFound(queue_.Decide("a", v1::Decision::WHAT_UNDO, "")));
  EXPECT_TRUE(queue_.GetRefused().empty());
  EXPECT_EQ(decided_.back(), std::pair(std::string("second"), v1::Decision::WHAT_UNSPECIFIED));
}

}  // namespace
}  // namespace beneficiary::write_back
