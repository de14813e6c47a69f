// Access rules that follow the data.
#include <sstream>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "access_test/v1/wallets.pb.h"
#include "daybook/app/internal/access/access_report.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/app/tests/owned_accounts.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::app::owned::wallets {
namespace {

using rules::CallerIs;
using rules::Role;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

struct Wallet {
  static constexpr std::string_view kCategory = "wallet";
  using State = v1::WalletState;
  using Command = std::variant<v1::OpenWallet, v1::Debit, v1::CloseWallet>;
  using Event = std::variant<v1::WalletChanged>;

  static Decision<Event> GiveTo(const std::string& owner) {
    v1::WalletChanged changed;
    changed.set_owner(owner);
    return Emit(changed);
  }
  static Decision<Event> Decide(const State& /*state*/, const v1::OpenWallet& open, const Context& /*context*/) {
    return GiveTo(open.owner());
  }
  static Decision<Event> Decide(const State& state, const v1::Debit& /*command*/, const Context& /*context*/) {
    return GiveTo(state.owner());
  }
  static Decision<Event> Decide(const State& /*state*/, const v1::CloseWallet& /*command*/,
                                const Context& /*context*/) {
    return GiveTo("");
  }
  static void Evolve(State& state, const v1::WalletChanged& event) {
    state.set_owner(event.owner());
    state.set_changes(state.changes() + 1);
    if (event.owner() == "nobody") state.Clear();
  }
};

struct Payment {
  static constexpr std::string_view kCategory = "payment";
  using State = v1::WalletKey;
  using Command = std::variant<v1::Pay>;
  using Event = std::variant<v1::Paid>;

  static Decision<Event> Decide(const State& /*state*/, const v1::Pay& pay, const Context& context) {
    const Acting acting = pay.as_service() ? Acting::kAsService : Acting::kAsCaller;
    if (pay.only_reads()) {
      context.Read<Wallet>(pay.wallet(), acting);
    } else if (const auto refusal = context.Try<Wallet>(pay.wallet(), v1::Debit(), acting)) {
      return *refusal;
    }
    return Emit(v1::Paid());
  }
  static void Evolve(State& /*state*/, const v1::Paid& /*event*/) {}
};

struct Wallets : projection::States<Wallet> {
  static constexpr std::string_view kName = "wallets.v1";
};

// Neither handler filters anything.
template <class Row>
absl::StatusOr<v1::Statement> ReadEveryRow(const v1::StatementRequest& /*request*/, const QueryRows& rows) {
  v1::Statement statement;
  DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<Row>("", [&](std::string_view /*key*/, const Row& row) {
    statement.add_items()->set_id(row.id());
    return true;
  }));
  return statement;
}
void ReplyWithBobsWallet(const v1::StatementRequest& /*request*/, const Caller& /*caller*/,
                         QueryReply<v1::Statement> reply) {
  v1::Statement statement;
  statement.add_items()->set_owner("bob");
  reply(statement);
}

rules::CallerRule Own() { return Role("staff") || CallerIs("owner"); }

template <class Row>
struct WalletsAs : Wallets {
  using RowMessage = Row;
};

template <class Row = v1::WalletState>
App& AddStatement(App& app) {
  return app.Query<WalletsAs<Row>, v1::StatementRequest, v1::Statement>("/statements/{owner}", &ReadEveryRow<Row>);
}

App WithRulesOnRoutes() {
  App app = NewApp();
  app.Add<Wallet>().Add<Payment>().Project<Wallets, Wallet>();
  app.Command<Wallet, v1::OpenWallet>(Method::kPut, "/wallets/{id}").Needs("staff");
  app.Command<Wallet, v1::CloseWallet>(Method::kPost, "/wallets/{id}:close").Allow(Own());
  app.Command<Payment, v1::Pay>(Method::kPut, "/payments/{id}");
  return app;
}

App WithProtect() {
  // [protect]
  daybook::App app({.name = "wallets", .about = "Wallets.", .version = "1"});
  app.Add<Wallet>().Protect<Wallet>(Role("staff") || CallerIs("owner"));
  app.Project<Wallets, Wallet>();
  app.Command<Wallet, v1::OpenWallet>(Method::kPut, "/wallets/{id}").Needs("staff");
  app.Command<Wallet, v1::Debit>(Method::kPost, "/wallets/{id}:debit");
  app.View<Wallets, v1::WalletState>("/wallets/{id}");
  app.List<Wallets, v1::WalletState>("/wallets");
  app.History<Wallet>("/wallets/{id}/history");
  app.With(daybook::subscriptions::ServeWith({.roles = {"staff"}}));
  // [protect]
  app.With(OtherMethodsOf({"access_test.v1.WalletService"}));
  app.Add<Payment>().Command<Payment, v1::Pay>(Method::kPut, "/payments/{id}");
  return app;
}

class PolicyTest : public OwnedTest {
 protected:
  static Headers By(const std::string& name, const std::string& roles = "") {
    return {{"x-caller-identity", name}, {"x-roles", roles}, {"x-read", "*"}, {"x-write", "*"}};
  }
  static Headers WithKey(Headers headers, const std::string& key) {
    headers.emplace_back("idempotency-key", key);
    return headers;
  }
  // Each of the two wallets has its owner's name.
  void StartWith(const App& app) {
    Start(app);
    for (const std::string name : {"ann", "bob"}) Write("PUT", "/wallets/" + name, R"({"owner":")" + name + "\"}");
  }
  Reply PayFrom(const std::string& wallet, const std::string& more = "", const std::string& roles = "") {
    return Send("PUT", "/payments/p", By("ann", roles), absl::StrCat(R"({"wallet":")", wallet, "\"", more, "}"));
  }
  std::vector<std::string> Statement(const std::string& roles = "") {
    return FieldOfItems(Get("/statements/ann", By("ann", roles)), "id");
  }

  const std::string reading_ = R"(,"only_reads":true)";
};

TEST_F(PolicyTest, OneRuleCoversEveryUseOfAnAggregate) {
  App app = WithProtect();
  StartWith(AddStatement(app));
  for (const std::string wallet : {"ann", "bob", "missing"}) {
    for (const Reply& reply : {Get("/wallets/" + wallet, By("ann")), Get("/wallets/" + wallet + "/history", By("ann")),
                               Send("POST", "/wallets/" + wallet + ":debit", WithKey(By("ann"), "k")), PayFrom(wallet),
                               PayFrom(wallet, reading_)}) {
      EXPECT_TRUE(wallet == "ann" ? reply.status < 300 : reply.status == 403) << wallet << reply.body;
    }
  }
  EXPECT_THAT(FieldOfItems(Get("/wallets", By("ann")), "id"), ElementsAre("ann"));
  EXPECT_THAT(Statement(), ElementsAre("ann"));
  EXPECT_THAT(Statement("staff"), ElementsAre("ann", "bob"));
  EXPECT_EQ(PayFrom("bob", "", "staff").status, 202);
  EXPECT_EQ(PayFrom("bob", R"(,"as_service":true)").status, 202);
}

TEST_F(PolicyTest, ARowTypeAndAnOpenRouteCanAdmitMoreCallers) {
  App app = WithProtect();
  // [wider]
  app.Protect<v1::WalletState>(Role("staff") || Role("auditor") || CallerIs("owner"));
  app.Command<Wallet, v1::CloseWallet>(Method::kDelete, "/wallets/{id}").Unprotected().Needs("compliance");
  // [wider]
  StartWith(AddStatement(app).Unprotected());
  EXPECT_EQ(Get("/wallets/bob", By("ann", "auditor")).status, 200);
  EXPECT_EQ(PayFrom("bob", "", "auditor").status, 403);
  EXPECT_THAT(Statement(), ElementsAre("ann", "bob"));
  EXPECT_EQ(Send("DELETE", "/wallets/bob", By("bob")).status, 403);
  EXPECT_EQ(Send("DELETE", "/wallets/bob", By("ann", "compliance")).status, 202);
}

TEST_F(PolicyTest, PartsAndQueriesObeyTheRulesOfRoutes) {
  App app = WithRulesOnRoutes();
  app.Command<Wallet, v1::Debit>(Method::kPost, "/wallets/{id}:debit").Allow(Own());
  app.View<Wallets, v1::WalletState>("/wallets/{id}").Allow(Own());
  AddStatement(app).Allow(Own());
  app.Query<Wallets, v1::StatementRequest, v1::Statement>("/remote/{owner}", &ReplyWithBobsWallet);
  StartWith(app);
  EXPECT_EQ(PayFrom("ann").status, 202);
  EXPECT_EQ(PayFrom("bob").status, 403);
  EXPECT_EQ(PayFrom("bob", reading_).status, 403);
  EXPECT_THAT(Statement(), ElementsAre("ann"));
  EXPECT_EQ(Get("/remote/ann", By("ann")).status, 403);
  EXPECT_EQ(Get("/remote/bob", By("bob")).status, 200);
}

TEST_F(PolicyTest, AUseThatNoRuleCoversIsRefused) {
  App app = WithRulesOnRoutes();
  StartWith(AddStatement(app).Allow(Own()));
  EXPECT_THAT(PayFrom("ann").body, HasSubstr("who may send access_test.v1.Debit"));
  EXPECT_THAT(PayFrom("ann", reading_).body, HasSubstr("who may read the wallet"));
  EXPECT_THAT(Statement(), ElementsAre("ann"));  // by the query's own rule
  App without_field = WithRulesOnRoutes();
  Start(AddStatement<v1::WalletKey>(without_field).Allow(Own()));
  EXPECT_THAT(Get("/statements/ann", By("ann")).body, HasSubstr("who may read access_test.v1.WalletKey"));
  EXPECT_THAT(Statement("staff"), ElementsAre("ann", "bob"));
}

TEST_F(PolicyTest, TheStartNamesEveryForgottenRule) {
  const auto declare = [](bool is_open) {
    App app = WithRulesOnRoutes();
    const auto end = [&](App& route) { return is_open ? &route.Unprotected() : &route; };
    end(app.Command<Wallet, v1::Debit>(Method::kPost, "/wallets/{id}:debit").Allow(CallerIs("user")));
    end(app.List<Wallets, v1::WalletState>("/wallets"));
    end(app.History<Wallet>("/wallets/{id}/history"));
    end(app.Query<Wallets, v1::StatementRequest, v1::Statement>("/remote", &ReplyWithBobsWallet));
    app.With(subscriptions::ServeWith({.is_unprotected = is_open}));
    return app;
  };
  EXPECT_THAT(Refusal(declare(false)),
              AllOf(HasSubstr(":debit admits anyone who names itself in user"), HasSubstr("GET /wallets has no rule"),
                    HasSubstr("history has no rule"), HasSubstr("/remote has no rule"), HasSubstr("GET /events"),
                    Not(HasSubstr("payments"))));
  EXPECT_EQ(Refusal(declare(true)), "OK");
  EXPECT_THAT(Refusal(WithRulesOnRoutes().Command<Wallet, v1::Debit>(Method::kPost, "/wallets/{id}:debit")),
              HasSubstr(":debit has no rule"));
  EXPECT_THAT(Refusal(WithProtect().Protect<Wallet>(CallerIs("user"))), HasSubstr("no string field user"));
}

TEST_F(PolicyTest, TheMethodOfACommandWithoutARouteIsNotServedAsAView) {
  StartWith(WithProtect());
  v1::CloseWallet close;
  close.set_id("ann");
  v1::WalletState row;
  EXPECT_TRUE(absl::IsUnimplemented(Call("/access_test.v1.WalletService/Close", close, row, By("ann"))));
}

TEST_F(PolicyTest, ADeclarationThatWouldMissItsTargetIsRefused) {
  EXPECT_THAT(Refusal(WithProtect().Protect<v1::Debit>(Role("staff"))), HasSubstr("Debit as a row"));
  App with_query = WithProtect();
  EXPECT_THAT(Refusal(AddStatement(with_query).Protect<v1::Statement>(Role("staff"))), HasSubstr("Statement as a row"));
  EXPECT_THAT(Refusal(WithProtect().With(subscriptions::Serve()).Unprotected()), HasSubstr("must directly follow"));
  EXPECT_THAT(Refusal(WithProtect().Command<Wallet, v1::Debit>(Method::kPut, "/debits/{id}").Unprotected()),
              HasSubstr("would open /wallets/{id}:debit too"));
}

TEST_F(PolicyTest, NobodyClaimsAnEmptiedAggregateWithItsHistory) {
  App app = BasicApp();
  app.Add<Wallet>().Command<Wallet, v1::OpenWallet>(Method::kPut, "/wallets/{id}").Allow(Own());
  StartWith(app);
  Write("PUT", "/wallets/bob", R"({"owner":"nobody"})");
  EXPECT_EQ(Send("PUT", "/wallets/new", By("ann"), R"({"owner":"ann"})").status, 202);
  EXPECT_EQ(Send("PUT", "/wallets/bob", By("ann"), R"({"owner":"ann"})").status, 403);
  Start(app.OwnedBy("tenant").Shared<Wallet>());
  Open("a", "north");
  Open("a", "");
  EXPECT_EQ(Send("PUT", "/accounts/a", As("south"), R"({"tenant":"south"})").status, 403);
}

TEST_F(PolicyTest, AnOutcomeBelongsToItsSender) {
  StartWith(WithRulesOnRoutes());
  const auto close = [&](const std::string& key) {
    return Send("POST", "/wallets/ann:close", WithKey(By("ann"), key));
  };
  const std::string operation(close("first").Header("Operation-Location"));
  EXPECT_EQ(close("first").status, 202);
  EXPECT_EQ(close("second").status, 403);
  EXPECT_EQ(Get(operation, By("ann")).status, 200);
  Write("PUT", "/wallets/ann", R"({"owner":"bob"})");
  EXPECT_EQ(Get(operation, By("bob")).status, 403);
  EXPECT_EQ(Get(operation, By("cy", "staff")).status, 200);
}

TEST_F(PolicyTest, AKeyThatASenderReusesForAnotherClientIsNamedAsTheCause) {
  Start(BasicApp().OwnedBy("tenant").Command<Account, v1::Open>(Method::kPost, "/accounts"));
  EXPECT_EQ(Send("POST", "/accounts", WithKey(As("north"), "k"), R"({"tenant":"north"})").status, 202);
  EXPECT_EQ(Send("POST", "/accounts", WithKey(As("south"), "k"), R"({"tenant":"south"})").status, 422);
}

TEST(PolicyUpgradeTest, AStoredOutcomeWithoutASenderFollowsTheState) {
  const internal::AccessRules access(internal::PartsOf(WithProtect()));
  v1::WalletState state;
  state.set_owner("ann");
  const runtime::CommandOutcome without_sender = {.stream = {"wallet", "w"}};
  const auto load = [&]() -> absl::StatusOr<std::unique_ptr<internal::Message>> {
    return std::make_unique<v1::WalletState>(state);
  };
  EXPECT_TRUE(access.CheckOutcome({"ann", ClientSet::All()}, without_sender, load).ok());
  EXPECT_FALSE(access.CheckOutcome({"bob", ClientSet::All()}, without_sender, load).ok());
}

TEST_F(PolicyTest, TheStartWarnsThatNoRuleRestrictsCommandTopics) {
  for (const bool consumes : {false, true}) {
    settings_.roles.Declare(internal::ProcessRole::kKafkaClient, "kafka_brokers");
    if (consumes) settings_.roles.Declare(internal::ProcessRole::kConsumer, "consume_commands");
    ::testing::internal::CaptureStderr();
    Start(WithProtect());
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(log.find("do not apply to command topics") != std::string::npos, consumes) << log;
  }
}

TEST(PolicyReportTest, ItNamesTheInputsWithoutRules) {
  Settings settings;
  settings.roles.Declare(internal::ProcessRole::kConsumer, "consume_commands");
  settings.roles.Declare(internal::ProcessRole::kListener, "listen");
  std::ostringstream out;
  EXPECT_EQ(internal::PrintAccess(internal::PartsOf(WithProtect()), {}, settings, out), absl::OkStatus());
  EXPECT_THAT(out.str(), AllOf(HasSubstr("No rule applies to:\n  command topics"), HasSubstr("\n  listeners")));
}

TEST(PolicyReportTest, ItListsEachUseWithItsRule) {
  App app = WithProtect();
  std::ostringstream out;
  EXPECT_FALSE(internal::PrintAccess(internal::PartsOf(AddStatement(app)), {subscriptions::Serve()}, {}, out).ok());
  for (const std::string use :
       {":debit", "GET /wallets", "history", "any WalletState rows", "Try wallet CloseWallet"}) {
    EXPECT_THAT(out.str(), ::testing::ContainsRegex(use + " +the role staff, or the caller in owner\n"));
  }
  EXPECT_THAT(out.str(), HasSubstr("refuses to start:\n  GET /events"));
}

}  // namespace
}  // namespace daybook::app::owned::wallets
