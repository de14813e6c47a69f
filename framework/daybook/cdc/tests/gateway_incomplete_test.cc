// Rule R4: transactions whose remaining records are overdue.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/cdc/tests/gateway_fixture.h"

namespace daybook::cdc::incomplete_test {
namespace {

using test::ChangeMaker;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class GatewayIncompleteTest : public test::GatewayFixture {
 protected:
  // Returns the log.
  std::string TimeOut() {
    ::testing::internal::CaptureStderr();
    clock_.Advance(options_.transaction_timeout);
    sent_at_timeout_ = Quiet();
    return ::testing::internal::GetCapturedStderr();
  }

  // "70: public.owner 1/1 public.note 0/1; public.owner 1; owner 1"
  std::vector<std::string> Listed() const {
    std::vector<std::string> lines;
    const IncompleteTransactions listed = gateway_->incomplete_transactions();
    for (const IncompleteTransaction& one : *listed) {
      std::string line = one.id ? absl::StrCat(*one.id, ":") : "more:";
      for (const IncompleteTransaction::Table& table : one.tables) {
        absl::StrAppend(&line, " ", table.name, " ", table.arrived, "/",
                        table.expected ? absl::StrCat(*table.expected) : "?");
      }
      lines.push_back(absl::StrCat(line, "; ", absl::StrJoin(one.rows, ","), "; ", absl::StrJoin(one.aggregates, ",")));
    }
    EXPECT_EQ(std::min(counters().incomplete_transactions, IncompleteTransaction::kListedMax + 1), lines.size());
    return lines;
  }

  Record EndOfOneNote(int transaction, int lsn) {
    return make_.Raw("bos.transaction", "{}",
                     absl::StrCat(R"({"status":"END","id":")", transaction, ":", lsn,
                                  R"(","data_collections":[{"data_collection":"public.note","event_count":1}]})"));
  }

  // A full snapshot of one owner, and of one note if `note` is not empty.
  void TakeSnapshot(std::int64_t lsn, const std::string& note = "") {
    const auto read = [&](const std::string& table, const std::string& row, const std::string& phase) {
      return make_.Make({.table = table,
                         .operation = 'r',
                         .key = ChangeMaker::KeyOf(1),
                         .after = row,
                         .lsn = lsn,
                         .snapshot = phase});
    };
    if (!note.empty()) Sent({read("note", absl::StrCat(R"({"id":1,"owner_id":1,"text":")", note, "\"}"), "first")});
    Sent({read("owner", R"({"id":1,"name":"Ann"})", "last")});
    EXPECT_TRUE(gateway_->CheckSnapshot(100).value_or(false));
  }

  std::vector<std::string> sent_at_timeout_;
};

TEST_F(GatewayIncompleteTest, ItsAggregatesWaitAcrossRestartsUntilItsRestArrives) {
  Sent({make_.Owner(1, "Ann", 1, "70"), make_.End("70", {{"owner", 1}, {"note", 2}})});
  EXPECT_THAT(Listed(), IsEmpty());
  EXPECT_THAT(TimeOut(), HasSubstr(R"("70","lacks":"changes","arrived":"public.owner 1 of 1, public.note 0 of 2")"));
  EXPECT_THAT(sent_at_timeout_, IsEmpty());
  Open();
  EXPECT_EQ(counters().open_transactions, 0U);
  EXPECT_EQ(counters().blocked, 1U);
  EXPECT_EQ(counters().dirty, 0U);
  EXPECT_THAT(Listed(), ElementsAre("70: public.owner 1/1 public.note 0/2; public.owner 1; owner 1"));
  EXPECT_THAT(Sent({make_.Owner(1, "Eve", 9, "71", 'u'), make_.End("71", {{"owner", 1}})}), IsEmpty());
  EXPECT_THAT(Sent({make_.Owner(2, "Bob", 10, "72"), make_.End("72", {{"owner", 1}})}),
              ElementsAre("owner/2 Bob [] {}"));
  EXPECT_THAT(Sent({make_.Note(7, 1, "a", 2, "70"), make_.Note(7, 1, "a", 2, "70")}), IsEmpty());
  EXPECT_EQ(TimeOut(), "");
  Open();
  EXPECT_THAT(Listed(), ElementsAre("70: public.owner 1/1 public.note 1/2; public.owner 1,public.note 7; owner 1"));
  EXPECT_THAT(Sent({make_.Note(8, 1, "b", 3, "70", 'c', 2)}), ElementsAre("owner/1 Eve [a,b,] {}"));
  EXPECT_EQ(counters().blocked, 0U);
  EXPECT_THAT(Listed(), IsEmpty());
  Open();
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(GatewayIncompleteTest, AConnectorThatDiesBeforeEndResolvesItBySendingAllAgain) {
  Sent({make_.Begin("70"), make_.Owner(1, "Ann", 1, "70"), make_.Begin("71")});
  EXPECT_THAT(TimeOut(), HasSubstr(R"("lacks":"END","arrived":"public.owner 1")"));
  EXPECT_THAT(Listed(), ElementsAre("70: public.owner 1/?; public.owner 1; owner 1", "71:; ; "));
  Open();
  Sent({make_.Begin("70"), make_.Owner(1, "Ann", 1, "70"), make_.Note(7, 1, "a", 2, "70"),
        make_.End("70", {{"owner", 1}, {"note", 1}})});
  EXPECT_THAT(Listed(), ElementsAre("71:; ; "));
}

TEST_F(GatewayIncompleteTest, FlushReportsItAndASmallerEndDoesNotHideIt) {
  Sent({EndOfOneNote(70, 10)});
  EXPECT_EQ(gateway_->Flush(), absl::OkStatus());
  Sent({make_.End("70", {})});
  EXPECT_THAT(Listed(), ElementsAre("70: public.note 0/1; ; "));
}

TEST_F(GatewayIncompleteTest, ASecondDeliveryAfterARestartIsNotReported) {
  Sent({make_.Owner(1, "Ann", 1), make_.Note(7, 1, "a", 2, "70"), EndOfOneNote(70, 10)});
  Open();
  Sent({make_.Note(7, 1, "a", 2, "70"), make_.Begin("70"), EndOfOneNote(70, 10), EndOfOneNote(71, 20)});
  Open();
  TimeOut();
  EXPECT_THAT(Listed(), ElementsAre("71: public.note 0/1; ; "));
}

TEST_F(GatewayIncompleteTest, OnlyALaterSnapshotWithItsTablesResolvesIt) {
  TakeSnapshot(100, "old");
  Sent({EndOfOneNote(70, 150)});
  TimeOut();
  Open();
  TakeSnapshot(100, "old");
  TakeSnapshot(200);
  EXPECT_THAT(Listed(), ElementsAre("70: public.note 0/1; ; "));
  TakeSnapshot(300, "new");
  EXPECT_THAT(Listed(), IsEmpty());
  Open();
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(GatewayIncompleteTest, ASnapshotThatWasReadFirstResolvesOlderTransactions) {
  TakeSnapshot(200, "new");
  Sent({EndOfOneNote(70, 150), EndOfOneNote(71, 250)});
  TimeOut();
  EXPECT_THAT(Listed(), ElementsAre("71: public.note 0/1; ; "));
}

TEST_F(GatewayIncompleteTest, ALostDeleteHoldsItUntilTheRowIsGone) {
  Sent({make_.Owner(1, "Old", 1), make_.Note(9, 1, "deleted", 2)});
  Sent({make_.Owner(1, "Ann", 3, "70", 'u'), make_.End("70", {{"owner", 1}, {"note", 1}})});
  TimeOut();
  TakeSnapshot(200, "new");
  EXPECT_THAT(Quiet(), IsEmpty());
  EXPECT_THAT(Sent({make_.Delete("note", 9, 201)}), ElementsAre("owner/1 Ann [new,] {}"));
  EXPECT_THAT(Listed(), IsEmpty());
}

TEST_F(GatewayIncompleteTest, TheBacklogOfACompactedTopicWaitsForNoReplacedChange) {
  Record replacement = make_.Note(7, 1, "b", 9, "71", 'u');
  replacement.offset = 1;
  replacement.timestamp_ms = clock_.Now().millis() - 3'600'000;
  Sent({make_.Owner(1, "Ann", 1, "70"), make_.End("70", {{"owner", 1}, {"note", 1}}), replacement,
        make_.End("71", {{"note", 1}})});
  Open();
  TimeOut();
  EXPECT_THAT(sent_at_timeout_, ElementsAre("owner/1 Ann [b,] {}"));
  TimeOut();
  Sent({make_.Owner(1, "Eve", 20, "72", 'u'), make_.End("72", {{"owner", 1}, {"note", 1}})});
  TimeOut();
  EXPECT_THAT(Listed(), ElementsAre("72: public.owner 1/1 public.note 0/1; public.owner 1; owner 1"));
}

TEST_F(GatewayIncompleteTest, TheListIsBoundedAndSaysThatThereAreMore) {
  std::vector<Record> ends;
  for (int id = 1; id <= static_cast<int>(IncompleteTransaction::kListedMax) + 5; ++id) {
    ends.push_back(EndOfOneNote(id, id));
  }
  Sent(ends);
  TimeOut();
  Open();
  ASSERT_EQ(Listed().size(), IncompleteTransaction::kListedMax + 1);
  EXPECT_EQ(Listed().back(), "more:; ; ");
  ::testing::internal::CaptureStderr();
  TakeSnapshot(5000, "new");
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("a later full snapshot was checked"));
  EXPECT_THAT(Listed(), IsEmpty());
}

}  // namespace
}  // namespace daybook::cdc::incomplete_test
