#ifndef BILLING_READ_MODELS_H_
#define BILLING_READ_MODELS_H_

#include <string_view>

#include "account.h"
#include "billing/v1/api.pb.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"
#include "invoice.h"

namespace billing {

using daybook::projection::Folded;

// Every account by its id. Version 2 has its former names.
struct Accounts {
  static constexpr std::string_view kName = "accounts.v2";
  using RowMessage = v1::Account;
  static void On(const daybook::Recorded<v1::AccountOpened>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::AccountNameChanged>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::AccountClosed>& recorded, daybook::ViewWriter& out);
};
static_assert(daybook::ProjectionOf<Accounts, Account>);

// The accounts of a client, by client and id.
struct AccountsOfClient {
  static constexpr std::string_view kName = "accounts_of_client.v1";
  using RowMessage = v1::Account;
  static void On(const Folded<v1::AccountState>& account, daybook::ViewWriter& out);
};
static_assert(daybook::projection::FoldingProjectionOf<AccountsOfClient, Account>);

// Every invoice by its id.
struct Invoices {
  static constexpr std::string_view kName = "invoices.v1";
  using RowMessage = v1::Invoice;
  static void On(const Folded<v1::InvoiceState>& invoice, daybook::ViewWriter& out);
};
static_assert(daybook::projection::FoldingProjectionOf<Invoices, Invoice>);

// The invoices to an account, by account and id.
struct InvoicesOfAccount {
  static constexpr std::string_view kName = "invoices_of_account.v1";
  using RowMessage = v1::Invoice;
  static void On(const Folded<v1::InvoiceState>& invoice, daybook::ViewWriter& out);
};
static_assert(daybook::projection::FoldingProjectionOf<InvoicesOfAccount, Invoice>);

// What each account owes, by account: of the events of both aggregates.
struct Balances {
  static constexpr std::string_view kName = "balances.v1";
  using RowMessage = v1::Balance;
  static void On(const Folded<v1::AccountState>& account, daybook::ViewWriter& out);
  static void On(const Folded<v1::InvoiceState>& invoice, daybook::ViewWriter& out);
};
static_assert(daybook::projection::FoldingProjectionOf<Balances, Account, Invoice>);

}  // namespace billing

#endif  // BILLING_READ_MODELS_H_
