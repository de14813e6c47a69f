#include "daybook/store/rocks/internal/read_ahead.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::store::internal {
namespace {

constexpr std::uint64_t kEventsOfARead = 10;

// Each event's data is its position as a text. `damaged` cannot be read.
class NumberReader final : public LogReader {
 public:
  NumberReader(Position damaged, std::atomic<int>& reads) : damaged_(damaged), reads_(reads) {}

  absl::Status Read(Position from, Position to, const BatchLimits&, std::vector<EventView>& out) override {
    ++reads_;
    texts_.assign(kEventsOfARead, "");
    for (std::string& text : texts_) {
      if (from > to) break;
      if (from == damaged_) return absl::DataLossError("damaged");
      text = std::to_string(from.value());
      out.emplace_back().data = text;
      from = from.Next();
    }
    return absl::OkStatus();
  }

 private:
  const Position damaged_;
  std::atomic<int>& reads_;
  std::vector<std::string> texts_;
};

class ReadAheadTest : public ::testing::Test {
 protected:
  ReadAhead Start(std::uint64_t last, std::uint64_t damaged) {
    return {[&] { return std::make_unique<NumberReader>(Position(damaged), reads_); }, Position(1), Position(last)};
  }

  static void ExpectEventsUpTo(std::uint64_t last, ReadAhead& ahead) {
    for (std::uint64_t position = 1; position <= last; ++position) {
      const absl::StatusOr<const EventView*> event = ahead.Next();
      ASSERT_EQ(event.status(), absl::OkStatus());
      ASSERT_EQ((*event)->data, std::to_string(position)) << testing::DataFault("a scan gives another event");
    }
  }

  std::atomic<int> reads_{0};
};

TEST_F(ReadAheadTest, GivesEachEventOnceAndInOrder) {
  ReadAhead ahead = Start(1005, 0);
  ExpectEventsUpTo(1005, ahead);
}

TEST_F(ReadAheadTest, DamageComesAfterTheEventsBeforeItAndStays) {
  for (const std::uint64_t damaged : {1, 2, 10, 11, 12, 95}) {
    ReadAhead ahead = Start(100, damaged);
    ExpectEventsUpTo(damaged - 1, ahead);
    EXPECT_TRUE(absl::IsDataLoss(ahead.Next().status()));
    EXPECT_TRUE(absl::IsDataLoss(ahead.Next().status()));
  }
}

TEST_F(ReadAheadTest, WaitsForASlowCallerAndEndsWithIt) {
  {
    ReadAhead ahead = Start(1'000'000, 0);
    ExpectEventsUpTo(1, ahead);
    ASSERT_TRUE(testing::Eventually([&] { return reads_ >= 4; }));
  }
  EXPECT_EQ(reads_, 4);
}

}  // namespace
}  // namespace daybook::store::internal
