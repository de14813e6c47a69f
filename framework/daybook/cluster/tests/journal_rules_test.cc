#include "daybook/cluster/internal/journal_rules.h"

#include <gtest/gtest.h>

#include <string>

#include "daybook/testing/internal/fake_ids.h"

namespace daybook::cluster {
namespace {

using Kind = Judgement::Kind;

const Uuid kA = testing::FakeIds::Numbered(1);
const Uuid kB = testing::FakeIds::Numbered(2);

OpenRecord Open(std::uint64_t epoch, const Uuid& writer) {
  return {WriterEpoch(epoch), writer, bus::Generation(3), "a"};
}

BatchRecord Batch(std::uint64_t epoch, const Uuid& writer, std::uint64_t number, std::string_view bytes = "b") {
  return {WriterEpoch(epoch), writer, RecordNumber(number), true, bytes};
}

BatchRecord Piece(std::uint64_t epoch, const Uuid& writer, std::uint64_t number, std::string_view bytes) {
  return {WriterEpoch(epoch), writer, RecordNumber(number), false, bytes};
}

void ExpectVoid(JournalRules& rules, const JournalRecord& record, Void reason) {
  const Term before = rules.term();
  const Judgement judged = rules.Judge(record);
  EXPECT_EQ(judged.kind, Kind::kVoid);
  EXPECT_EQ(judged.void_reason, reason) << VoidName(judged.void_reason);
  EXPECT_EQ(rules.term(), before);
}

TEST(JournalRulesTest, AnOpenCountsIfItsEpochIsHigher) {
  JournalRules rules;
  ExpectVoid(rules, Open(0, kA), Void::kLateOpen);
  EXPECT_EQ(rules.Judge(Open(1, kA)).kind, Kind::kTerm);
  EXPECT_EQ(rules.term(), (Term{WriterEpoch(1), kA, RecordNumber(1), bus::Generation(3), "a"}));
  ExpectVoid(rules, Open(1, kB), Void::kLateOpen);
  EXPECT_EQ(rules.Judge(Open(5, kB)).kind, Kind::kTerm);
  ExpectVoid(rules, Open(4, kA), Void::kLateOpen);
}

TEST(JournalRulesTest, ABatchCountsInItsTermAndItsPlaceOnly) {
  JournalRules rules;
  ExpectVoid(rules, Batch(1, kA, 1), Void::kOtherTerm);
  rules.Judge(Open(1, kA));
  EXPECT_EQ(rules.Judge(Batch(1, kA, 1, "first")).batch, "first");
  ExpectVoid(rules, Batch(1, kA, 1), Void::kRepeated);
  ExpectVoid(rules, Batch(1, kA, 3), Void::kGap);
  ExpectVoid(rules, Batch(1, kB, 2), Void::kOtherTerm);
  ExpectVoid(rules, Batch(2, kA, 2), Void::kOtherTerm);
  EXPECT_EQ(rules.Judge(Batch(1, kA, 2)).kind, Kind::kBatch);
}

TEST(JournalRulesTest, ABatchInPiecesCountsWithItsLastRecord) {
  JournalRules rules;
  rules.Judge(Open(1, kA));
  EXPECT_EQ(rules.Judge(Piece(1, kA, 1, "one ")).kind, Kind::kPiece);
  ExpectVoid(rules, Piece(1, kA, 1, "one "), Void::kRepeated);
  EXPECT_EQ(rules.Judge(Piece(1, kA, 2, "two ")).kind, Kind::kPiece);
  const Judgement judged = rules.Judge(Batch(1, kA, 3, "three"));
  EXPECT_EQ(judged.kind, Kind::kBatch);
  EXPECT_EQ(judged.batch, "one two three");
  EXPECT_EQ(rules.Judge(Batch(1, kA, 4, "next")).batch, "next");
}

TEST(JournalRulesTest, ANewTermDropsThePiecesOfTheOldOne) {
  JournalRules rules;
  rules.Judge(Open(1, kA));
  rules.Judge(Piece(1, kA, 1, "never complete"));
  rules.Judge(Open(2, kB));
  EXPECT_EQ(rules.Judge(Batch(2, kB, 1, "whole")).batch, "whole");
  ExpectVoid(rules, Batch(1, kA, 2), Void::kOtherTerm);
}

// This is why the place of a copy holds the term, not only the offset.
TEST(JournalRulesTest, ContinuesFromAStoredTerm) {
  JournalRules first;
  first.Judge(Open(1, kA));
  first.Judge(Batch(1, kA, 1));
  JournalRules second(first.term());
  ExpectVoid(second, Batch(1, kA, 1), Void::kRepeated);
  EXPECT_EQ(second.Judge(Batch(1, kA, 2)).kind, Kind::kBatch);
}

}  // namespace
}  // namespace daybook::cluster
