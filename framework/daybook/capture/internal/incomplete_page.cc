#include "daybook/capture/internal/incomplete_page.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"

namespace daybook::capture::internal {
namespace {

constexpr char kIncompleteAdvice[] =
    "Check that the connector runs: the rest of a transaction may still arrive. Otherwise take a full snapshot, and "
    "then run daybook prune-missing. Until then, the transaction's aggregates keep their earlier state.";

boost::json::object IncompleteJson(const std::string& source, const cdc::IncompleteTransaction& transaction) {
  boost::json::array tables;
  for (const cdc::IncompleteTransaction::Table& table : transaction.tables) {
    tables.push_back(
        boost::json::object{{"table", table.name},
                            {"arrived", table.arrived},
                            {"expected", table.expected ? boost::json::value(*table.expected) : boost::json::value()}});
  }
  return {{"source", source},
          {"transaction", transaction.id ? boost::json::value(*transaction.id) : boost::json::value()},
          {"since", FormatTimestamp(transaction.since)},
          {"tables", std::move(tables)},
          {"rows", boost::json::value_from(transaction.rows)},
          {"aggregates", boost::json::value_from(transaction.aggregates)}};
}

}  // namespace

absl::Status CheckNoneBlocked(const std::string& source, const cdc::GatewayCounters& counters) {
  if (counters.blocked == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(counters.blocked, " aggregate(s) of ", source,
                                             " wait for an incomplete transaction: see /incomplete-transactions"));
}

void AddIncompletePage(http::Router& pages, std::function<IncompleteBySource()> list) {
  const auto answer = [list = std::move(list)](const http::Request&) {
    boost::json::array transactions;
    for (const auto& [source, listed] : list()) {
      for (const cdc::IncompleteTransaction& one : *listed) transactions.push_back(IncompleteJson(source, one));
    }
    boost::json::object page;
    if (!transactions.empty()) page["do"] = kIncompleteAdvice;
    page["transactions"] = std::move(transactions);
    return http::Response(http::StatusCode::kOk, http::kJson, boost::json::serialize(page) + "\n");
  };
  pages.Add(http::Method::kGet, "/incomplete-transactions", http::Answering(answer));
}

}  // namespace daybook::capture::internal
