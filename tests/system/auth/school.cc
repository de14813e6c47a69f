// A service with every kind of route and rule. It logs its routes, so that a test cannot overlook one.
#include <google/protobuf/descriptor.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/log.h"
#include "daybook/erasure/sweep.h"
#include "daybook/grpc/internal/named_methods.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/listen.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"
#include "school/v1/school.pb.h"

namespace school {
namespace {

namespace http = daybook::http;
using http::Method;

struct Enrolment {
  static constexpr std::string_view kCategory = "enrolment";
  using State = v1::EnrolmentState;
  using Command = std::variant<v1::Enrol, v1::Withdraw>;
  using Event = std::variant<v1::Enrolled, v1::Withdrawn>;
  using Decision = daybook::Decision<Event>;

  // It overwrites an existing enrolment, so only the access rules protect one.
  static Decision Decide(const State&, const v1::Enrol& command, const daybook::Context&) {
    v1::Enrolled event;
    event.set_school(command.school());
    event.set_student_id(command.student_id());
    *event.mutable_tutors() = command.tutors();
    return daybook::Emit(event);
  }
  static Decision Decide(const State&, const v1::Withdraw&, const daybook::Context&) {
    return daybook::Emit(v1::Withdrawn());
  }
  static void Evolve(State& state, const v1::Enrolled& event) {
    state.set_school(event.school());
    state.set_student_id(event.student_id());
    *state.mutable_tutors() = event.tutors();
  }
  static void Evolve(State& state, const v1::Withdrawn&) { state.set_withdrawn(true); }
};

struct Roster : daybook::projection::States<Enrolment> {
  static constexpr std::string_view kName = "roster.v1";
};

struct Mirror {
  static constexpr std::string_view kName = "mirror";
  using Input = std::variant<v1::Enrolled>;

  static void On(const daybook::Recorded<v1::Enrolled>& enrolled, daybook::subscriptions::Commands& out) {
    v1::Enrol enrol;
    enrol.set_school(enrolled.event.school());
    out.Send<Enrolment>(enrolled.stream.key(), enrol);
  }
};

void LogRoute(const std::string& edge, const std::string& method, const std::string& path) {
  daybook::Log(daybook::LogLevel::kInfo, absl::StrCat("route ", edge, " ", method, " ", path));
}

void LogRoutes(const std::string& edge, http::Router& router) {
  router.ForEach([&](const http::Router::Route& route) {
    LogRoute(edge, std::string(http::MethodName(route.method)), route.path_template);
  });
}

struct RouteLog final : daybook::app::Extension {
  bool RunsEverywhere() const override { return true; }

  absl::Status Start(daybook::app::Engine&, daybook::app::Host& host) override {
    daybook::app::internal::HostAccess(host).BeforeServingPages([](http::Router& pages) { LogRoutes("admin", pages); });
    return absl::OkStatus();
  }

  absl::Status Serve(const daybook::app::ApiContext&, http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& services) override {
    router.Add(Method::kGet, "/careless",
               http::Answering([](const http::Request&) { return http::Response(http::StatusCode::kOk); }));
    LogRoutes("rest", router);
    for (const daybook::rpc::ServiceEntry& entry : services) {
      const auto* const service = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(entry.name);
      if (service == nullptr) return absl::NotFoundError(entry.name);
      for (int i = 0; i < service->method_count(); ++i)
        LogRoute("grpc", "POST", absl::StrCat("/", entry.name, "/", service->method(i)->name()));
    }
    services.push_back(careless.entry());
    services.back().public_methods = {"Greet"};
    return absl::OkStatus();
  }

  static void Respond(const std::string& /*request*/, daybook::rpc::BytesCall call) { call.Respond(""); }
  daybook::rpc::NamedMethods careless{"school.v1.Careless", {{"Find", Respond}, {"Greet", Respond}}};
};

daybook::App MakeService() {
  daybook::App app({.name = "school", .about = "Enrolments.", .version = "1"});
  app.Add<Enrolment>().Project<Roster, Enrolment>().OwnedBy("school");
  // [rules]
  using daybook::rules::CallerIs;
  using daybook::rules::Role;
  const auto own = Role("staff") || CallerIs("student_id");
  app.Command<Enrolment, v1::Enrol>(Method::kPut, "/enrolments/{id}").Allow(own);
  app.Command<Enrolment, v1::Withdraw>(Method::kPost, "/enrolments/{id}:withdraw").Allow(own);
  app.View<Roster, v1::EnrolmentState>("/enrolments/{id}").Allow(own);
  app.List<Roster, v1::EnrolmentState>("/enrolments").Allow(own || CallerIs("tutors")).SortedBy("id");
  app.With(daybook::subscriptions::ServeWith({.roles = {"staff"}}));
  // [rules]
  app.History<Enrolment>("/enrolments/{id}/history").Allow(own || CallerIs("id"));
  app.Command<Enrolment, v1::Withdraw>(Method::kDelete, "/enrolments/{id}");  // the other route's rule applies
  app.Authenticate(daybook::auth::Oidc());
  app.With(daybook::subscriptions::Listen<Mirror>()).With(daybook::erasure::Sweep());
  app.With(daybook::topics::Cluster()).With(daybook::topics::Kafka()).With(std::make_unique<RouteLog>());
  return app;
}

}  // namespace
}  // namespace school

int main(int argc, char** argv) { return school::MakeService().Main(argc, argv); }
