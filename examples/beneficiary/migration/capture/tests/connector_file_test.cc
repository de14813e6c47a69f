// packaging/connector/connector.json, which people copy, has the settings that the gateway needs.
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>

#include "beneficiary/migration/capture/bos.h"
#include "daybook/base/tests/files.h"
#include "daybook/cdc/internal/connector_settings.h"

namespace beneficiary {
namespace {

daybook::cdc::ConnectorConfiguration ConfigurationInFile() {
  const std::string text = daybook::testing::BytesOfFile(DAYBOOK_CONNECTOR_FILE);
  daybook::cdc::ConnectorConfiguration configuration;
  const boost::json::value settings = boost::json::parse(text);
  for (const auto& [name, value] : settings.as_object()) {
    configuration.emplace(name, std::string(value.as_string()));
  }
  return configuration;
}

TEST(ConnectorFileTest, HasTheSettingsThatTheGatewayNeeds) {
  const daybook::cdc::ConnectorConfiguration configuration = ConfigurationInFile();
  for (const daybook::cdc::SettingProblem& problem : daybook::cdc::CheckConfiguration(Bos().catalog, configuration)) {
    ADD_FAILURE() << problem.setting << ": " << problem.what;
  }
  EXPECT_TRUE(daybook::cdc::LeftToTheWorker(configuration).empty());
}

}  // namespace
}  // namespace beneficiary
