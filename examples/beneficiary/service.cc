// The Beneficiary service. Daybook derives REST, gRPC, /openapi.json and --print_access from these declarations.
#include "beneficiary/service.h"

#include "beneficiary/api/requests.h"
#include "beneficiary/api/requirements.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/read_models/directory.h"
#include "beneficiary/read_models/review_metric.h"
#include "beneficiary/screening/add_screening.h"
#include "daybook/auth/oidc.h"

namespace beneficiary {
namespace {

namespace cmd = commands::v1;
using daybook::App;
using enum daybook::http::Method;

// Each route names its command, and the request that callers send for it. An rpc with that request is its gRPC method.
void DeclareBeneficiaryWrites(App& app) {
  app.Command<Beneficiary, cmd::RegisterBeneficiary>(kPost, "/v1/clients/{client_id}/beneficiaries")
      .From(ToRegisterBeneficiary, {.body = "beneficiary"});
  // [amend]
  app.Command<Beneficiary, cmd::AmendBeneficiary>(kPatch, "/v1/beneficiaries/{id}")
      .From(ToAmendBeneficiary, {.body = "beneficiary"});
  // [amend]
  app.Command<Beneficiary, cmd::RemoveBeneficiary>(kDelete, "/v1/beneficiaries/{id}")
      .From<api::v1::DeleteBeneficiaryRequest>();
  app.Command<Beneficiary, cmd::RestoreBeneficiary>(kPost, "/v1/beneficiaries/{id}:restore")
      .From<api::v1::RestoreBeneficiaryRequest>();
  app.Command<Beneficiary, cmd::ActivateBeneficiary>(kPost, "/v1/beneficiaries/{id}:activate")
      .From<api::v1::ActivateBeneficiaryRequest>();
  app.Command<Beneficiary, cmd::DeactivateBeneficiary>(kPost, "/v1/beneficiaries/{id}:deactivate")
      .From<api::v1::DeactivateBeneficiaryRequest>();
  app.Command<Beneficiary, cmd::AddAlias>(kPut, "/v1/beneficiaries/{id}/aliases/{alias}")
      .From<api::v1::AddAliasRequest>();
  app.Command<Beneficiary, cmd::RemoveAlias>(kDelete, "/v1/beneficiaries/{id}/aliases/{alias}")
      .From<api::v1::RemoveAliasRequest>();

  // A client must not clear its own beneficiary.
  app.Command<Beneficiary, cmd::RecordScreeningResult>(kPost, "/v1/beneficiaries/{id}:screening-result")
      .From(ToRecordScreeningResult)
      .Needs("reviewer");
  // An erased beneficiary has no client, so a caller with only some clients could not retry the request.
  app.Command<Beneficiary, cmd::EraseBeneficiary>(kPost, "/v1/beneficiaries/{id}:erase")
      .From<api::v1::EraseBeneficiaryRequest>({.has_no_content = true})
      .Needs("eraser")
      .NeedsAllClients();
}

void DeclareBankAccountWrites(App& app) {
  app.Command<Beneficiary, cmd::AddBankAccount>(kPost, "/v1/beneficiaries/{id}/bank-accounts")
      .From(ToAddBankAccount, {.body = "bank_account", .element_of = "bank_accounts", .new_id = NewBankAccountId});
  app.Command<Beneficiary, cmd::AmendBankAccount>(kPatch, "/v1/beneficiaries/{id}/bank-accounts/{account_id}")
      .From(ToAmendBankAccount, {.body = "bank_account", .element_of = "bank_accounts"});
  app.Command<Beneficiary, cmd::RemoveBankAccount>(kDelete, "/v1/beneficiaries/{id}/bank-accounts/{account_id}")
      .From<api::v1::DeleteBankAccountRequest>();
  app.Command<Beneficiary, cmd::MakeBankAccountDefault>(
         kPost, "/v1/beneficiaries/{id}/bank-accounts/{account_id}:make-default")
      .From<api::v1::MakeBankAccountDefaultRequest>();
}

// A write responds with the first View at its aggregate's path.
void DeclareReads(App& app) {
  using rows::v1::Detail;
  using rows::v1::Listed;
  app.View<Directory, Detail>("/v1/beneficiaries/{id}").Showing("beneficiary");
  app.View<Directory, Detail>("/v1/beneficiaries/{id}/validation").Showing("validation");
  app.View<Directory, Detail>("/v1/beneficiaries/{id}/bank-accounts/{account_id}").Showing("beneficiary.bank_accounts");
  // [list]
  app.List<Directory, Listed>("/v1/clients/{client_id}/beneficiaries")
      .Showing("beneficiary")
      .FilteredBy(ToListFilters)
      .IndexedBy("status", "instance", "currencies", "bank_countries", "ibans")
      .SearchedBy("joined_names");
  // [list]
  app.List<Directory, rows::v1::Review>("/v1/screening-reviews")
      .Showing("beneficiary")
      .FilteredBy(ToReviewFilters)
      .IndexedBy("queue");
  app.Lookup("/v1/beneficiary-requirements", ListRequirements);
}

void DeclareConventions(App& app) {
  app.OperationsAt("/v1/operations");
  app.Uuids({"id", "account_id"});
  app.ErrorDomain("beneficiary.daybook");
  app.IfMissing<Beneficiary>("NOT_REGISTERED", "There is no such beneficiary.");
  app.IfMissing<rows::v1::Detail>("BENEFICIARY_NOT_FOUND", "There is no such beneficiary.");
  app.IfMissing<api::v1::BankAccount>("BANK_ACCOUNT_NOT_FOUND", "The beneficiary has no such bank account.");
}

}  // namespace

void DeclareService(App& app) {
  app.Add<Beneficiary>({.snapshots = daybook::runtime::SnapshotPolicy::Recommended()});
  app.Project<Directory, Beneficiary>();
  app.Replaced("detail.v1").Replaced("detail.v2").Replaced("list.v1").Replaced("list.v2");

  // Every command and every row belongs to the client in this field.
  app.OwnedBy("client_id").WithDefaultRights();
  app.Authenticate(daybook::auth::Oidc());

  DeclareBeneficiaryWrites(app);
  DeclareBankAccountWrites(app);
  DeclareReads(app);
  DeclareConventions(app);

  AddScreening(app);
  app.With(ReviewMetric());
}

}  // namespace beneficiary
