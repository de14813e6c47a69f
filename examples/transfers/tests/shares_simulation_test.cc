// Accounts and their shares under tight and changing caps, with late, repeated and reordered rounds.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <type_traits>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/strings/str_cat.h"
#include "daybook/process/testing/simulation.h"
#include "transfers/account.h"
#include "transfers/clearing.h"
#include "transfers/lending.h"
#include "transfers/share.h"
#include "transfers/tests/messages.h"
#include "transfers/transfer.h"

ABSL_DECLARE_FLAG(std::uint64_t, seed);
ABSL_DECLARE_FLAG(std::uint64_t, seeds);

namespace transfers {
namespace {

using daybook::Recorded;

constexpr std::size_t kBanks = 3;
constexpr std::int64_t kCent = 100;
constexpr std::int64_t kDollar = 10'000;

class SimulatedShares {
 public:
  explicit SimulatedShares(std::uint64_t seed) : simulation_({.seed = seed, .partitions = 2 + seed % 3}) {
    for (const std::string_view whom : {Clearing::kPayer, Clearing::kPayee}) {
      simulation_.AnswerCalls<v1::Notice, v1::Told>(whom,
                                                    [](const std::string&, const v1::Notice&) { return v1::Told(); });
    }
    Follow<Account, v1::Opened, v1::Reserved, v1::Released, v1::Credited, v1::Lent, v1::Recalled, v1::Reported>();
    Follow<Share, v1::SliceTaken, v1::Surrendered, v1::ShareReserved, v1::ShareReleased, v1::ShareCredited>();
    Follow<Transfer, v1::FundsReserved, v1::Committed, v1::Aborted>();
  }

  void Run() {
    for (std::size_t bank = 0; bank < kBanks; ++bank) SetCap(bank, 1000, absl::ZeroDuration());
    ASSERT_EQ(simulation_.Run(), absl::OkStatus());
    for (int wave = 0; wave < 3; ++wave) {
      SendWave();
      ASSERT_EQ(simulation_.Run(), absl::OkStatus());
      std::int64_t sum = 0;
      for (const auto& [account, position] : positions_) sum += position;
      ASSERT_EQ(sum, 0) << "money was lost or made";
      ASSERT_EQ(open_, 0) << "a transfer has not ended";
    }
    ExpectWholeHeadroomIsUsable(simulation_.Random(kBanks));
  }

  int atomic() const { return atomic_; }

 private:
  static std::string NameOf(std::size_t bank) { return absl::StrCat("bank", bank % kBanks); }
  static std::string KeyOf(std::size_t bank) { return NameOf(bank) + ".USD"; }

  void SetCap(std::size_t bank, std::int64_t dollars, absl::Duration within) {
    v1::Open open;
    open.set_net_debit_cap(absl::StrCat(dollars));
    open.set_endpoint("bank");
    open.set_suspended(dollars == 0);
    simulation_.Send<Account>(KeyOf(bank), open, within);
  }

  std::string Pay(std::size_t payer, std::size_t payee, std::int64_t amount, absl::Duration valid,
                  absl::Duration within) {
    v1::Prepare prepare = tests::Prepare(amount);
    prepare.set_is_atomic(true);
    prepare.mutable_terms()->set_payer(NameOf(payer));
    prepare.mutable_terms()->set_payee(NameOf(payee));
    prepare.mutable_terms()->set_expires_at_us(simulation_.now().micros() + absl::ToInt64Microseconds(valid));
    std::string id = absl::StrCat("t", ++sent_);
    simulation_.Send<Transfer>(id, prepare, within);
    return id;
  }

  // Some transfers expire while their account gathers.
  void SendWave() {
    const absl::Duration length = absl::Seconds(2);
    for (int i = 0; i < 20; ++i) {
      const std::size_t payer = simulation_.Random(2) * simulation_.Random(kBanks);
      const std::size_t dollars = 1 + simulation_.Random(simulation_.Random(4) == 0 ? 600 : 40);
      Pay(payer, payer + 1 + simulation_.Random(kBanks - 1), static_cast<std::int64_t>(dollars) * kDollar,
          simulation_.Random(4) == 0 ? length : absl::Hours(1), length);
    }
    for (int i = 0; i < 2; ++i)
      SetCap(simulation_.Random(kBanks), 250 * static_cast<std::int64_t>(simulation_.Random(9)), length);
  }

  void ExpectWholeHeadroomIsUsable(std::size_t payer) {
    const std::int64_t headroom = 3000 * kDollar - positions_[KeyOf(payer)];
    for (std::size_t bank = 0; bank < kBanks; ++bank) SetCap(bank, 3000, absl::ZeroDuration());
    ASSERT_EQ(simulation_.Run(), absl::OkStatus());
    always_fulfils_ = true;
    const auto result_of = [&](std::int64_t amount) {
      const std::string id = Pay(payer, payer + 1, amount, absl::Hours(1), absl::ZeroDuration());
      EXPECT_EQ(simulation_.Run(), absl::OkStatus());
      return simulation_.StateOf<Transfer>(id).code();
    };
    EXPECT_EQ(result_of(kCent), v1::Error::NONE);  // may lend
    EXPECT_EQ(result_of(headroom), v1::Error::PAYER_LIMIT);
    EXPECT_EQ(result_of(headroom - kCent), v1::Error::NONE);
    EXPECT_EQ(result_of(kCent), v1::Error::PAYER_LIMIT);
  }

  template <class A, class... Es>
  void Follow() {
    (simulation_.Watch<Es>([this](const Recorded<Es>& recorded) { See<A>(recorded); }), ...);
  }

  template <class A, class E>
  void See(const Recorded<E>& recorded) {
    const std::string key(recorded.stream.key());
    daybook::Outgoing out;
    if constexpr (std::is_same_v<A, Account>) {
      Account::Evolve(accounts_[key], recorded.event);
      NoteCapInForce(key, recorded);
      if constexpr (requires { Lending::On(accounts_[key], recorded, out); })
        Lending::On(accounts_[key], recorded, out);
    } else if constexpr (std::is_same_v<A, Share>) {
      Share::Evolve(shares_[key], recorded.event);
      if constexpr (std::is_same_v<E, v1::Surrendered>) Reporting::On(shares_[key], recorded, out);
    } else {
      OnTransfer(key, recorded.event);
    }
    if constexpr (requires { recorded.event.amount(); }) {
      const bool reserves = std::is_same_v<E, v1::Reserved> || std::is_same_v<E, v1::ShareReserved>;
      atomic_ += std::is_same_v<E, v1::ShareReserved> ? 1 : 0;
      Book(std::string(AccountOfShare(key)), reserves ? recorded.event.amount() : -recorded.event.amount());
    }
    for (const daybook::Outgoing::Action& action : out.actions()) {
      Deliver<Share, v1::TakeSlice>(action);
      Deliver<Share, v1::Surrender>(action);
      Deliver<Account, v1::Report>(action);
    }
  }

  // A suspended account has no cap in force. While a change is pending, the shares may still use an earlier cap.
  template <class E>
  void NoteCapInForce(const std::string& key, const Recorded<E>& recorded) {
    if (recorded.metadata.event_index + 1 < recorded.metadata.event_count) return;
    const v1::AccountState& account = accounts_[key];
    const std::int64_t cap = account.opened().suspended() ? INT64_MIN : account.opened().net_debit_cap();
    caps_[key] = account.shares().is_change_pending() ? std::max(caps_[key], cap) : cap;
  }

  void Book(const std::string& account, std::int64_t amount) {
    positions_[account] += amount;
    if (amount > 0) {
      EXPECT_LE(positions_[account], caps_[account]) << account << " has reserved beyond its cap";
    }
  }

  void OnTransfer(const std::string& id, const v1::FundsReserved& /*event*/) {
    ++open_;
    const absl::Duration within = absl::Milliseconds(300);
    if (always_fulfils_ || simulation_.Random(4) != 0) simulation_.Send<Transfer>(id, tests::Fulfil(), within);
    // The simulation runs no outboxes, so this stands for the timer of Notices.
    if (!always_fulfils_) simulation_.Send<Transfer>(id, tests::Abort(v1::Abort::CAUSE_EXPIRY), 4 * within);
    reserved_.insert(id);
  }
  void OnTransfer(const std::string& id, const auto& /*end*/) { open_ -= static_cast<int>(reserved_.erase(id)); }

  template <class A, class Command>
  void Deliver(const daybook::Outgoing::Action& action) {
    Command command;
    if (action.type != command.GetTypeName() || !command.ParseFromString(action.payload)) return;
    for (std::size_t times = 1 + simulation_.Random(8) / 7; times > 0; --times) {
      simulation_.Send<A>(action.stream.key(), command, absl::Milliseconds(simulation_.Random(8) == 0 ? 600 : 20));
    }
  }

  daybook::testing::Simulation<Clearing, Account, Share, Transfer> simulation_;
  std::map<std::string, v1::AccountState> accounts_;
  std::map<std::string, v1::ShareState> shares_;
  std::map<std::string, std::int64_t> positions_;  // of each account with its shares
  std::map<std::string, std::int64_t> caps_;       // in force
  std::set<std::string> reserved_;                 // the transfers that await their payee
  bool always_fulfils_ = false;
  int sent_ = 0;
  int open_ = 0;
  int atomic_ = 0;
};

TEST(SimulationTest, SharesKeepTheCapInForceAndRefuseNothingThatFits) {
  const std::uint64_t first = absl::GetFlag(FLAGS_seed);
  std::cout << "seed " << first << "\n";
  int atomic = 0;
  for (std::uint64_t seed = first; seed <= first + absl::GetFlag(FLAGS_seeds) / 10; ++seed) {
    SimulatedShares banks(seed);
    banks.Run();
    ASSERT_FALSE(HasFailure()) << "with --seeds=1 --seed=" << seed;
    atomic += banks.atomic();
  }
  std::cout << atomic << " transfers were booked on shares\n";
  EXPECT_GT(atomic, 0);
}

}  // namespace
}  // namespace transfers
