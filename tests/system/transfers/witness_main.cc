// Sends transfers of every kind to the example `transfers`, which may be killed at any time. Then it asks the API what
// has become of them: no money is lost or made, nobody owes more than it may, each transfer has one end, and both sides
// were told. It prints what is wrong, one line each, and ends with 1 if anything is.
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "boost/json.hpp"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/core/decision.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "transfers/tests/banks.h"
#include "transfers/v1/transfers.pb.h"

ABSL_FLAG(std::uint16_t, port, 0, "of the service on 127.0.0.1");
ABSL_FLAG(std::uint64_t, seed, 1, "of the transfers");
ABSL_FLAG(std::size_t, transfers, 20'000, "how many");
ABSL_FLAG(std::size_t, open, 500, "how many are under way at once");
ABSL_FLAG(std::vector<std::string>, other_services, {}, "host:port of further instances that get requests");
ABSL_FLAG(int, rate, 0, "send at most so many per second, and only until standard input ends; 0 = send all");

namespace transfers::tests {
namespace {

using daybook::http::testing::Client;
using v1::AccountState;
using v1::Error;
using v1::TransferState;

constexpr absl::Duration kPatience = absl::Minutes(5);  // without the end of any transfer
constexpr std::size_t kToldMax = 20;
constexpr std::int64_t kTightCapDollars = 500;
constexpr std::int64_t kLoweredCapDollars = 150;
constexpr std::size_t kBeforeLoweringMax = 600;  // transfers

// Shows every row of a list to `visit`. False: the service does not answer.
template <class Row>
bool ReadAll(Client& client, const std::string& path, const std::function<void(const Row&)>& visit) {
  std::string cursor;
  do {
    const auto reply = client.Get(absl::StrCat(path, "?limit=200", cursor.empty() ? "" : "&cursor=", cursor));
    if (!reply.ok() || reply->status != 200) return false;
    const boost::json::value page = boost::json::parse(reply->body);
    for (const boost::json::value& item : page.at("items").as_array()) {
      Row row;
      std::vector<daybook::Violation> malformed;
      daybook::app::ReadMessage(item, "", row, malformed);
      if (!malformed.empty()) return false;
      visit(row);
    }
    const boost::json::value& next = page.at("next_cursor");
    cursor = next.is_string() ? std::string(next.as_string()) : "";
  } while (!cursor.empty());
  return true;
}

// How a transfer has to end: Error::NONE with COMMITTED, or aborted with this code.
std::pair<TransferState::Phase, Error::Code> EndOf(const Mix& mix, const Plan& plan) {
  if (plan.payee == mix.banks) return {TransferState::ABORTED, Error::PAYEE_UNKNOWN};
  switch (plan.answer) {
    case Plan::Payee::kRejects:
      return {TransferState::ABORTED, Error::NONE};
    case Plan::Payee::kIsSilent:
      return {TransferState::ABORTED, Error::TRANSFER_EXPIRED};
    case Plan::Payee::kGuessesTheSecret:
      return {TransferState::ABORTED, Error::NOT_VALID};
    case Plan::Payee::kFulfils:
      break;
  }
  return {TransferState::COMMITTED, Error::NONE};
}

// What the API says, compared with what the banks did and heard.
class Audit {
 public:
  Audit(const Mix& mix, const Banks& banks) : mix_(mix), banks_(banks), seen_(banks.transfers()) {}

  std::vector<std::string> Run(Client& client) {
    const bool is_read =
        ReadAll<TransferState>(client, "/ledger", [this](const TransferState& row) { CheckTransfer(row); }) &&
        ReadAll<AccountState>(client, "/accounts", [this](const AccountState& row) { CheckAccount(row); });
    Expect(is_read, "the API", "does not show everything");
    Expect(sum_ == 0, "all accounts", absl::StrCat("have positions that add up to ", sum_));
    std::size_t accepted = 0;
    for (const Seen& one : seen_) accepted += one.is_accepted ? 1 : 0;
    Expect(accepted == rows_, "the ledger",
           absl::StrCat("has ", rows_, " transfers, and ", accepted, " were accepted"));
    return wrong_;
  }

  std::string Summary() const { return absl::StrCat(rows_, " transfers, ", committed_, " of them committed"); }

 private:
  void Expect(bool holds, const std::string& what, const std::string& wrong) {
    if (!holds && wrong_.size() < kToldMax) wrong_.push_back(absl::StrCat(what, " ", wrong));
  }

  void CheckTransfer(const TransferState& row) {
    ++rows_;
    const std::optional<std::size_t> number = banks_.NumberOf(row.id());
    if (!number) return Expect(false, row.id(), "was never sent");
    const Plan plan = PlanOf(mix_, *number);
    const Seen& seen = seen_[*number];
    const bool is_committed = row.phase() == TransferState::COMMITTED;
    const bool is_refused = row.code() == Error::PAYER_LIMIT && MayExceedLimit(mix_, plan);
    Expect(is_refused || std::pair(row.phase(), row.code()) == EndOf(mix_, plan), row.id(),
           absl::StrCat("ended as ", TransferState::Phase_Name(row.phase()), " ", Error::Code_Name(row.code())));
    Expect(row.terms().amount() == plan.amount, row.id(), "has another amount");
    Expect(seen.payer_heard_commit == is_committed && seen.payer_heard_abort != is_committed, row.id(),
           "ended otherwise than its payer was told");
    Expect(is_committed ? !seen.payee_heard_abort : !seen.payee_heard_commit, row.id(),
           "ended otherwise than its payee was told");
    if (!is_committed) return;
    ++committed_;
    positions_[row.terms().payer() + ".USD"] += row.terms().amount();
    positions_[row.terms().payee() + ".USD"] -= row.terms().amount();
  }

  void CheckAccount(const AccountState& row) {
    sum_ += row.position();
    Expect(row.position() == positions_[row.id()], row.id(),
           absl::StrCat("has the position ", row.position(), ", and its transfers make ", positions_[row.id()]));
  }

  const Mix& mix_;
  const Banks& banks_;
  const std::vector<Seen> seen_;
  std::map<std::string, std::int64_t> positions_;  // by account, from the committed transfers
  std::int64_t sum_ = 0;
  std::size_t rows_ = 0;
  std::size_t committed_ = 0;
  std::vector<std::string> wrong_;
};

// Sets the caps of the banks that can owe little, and waits until they are in force. `first` is the next transfer.
bool SetLowCaps(const Mix& mix, std::int64_t dollars, std::size_t first, Banks& banks) {
  constexpr std::int64_t kDollar = 10'000;
  for (std::size_t bank = 0; bank < mix.banks; ++bank) {
    if (!HasLowLimit(mix, bank)) continue;
    const std::string path = absl::StrCat("/accounts/", BankName(bank), ".USD");
    const std::string body =
        absl::StrCat(R"({"net_debit_cap":")", dollars, R"(","endpoint":")", banks.endpoint(), R"("})");
    const auto is_in_force = [&] {
      Client client(absl::GetFlag(FLAGS_port));
      if (!client.Send("PUT", path, {{"Prefer", "wait=1"}}, body).ok()) return false;
      const auto reply = client.Get(path);
      AccountState row;
      std::vector<daybook::Violation> malformed;
      return reply.ok() && reply->status == 200 && daybook::app::ReadJson(reply->body, row, malformed) &&
             row.opened().net_debit_cap() == dollars * kDollar && !row.shares().is_change_pending();
    };
    if (!daybook::testing::Eventually(is_in_force, kPatience)) return false;
    banks.ExpectCap(bank, dollars * kDollar, first);
  }
  return true;
}

// Returns false if no more transfers are to be sent.
bool AwaitTurn() {
  const int rate = absl::GetFlag(FLAGS_rate);
  pollfd input = {STDIN_FILENO, POLLIN, 0};
  return rate == 0 || poll(&input, 1, 1000 / rate) <= 0;
}

std::vector<std::string> Run() {
  const std::uint16_t port = absl::GetFlag(FLAGS_port);
  const Mix mix = {.seed = absl::GetFlag(FLAGS_seed), .unhappy = 0.3, .is_rough = true};
  const std::size_t count = absl::GetFlag(FLAGS_transfers);
  std::vector<std::string> services = absl::GetFlag(FLAGS_other_services);
  services.push_back(absl::StrCat("127.0.0.1:", port));
  Banks banks({.services = services, .mix = mix, .transfers = count});
  bool goes_on = SetLowCaps(mix, kTightCapDollars, 0, banks);
  for (std::size_t i = 0; i < count && goes_on && AwaitTurn(); ++i) {
    banks.Send(i, daybook::MonotonicNow());
    goes_on = banks.AwaitOpen(absl::GetFlag(FLAGS_open), kPatience);
    if (goes_on && i == std::min(count / 2, kBeforeLoweringMax))
      goes_on = SetLowCaps(mix, kLoweredCapDollars, i + 1, banks);
  }
  goes_on = goes_on && banks.AwaitOpen(0, kPatience);
  std::vector<std::string> wrong = banks.faults();
  if (!goes_on) wrong.push_back("transfers do not end, or their banks are not told");
  Client client(port, absl::Minutes(1));
  std::vector<std::string> found;
  // Transfers whose payer has no account end without a word, and read models follow a moment later.
  daybook::testing::Eventually([&] {
    Audit audit(mix, banks);
    found = audit.Run(client);
    if (found.empty()) std::cout << audit.Summary() << std::endl;
    return found.empty();
  });
  wrong.insert(wrong.end(), found.begin(), found.end());
  return wrong;
}

}  // namespace
}  // namespace transfers::tests

int main(int argc, char** argv) {
  absl::ParseCommandLine(argc, argv);
  const std::vector<std::string> wrong = transfers::tests::Run();
  for (const std::string& line : wrong) std::cout << line << std::endl;
  return wrong.empty() ? 0 : 1;
}
