#include "daybook/testing/internal/data_fault.h"

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

namespace daybook::testing {
namespace {

TEST(DataFaultTest, TheMessageHasALineThatBeginsWithTheMark) {
  EXPECT_NONFATAL_FAILURE(EXPECT_EQ(1, 2) << "after seed 7" << DataFault("an event is missing") << "at 5",
                          "after seed 7\nDATA FAULT: an event is missing\nat 5");
}

}  // namespace
}  // namespace daybook::testing
