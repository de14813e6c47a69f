#include "daybook/capture/internal/transaction_traces.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "daybook/base/internal/trace.h"

namespace daybook::capture {
namespace {

cdc::Command CommandOf(std::uint64_t transaction, std::uint64_t lsn) {
  cdc::Command command;
  command.source_time = Timestamp::FromMillis(1'700'000'000'000);
  command.transaction = {transaction, lsn, Timestamp::FromMillis(1'700'000'000'040)};
  return command;
}

class TransactionTracesTest : public ::testing::Test {
 protected:
  void SetUp() override { StartTracing({}); }
  void TearDown() override { StopTracing(); }

  TransactionTraces traces_{"BOS uk"};
};

TEST_F(TransactionTracesTest, AllCommandsOfATransactionBelongToOneTrace) {
  const std::string first = traces_.ContextOf(CommandOf(771, 0x16b3748));
  EXPECT_TRUE(IsTraceparent(first));
  EXPECT_EQ(traces_.ContextOf(CommandOf(771, 0x16b3799)), first);
  EXPECT_NE(traces_.ContextOf(CommandOf(772, 0x16b3799)), first);
  EXPECT_EQ(TransactionTraces("BOS uk").ContextOf(CommandOf(771, 0x16b3748)), first);  // another gateway
  const std::vector<Span> steps = TakeSpans();
  ASSERT_EQ(steps.size(), 3u);  // one for each transaction and gateway
  EXPECT_EQ(steps[0].context, first);
  EXPECT_EQ(steps[0].end.millis() - steps[0].start.millis(), 40);
  EXPECT_EQ(std::get<std::string>(steps[0].attributes[1].value), "0/16B3748");
  EXPECT_EQ(std::get<std::string>(steps[0].attributes[2].value), "771");
}

TEST_F(TransactionTracesTest, RowsOfASnapshotBeginNone) {
  EXPECT_EQ(traces_.ContextOf(CommandOf(0, 0)), "");
  EXPECT_TRUE(TakeSpans().empty());
}

}  // namespace
}  // namespace daybook::capture
