// The running example of docs/guides, which show its regions, and tests of what the guides say about it.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/app/answers.h"
#include "daybook/app/app.h"
#include "daybook/app/pipeline.h"
#include "daybook/base/reason.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/http/clients.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/states.h"
#include "daybook/runtime/replay.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/process_spec.h"
#include "daybook/testing/spec.h"
#include "daybook/testing/temporary_directory.h"
#include "shop/v1/customer.pb.h"
#include "shop/v1/events.pb.h"

namespace shop {
namespace {

namespace app = daybook::app;
namespace http = daybook::http;
namespace process = daybook::process;
using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reaction;
using daybook::Recorded;
using daybook::Reject;
using daybook::Route;
using daybook::Unchanged;
using daybook::runtime::SnapshotPolicy;
using daybook::testing::Eventually;
using http::Method;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// [aggregate]
struct Customer {
  static constexpr std::string_view kCategory = "customer";
  using State = v1::CustomerState;
  using Command = std::variant<v1::SignUp, v1::Leave>;
  using Event = std::variant<v1::SignedUp, v1::Left>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& state, const v1::SignUp& command, const Context& context);
  static Decision Decide(const State& state, const v1::Leave&, const Context&) {
    if (state.email().empty()) return Reject{Code::kNotFound, "NO_SUCH_CUSTOMER"};
    if (!state.active()) return Unchanged{};
    v1::Left left;
    left.set_email(state.email());
    return Emit(left);
  }

  static void Evolve(State& state, const v1::SignedUp& event) {
    state.set_client_id(event.client_id());
    state.set_email(event.email());
    state.set_active(true);
  }
  static void Evolve(State& state, const v1::Left&) { state.set_active(false); }

  static std::vector<std::string> TagsOf(const v1::SignedUp& event) { return {"email:" + event.email()}; }
  static std::vector<std::string> TagsOf(const v1::Left& event) { return {"email:" + event.email()}; }
};
static_assert(daybook::Aggregate<Customer> && daybook::kHasTags<Customer>);
// [aggregate]

// [unique]
Customer::Decision Customer::Decide(const State& state, const v1::SignUp& command, const Context& context) {
  if (command.email().empty()) return Reject{Code::kInvalidArgument, "EMAIL_MISSING"};
  if (!state.email().empty()) return Reject{Code::kAlreadyExists, "CUSTOMER_EXISTS"};
  const auto last = context.LastTagged("email:" + command.email());
  if (last && last->type == v1::SignedUp::descriptor()->full_name()) {
    return Reject{Code::kAlreadyExists, "EMAIL_TAKEN"};
  }
  v1::SignedUp event;
  event.set_client_id(command.client_id());
  event.set_email(command.email());
  return Emit(event);
}
// [unique]

// [upcasters]
daybook::codec::Upcasters CustomerUpcasters() {
  daybook::codec::Upcasters upcasters;
  upcasters.Add<v1::Joined, v1::SignedUp>([](const v1::Joined& old) {
    v1::SignedUp event;
    event.set_email(old.user() + "@" + old.domain());
    return event;
  });
  return upcasters;
}
// [upcasters]

// [states]
struct Customers : daybook::projection::States<Customer> {
  static constexpr std::string_view kName = "customers.v1";
};
// [states]

// [folding]
struct ActiveByClient {
  static constexpr std::string_view kName = "active_by_client.v1";
  using RowMessage = v1::CustomerState;

  static void On(const daybook::projection::Folded<v1::CustomerState>& customer, daybook::ViewWriter& out) {
    v1::CustomerState row = customer.state;
    row.set_id(std::string(customer.stream.key()));
    row.set_version(customer.revision.value());
    const daybook::Key key(row.client_id(), row.id());
    if (!row.active()) return out.Delete(key);
    out.Put(key, row);
  }
};
static_assert(daybook::projection::FoldingProjectionOf<ActiveByClient, Customer>);
// [folding]

// [process]
struct Onboarding {
  static constexpr std::string_view kCategory = "onboarding";
  using State = v1::OnboardingState;
  using Input = std::variant<v1::SignedUp>;

  static Route RouteOf(const Recorded<v1::SignedUp>& recorded) { return Route::Start(recorded.stream.key()); }

  static void IssueCard(Reaction& out) { out.Call("cards", v1::IssueCard(), "issue card"); }
  static void React(State&, const Recorded<v1::SignedUp>&, Reaction& out) { IssueCard(out); }
  static void React(State&, const daybook::DeadlineReached&, Reaction& out) { IssueCard(out); }

  static void React(State& state, const daybook::CallAnswered& answered, Reaction& out) {
    const std::optional<v1::CardResult> result = answered.As<v1::CardResult>();
    if (!result) {
      out.SetDeadline("retry", std::chrono::seconds(1 << std::min(state.failures(), 8U)));
      state.set_failures(state.failures() + 1);
    } else if (result->declined()) {
      out.Send(daybook::StreamId(Customer::kCategory, out.process_key()), v1::Leave());  // compensation
    } else {
      out.End();
    }
  }
  static void React(State&, const daybook::CommandDone&, Reaction& out) { out.End(); }
  static void React(State&, const daybook::CommandRefused&, Reaction& out) {
    out.SetDeadline("retry", std::chrono::hours(1));
  }
};
static_assert(daybook::CallingProcess<Onboarding>);
// [process]

absl::StatusOr<v1::CardResult> ResultOf(const absl::StatusOr<http::ClientResponse>& response) {
  if (!response.ok()) return response.status();
  v1::CardResult result;
  result.set_declined(response->status == http::StatusCode::kUnprocessableContent);
  if (response->status == http::StatusCode::kOk || result.declined()) return result;
  return absl::UnavailableError("the card issuer has failed");
}

// [calls]
struct CardIssuer final : app::Extension {
  std::string address;

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    http::Clients& clients = host.Keep(std::make_unique<http::Clients>());
    host.AtStop([&clients] { clients.Stop(); });
    engine.processes().AnswerCalls<v1::IssueCard, v1::CardResult>(
        "cards", {.time_limit = absl::Seconds(10)},
        [this, &clients](const process::OutsideCall& call, const auto&, process::AnswerOf<v1::CardResult> done) {
          clients.Send(address, {Method::kPost, "/cards", {{"Idempotency-Key", call.key}}, call.process_key},
                       [done = std::move(done)](const auto& response) mutable { done(ResultOf(response)); });
        });
    return absl::OkStatus();
  }
};
// [calls]

// [extension]
struct SupportApi final : app::Extension {
  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>&) override {
    const app::Pipeline pipeline(context, {.service = "shop"});
    auto evict = [pipeline](const app::Caller& caller, const http::Request& request, http::Responder out) {
      auto respond = [path = std::string(request.path()),
                      out = std::move(out)](const absl::StatusOr<app::WriteResult>& result) mutable {
        const auto accepted = [] { return http::Response(http::StatusCode::kNoContent); };
        app::SendAnswer(out, path, app::Pipeline::ResponseTo(result, accepted));
      };
      if (!caller.writable.IsAll()) return respond(pipeline.Denied());
      absl::StatusOr<app::Write> write = pipeline.ParseWrite(caller, request);
      if (!write.ok()) return respond(write.status());
      write->id = request.PathParam("id");
      pipeline.Execute<Customer>(caller, v1::Leave(), *std::move(write), std::move(respond));
    };
    router.Add(Method::kPost, "/customers/{id}:evict", pipeline.Admit(evict));
    return absl::OkStatus();
  }
};
// [extension]

daybook::App MakeService(std::string issuer_address = "") {
  daybook::App app({.name = "shop", .about = "Customers.", .version = "0.2.0"});
  // [add]
  app.Add<Customer>({.snapshots = SnapshotPolicy::EveryEvents(500), .upcasters = CustomerUpcasters()});
  // [add]
  // [project]
  app.Project<Customers, Customer>().View<Customers, v1::CustomerState>("/customers/{id}");
  app.Project<ActiveByClient, Customer>().List<ActiveByClient, v1::CustomerState>("/clients/{client_id}/customers");
  // [project]
  // [commands]
  app.Command<Customer, v1::SignUp>(Method::kPost, "/clients/{client_id}/customers");
  app.Command<Customer, v1::Leave>(Method::kPost, "/customers/{id}:leave");
  // [commands]
  // [add-process]
  app.Process<Onboarding, process::From::kNow, Customer>();
  // [add-process]
  auto issuer = std::make_unique<CardIssuer>();
  issuer->address = std::move(issuer_address);
  app.With(std::move(issuer)).With(std::make_unique<SupportApi>());
  return app;
}

v1::SignUp SignUp(const std::string& email) {
  v1::SignUp command;
  command.set_email(email);
  return command;
}

template <class Event>
Event With(const std::string& email) {
  Event event;
  event.set_email(email);
  return event;
}

// Returns the reason why the command is rejected or fails, or "".
std::string Refusal(app::Engine& engine, std::string_view key, Customer::Command command) {
  const auto outcome = engine.executor<Customer>().ExecuteAndWait(key, std::move(command), {});
  if (!outcome.ok()) return daybook::ReasonOf(outcome.status());
  return outcome->rejection.value_or(Reject()).reason;
}

TEST(GuidesTest, ACustomerSignsUpAndLeaves) {
  // [spec]
  using Spec = daybook::testing::Spec<Customer>;
  const auto signed_up = With<v1::SignedUp>("ann@example.com");
  Spec().When(SignUp("ann@example.com")).Then(signed_up);
  Spec().Given(signed_up).When(v1::Leave()).Then(With<v1::Left>("ann@example.com")).ThenRetryIsUnchanged();
  Spec().When(v1::Leave()).ThenRejected(Code::kNotFound, "NO_SUCH_CUSTOMER");
  // [spec]
}

TEST(GuidesTest, ARetryHasTheSameKeyAndADeclinedCardIsCompensated) {
  v1::CardResult declined;
  declined.set_declined(true);
  // [process-spec]
  daybook::testing::ProcessSpec<Onboarding> spec;
  spec.When("customer/7", v1::SignedUp()).ThenCalls("cards", v1::IssueCard());
  spec.WhenCallFails("cards", Reject()).ThenWaits("retry", std::chrono::seconds(1));
  spec.WhenDeadline("retry").ThenCallHasKey("cards", "issue card");
  spec.WhenAnswered("cards", declined).ThenSends("customer/7", v1::Leave());
  spec.WhenDone("customer/7", v1::Leave()).ThenEnds();
  // [process-spec]
}

TEST(GuidesTest, AnAddressIsTakenUntilItsCustomerLeaves) {
  const auto engine = MakeService().OpenAggregates({});
  ASSERT_TRUE(engine.ok()) << engine.status();
  EXPECT_EQ(Refusal(**engine, "1", SignUp("ann@example.com")), "");
  EXPECT_EQ(Refusal(**engine, "2", SignUp("ann@example.com")), "EMAIL_TAKEN");
  EXPECT_EQ(Refusal(**engine, "1", v1::Leave()), "");
  EXPECT_EQ(Refusal(**engine, "2", SignUp("ann@example.com")), "");
  EXPECT_EQ(Refusal(**engine, "3", SignUp(std::string(250, 'a'))), "BAD_TAG");
}

// The aggregate of an earlier release: it has another event, and no tags.
struct OldCustomer {
  static constexpr std::string_view kCategory = Customer::kCategory;
  using State = v1::CustomerState;
  using Command = std::variant<v1::SignUp>;
  using Event = std::variant<v1::Joined>;

  static daybook::Decision<Event> Decide(const State&, const v1::SignUp&, const Context&) {
    v1::Joined joined;
    joined.set_user("ann");
    joined.set_domain("example.com");
    return Emit(joined);
  }
  static void Evolve(State&, const v1::Joined&) {}
};

class GuidesOldDataTest : public ::testing::Test {
 protected:
  void SetUp() override {
    daybook::App old({.name = "shop", .about = "Customers.", .version = "0.1.0"});
    const auto engine = old.Add<OldCustomer>().Open({.data_dir = restored_.path()});
    ASSERT_TRUE(engine.ok()) << engine.status();
    ASSERT_TRUE((*engine)->executor<OldCustomer>().ExecuteAndWait("1", v1::SignUp(), {}).ok());
  }

  daybook::testing::TemporaryDirectory restored_;
};

TEST_F(GuidesOldDataTest, AnUpcastEventKeepsItsAddressTaken) {
  const auto engine = MakeService().Open({.data_dir = restored_.path()});
  ASSERT_TRUE(engine.ok()) << engine.status();
  EXPECT_EQ(Refusal(**engine, "2", SignUp("ann@example.com")), "EMAIL_TAKEN");
}

TEST_F(GuidesOldDataTest, ReplayNeedsTheUpcaster) {
  const std::string data_dir = restored_.path();
  // [replay]
  const auto log = daybook::store::RocksEventReader::Open(data_dir + "/events/0");
  ASSERT_TRUE(log.ok()) << log.status();
  const auto states = daybook::runtime::Replay<Customer>(*(*log)->ReadAll(daybook::Position(1)), CustomerUpcasters());
  ASSERT_TRUE(states.ok()) << states.status();
  // [replay]
  EXPECT_EQ(states->at("1").state.email(), "ann@example.com");
  const auto without = daybook::runtime::Replay<Customer>(*(*log)->ReadAll(daybook::Position(1)));
  EXPECT_EQ(daybook::ReasonOf(without.status()), "UNKNOWN_EVENT_TYPE");
}

// [schemas]
TEST(SchemaTest, StoredEventsStayReadable) {
  std::ostringstream text;
  text << std::ifstream(RECORDED_SCHEMAS).rdbuf();
  const auto recorded = daybook::codec::ParseSchemas(text.str());
  ASSERT_TRUE(recorded.ok()) << recorded.status();
  const auto today = daybook::codec::DescribeSchemas({v1::SignedUp::descriptor()->file()});
  ASSERT_THAT(daybook::codec::FindSchemaBreaks(*recorded, today), IsEmpty());
  const std::string expected = daybook::codec::FormatSchemas(today);
  EXPECT_TRUE(text.str() == expected) << "Record this:\n" << expected;
}
// [schemas]

// Runs the service with access control, and a card issuer that fails once and then returns `verdict`.
class GuidesServiceTest : public ::testing::Test {
 protected:
  void Start(http::StatusCode verdict) {
    http::Router router;
    router.Add(Method::kPost, "/cards", http::Answering([this, verdict](const http::Request& request) {
                 const absl::MutexLock lock(&mu_);
                 keys_.emplace_back(request.Header("Idempotency-Key").value_or(""));
                 return http::Response(keys_.size() == 1 ? http::StatusCode::kBadGateway : verdict);
               }));
    auto issuer = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
    ASSERT_TRUE(issuer.ok()) << issuer.status();
    issuer_ = *std::move(issuer);
    app::Settings settings = app::Settings::ForTests(directory_.path());
    settings.edges.admission.read_clients_header = "X-Read";
    settings.edges.admission.write_clients_header = "X-Write";
    auto running = MakeService(issuer_->address()).Start(settings);
    ASSERT_TRUE(running.ok()) << running.status();
    running_ = *std::move(running);
    ASSERT_TRUE(Eventually([&] { return Send("*", "GET", "/customers/none").status == 404 && List("*") == kEmpty; }));
    const auto created = Send("acme", "POST", "/clients/acme/customers", R"({"email":"ann@example.com"})");
    ASSERT_EQ(created.status, 201) << created.body;
    customer_ = created.Header("Location");
  }

  http::testing::Reply Send(const std::string& clients, std::string_view method, std::string_view path,
                            std::string_view body = "") {
    http::testing::Headers headers = {{"X-Caller-Identity", "tester"}, {"X-Read", clients}, {"X-Write", clients}};
    if (method == "POST") headers.insert(headers.end(), {{"Idempotency-Key", "k"}, {"Prefer", "wait=10"}});
    http::testing::Client client(running_->http_port());
    return client.Send(method, path, headers, body).value_or(http::testing::Reply());
  }
  std::string List(const std::string& clients) { return Send(clients, "GET", "/clients/acme/customers").body; }

  static constexpr std::string_view kEmpty = R"({"items":[],"next_cursor":null})";

  absl::Mutex mu_;
  std::vector<std::string> keys_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<http::Server> issuer_;
  daybook::testing::TemporaryDirectory directory_;
  std::unique_ptr<daybook::RunningApp> running_;
  std::string customer_;  // its path
};

TEST_F(GuidesServiceTest, TheIssuerSeesOneKeyAndADeclinedCustomerLeaves) {
  ASSERT_NO_FATAL_FAILURE(Start(http::StatusCode::kUnprocessableContent));
  EXPECT_TRUE(Eventually([&] { return List("acme") == kEmpty; }));
  const absl::MutexLock lock(&mu_);
  ASSERT_EQ(keys_.size(), 2U);
  EXPECT_NE(keys_[0], "");
  EXPECT_EQ(keys_[0], keys_[1]);
}

TEST_F(GuidesServiceTest, CallersSeeOnlyTheirClientsAndOnlySupportEvicts) {
  ASSERT_NO_FATAL_FAILURE(Start(http::StatusCode::kOk));
  EXPECT_THAT(List("acme"), HasSubstr("ann@example.com"));
  EXPECT_EQ(List("other"), kEmpty);
  EXPECT_EQ(Send("acme", "GET", customer_).status, 200);
  EXPECT_EQ(Send("other", "GET", customer_).status, 403);
  EXPECT_EQ(Send("other", "POST", customer_ + ":leave").status, 403);
  EXPECT_EQ(Send("acme", "POST", customer_ + ":evict").status, 403);
  const auto evicted = Send("*", "POST", customer_ + ":evict");
  EXPECT_EQ(evicted.status, 204);
  EXPECT_EQ(evicted.Header("Preference-Applied"), "wait=10");
  EXPECT_EQ(List("acme"), kEmpty);
  EXPECT_NE(evicted.Header("Consistency-Token"), "");
  EXPECT_EQ(Send("*", "POST", customer_ + ":evict").Header("Consistency-Token"), evicted.Header("Consistency-Token"));
  EXPECT_EQ(Send("*", "POST", customer_ + ":evict", "{}").status, 422) << "the key was used for another request";
  EXPECT_EQ(Send("*", "POST", customer_ + ":evict?now").status, 422);
}

}  // namespace
}  // namespace shop
