#include "daybook/cluster/internal/announced_address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace daybook::cluster::internal {
namespace {

std::string Announced(const std::string& bound, const std::string& advertised) {
  const auto address = ChooseAnnouncedAddress(bound, advertised);
  return address.ok() ? address->ToString(7000) : address.status().ToString();
}

TEST(AnnouncedAddressTest, TheBoundAddressFillsInWhatIsNotAdvertised) {
  EXPECT_EQ(Announced("10.0.0.1:0", ""), "10.0.0.1:7000");
  EXPECT_EQ(Announced("0.0.0.0:7000", " orders-0.orders "), "orders-0.orders:7000");
  EXPECT_EQ(Announced("0.0.0.0:7000", "node1:30700"), "node1:30700");
  EXPECT_EQ(Announced("[::]:7000", "fd00::1"), "[fd00::1]:7000");
  EXPECT_EQ(Announced("[::]:7000", "[fd00::1]"), "[fd00::1]:7000");
  EXPECT_EQ(Announced("[::1]:7000", ""), "[::1]:7000");
}

TEST(AnnouncedAddressTest, WildcardsAndMalformedAddressesAreRefused) {
  for (const char* text :
       {"0.0.0.0:7000", "[::]:7000", "[::0]:0", ":7000", "*:7000", "0:7000", "[::ffff:0.0.0.0]:7000"}) {
    EXPECT_THAT(Announced(text, ""), ::testing::HasSubstr("is a wildcard")) << text;
    EXPECT_THAT(Announced("10.0.0.1:7000", text), ::testing::HasSubstr("is a wildcard")) << text;
  }
  for (const char* text : {"$(POD_IP)", "http://host1:7000", "host1:70000", "host1:", "a:1,b:2"}) {
    EXPECT_THAT(Announced("0.0.0.0:7000", text), ::testing::HasSubstr("is not an address")) << text;
  }
}

}  // namespace
}  // namespace daybook::cluster::internal
