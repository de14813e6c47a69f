#include <filesystem>
#include <fstream>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/synchronization/notification.h"
#include "daybook/app/answers.h"
#include "daybook/erasure/tests/patients.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/runner_access.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::erasure {
namespace {

using store::internal::RegisterEntry;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RestoreTest : public PatientsTest {
 protected:
  void BackUp() {
    Stop();
    std::filesystem::copy(PathOf("data"), PathOf("backup"), std::filesystem::copy_options::recursive);
    Start();
  }
  void Restore() {
    Stop();
    std::filesystem::remove_all(PathOf("data"));
    std::filesystem::rename(PathOf("backup"), PathOf("data"));
  }
};

// Serves a state that it loads itself.
class OwnRoute final : public app::Extension {
 public:
  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    const auto name = [engine = context.engine](const http::Request& request) -> absl::StatusOr<http::Response> {
      const auto loaded = engine->executor<Patient>().Load(request.PathParam("id"));
      if (!loaded.ok()) return app::RefuseWithProblem(loaded.status(), request);
      return http::Response(http::StatusCode::kOk, http::kPlainText, loaded->state.name());
    };
    router.Add(http::Method::kGet, "/names/{id}", http::Answering(name));
    return absl::OkStatus();
  }
};

TEST_F(RestoreTest, WhatALostErasureMayAffectIsWithheldUntilItIsRepeated) {
  Start();
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_TRUE(Admit("b", "Bea"));
  BackUp();
  Forget("a");
  Restore();
  App app = PatientApp();
  app.With(subscriptions::Serve()).With(std::make_unique<OwnRoute>());
  ASSERT_EQ(TryStart(std::move(app)), absl::OkStatus());
  // Any row of this read model could have come from the stream.
  for (const char* const target :
       {"/patients/a", "/patients/b", "/patients/a/history", "/patients/a/state", "/names/a"}) {
    EXPECT_THAT(Api("GET", target).body, HasSubstr("erasures-missing")) << target;
  }
  for (const std::string& shown :
       {Api("GET", "/events").body, Admin("GET", "/console/events").body, Api("GET", "/names/b").body, History("b")}) {
    EXPECT_THAT(shown, ::testing::AllOf(HasSubstr("Bea"), ::testing::Not(HasSubstr(kName))));
  }
  EXPECT_THAT(Admin("GET", "/state?stream=patient/a").body, ::testing::Not(HasSubstr(kName)));
  EXPECT_THAT(Api("DELETE", "/patients/a/stay").body, ::testing::Not(HasSubstr(kName)));
  EXPECT_THAT(Admin("GET", "/readyz").body, HasSubstr("Send their erasing commands again"));
  EXPECT_THAT(Report().missing_streams(), ElementsAre("patient/a"));

  Forget("a");
  ASSERT_TRUE(Admit("a", "Later"));
  EXPECT_THAT(Api("GET", "/events").body, HasSubstr("Later"));
  EXPECT_TRUE(testing::Eventually([&] { return Admin("GET", "/readyz").status == 200; }));
  EXPECT_THAT(Api("GET", "/patients/a").body, HasSubstr("Later"));
  EXPECT_THAT(History("a"), ::testing::AllOf(HasSubstr("Admitted"), ::testing::Not(HasSubstr(kName))));
  Start();
  EXPECT_EQ(Report().missing(), 0U);
}

// A read model in another database that applies nothing, as during the rollout of a new fold.
class PausedTables final : public projection::internal::ExternalModel {
 public:
  std::string_view name() const override { return "tables.v1"; }
  void Run(projection::internal::ExternalProgress& progress, const std::stop_token& stop) override {
    progress.Started(0, Position(), 0, Position());
    absl::Notification stopped;
    const std::stop_callback notify(stop, [&] { stopped.Notify(); });
    stopped.WaitForNotification();
  }
  absl::Status waiting() const override { return absl::UnavailableError("another release runs"); }

  void RebuildAtStart(std::function<void()> /*done*/) override {}
  absl::StatusOr<std::vector<projection::ParkedMessage>> OldestParked(
      const projection::ParkedKey& /*key*/) const override {
    return waiting();
  }
  void ReadRows(projection::internal::RowsHandler read) const override { read(waiting()); }
  absl::Status CompareWithBuild(CompareStates /*compare*/, absl::FunctionRef<absl::Status()> /*pause*/) override {
    return absl::OkStatus();
  }
  void Release(projection::Unpark /*how*/, std::optional<std::string> /*key*/,
               projection::UnparkedHandler /*done*/) override {}
  void Serve(absl::Duration /*timeout*/, projection::ReachedHandler /*done*/) override {}
  void RemoveVersion(projection::ReachedHandler /*done*/) override {}
};

struct PausedDatabase final : app::Extension {
  template <class...>
  app::internal::ModelPart Declare(std::vector<std::shared_ptr<app::Extension>>& extensions) const {
    extensions.push_back(std::make_shared<PausedDatabase>());
    const auto add = [](auto& /*runner*/, const auto& /*upcasters*/) { return absl::OkStatus(); };
    const auto always = [] { return true; };
    return {.name = "tables.v1", .add = add, .is_wanted = always, .categories = {"patient"}, .is_external = true};
  }

  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    options.hooks.add_external_models.emplace_back([](app::Engine& engine) {
      return projection::internal::RunnerAccess::AddExternal(engine.models(), std::make_shared<PausedTables>());
    });
    return absl::OkStatus();
  }
};

TEST_F(RestoreTest, EmbeddedReadModelsDoNotWaitForAnotherDatabaseToApplyARepeatedErasure) {
  Start();
  ASSERT_TRUE(Admit("a", kName));
  ASSERT_TRUE(Admit("b", "Bea"));
  BackUp();
  Forget("a");
  Restore();
  App app = PatientApp();
  app.ProjectTo<PausedTables, Patient>(PausedDatabase());
  ASSERT_EQ(TryStart(std::move(app)), absl::OkStatus());
  EXPECT_NE(Api("DELETE", "/patients/a", "", "wait=0").status / 100, 4);
  EXPECT_TRUE(testing::Eventually([&] { return Admin("GET", "/readyz").status == 200; }));
  EXPECT_THAT(Api("GET", "/patients/b").body, HasSubstr("Bea"));
  EXPECT_THAT(Admin("GET", "/readyz?verbose").body, HasSubstr("have not applied the repeated erasures"));
}

TEST_F(RestoreTest, ALogThatWasRolledBackAloneShowsNoErasedValues) {
  Start();
  ASSERT_TRUE(Admit("a", kName));
  BackUp();
  Forget("a");
  Stop();
  std::filesystem::remove_all(PathOf("data/events"));
  std::filesystem::rename(PathOf("backup/events"), PathOf("data/events"));
  ASSERT_EQ(TryStart(PatientApp()), absl::OkStatus());
  EXPECT_THAT(Api("DELETE", "/patients/a").body, HasSubstr("history-conflict"));
  EXPECT_THAT(History("a"), HasSubstr("erasures-missing"));
}

TEST_F(RestoreTest, TheConsoleFindsARestoredKeyInAnyLetterCase) {
  Start();
  ASSERT_TRUE(Admit("%C3%96z", kName));
  BackUp();
  Restore();
  Start();
  EXPECT_THAT(Admin("GET", "/console/events?key=%C3%B6Z").body, HasSubstr("patient/Öz"));
}

TEST_F(RestoreTest, AServiceCanRepeatLostErasuresItself) {
  std::vector<std::string> repeated;
  options().repeat = [&](app::Engine& engine, const StreamId& stream, const runtime::CommandOptions& command) {
    repeated.push_back(stream.text());
    EXPECT_TRUE(engine.executor<Patient>().Load(stream.key()).ok());
    return engine.executor<Patient>().ExecuteAndWait(stream.key(), pb::Forget(), command).status();
  };
  Start();
  ASSERT_TRUE(Admit("a", kName));
  BackUp();
  Forget("a");
  Restore();
  Start();
  EXPECT_THAT(History("a"), ::testing::AllOf(HasSubstr("Admitted"), ::testing::Not(HasSubstr(kName))));
  Start();
  EXPECT_EQ(store::internal::ReadRegister(PathOf("register")).value().size(), 1U);
  EXPECT_THAT(repeated, ElementsAre("patient/a"));
}

TEST_F(RestoreTest, AnErasedStreamThatTheBackupLacksIsReportedIfItIsWrittenAgain) {
  Start();
  ASSERT_TRUE(Admit("twice", "Tom"));
  Forget("twice");
  BackUp();
  for (const std::string id : {"twice", "new"}) {
    ASSERT_TRUE(Admit(id, kName + id));
    Forget(id);
  }
  Restore();
  Start();
  EXPECT_EQ(Report().recreated(), 0U);
  for (const std::string id : {"twice", "new"}) ASSERT_TRUE(Admit(id, kName + id));
  EXPECT_THAT(Report().recreated_streams(), ElementsAre("patient/new", "patient/twice"));
  Forget("twice");
  Start();
  EXPECT_THAT(Report().recreated_streams(), ElementsAre("patient/new"));
  EXPECT_EQ(Report().missing(), 0U);
}

TEST_F(RestoreTest, ANewRegisterMustBeCreatedByTheOperatorAndIsFilledFromTheLog) {
  options().register_file = "";
  Start();
  Forget("a");
  options().register_file = PathOf("data/../data/register");
  EXPECT_THAT(TryStart(PatientApp()).ToString(), HasSubstr("inside the data directory"));
  options().register_file = PathOf("data.register");
  EXPECT_THAT(TryStart(PatientApp()).ToString(), HasSubstr("create an empty file"));
  std::ofstream(options().register_file).close();
  Start();
  Start();
  EXPECT_THAT(store::internal::ReadRegister(options().register_file).value(),
              ElementsAre(::testing::Field(&RegisterEntry::stream, "patient/a")));
}

TEST_F(RestoreTest, ARegisterThatIsLostOrCutWhileTheServiceRunsIsFilledAgain) {
  Start();
  Forget("a");
  EXPECT_EQ(Report().error(), "");
  std::filesystem::remove(PathOf("register"));
  Forget("b");
  EXPECT_THAT(Report().error(), HasSubstr("cannot write to the erasure register"));
  EXPECT_EQ(Report().pending(), 2U);
  EXPECT_THAT(Admin("GET", "/metrics").body, HasSubstr("\nerasure_failing 1\n"));
  for (int cut = 0; cut < 2; ++cut) {
    std::ofstream(PathOf("register")).close();
    EXPECT_EQ(Report().error(), "");
    EXPECT_EQ(store::internal::ReadRegister(PathOf("register")).value().size(), 2U);
  }
}

TEST(RegisterFileTest, SurvivesEditorsAndCutLinesButRefusesOtherDamage) {
  const testing::TemporaryDirectory directory;
  const std::string path = directory.path() + "/register";
  const std::string edited = "\xEF\xBB\xBF# erasures\r\n\r\npatient/a b\t1970-01-01T01:00:01+01:00 \r\n";
  const RegisterEntry first = {"patient/a b", 1'000'000};
  const RegisterEntry added = {"patient/c", 2};
  std::ofstream(path) << edited << "patient/c\t1970-01";
  EXPECT_THAT(store::internal::ReadRegister(path).value(), ElementsAre(first));
  ASSERT_EQ(store::internal::AppendToRegister(path, {added}), absl::OkStatus());
  EXPECT_THAT(store::internal::ReadRegister(path).value(), ElementsAre(first, added));
  std::ofstream(path) << "patient/a b\t1970-01-01T00:00:01Z";
  ASSERT_EQ(store::internal::AppendToRegister(path, {added}), absl::OkStatus());
  EXPECT_THAT(store::internal::ReadRegister(path).value(), ElementsAre(first, added));
  std::ofstream(path) << edited << "patient/c\n";
  EXPECT_THAT(store::internal::ReadRegister(path).status().ToString(), HasSubstr("register:4: "));
  EXPECT_FALSE(store::internal::ReadRegister(directory.path()).ok());
}

}  // namespace
}  // namespace daybook::erasure
