#include "daybook/app/embedded.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "daybook/app/internal/data_wait.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/app/ticks.h"
#include "daybook/base/internal/environment.h"
#include "daybook/base/reason.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/v1/history.pb.h"

namespace daybook::app::embedded_test {
namespace {

using ::testing::HasSubstr;

pb::Send ToRiga() {
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Riga");
  return send;
}

// Its only gRPC service is daybook.v1.Histories.
App HistoryApp() {
  App app({.name = "histories"});
  app.Add<ParcelAggregate>().History<ParcelAggregate>("/parcels/{id}/history");
  return app;
}

::grpc::StatusCode ReadHistoryAt(int port, const std::string& authority, const std::string& id) {
  ::grpc::ChannelArguments arguments;
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, authority);
  const auto channel =
      ::grpc::CreateCustomChannel("127.0.0.1:" + std::to_string(port), ::grpc::InsecureChannelCredentials(), arguments);
  daybook::v1::HistoryRequest request;
  request.set_category("parcel");
  request.set_id(id);
  daybook::v1::HistoryPage page;
  ::grpc::ClientContext context;
  const ::grpc::internal::RpcMethod method("/daybook.v1.Histories/Read", ::grpc::internal::RpcMethod::NORMAL_RPC);
  return ::grpc::internal::BlockingUnaryCall(channel.get(), method, &context, request, &page).error_code();
}

LogSink Counting(const std::string& text, std::atomic<int>& count) {
  return [text, &count](const LogRecord& record) {
    if (record.json.find(text) != std::string_view::npos) ++count;
  };
}

class EmbeddedTest : public ::testing::Test {
 protected:
  std::string Folder(const std::string& name = "a") const { return directory_.path() + "/" + name; }
  std::unique_ptr<EmbeddedApp> Embed(const App& app) const { return app.Embed({.data_dir = Folder()}).value(); }
  static auto Get(const EmbeddedApp& parcels, const std::string& id, const ViewOptions& options = {}) {
    return parcels.Get<Parcels<false>, pb::Parcel>({id}, options);
  }

 private:
  testing::TemporaryDirectory directory_;
};

TEST_F(EmbeddedTest, ReadsItsWritesAndDeduplicatesAcrossARestart) {
  auto parcels = Embed(MakeParcelApp());
  const WriteResult sent = parcels->Create<ParcelAggregate>(ToRiga(), {.idempotency_key = "k", .wait = {}}).value();
  const std::string id(sent.outcome.stream.key());
  EXPECT_EQ(Get(*parcels, id, {.token = sent.token, .wait = absl::Minutes(1)}).value().value.to(), "Riga");
  parcels.reset();
  parcels = Embed(MakeParcelApp());
  const auto page = parcels->List<Parcels<true>, pb::Parcel>({.variables = {"ACME"}}, {.wait = absl::Minutes(1)});
  EXPECT_EQ(page.value().items.size(), 1);
  EXPECT_TRUE(parcels->Create<ParcelAggregate>(ToRiga(), {.idempotency_key = "k"}).value().outcome.duplicate);
  EXPECT_EQ(std::filesystem::status(Folder()).permissions(), std::filesystem::perms::owner_all);
}

TEST_F(EmbeddedTest, CallsFollowTheRulesOfTheRoutes) {
  const auto parcels = Embed(MakeParcelApp());
  const auto weigh = [&](const ExecuteOptions& options) {
    return parcels->Execute<ParcelAggregate>("7", pb::Weigh(), options);
  };
  EXPECT_EQ(weigh({}).value().outcome.rejection->reason, "NOT_SENT");
  ASSERT_TRUE(parcels->Execute<ParcelAggregate>("7", ToRiga(), {.wait = absl::Minutes(1)}).value().visible);
  const std::string etag = Get(*parcels, "7").value().etag;
  EXPECT_TRUE(weigh({.if_match = etag}).ok());
  EXPECT_EQ(ReasonOf(weigh({.if_match = etag}).status()), "REVISION_CONFLICT");
  const Caller other = {"other", ClientSet::Of({"OTHER"}), ClientSet::Of({"OTHER"})};
  EXPECT_EQ(ReasonOf(weigh({.caller = other}).status()), "CLIENT_NOT_ALLOWED");
  EXPECT_EQ(ReasonOf(Get(*parcels, "7", {.caller = other}).status()), "CLIENT_NOT_ALLOWED");
  EXPECT_EQ(ReasonOf(Get(*parcels, "8").status()), "NOT_FOUND");
}

TEST_F(EmbeddedTest, AWrongCallIsAnError) {
  const auto parcels = Embed(MakeParcelApp());
  pb::Weigh of_another;
  of_another.set_id("8");
  EXPECT_EQ(ReasonOf(parcels->Execute<ParcelAggregate>("7", of_another).status()), "BAD_PARAMETER");
  EXPECT_EQ(ReasonOf(parcels->Execute<ParcelAggregate>("", ToRiga()).status()), "BAD_PARAMETER");
  EXPECT_THAT(parcels->Execute<Ticks>("7", daybook::v1::Tick()).status().ToString(), HasSubstr("App::Add"));
  EXPECT_THAT((parcels->Get<Parcels<true>, pb::Parcel>({"7"}).status().ToString()), HasSubstr("App::View"));
}

TEST_F(EmbeddedTest, ACommandThatIsNotUtf8IsTheCallersMistake) {
  pb::Send send = ToRiga();
  send.set_to("K\xF6ln");
  EXPECT_EQ(ReasonOf(Embed(MakeParcelApp())->Create<ParcelAggregate>(send).status()), "BAD_PARAMETER");
}

TEST_F(EmbeddedTest, ADirectoryInUseIsRefusedUnderEveryName) {
  const auto first = Embed(HistoryApp());
  std::filesystem::create_directory_symlink(Folder(), Folder("link"));
  for (const std::string name : {"a", "a/", "a/.", "link"}) {
    SCOPED_TRACE(name);
    EXPECT_THAT(HistoryApp().Embed({.data_dir = Folder(name)}).status().ToString(), HasSubstr("has the store open"));
    EXPECT_THAT(CheckStoresAreFree(Folder(name)).ToString(), HasSubstr("has the store open"));
  }
}

std::unique_ptr<EmbeddedApp> global_parcels;

TEST_F(EmbeddedTest, AnAppInAGlobalVariableEndsWithTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  ::setenv("EMBEDDED_TEST_DIR", Folder().c_str(), 0);  // the child inherits the parent's value
  const auto write_and_exit = [&] {
    std::filesystem::remove(Folder(""));
    global_parcels =
        MakeParcelApp().Embed({.data_dir = daybook::internal::EnvironmentVariable("EMBEDDED_TEST_DIR")}).value();
    std::exit(global_parcels->Execute<ParcelAggregate>("7", ToRiga()).ok() ? 0 : 1);
  };
  EXPECT_EXIT(write_and_exit(), ::testing::ExitedWithCode(0), "");
  ::unsetenv("EMBEDDED_TEST_DIR");
  EXPECT_EQ(Get(*Embed(MakeParcelApp()), "7").status(), absl::OkStatus());
}

TEST_F(EmbeddedTest, AnEmptyDirectoryNeedsInitWhichCannotStaySet) {
  std::filesystem::create_directory(Folder());
  EXPECT_THAT(HistoryApp().Embed({.data_dir = Folder()}).status().ToString(), HasSubstr("--init"));
  EXPECT_TRUE(std::filesystem::is_empty(Folder()));
  EXPECT_EQ(HistoryApp().Embed({.data_dir = Folder(), .init = true}).status(), absl::OkStatus());
  EXPECT_THAT(HistoryApp().Embed({.data_dir = Folder(), .init = true}).status().ToString(), HasSubstr("has a log"));
  EXPECT_EQ(HistoryApp().Embed({.data_dir = Folder()}).status(), absl::OkStatus());
}

TEST_F(EmbeddedTest, RefusesAnInvalidInlineShare) {
  const auto adjust = [](Settings& settings) { settings.process_inline_share = 50; };
  EXPECT_THAT(HistoryApp().Embed({.data_dir = Folder(), .adjust = adjust}).status().ToString(), HasSubstr("0 to 1"));
}

TEST_F(EmbeddedTest, RunsTheSchedulesThatOpenWarnsOf) {
  App app = MakeParcelApp();
  app.Every("second", absl::Seconds(1));
  std::atomic<int> warnings = 0;
  const auto parcels = app.Embed({.data_dir = Folder(), .log = Counting("App::Open does not run", warnings)}).value();
  EXPECT_TRUE(testing::Eventually(
      [&] { return parcels->engine().executor<Ticks>().Load("second").value().revision > Revision(1); }));
  EXPECT_TRUE(MakeParcelApp().Open({}).ok());
  EXPECT_TRUE(app.Open({}).ok());
  EXPECT_EQ(warnings, 1);
}

TEST_F(EmbeddedTest, EachLineGoesToTheOldestRunningSink) {
  std::atomic<int> first_lines = 0;
  std::atomic<int> second_lines = 0;
  auto first = HistoryApp().Embed({.data_dir = Folder("a"), .log = Counting("marker", first_lines)}).value();
  auto second = HistoryApp().Embed({.data_dir = Folder("b"), .log = Counting("marker", second_lines)}).value();
  Log(LogLevel::kError, "marker");
  first.reset();
  Log(LogLevel::kError, "marker");
  second.reset();
  Log(LogLevel::kError, "marker");
  EXPECT_EQ(first_lines, 1);
  EXPECT_EQ(second_lines, 1);
}

TEST_F(EmbeddedTest, ListensOnRequestWithoutRaisingTheFileLimit) {
  EXPECT_EQ(Embed(MakeParcelApp())->http_port(), 0);
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  rlimit files = {512, before.rlim_max};
  setrlimit(RLIMIT_NOFILE, &files);
  const auto parcels =
      MakeParcelApp().Embed({.data_dir = Folder(), .http_address = "127.0.0.1:0", .admin_address = "127.0.0.1:0"});
  getrlimit(RLIMIT_NOFILE, &files);
  setrlimit(RLIMIT_NOFILE, &before);
  EXPECT_EQ(files.rlim_cur, 512);
  EXPECT_EQ(http::testing::Client(parcels.value()->http_port()).Get("/openapi.json").value().status, 200);
  EXPECT_EQ(http::testing::Client(parcels.value()->admin_port()).Get("/livez").value().status, 200);
}

TEST_F(EmbeddedTest, RefusesWhatItCannotRun) {
  struct Clustered final : Extension {
    void AdjustSettings(const App& /*app*/, Settings& settings) override {
      settings.roles.DeclareIfSet(internal::ProcessRole::kCluster, "cluster");
    }
  };
  App app = MakeParcelApp();
  EXPECT_THAT(app.Embed({}).status().ToString(), HasSubstr("data_dir"));
  const auto with_grpc = [](Settings& settings) { settings.edges.grpc_address = "127.0.0.1:0"; };
  EXPECT_THAT(app.Embed({.data_dir = Folder(), .adjust = with_grpc}).status().ToString(), HasSubstr("AddServicesTo"));
  app.With(std::make_unique<Clustered>());
  EXPECT_THAT(app.Embed({.data_dir = Folder()}).status().ToString(), HasSubstr("reads --cluster"));
  EXPECT_FALSE(std::filesystem::exists(Folder()));
}

TEST_F(EmbeddedTest, AccessRulesNeedHeadersOnlyForRemoteCallers) {
  App app = MakeParcelApp();
  app.OwnedBy("client_id");
  ::grpc::ServerBuilder builder;
  EXPECT_THAT(Embed(app)->AddServicesTo(builder).ToString(), HasSubstr("read_clients_header"));
  EXPECT_THAT(app.Embed({.data_dir = Folder(), .http_address = "127.0.0.1:0"}).status().ToString(),
              HasSubstr("read_clients_header"));
}

TEST_F(EmbeddedTest, TwoAppsShareAServerThatKeepsThemRunning) {
  ::grpc::ServerBuilder builder;
  int port = 0;
  builder.AddListeningPort("127.0.0.1:0", ::grpc::InsecureServerCredentials(), &port);
  for (const std::string name : {"a", "b"}) {
    const auto embedded = HistoryApp().Embed({.data_dir = Folder(name)}).value();
    ASSERT_TRUE(embedded->Execute<ParcelAggregate>(name, ToRiga()).ok());
    ASSERT_TRUE(embedded->AddServicesTo(builder, name == "a" ? "" : name).ok());
    EXPECT_TRUE(absl::IsFailedPrecondition(embedded->AddServicesTo(builder)));
  }
  auto server = builder.BuildAndStart();
  ASSERT_NE(server, nullptr);
  EXPECT_EQ(ReadHistoryAt(port, "any", "a"), ::grpc::StatusCode::OK);
  EXPECT_EQ(ReadHistoryAt(port, "b", "b"), ::grpc::StatusCode::OK);
  EXPECT_EQ(ReadHistoryAt(port, "b", "a"), ::grpc::StatusCode::NOT_FOUND);
  server.reset();
  EXPECT_TRUE(HistoryApp().Embed({.data_dir = Folder("b")}).ok()) << "the data directory is free";
}

TEST_F(EmbeddedTest, ADuplicateServiceIsExplained) {
  std::atomic<int> errors = 0;
  const auto first = HistoryApp().Embed({.data_dir = Folder("b"), .log = Counting("an authority", errors)}).value();
  const auto second = Embed(HistoryApp());
  ::grpc::ServerBuilder builder;
  ASSERT_TRUE(first->AddServicesTo(builder).ok());
  ASSERT_TRUE(second->AddServicesTo(builder).ok());
  EXPECT_EQ(builder.BuildAndStart(), nullptr);
  EXPECT_EQ(errors, 1);
}

}  // namespace
}  // namespace daybook::app::embedded_test
