#include "daybook/capture/internal/connector_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/capture/tests/parcel_database.h"
#include "daybook/http/server.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::capture {
namespace {

using testing::Eventually;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kRunning[] = R"({"state":"RUNNING","worker_id":"w:8083"})";
constexpr char kFailed[] =
    R"({"id":0,"state":"FAILED","worker_id":"w:8083","trace":"org.x.ConnectException: the slot is gone\n\tat y"})";

// A connector that is set up by the page, in the words of Kafka Connect; `more` settings win.
std::string Connector(const std::string& prefix, const std::string& task, const std::string& more = "") {
  std::string config = absl::StrCat("\"topic.prefix\":\"", prefix, "\"");
  for (const cdc::ConnectorSetting& setting : cdc::ConnectorSettings()) {
    const std::string needed(setting.needed.substr(0, setting.needed.find(',')));
    if (needed.empty() || more.find(std::string(setting.name) + '"') != std::string::npos) continue;
    absl::StrAppend(&config, ",\"", std::string(setting.name), "\":\"", needed, "\"");
  }
  return absl::StrCat(R"({"info":{"config":{)", config, more, R"(}},"status":{"connector":)", kRunning, R"(,"tasks":[)",
                      task, "]}}");
}

std::vector<ConnectorReport> Read(const std::string& answer) {
  const absl::StatusOr<std::vector<ConnectorReport>> reports = ReadConnectors(answer, Depot(), {{"uk", "depot-uk"}});
  EXPECT_EQ(reports.status(), absl::OkStatus());
  return reports.value_or(std::vector<ConnectorReport>());
}

TEST(ConnectorWatchTest, AConnectorIsFoundByItsPrefixAndCheckedWithItsTasks) {
  const std::string other = absl::StrCat("\"eu\":", Connector("depot-eu", kFailed), ",");
  const auto good = Read(absl::StrCat("{", other, "\"capture\":", Connector("depot-uk", kRunning), "}"));
  ASSERT_EQ(good.size(), 1u);
  EXPECT_EQ(good[0].name, "capture");
  EXPECT_EQ(good[0].running, absl::OkStatus());
  EXPECT_THAT(good[0].problems, IsEmpty());
  // The connector itself says RUNNING when its only task has failed.
  const auto failed = Read(absl::StrCat("{\"uk\":", Connector("depot-uk", kFailed), "}"));
  EXPECT_THAT(std::string(failed[0].running.message()), HasSubstr("ConnectException: the slot is gone. When"));
  EXPECT_THAT(std::string(failed[0].running.message()), HasSubstr("POST /connectors/uk/restart"));
  const std::string wrapped = absl::StrReplaceAll(
      kFailed,
      {{"the slot", "stopped\\n\\tat z\\nCaused by: x.Sql: the slot"}, {"y", "y\\nCaused by: java.net.X: refused"}});
  const auto inner = Read(absl::StrCat("{\"uk\":", Connector("depot-uk", wrapped), "}"));
  EXPECT_THAT(std::string(inner[0].running.message()), HasSubstr("is FAILED: x.Sql: the slot is gone. When"));
  const auto without = Read(absl::StrCat("{\"uk\":", Connector("depot-uk", ""), "}"));
  EXPECT_THAT(std::string(without[0].running.message()), HasSubstr("no task"));
}

TEST(ConnectorWatchTest, SettingsAreNamedAndTheirValuesAreNot) {
  const auto reports =
      Read(absl::StrCat("{\"uk\":",
                        Connector("depot-uk", kRunning,
                                  R"(,"database.password":"secret","skipped.operations":"t","table.include.list":"x")"),
                        "}"));
  ASSERT_EQ(reports[0].problems.size(), 2u);
  EXPECT_EQ(reports[0].problems[0].setting, "skipped.operations");
  EXPECT_EQ(reports[0].problems[1].setting, "table.include.list");
  EXPECT_THAT(reports[0].problems[1].what, HasSubstr(Depot().catalog.tables()[0].name));
}

TEST(ConnectorWatchTest, SettingsThatChangeValuesAreToldFromOthers) {
  Database database;
  database.catalog = *cdc::Catalog::Make({{"public.file", {{"id", cdc::ColumnType::kBytes}}, {"id"}}}, {});
  database.value_settings = {{"converters", {"text", ""}}, {"interval.handling.mode", {"string", ""}}};
  const auto corrupting = [&](const std::string& name, const std::string& value) {
    const std::string connector = Connector("uk", kRunning, absl::StrCat(",\"", name, "\":\"", value, "\""));
    return ReadConnectors("{\"uk\":" + connector + "}", database, {{"uk", "uk"}})->front().corrupting_setting;
  };
  for (const auto& [name, value] : {std::pair("binary.handling.mode", "hex"),
                                    {"interval.handling.mode", "numeric"},
                                    {"decimal.handling.mode", "double"},
                                    {"value.converter.replace.null.with.default", "true"},
                                    {"transforms", "resume,mask"},
                                    {"converters", "other"}}) {
    EXPECT_EQ(corrupting(name, value), name);
  }
  EXPECT_EQ(corrupting("converters", "text"), "");
  EXPECT_EQ(corrupting("heartbeat.interval.ms", "0"), "");
}

TEST(ConnectorWatchTest, OfNoneAndOfTwoThePrefixIsNamed) {
  EXPECT_THAT(std::string(Read("{}")[0].running.message()), HasSubstr("topic.prefix is depot-uk"));
  const std::string one = Connector("depot-uk", kRunning);
  const auto two = Read(absl::StrCat("{\"a\":", one, ",\"b\":", one, "}"));
  ASSERT_EQ(two[0].problems.size(), 1u);
  EXPECT_THAT(two[0].problems[0].what, HasSubstr("a and b"));
  EXPECT_FALSE(ReadConnectors("<html>", Depot(), {{"uk", "depot-uk"}}).ok());
}

TEST(ConnectorWatchTest, ItAsksAgainAndSaysWhenNobodyAnswers) {
  absl::Mutex mu;
  std::string task = kRunning;
  http::Router router;
  router.Add(http::Method::kGet, "/kafka/connectors", http::Answering([&](const http::Request&) {
               absl::MutexLock lock(&mu);
               return http::Response(http::StatusCode::kOk, "application/json",
                                     absl::StrCat("{\"uk\":", Connector("depot-uk", task), "}"));
             }));
  auto server = *http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  const auto watch = *ConnectorWatch::Start({.address = absl::StrCat("http://", server->address(), "/kafka/"),
                                             .database = &Depot(),
                                             .sources = {{"uk", "depot-uk"}},
                                             .interval = absl::Milliseconds(5)});
  const auto runs = [&] { return !watch->reports().empty() && watch->reports()[0].running.ok(); };
  EXPECT_TRUE(Eventually(runs));
  {
    absl::MutexLock lock(&mu);
    task = kFailed;
  }
  EXPECT_TRUE(Eventually([&] { return !runs(); }));
  server.reset();
  EXPECT_TRUE(Eventually(
      [&] { return watch->reports()[0].running.message().find("--kafka_connect") != absl::string_view::npos; }));
}

TEST(ConnectorWatchTest, ItKeepsTheQueryOfItsUrlAndFollowsRetryAfter) {
  absl::Mutex mu;
  std::vector<absl::Duration> times;
  http::Router router;
  router.Add(http::Method::kGet, "/connectors", http::Answering([&](const http::Request& request) {
               EXPECT_EQ(request.raw_query(), "expand=info&expand=status&key=1");
               absl::MutexLock lock(&mu);
               times.push_back(MonotonicNow());
               http::Response busy(http::StatusCode::kTooManyRequests);
               busy.AddHeader("Retry-After", "1");
               return busy;
             }));
  const auto server = *http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  const auto watch = ConnectorWatch::Start({.address = absl::StrCat("HTTP://", server->address(), "?key=1#top"),
                                            .database = &Depot(),
                                            .sources = {{"uk", "depot-uk"}},
                                            .interval = absl::Milliseconds(5)});
  ASSERT_TRUE(watch.ok()) << watch.status();
  absl::MutexLock lock(&mu);
  const auto is_asked_twice = [&times] { return times.size() >= 2; };
  ASSERT_TRUE(mu.AwaitWithTimeout(absl::Condition(&is_asked_twice), absl::Seconds(60)));
  EXPECT_GT(times[1] - times[0], absl::Milliseconds(900));
}

// A live gateway with one parcel, and a mock of Kafka Connect. The connector has a harmless setting from the start.
class GainedSettingTest : public ::testing::Test, public cdc::CommandSink {
 protected:
  static constexpr char kMask[] = R"(,"column.mask.with.3.chars":"public.address.city")";

  void SetUp() override {
    http::Router router;
    router.Add(http::Method::kGet, "/connectors", http::Answering([this](const http::Request&) {
                 const std::string more = absl::StrCat(R"(,"converters":"old")", gained_.load());
                 return http::Response(http::StatusCode::kOk, http::kJson,
                                       absl::StrCat("{\"uk\":", Connector("depot-uk", kRunning, more), "}"));
               }));
    connect_ = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"}).value();
    options_.connect_address = connect_->address();
    for (const std::string table : {"client", "address", "parcel"}) {
      ASSERT_TRUE(bus_->admin().CreateTopic({.topic = "depot-uk.public." + table}, absl::Minutes(1)).ok());
    }
    Send("client", R"("code":"ACME")");
    Send("address", R"("city":"Riga")");
    Send("parcel", R"("client_id":1,"address_id":1)");
  }
  void StartAndAccept() {
    Start();
    ASSERT_TRUE(Await([&] { return Says("changes. converters: values arrive"); }));
    EXPECT_FALSE(HasSent("Riga"));
    Accept();
    ASSERT_TRUE(Await([&] { return HasSent("Riga") && Says("OK"); }));
  }
  void Accept() {
    const std::string pause(live_->Readiness().message());
    options_.accept_connector_settings = absl::StrSplit(pause.substr(pause.rfind('=') + 1), ',');
    Start();
  }
  void GainMask() {
    StartAndAccept();
    gained_ = kMask;
    ASSERT_TRUE(Await([&] { return Says("changes. column.mask.with.3.chars: columns arrive changed"); }));
    Send("address", R"("city":"***")");
  }
  absl::Status Publish(const cdc::Command& command, Done done) override {
    {
      const absl::MutexLock lock(&mu_);
      sent_ += command.payload;
    }
    done(absl::OkStatus());
    return absl::OkStatus();
  }
  void Send(const std::string& table, const char* cells, const char* version = "3.7.1.Final") {
    const std::string topic = "depot-uk.public." + table;
    const std::string value = absl::StrCat(R"({"op":"r","source":{"schema":"public","table":")", table,
                                           R"(","version":")", version, R"("},"after":{"id":1,)", cells, "}}");
    const bus::OutgoingRecord record = {.topic = topic, .key = R"({"id":1})", .value = value};
    EXPECT_TRUE(bus::SendAndWait(*bus_, "test", {&record, 1}, absl::Minutes(1)).ok());
  }
  void Start() {
    live_.reset();
    live_ = LiveGateway::Start(*bus_, options_).value();
  }
  bool Await(absl::FunctionRef<bool()> holds) {
    return Eventually([&] {
      clock_.Advance(absl::Milliseconds(100));
      return holds();
    });
  }
  bool Says(const char* text) const { return live_->Readiness().ToString().find(text) != std::string::npos; }
  bool HasSent(const char* text) {
    const absl::MutexLock lock(&mu_);
    return sent_.find(text) != std::string::npos;
  }

  testing::TemporaryDirectory directory_;
  testing::FakeClock clock_{Clock::System().Now()};
  std::atomic<const char*> gained_ = "";
  absl::Mutex mu_;
  std::string sent_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<http::Server> connect_;
  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  LiveGatewayOptions options_ = {.database = &Depot(),
                                 .data_dir = directory_.path(),
                                 .sources = {{"uk", "depot-uk"}},
                                 .sink = this,
                                 .hang_timeout = absl::Hours(24),
                                 .clock = &clock_};
  std::unique_ptr<LiveGateway> live_;
};

TEST_F(GainedSettingTest, AnAcceptanceLosesNothingAndCoversNoLaterChange) {
  GainMask();
  Accept();
  EXPECT_TRUE(Await([&] { return HasSent("***") && Says("OK"); }));
  gained_ = R"(,"column.mask.with.3.chars":"public.client.code")";
  EXPECT_TRUE(Await([&] { return Says("capture is paused"); }));
}

TEST_F(GainedSettingTest, TheRecordsOfAnUndoneSettingWaitForASnapshot) {
  GainMask();
  options_.connect_address.clear();
  Start();
  EXPECT_TRUE(Await([&] { return Says("cannot be checked now"); }));
  gained_ = "";
  options_.connect_address = connect_->address();
  Start();
  EXPECT_TRUE(Await([&] { return Says("OK") && live_->status().instances.front().counters.parked == 1; }));
  Send("address", R"("city":"Oslo")");
  EXPECT_TRUE(Await([&] { return HasSent("Oslo"); }));
  EXPECT_FALSE(HasSent("***"));
}

TEST_F(GainedSettingTest, ALossySettingPausesCaptureUntilItIsUndone) {
  StartAndAccept();
  for (const char* lossy : {R"(,"errors.tolerance":"all")", R"(,"transforms":"")", R"(,"skipped.operations":"d")"}) {
    gained_ = lossy;
    EXPECT_TRUE(Await([&] { return Says("capture is paused"); })) << lossy;
    gained_ = "";
    EXPECT_TRUE(Await([&] { return Says("OK"); })) << lossy;
  }
  Send("address", R"("city":"Oslo")");
  EXPECT_TRUE(Await([&] { return HasSent("Oslo"); }));
}

TEST_F(GainedSettingTest, ARecordOfAnOldDebeziumStopsCaptureUntilItsVersionIsAccepted) {
  StartAndAccept();
  Send("address", R"("city":"Oslo")", "3.2.3.Final");
  ASSERT_TRUE(Await([&] { return Says("Debezium 3.2.3.Final") || HasSent("Oslo"); }));
  Start();
  ASSERT_TRUE(Await([&] { return Says("Debezium 3.2.3.Final") || HasSent("Oslo"); }));
  ASSERT_FALSE(HasSent("Oslo"));
  Accept();
  EXPECT_TRUE(Await([&] { return HasSent("Oslo") && Says("OK"); }));
  Send("address", R"("city":"Bern")", "3.6.0.Final");
  ASSERT_TRUE(Await([&] { return Says("Debezium 3.6.0.Final"); }));
  Accept();
  EXPECT_TRUE(Await([&] { return HasSent("Bern") && Says("OK"); }));
  options_.accept_connector_settings.clear();
  Start();
  Send("address", R"("city":"Rome")");
  EXPECT_TRUE(Await([&] { return HasSent("Rome") && Says("OK"); }));
}

TEST_F(GainedSettingTest, NothingIsReadBeforeTheFirstCheck) {
  options_.connect_address += "/mistyped";
  Start();
  EXPECT_TRUE(Await([&] { return Says("has not passed a check yet. Kafka Connect does not answer"); }));
  EXPECT_FALSE(HasSent("Riga"));
}

TEST(ConnectorWatchTest, AnAddressThatIsNoneIsRefused) {
  for (const char* address : {"", "http://", "/connectors", "http://user:word@connect:8083"}) {
    EXPECT_EQ(ConnectorWatch::Start({.address = address, .database = &Depot()}).status().code(),
              absl::StatusCode::kInvalidArgument)
        << address;
  }
}

}  // namespace
}  // namespace daybook::capture
