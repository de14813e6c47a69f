#include "read_models.h"

#include <cstdint>
#include <optional>
#include <string>

namespace billing {

using daybook::Recorded;
using daybook::ViewWriter;

namespace {

// Changes the row at `key`, which has to be there.
template <class Row, class Change>
void Update(std::string_view key, ViewWriter& out, const Change& change) {
  const std::optional<std::string> stored = out.Get(key);
  Row row;
  if (!stored.has_value() || !row.ParseFromString(*stored)) return out.Fail("an event of something that is not there");
  change(row);
  out.Put(key, row.SerializeAsString());
}

// The row at `key`, or an empty one.
template <class Row>
Row Find(std::string_view key, ViewWriter& out) {
  Row row;
  if (const std::optional<std::string> stored = out.Get(key)) {
    if (!row.ParseFromString(*stored)) out.Fail("a row does not parse");
  }
  return row;
}

v1::Invoice Render(const Folded<v1::InvoiceState>& invoice) {
  v1::Invoice row;
  row.set_id(std::string(invoice.stream.key()));
  row.set_account_id(invoice.state.account_id());
  row.set_client_id(invoice.state.client_id());
  row.set_status(invoice.state.status());
  row.set_currency(invoice.state.currency());
  row.set_total_cents(invoice.state.total_cents());
  *row.mutable_lines() = invoice.state.lines();
  row.set_version(invoice.revision.value());
  return row;
}

}  // namespace

void Accounts::On(const Recorded<v1::AccountOpened>& recorded, ViewWriter& out) {
  v1::Account row;
  row.set_id(std::string(recorded.stream.key()));
  row.set_client_id(recorded.event.client_id());
  row.set_name(recorded.event.name());
  row.set_status(v1::AccountState::STATUS_OPEN);
  row.set_version(recorded.revision.value());
  out.Put(recorded.stream.key(), row.SerializeAsString());
}

void Accounts::On(const Recorded<v1::AccountNameChanged>& recorded, ViewWriter& out) {
  Update<v1::Account>(recorded.stream.key(), out, [&](v1::Account& row) {
    row.add_former_names(row.name());
    row.set_name(recorded.event.name());
    row.set_version(recorded.revision.value());
  });
}

void Accounts::On(const Recorded<v1::AccountClosed>& recorded, ViewWriter& out) {
  Update<v1::Account>(recorded.stream.key(), out, [&](v1::Account& row) {
    row.set_status(v1::AccountState::STATUS_CLOSED);
    row.set_version(recorded.revision.value());
  });
}

void AccountsOfClient::On(const Folded<v1::AccountState>& account, ViewWriter& out) {
  v1::Account row;
  row.set_id(std::string(account.stream.key()));
  row.set_client_id(account.state.client_id());
  row.set_name(account.state.name());
  row.set_status(account.state.status());
  row.set_version(account.revision.value());
  out.Put(row.client_id() + "/" + row.id(), row.SerializeAsString());
}

void Invoices::On(const Folded<v1::InvoiceState>& invoice, ViewWriter& out) {
  out.Put(invoice.stream.key(), Render(invoice).SerializeAsString());
}

void InvoicesOfAccount::On(const Folded<v1::InvoiceState>& invoice, ViewWriter& out) {
  const v1::Invoice row = Render(invoice);
  out.Put(row.account_id() + "/" + row.id(), row.SerializeAsString());
}

void Balances::On(const Folded<v1::AccountState>& account, ViewWriter& out) {
  auto row = Find<v1::Balance>(account.stream.key(), out);
  row.set_account_id(std::string(account.stream.key()));
  row.set_client_id(account.state.client_id());
  row.set_account_name(account.state.name());
  out.Put(account.stream.key(), row.SerializeAsString());
}

void Balances::On(const Folded<v1::InvoiceState>& invoice, ViewWriter& out) {
  const bool was_open = invoice.memo == "open";
  const bool is_open = invoice.state.status() == v1::INVOICE_STATUS_OPEN;
  if (was_open == is_open) return;
  invoice.memo = is_open ? "open" : "";
  const std::int64_t sign = is_open ? 1 : -1;
  auto row = Find<v1::Balance>(invoice.state.account_id(), out);
  row.set_account_id(invoice.state.account_id());
  row.set_open_invoices(row.open_invoices() + sign);
  row.set_owed_cents(row.owed_cents() + sign * invoice.state.total_cents());
  out.Put(invoice.state.account_id(), row.SerializeAsString());
}

}  // namespace billing
