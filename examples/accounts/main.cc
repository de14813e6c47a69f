#include <google/protobuf/empty.pb.h>

#include "accounts/account.h"
#include "accounts/report.h"
#include "accounts/sagas.h"
#include "daybook/app/app.h"
#include "daybook/app/json_calls.h"
#include "daybook/auth/oidc.h"
#include "daybook/erasure/sweep.h"
#include "daybook/postgres/database.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"

DAYBOOK_PARTNER(Validator, validator);
// [partner]
DAYBOOK_PARTNER(Bank, bank);  // --bank_url, --bank_token_file and --bank_timeout
// [partner]

namespace accounts {

using daybook::app::JsonCalls;
using daybook::http::Method;
using daybook::process::From;
using daybook::process::Saga;
using google::protobuf::Empty;

struct Accounts : daybook::projection::States<Account> {
  static constexpr std::string_view kName = "accounts.v1";
};

static daybook::App MakeService() {
  daybook::App app({.name = "accounts", .about = "Clients' accounts and their status.", .version = "0.1.0"});
  app.Add<Account>({.upcasters = AccountUpcasters()}).Project<Accounts, Account>();

  // [routes]
  app.OwnedBy("client_id");
  app.Command<Account, v1::CreateAccount>(Method::kPost, "/accounts");
  app.Command<Account, v1::ChangeEmail>(Method::kPut, "/accounts/{id}/email");
  app.Command<Account, v1::EnableAccount>(Method::kPost, "/accounts/{id}:enable").Needs("support");
  app.Command<Account, v1::DisableAccount>(Method::kPost, "/accounts/{id}:disable");
  app.Command<Account, v1::DeactivateAccount>(Method::kPost, "/accounts/{id}:deactivate");
  app.Command<Account, v1::ForgetHolder>(Method::kPost, "/accounts/{id}:forget");
  app.View<Accounts, v1::AccountDetails>("/accounts/{id}");
  app.List<Accounts, v1::AccountDetails>("/accounts").IndexedBy("status").SortedBy("holder").SearchedBy("holder");
  app.History<Account>("/accounts/{id}/history").Needs("support");
  // [routes]
  // [state]
  app.StateAt<Account>("/accounts/{id}/state").Needs("support");
  // [state]
  app.Totals<Accounts>("/totals").By("status").Sum("enablement");
  // [register]
  const daybook::process::RetryPolicy retry = {absl::Milliseconds(200), absl::Seconds(30)};
  app.Process<Saga<Provisioning>, From::kBeginning, Account>();
  app.With(JsonCalls<v1::Order, Empty>("open ledger", Bank, "/ledgers/open", {.retry = retry}));
  app.With(JsonCalls<v1::Order, Empty>("close ledger", Bank, "/ledgers/close", {.retry = retry}));
  app.With(JsonCalls<v1::Order, v1::Card>("issue card", Bank, "/cards/issue", {.retry = retry, .required = {"id"}}));
  app.With(JsonCalls<v1::Order, Empty>("cancel card", Bank, "/cards/cancel", {.retry = retry}));
  // [register]
  app.Outbox<Retention, Account>(From::kBeginning);
  app.Process<Saga<Validation>, From::kBeginning, Account>();
  const daybook::app::JsonCallOptions options = {.retry = retry, .required = {"valid"}};
  app.With(JsonCalls<v1::Applicant, v1::Verdict>("validate", Validator, "/validations", options));

  // [report]
  const auto database = daybook::postgres::Database::IfConfigured();
  app.ProjectTo<Report, Account>(database);
  app.Query<Report, v1::ReportRequest, v1::ClientReport>("/reports/{client_id}", database.Read<Report>(&ReadReport));
  // [report]

  // [tokens]
  app.Authenticate(daybook::auth::Oidc());
  // [tokens]

  // Settings decide whether the service sweeps erased data, publishes to Kafka, and runs as a cluster.
  app.With(daybook::erasure::Sweep());
  app.With(daybook::subscriptions::ServeWith({.roles = {"support"}}));
  app.With(daybook::topics::Cluster()).With(daybook::topics::Kafka());
  return app;
}

}  // namespace accounts

int main(int argc, char** argv) { return accounts::MakeService().Main(argc, argv); }
