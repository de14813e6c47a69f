#include "beneficiary/migration/write_back/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "daybook/app/app.h"

namespace beneficiary::write_back {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

TEST(HistoryTest, EachChangeNamesItsSide) {
  daybook::App app({.name = "test"});
  app.Add<Beneficiary>();
  const auto engine = app.Open({});
  ASSERT_TRUE(engine.ok()) << engine.status();
  const auto execute = [&](const std::string& actor, const auto& command) {
    daybook::runtime::CommandOptions options;
    options.actor = actor;
    EXPECT_TRUE((*engine)->executor<Beneficiary>().ExecuteAndWait("1", command, options).ok());
  };
  execute("bos-gateway", Make<commands::v1::SyncFromBos>(
                             "instance: 'uk' legacy_id: '7' image { client_id: 'C' details { name: 'Acme' } }"));
  execute("app", Make<commands::v1::AmendBeneficiary>("purpose_code: 'GDS' email_notification: true"));
  execute("bos-gateway", Make<commands::v1::SyncFromBos>(
                             "instance: 'uk' legacy_id: '7' image { client_id: 'C' details { name: 'New' } }"));
  const auto steps = HistoryOf(**engine, "1", 10);
  ASSERT_TRUE(steps.ok()) << steps.status();
  std::vector<std::pair<std::string, std::string>> shown;
  for (const Step& step : *steps) shown.emplace_back(step.side, step.what);
  EXPECT_THAT(shown,
              ElementsAre(Pair("BOS", "name: New"), Pair("Daybook", "purpose_code: GDS, email_notification: yes"),
                          Pair("BOS", "beneficiary registered")));
  EXPECT_EQ(HistoryOf(**engine, "1", 2)->size(), 2u);
  EXPECT_TRUE(HistoryOf(**engine, "2", 2)->empty());
}

}  // namespace
}  // namespace beneficiary::write_back
