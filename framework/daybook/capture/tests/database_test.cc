#include "daybook/capture/internal/database.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/capture/tests/parcel_database.h"

namespace daybook::capture {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(DatabaseTest, InstanceNamesAreChecked) {
  EXPECT_EQ(CheckInstance("uk-2"), absl::OkStatus());
  for (const char* bad : {"", "UK", "u k", "u/k", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}) {
    EXPECT_EQ(CheckInstance(bad).code(), absl::StatusCode::kInvalidArgument) << bad;
  }
}

TEST(DatabaseTest, ASourceIsAnInstanceAndThePrefixOfItsTopics) {
  EXPECT_THAT(*ParseSources(Depot(), "north,south:erp"),
              ElementsAre(Source{"north", "depot-north"}, Source{"south", "erp"}));
  EXPECT_THAT(*ParseSources(Depot(), ""), ElementsAre());
  EXPECT_THAT(std::string(ParseSources(Depot(), "a:x,b:x").status().message()), HasSubstr("the topic prefix x"));
  EXPECT_FALSE(ParseSources(Depot(), "north:a b").ok());
}

}  // namespace
}  // namespace daybook::capture
