#include "transfers/service.h"

#include <memory>

#include "transfers/adapter.h"
#include "transfers/api.h"
#include "transfers/clearing.h"
#include "transfers/lending.h"
#include "transfers/notices.h"
#include "transfers/spellings.h"
#include "transfers/views.h"

namespace transfers {

daybook::App MakeService() {
  daybook::App app({.name = "transfers", .about = "Transfers of money between participants.", .version = "0.1.0"});
  app.Add<Account>().Add<Share>().Add<Transfer>();
  app.Project<Accounts, Account, Share>().Replaced("positions.v1").Project<Transfers, Transfer>();
  app.Project<OtherSpellings, Account, Share>();
  app.Process<Clearing, daybook::process::From::kBeginning, Transfer>();
  app.Outbox<Notices, Transfer>();  // both run in either mode, so that open transfers finish as they began
  app.Outbox<Lending, Account>().Outbox<Reporting, Share>();
  app.Command<Account, v1::Open>(daybook::http::Method::kPut, "/accounts/{id}");
  app.View<Accounts, v1::AccountState>("/accounts/{id}").List<Accounts, v1::AccountState>("/accounts");
  app.View<Transfers, v1::TransferState>("/ledger/{id}").List<Transfers, v1::TransferState>("/ledger");
  AddAdapterTopics(app);
  app.With(std::make_unique<FspiopApi>());
  return app;
}

}  // namespace transfers
