#ifndef DAYBOOK_ERASURE_TESTS_PATIENTS_H_
#define DAYBOOK_ERASURE_TESTS_PATIENTS_H_

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/erasure/sweep.h"
#include "daybook/http/testing/client.h"
#include "daybook/store/rocks/tests/traces.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/v1/erasure.pb.h"
#include "daybook_test/v1/patient.pb.h"

namespace daybook::erasure {

namespace pb = daybook_test::v1;

inline constexpr const char* kName = "Zq7wXk2LmP9v";

struct Patient {
  static constexpr std::string_view kCategory = "patient";
  using State = pb::PatientState;
  using Command = std::variant<pb::Admit, pb::Forget, pb::Discharge>;
  using Event = std::variant<pb::Admitted, pb::Forgotten, pb::Discharged>;

  static std::vector<std::string> TagsOf(const pb::Admitted& event) { return {"name:" + event.name()}; }

  // [evolve]
  static void Evolve(State& state, const pb::Admitted& event) {
    state.set_name(event.name());
    state.set_ward(event.ward());
  }
  static void Evolve(State& state, const pb::Forgotten& /*event*/) { state.clear_name(); }
  // [evolve]
  static void Evolve(State& /*state*/, const pb::Discharged& /*event*/) {}

  static Decision<Event> Decide(const State& /*state*/, const pb::Admit& command, const Context& context) {
    pb::Admitted event;
    event.set_name(command.name());
    event.set_ward("east");
    if (context.LastTagged(TagsOf(event).front())) return Reject{Code::kAlreadyExists, "NAME_TAKEN"};
    return Emit(event);
  }
  static Decision<Event> Decide(const State& /*state*/, const pb::Forget& /*command*/, const Context& /*context*/) {
    return Emit(pb::Forgotten());
  }
  static Decision<Event> Decide(const State& /*state*/, const pb::Discharge& /*command*/, const Context& /*context*/) {
    return Emit(pb::Discharged());
  }
  static std::string PlacementOf(std::string_view key) { return std::string(key); }
};

struct Patients {
  static constexpr std::string_view kName = "patients.v1";
  using RowMessage = pb::PatientRow;

  template <class Event>
  static void Put(const Recorded<Event>& recorded, const std::string& name, ViewWriter& out) {
    pb::PatientRow row;
    row.set_id(std::string(recorded.stream.key()));
    row.set_name(name);
    row.set_version(recorded.revision.value());
    out.Put(row.id(), row.SerializeAsString());
  }
  static void On(const Recorded<pb::Admitted>& recorded, ViewWriter& out) { Put(recorded, recorded.event.name(), out); }
  static void On(const Recorded<pb::Forgotten>& recorded, ViewWriter& out) { Put(recorded, "", out); }
  static void On(const Recorded<pb::Discharged>& /*recorded*/, ViewWriter& /*out*/) {}
};

template <class A = Patient, class Model = Patients>
App PatientApp(codec::Upcasters upcasters = {}) {
  App app({.name = "patients", .about = "Patients.", .version = "1"});
  app.Add<A>({.snapshots = runtime::SnapshotPolicy::EveryEvents(1), .upcasters = std::move(upcasters)});
  app.template Project<Model, A>();
  app.template Command<A, pb::Admit>(http::Method::kPut, "/patients/{id}");
  app.template Command<A, pb::Forget>(http::Method::kDelete, "/patients/{id}");
  app.template Command<A, pb::Discharge>(http::Method::kDelete, "/patients/{id}/stay");
  app.template View<Model, pb::PatientRow>("/patients/{id}");
  app.template History<A>("/patients/{id}/history");
  app.template StateAt<A>("/patients/{id}/state");
  return app;
}

class EngineFinder final : public app::Extension {
 public:
  explicit EngineFinder(app::Engine*& found) : found_(found) {}
  absl::Status Start(app::Engine& engine, app::Host& /*host*/) override {
    found_ = &engine;
    return absl::OkStatus();
  }

 private:
  app::Engine*& found_;
};

class PatientsTest : public ::testing::Test {
 protected:
  absl::Status TryStart(App app) {
    running_.reset();
    app.With(Sweep(options_)).With(std::make_unique<EngineFinder>(engine_));
    DAYBOOK_ASSIGN_OR_RETURN(running_, app.Start(settings_));
    return absl::OkStatus();
  }
  void Start(App app = PatientApp()) {
    const absl::Status started = TryStart(std::move(app));
    DAYBOOK_CHECK(started.ok(), started.ToString());
    EXPECT_TRUE(testing::Eventually([&] { return Admin("GET", "/readyz").status == 200; }));
  }

  http::testing::Reply Api(std::string_view method, const std::string& target, const std::string& body = "",
                           const char* prefer = "wait=60") const {
    return http::testing::Client(running_->http_port(), absl::Minutes(1))
        .Send(method, target, {{"Prefer", prefer}}, body)
        .value();
  }
  http::testing::Reply Admin(std::string_view method, const std::string& target) const {
    return http::testing::Client(running_->admin_port(), absl::Minutes(1)).Send(method, target).value();
  }
  bool Admit(const std::string& id, const std::string& name) const {
    return Api("PUT", "/patients/" + id, absl::StrCat(R"({"name":")", name, R"("})")).status / 100 == 2;
  }
  void Forget(const std::string& id) const { EXPECT_NE(Api("DELETE", "/patients/" + id).status / 100, 4); }
  std::string History(const std::string& id) const { return Api("GET", "/patients/" + id + "/history").body; }

  v1::ErasureReport Report(const std::string& query = "") const {
    v1::ErasureReport report;
    const std::string body = Admin("GET", "/erasures" + query).body;
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(body, &report).ok()) << body;
    return report;
  }
  v1::ErasureReport SweepNow() const {
    const std::uint64_t sweeps = Report().sweeps();
    EXPECT_EQ(Admin("POST", "/erasures/sweep").status, 200);
    EXPECT_TRUE(testing::Eventually([&] { return Report().sweeps() > sweeps; }));
    v1::ErasureReport report = Report();
    EXPECT_EQ(report.error(), "");
    return report;
  }
  std::vector<std::string> Traces(std::string_view text = kName) const {
    return store::FilesWith(text, settings_.data_dir);
  }
  app::Engine& engine() { return *engine_; }
  void Stop() { running_.reset(); }

  std::string PathOf(const std::string& name) const { return directory_.path() + "/" + name; }
  app::Settings& settings() { return settings_; }
  SweepOptions& options() { return options_; }

 private:
  testing::TemporaryDirectory directory_;
  app::Settings settings_ = app::Settings::ForTests(PathOf("data"));
  SweepOptions options_ = {absl::Hours(24), PathOf("register")};
  std::unique_ptr<RunningApp> running_;
  app::Engine* engine_ = nullptr;
};

}  // namespace daybook::erasure

#endif  // DAYBOOK_ERASURE_TESTS_PATIENTS_H_
