#include "daybook/cdc/internal/connector_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "daybook/cdc/tests/gateway_fixture.h"

namespace daybook::cdc {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ConnectorSettingsTest : public test::GatewayFixture {
 protected:
  std::vector<std::string> Shown(const Record& record) const {
    std::vector<std::string> names;
    for (const SettingProblem& problem : CheckRecord(options_.catalog, record)) names.push_back(problem.setting);
    return names;
  }
  std::vector<std::string> Wrong(const ConnectorConfiguration& configuration) const {
    std::vector<std::string> names;
    for (const SettingProblem& problem : CheckConfiguration(options_.catalog, configuration)) {
      names.push_back(problem.setting);
    }
    return names;
  }
  Record Owner(const std::string& size, const std::string& key = "{\"id\":1}") {
    return make_.Make({.table = "owner",
                       .key = key,
                       .after = absl::StrCat("{\"id\":1,\"name\":\"Ann\",\"size\":", size, "}"),
                       .lsn = 1,
                       .transaction = "70"});
  }
};

// The page is what people set their connector up by.
TEST_F(ConnectorSettingsTest, TheDocumentListsTheSettingsThatAreChecked) {
  std::ifstream in(DAYBOOK_DOCS "/guides/change-data-capture.md");
  ASSERT_TRUE(in.is_open());
  std::map<std::string, std::string> documented;
  for (std::string line; std::getline(in, line);) {
    const std::vector<std::string> cells = absl::StrSplit(line, '|');
    if (cells.size() < 4 || cells[1].substr(0, 2) != " `") continue;
    const std::vector<std::string> name = absl::StrSplit(cells[1], '`');
    const std::vector<std::string> values = absl::StrSplit(cells[2], '`');
    std::string& needed = documented[name[1]];
    for (std::size_t i = 1; i < values.size(); i += 2) absl::StrAppend(&needed, i > 1 ? "," : "", values[i]);
  }
  std::map<std::string, std::string> checked;
  for (const ConnectorSetting& setting : ConnectorSettings()) {
    checked[std::string(setting.name)] = std::string(setting.needed);
  }
  EXPECT_EQ(documented, checked);
}

TEST_F(ConnectorSettingsTest, ARecordShowsWhatItCan) {
  EXPECT_THAT(Shown(Owner("\"12.50\"")), IsEmpty());
  EXPECT_THAT(Shown(Owner("null")), IsEmpty());
  EXPECT_THAT(Shown(Owner("12.5")), ElementsAre("decimal.handling.mode"));
  EXPECT_THAT(Shown(Owner("\"BOI=\"")), ElementsAre("decimal.handling.mode"));
  EXPECT_THAT(Shown(Owner("null", "{\"name\":\"Ann\"}")), ElementsAre("message.key.columns"));
  EXPECT_THAT(Shown(Owner("null", R"({"schema":{},"payload":{"id":1}})")), IsEmpty());
  EXPECT_THAT(Shown(Owner("null", "Struct{id=1}")), ElementsAre("key.converter"));
  EXPECT_THAT(Shown(make_.Owner(1, "Ann", 2)), ElementsAre("provide.transaction.metadata"));
  EXPECT_THAT(Shown(make_.Owner(1, "Ann", 2, "", 'r')), IsEmpty());
  const std::string schema =
      R"({"fields":[{"field":"after","fields":[{"field":"size","optional":true,"default":"0.00"}]}]})";
  const std::string payload(*Owner("null").value);
  const Record with_schema =
      make_.Raw("bos.public.owner", "{\"id\":1}", absl::StrCat("{\"schema\":", schema, ",\"payload\":", payload, "}"));
  EXPECT_THAT(Shown(with_schema), ElementsAre("value.converter.replace.null.with.default"));
}

TEST_F(ConnectorSettingsTest, TheGatewayChecksTheFirstRecordsOfEachTopic) {
  EXPECT_EQ(Sent({Owner("12.5"), Owner("13.5")}).size(), 0u);
  EXPECT_EQ(counters().setting_problems, 1u);
  EXPECT_EQ(Ingest({make_.Note(7, 1, "a", 2), make_.Note(8, 1, "a", 3)}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 2u);
}

TEST_F(ConnectorSettingsTest, VersionsAreComparedAsNumbers) {
  for (const char* version : {"1.9.7.Final", "2.10.0.Final", "3.2.3.Final", "3.6.4.Final-redhat-00001"}) {
    EXPECT_TRUE(CanLoseChanges(version)) << version;
  }
  for (const char* version : {"3.7.0.Final", "3.10.0.Final", "4.0.0.Final", "", "3", "nightly"}) {
    EXPECT_FALSE(CanLoseChanges(version)) << version;
  }
}

TEST_F(ConnectorSettingsTest, AnAcceptedConnectorThatCanLoseChangesIsAProblemUntilItIsUpgraded) {
  const auto from = [this](const std::string& version, int time_ms) {
    return make_.Raw("bos.public.owner", "{\"id\":1}",
                     absl::StrCat(R"({"after":{"id":1,"name":"Ann"},"op":"r","source":{"version":")", version,
                                  R"(","schema":"public","table":"owner","snapshot":"true","ts_ms":)", time_ms, "}}"));
  };
  options_.checks_connector_version = true;
  options_.accept_connector_settings = {"debezium-3.2"};
  EXPECT_EQ(Ingest({from("3.2.3.Final", 10)}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 1u);
  EXPECT_EQ(Ingest({from("3.7.1.Final", 20)}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 0u);
  EXPECT_EQ(Ingest({from("3.2.3.Final", 15)}), absl::OkStatus());  // of a partition that is read later
  EXPECT_EQ(counters().setting_problems, 0u);
  EXPECT_EQ(Ingest({from("3.2.3.Final", 30)}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 1u);
  EXPECT_THAT(Ingest({from("2.7.0.Final", 5)}).ToString(), ::testing::HasSubstr("=debezium-3.2,debezium-2.7"));
}

TEST_F(ConnectorSettingsTest, ADatabaseOfAnotherNameIsNoticedAlsoAfterARestart) {
  const auto from = [this](const std::string& database) {
    return make_.Raw("bos.public.owner", "{\"id\":1}",
                     absl::StrCat(R"({"after":{"id":1,"name":"Ann"},"op":"r","source":{"db":")", database,
                                  R"(","schema":"public","table":"owner","snapshot":"true","lsn":7}})"));
  };
  EXPECT_EQ(Ingest({from("fx"), from("fx")}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 0u);
  Open();
  EXPECT_EQ(Ingest({from("fx"), from("staging"), from("fx"), from("staging")}), absl::OkStatus());
  EXPECT_EQ(counters().setting_problems, 2u);  // there and back
  EXPECT_EQ(counters().dead_letters, 0u);
}

// As Kafka Connect shows a connector that is set up by the page.
ConnectorConfiguration AsDocumented() {
  ConnectorConfiguration configuration;
  for (const ConnectorSetting& setting : ConnectorSettings()) {
    const std::string needed(setting.needed);
    if (!needed.empty()) configuration[std::string(setting.name)] = needed.substr(0, needed.find(','));
  }
  return configuration;
}

TEST_F(ConnectorSettingsTest, AConfigurationShowsEverything) {
  ConnectorConfiguration configuration = AsDocumented();
  EXPECT_THAT(Wrong(configuration), IsEmpty());
  configuration.erase("skipped.operations");
  configuration["snapshot.mode"] = "when_needed";
  configuration["transforms"] = "unwrap";
  configuration["column.mask.hash.SHA-256.with.salt.x"] = "public.owner.name";
  configuration["column.truncate.to.20.chars"] = "public.other.name,public.owner_history.name";
  EXPECT_THAT(Wrong(configuration),
              ElementsAre("transforms", "skipped.operations", "column.mask.hash.SHA-256.with.salt.x"));
  configuration = AsDocumented();
  for (const auto& [name, value] : {std::pair("snapshot.mode", "no_data"),
                                    {"unavailable.value.placeholder", "n/a"},
                                    {"topic.delimiter", "_"},
                                    {"column.mask.with.3.chars", "public\\..*\\.name"}}) {
    ConnectorConfiguration other = configuration;
    other[name] = value;
    EXPECT_THAT(Wrong(other), ElementsAre(name));
  }
}

TEST_F(ConnectorSettingsTest, AConnectorThatCanLoseRowsFillADiskOrExpireTopicsIsNamed) {
  ConnectorConfiguration configuration = AsDocumented();
  for (const char* name :
       {"transforms", "transforms.resume.type", "heartbeat.action.query", "topic.creation.default.retention.ms"}) {
    configuration.erase(name);
  }
  configuration["topic.creation.default.partitions"] = "-1";
  configuration["topic.creation.groups"] = "single, other";
  configuration["topic.creation.other.retention.ms"] = "-1";
  EXPECT_THAT(Wrong(configuration),
              ElementsAre("transforms", "heartbeat.action.query", "topic.creation.default.retention.ms",
                          "topic.creation.single.retention.ms"));
  for (const auto& [name, value] : {std::pair("transforms", "resume,unwrap"),
                                    {"transforms.resume.type", "io.debezium.transforms.ExtractNewRecordState"},
                                    {"heartbeat.interval.ms", "0"},
                                    {"heartbeat.action.query", ""},
                                    {"topic.creation.default.retention.ms", "604800000"}}) {
    ConnectorConfiguration other = AsDocumented();
    other[name] = value;
    EXPECT_THAT(Wrong(other), ElementsAre(name));
  }
}

TEST_F(ConnectorSettingsTest, AnAvroConverterIsAcceptedIfItKeepsNull) {
  ConnectorConfiguration configuration = AsDocumented();
  configuration["key.converter"] = configuration["value.converter"] = "io.confluent.connect.avro.AvroConverter";
  configuration.erase("value.converter.replace.null.with.default");
  configuration.erase("decimal.handling.mode");
  EXPECT_THAT(Wrong(configuration), ElementsAre("value.converter.ignore.default.for.nullables"));
  configuration["value.converter.ignore.default.for.nullables"] = "true";
  EXPECT_THAT(Wrong(configuration), IsEmpty());
}

TEST_F(ConnectorSettingsTest, UnsupportedConnectorsConvertersAndTransformsAreNamed) {
  ConnectorConfiguration configuration = AsDocumented();
  configuration["connector.class"] = "MySqlConnector";
  configuration["value.converter"] = "ProtobufConverter";
  configuration["transforms"] = "resume, unwrap,route";
  configuration["transforms.unwrap.type"] = "ExtractNewRecordState";
  configuration["transforms.route.type"] = "RegexRouter";
  std::string all;
  for (const SettingProblem& problem : CheckConfiguration(options_.catalog, configuration)) all += problem.what;
  for (const char* name : {"MySqlConnector", "ProtobufConverter", "ExtractNewRecordState or RegexRouter"}) {
    EXPECT_THAT(all, ::testing::HasSubstr(absl::StrCat("does not support ", name, ".")));
  }
}

TEST_F(ConnectorSettingsTest, OtherWaysToAdvanceTheSlotAndKeepTopicsAreAccepted) {
  ConnectorConfiguration configuration = AsDocumented();
  configuration["heartbeat.interval.ms"] = "1000";
  configuration["heartbeat.action.query"] = "UPDATE heartbeat SET at = now()";
  configuration.erase("topic.creation.default.retention.ms");  // Connect creates no topics
  EXPECT_THAT(Wrong(configuration), IsEmpty());
  configuration.erase("heartbeat.action.query");
  configuration["lsn.flush.mode"] = "connector_and_driver";
  configuration["topic.creation.default.partitions"] = "4";
  configuration["topic.creation.default.cleanup.policy"] = "compact";
  EXPECT_THAT(Wrong(configuration), IsEmpty());
}

TEST_F(ConnectorSettingsTest, ASchemaInEachRecordTellsScalesAndUnits) {
  ConnectorConfiguration configuration = AsDocumented();
  configuration["decimal.handling.mode"] = "precise";
  configuration["time.precision.mode"] = "connect";
  EXPECT_THAT(Wrong(configuration), IsEmpty());  // on by default
  configuration["value.converter.schemas.enable"] = "false";
  EXPECT_THAT(Wrong(configuration), ElementsAre("decimal.handling.mode", "time.precision.mode"));
  configuration["value.converter.schemas.enable"] = "true";
  configuration["decimal.handling.mode"] = "double";
  configuration["time.precision.mode"] = "isostring";
  EXPECT_THAT(Wrong(configuration), ElementsAre("decimal.handling.mode", "time.precision.mode"));
}

TEST_F(ConnectorSettingsTest, ConvertersOfTheWorkerAreNamedAsUnknown) {
  ConnectorConfiguration configuration = AsDocumented();
  EXPECT_THAT(LeftToTheWorker(configuration), IsEmpty());
  configuration.erase("key.converter");
  configuration.erase("value.converter");
  configuration.erase("value.converter.replace.null.with.default");
  EXPECT_THAT(Wrong(configuration), IsEmpty());
  EXPECT_THAT(LeftToTheWorker(configuration), ElementsAre("key.converter", "value.converter"));
}

TEST_F(ConnectorSettingsTest, ACapturedTableThatTheConnectorLeavesOutIsNamed) {
  ConnectorConfiguration configuration = AsDocumented();
  std::string all;
  for (const Table& table : options_.catalog.tables()) absl::StrAppend(&all, all.empty() ? "" : ", ", table.name);
  configuration["table.include.list"] = absl::StrReplaceAll(all, {{".", "\\."}});
  EXPECT_THAT(Wrong(configuration), IsEmpty());
  configuration["table.include.list"] = "public.owner";
  const std::vector<SettingProblem> problems = CheckConfiguration(options_.catalog, configuration);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_EQ(problems[0].setting, "table.include.list");
  EXPECT_THAT(problems[0].what, HasSubstr("public.note"));
  configuration["table.include.list"] = "public\\..*";
  EXPECT_THAT(Wrong(configuration), IsEmpty());
}

TEST_F(ConnectorSettingsTest, EveryFilterThatHidesACapturedTableIsNamed) {
  for (const auto& [setting, harmless, harmful] : {std::tuple("table.include.list", "PUBLIC.(.+)", "public.o.*"),
                                                   {"table.exclude.list", "public.notes", "x, public.n[a-z]te"},
                                                   {"schema.include.list", "other,public", "other"},
                                                   {"schema.exclude.list", "audit.*", "pub.*"}}) {
    ConnectorConfiguration configuration = AsDocumented();
    configuration[setting] = harmless;
    EXPECT_THAT(Wrong(configuration), IsEmpty()) << setting;
    configuration[setting] = harmful;
    EXPECT_THAT(Wrong(configuration), ::testing::ElementsAre(setting));
  }
}

}  // namespace
}  // namespace daybook::cdc
