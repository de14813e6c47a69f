// Tables and a mapping are all that another database needs: the rest is here.
#include "daybook/capture/capture.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/flags/reflection.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/base/config.h"
#include "daybook/bus/internal/direct_capture.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/capture/tests/parcel_database.h"
#include "daybook/http/testing/client.h"
#include "daybook/runtime/internal/last_recorded_at.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::capture {
namespace {

using testing::Eventually;
using ::testing::HasSubstr;

// A record as Debezium writes it, in a file of recorded changes.
std::string Inserted(int offset, const std::string& table, const std::string& row) {
  return absl::StrCat(R"({"topic":"depot-north.public.)", table, R"(","partition":0,"offset":)", offset,
                      R"(,"timestamp":0,"key":null,"value":{"op":"c","before":null,"after":)", row,
                      R"(,"source":{"schema":"public","table":")", table, R"(","snapshot":"false","lsn":)",
                      offset + 100, ",\"ts_ms\":1700000000000}}}\n");
}

class CaptureTest : public ::testing::Test {
 protected:
  CaptureTest() { app_.With(Capture(Depot())); }

  // What the program would say of these arguments.
  absl::Status Parse(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "parcels");
    std::vector<char*> argv;
    for (std::string& one : arguments) argv.push_back(one.data());
    const auto rest = ParseConfig(static_cast<int>(argv.size()), argv.data(),
                                  {.program = "parcels", .renamed = {{"records", "depot_records"}}});
    if (!rest.ok()) return rest.status();
    return app_.ReadExtensionSettings(settings_);
  }

  testing::TemporaryDirectory directory_;
  app::Settings settings_ = app::Settings::ForTests(directory_.path() + "/data");
  App app_ = app::MakeParcelApp();
};

TEST_F(CaptureTest, RecordedRowsBecomeAggregatesOfTheApp) {
  const std::string file = directory_.path() + "/records.ndjson";
  std::ofstream(file) << Inserted(0, "client", R"({"id":1,"code":"ACME"})")
                      << Inserted(1, "address", R"({"id":5,"city":"Riga"})")
                      << Inserted(2, "parcel", R"({"id":7,"client_id":1,"address_id":5})")
                      << Inserted(3, "label", R"({"text":"fragile","parcel_id":7})");
  ASSERT_EQ(Parse({"--depot_records=" + file, "--instance=north"}), absl::OkStatus());
  auto running = app_.Start(settings_);
  ASSERT_TRUE(running.ok()) << running.status();
  http::testing::Client client((*running)->http_port());
  http::testing::Client admin((*running)->admin_port());
  ASSERT_TRUE(Eventually([&] { return admin.Send("GET", "/readyz", {}, "")->status == 200; }));
  EXPECT_THAT(std::string(client.Send("GET", "/parcels/north-7", {}, "")->body),
              HasSubstr(R"("client_id":"ACME","to":"Riga")"));
  EXPECT_THAT(std::string(admin.Send("GET", "/metrics", {}, "")->body), HasSubstr("\ngateway_applied 4"));

  running->reset();
  app::EngineOptions options;
  options.data_dir = settings_.data_dir;
  const auto engine = app_.Open(options).value();
  const auto recorded = bus::internal::DirectCapture::Read(engine->store()).value();
  EXPECT_EQ(recorded.actor, Depot().actor());
  EXPECT_EQ(recorded.until, runtime::LastRecordedAt(engine->store()).value());
}

TEST_F(CaptureTest, ARejectedCommandBecomesADeadLetter) {
  const std::string file = directory_.path() + "/records.ndjson";
  std::ofstream(file) << Inserted(0, "client", R"({"id":1,"code":"ACME"})")
                      << Inserted(1, "address", R"({"id":5,"city":""})")
                      << Inserted(2, "parcel", R"({"id":7,"client_id":1,"address_id":5})");
  ASSERT_EQ(Parse({"--depot_records=" + file, "--instance=north"}), absl::OkStatus());
  const auto lists_letter = [this] {
    const auto running = app_.Start(settings_).value();
    http::testing::Client admin(running->admin_port());
    return Eventually(
        [&] { return admin.Get("/dead-letters")->body.find("rejected it: NO_ADDRESS") != std::string::npos; });
  };
  EXPECT_TRUE(lists_letter());
  ASSERT_EQ(Parse({"--depot_records=", "--instance="}), absl::OkStatus());
  EXPECT_TRUE(lists_letter()) << "also while nothing is captured";
}

TEST_F(CaptureTest, ADryRunEscapesAStreamsKey) {
  const std::string file = directory_.path() + "/records.ndjson";
  std::ofstream(file) << Inserted(0, "client", R"({"id":1,"code":"ACME"})")
                      << Inserted(1, "address", R"({"id":5,"city":"Riga"})")
                      << Inserted(2, "parcel", R"({"id":7,"client_id":1,"address_id":5})");
  Database database = Depot();
  database.mappings = [](const std::string&) { return Depot().mappings(R"(a"b\c)"); };
  std::ostringstream printed;
  ASSERT_EQ(DryRun({.database = &database, .instance = "north"}, file, printed), absl::OkStatus());
  EXPECT_THAT(printed.str(), HasSubstr(R"(","stream":"parcel/a\"b\\c-7","type":")"));
}

TEST_F(CaptureTest, BrokersAreAcceptedIfAnyRoleUsesThem) {
  const absl::FlagSaver saved;
  const std::vector<std::string> only_brokers = {
      "--depot_records=", "--instance=", "--sources=", "--kafka_brokers=127.0.0.1:1"};  // never contacted
  ASSERT_EQ(Parse(only_brokers), absl::OkStatus());
  EXPECT_THAT(app_.Start(settings_).status().ToString(), HasSubstr("no role uses it. Add --sources"));
  EXPECT_FALSE(std::filesystem::exists(settings_.data_dir + "/events"));
  settings_.roles.Declare(app::internal::ProcessRole::kTopicListener, "listen_topics");
  ASSERT_EQ(Parse(only_brokers), absl::OkStatus());
  EXPECT_EQ(app_.Start(settings_).status(), absl::OkStatus());
}

TEST_F(CaptureTest, AGatewayRefusesWhatNeedsALogAndNamesWhatItLacks) {
  const auto error = [this](std::vector<std::string> arguments) {
    const absl::FlagSaver saved;
    arguments.insert(arguments.begin(),
                     {"--depot_records=", "--instance=", "--sources=", "--kafka_brokers=", "--kafka_connect=none"});
    return std::string(Parse(std::move(arguments)).message());
  };
  const std::string brokers = "--kafka_brokers=127.0.0.1:1";  // never contacted
  EXPECT_EQ(error({"--gateway_only", brokers, "--sources=north:depot"}), "");
  EXPECT_THAT(error({brokers, "--sources=north:depot", "--kafka_connect="}), HasSubstr("needs --kafka_connect"));
  EXPECT_THAT(error({"--gateway_only", brokers}), HasSubstr("--gateway_only needs --sources"));
  EXPECT_THAT(error({"--gateway_only", "--sources=north:depot"}), HasSubstr("--gateway_only needs --kafka_brokers"));
  EXPECT_THAT(error({"--gateway_only", "--instance=north"}), HasSubstr("a gateway has no log"));
  EXPECT_EQ(error({"--group=standbys", brokers, "--sources=north:depot"}), "--group needs --gateway_only");
}

TEST_F(CaptureTest, TheDirectoryOfAGatewayNeedsItsFlag) {
  const absl::FlagSaver saved;
  std::filesystem::create_directories(settings_.data_dir + "/gateway-north");
  for (const char* const instance : {"--instance=north", "--instance="}) {
    EXPECT_THAT(Parse({"--depot_records=", instance, "--sources="}).ToString(), HasSubstr("Add --gateway_only"));
  }
}

TEST_F(CaptureTest, AGatewayRefusesTheDirectoryOfAService) {
  const absl::FlagSaver saved;
  ASSERT_TRUE(app_.Open({.data_dir = settings_.data_dir}).ok());
  const auto gateway = Capture(Depot());
  ASSERT_EQ(Parse({"--gateway_only", "--depot_records=", "--instance=", "--sources=north:depot", "--kafka_connect=none",
                   "--kafka_brokers=127.0.0.1:1"}),  // never contacted
            absl::OkStatus());
  gateway->AdjustSettings(app_, settings_);
  ASSERT_EQ(gateway->ReadSettings(settings_), absl::OkStatus());
  EXPECT_THAT(gateway->RunInstead(app_, settings_).value_or(absl::OkStatus()).ToString(),
              HasSubstr("give the gateway its own --data_dir"));
}

TEST_F(CaptureTest, SettingsThatDoNotFitAreNamedAsTheProgramHasThem) {
  EXPECT_THAT(std::string(Parse({"--depot_records=x", "--instance="}).message()),
              HasSubstr("--depot_records needs --instance"));
  EXPECT_THAT(std::string(Parse({"--depot_records=", "--sources=north", "--kafka_connect=none"}).message()),
              HasSubstr("--kafka_brokers"));
  EXPECT_THAT(std::string(Parse({"--sources=North"}).message()), HasSubstr("--sources"));
}

}  // namespace
}  // namespace daybook::capture
