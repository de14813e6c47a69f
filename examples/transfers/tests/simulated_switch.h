// Banks that send each other transfers, in a simulation of the real deciders and processes.
#ifndef DAYBOOK_TRANSFERS_TESTS_SIMULATED_SWITCH_H_
#define DAYBOOK_TRANSFERS_TESTS_SIMULATED_SWITCH_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/process/testing/simulation.h"
#include "transfers/account.h"
#include "transfers/clearing.h"
#include "transfers/tests/messages.h"
#include "transfers/transfer.h"

namespace transfers::tests {

// One run. Process is Clearing, or one with a mistake.
//
// Thread safety: one thread.
template <class Process>
class SimulatedSwitch {
 public:
  explicit SimulatedSwitch(std::uint64_t seed)
      : simulation_({.seed = seed, .partitions = 1 + seed % 3, .step_max = absl::Milliseconds(20)}) {
    for (const std::string_view whom : {Clearing::kPayer, Clearing::kPayee}) {
      simulation_.template AnswerCalls<v1::Notice, v1::Told>(
          whom, [this, whom](const std::string& id, const v1::Notice& notice) { return Answer(whom, id, notice); });
    }
    Watch();
  }

  // What is wrong after so many transfers; "" = nothing.
  std::string Run(std::size_t transfers) {
    for (int bank = 0; bank < kBanks; ++bank) {
      v1::Open open;
      open.set_net_debit_cap("500.00");
      open.set_endpoint("bank");
      simulation_.template Send<Account>(AccountOf(NameOf(bank)), open);
    }
    if (const absl::Status opened = simulation_.Run(); !opened.ok()) return opened.ToString();
    for (std::size_t i = 0; i < transfers; ++i) Begin(absl::StrCat("t", i));
    if (const absl::Status done = simulation_.Run(); !done.ok()) return done.ToString();
    for (const auto& [id, transfer] : transfers_) Check(id, transfer);
    for (const auto& [account, position] : positions_) sum_ += position;
    Expect(sum_ == 0, "all accounts", "money was lost or made");
    return wrong_;
  }

  std::size_t committed() const { return committed_; }
  std::size_t aborted() const { return aborted_; }

 private:
  static constexpr int kBanks = 4;
  // How late a transfer may end. Calls and commands wait for their turn, and for a payee that is called again.
  static constexpr std::int64_t kLateMaxUs = 20'000'000;

  struct Seen {
    v1::Terms terms;
    int reserved = 0;
    int released = 0;
    int credited = 0;
    int ends = 0;
    bool is_committed = false;
    bool is_notification_requested = false;
    bool is_fulfilled = false;  // the payee has sent the right fulfilment with a state that commits
    std::int64_t ended_at_us = 0;
    std::set<std::string_view> told;  // how it ended
  };

  static std::string NameOf(std::size_t bank) { return absl::StrCat("bank", bank); }
  static std::string AccountOf(const std::string& bank) { return bank + ".USD"; }

  void Expect(bool holds, const std::string& what, std::string_view wrong) {
    if (!holds && wrong_.empty()) wrong_ = absl::StrCat(what, ": ", std::string(wrong));
  }

  void Begin(const std::string& id) {
    v1::Prepare prepare = Prepare(100 * static_cast<std::int64_t>(1 + simulation_.Random(20'000)));
    v1::Terms& terms = *prepare.mutable_terms();
    const std::size_t payer = simulation_.Random(kBanks);
    terms.set_payer(NameOf(simulation_.Random(50) == 0 ? kBanks : payer));  // the last one has no account
    terms.set_payee(NameOf((payer + 1 + simulation_.Random(kBanks)) % (kBanks + 1)));
    terms.set_expires_at_us(simulation_.now().micros() + 1'000'000 +
                            static_cast<std::int64_t>(simulation_.Random(2'000'000)));
    for (std::size_t times = simulation_.Random(8) == 0 ? 2 : 1; times > 0; --times) {
      simulation_.template Send<Transfer>(id, prepare, absl::Seconds(1));
    }
  }

  absl::StatusOr<v1::Told> Answer(std::string_view whom, const std::string& id, const v1::Notice& notice) {
    Seen& transfer = transfers_[id];
    const std::string& bank = whom == Clearing::kPayer ? transfer.terms.payer() : transfer.terms.payee();
    v1::Told told;
    told.set_is_unknown(bank == NameOf(kBanks));
    if (!notice.is_request()) transfer.told.insert(whom);
    if (!notice.is_request() || told.is_unknown()) return told;
    const std::size_t choice = simulation_.Random(10);
    const absl::Duration within = absl::Milliseconds(800);
    if (choice > 0) {  // else it is silent
      using State = v1::TransferState;
      constexpr std::array kStates = {State::COMMITTED, State::COMMITTED, State::RESERVED,
                                      State::RESERVED,  State::RECEIVED,  State::ABORTED};
      for (std::size_t times = 1 + simulation_.Random(2); times > 0; --times) {
        const State::Phase reported = kStates[simulation_.Random(kStates.size())];
        transfer.is_fulfilled |= choice != 1 && (reported == State::COMMITTED || reported == State::RESERVED);
        simulation_.template Send<Transfer>(id, Report(reported, choice == 1 ? kCondition : kFulfilment), within);
      }
    }
    if (choice > 7) simulation_.template Send<Transfer>(id, Abort(v1::Abort::CAUSE_REJECTED), within);
    return told;
  }

  template <class Entry>
  void WatchEntries(int Seen::* count, int sign) {
    simulation_.template Watch<Entry>([this, count, sign](const daybook::Recorded<Entry>& recorded) {
      ++(transfers_[recorded.event.transfer_id()].*count);
      std::int64_t& position = positions_[std::string(recorded.stream.key())];
      position += sign * recorded.event.amount();
      Expect(sign < 0 || position <= caps_[std::string(recorded.stream.key())], recorded.event.transfer_id(),
             "the payer owes more than it may");
    });
  }

  template <class End>
  void WatchEnds(std::size_t& count) {
    simulation_.template Watch<End>([this, &count](const daybook::Recorded<End>& recorded) {
      Seen& transfer = transfers_[std::string(recorded.stream.key())];
      ++transfer.ends;
      transfer.is_committed = std::is_same_v<End, v1::Committed>;
      transfer.is_notification_requested = recorded.event.is_notification_requested();
      transfer.ended_at_us = recorded.metadata.recorded_at.micros();
      ++count;
    });
  }

  void Watch() {
    simulation_.template Watch<v1::Opened>([this](const daybook::Recorded<v1::Opened>& recorded) {
      caps_[std::string(recorded.stream.key())] = recorded.event.net_debit_cap();
    });
    simulation_.template Watch<v1::Prepared>([this](const daybook::Recorded<v1::Prepared>& recorded) {
      transfers_[std::string(recorded.stream.key())].terms = recorded.event.terms();
    });
    WatchEntries<v1::Reserved>(&Seen::reserved, 1);
    WatchEntries<v1::Released>(&Seen::released, -1);
    WatchEntries<v1::Credited>(&Seen::credited, -1);
    WatchEnds<v1::Committed>(committed_);
    WatchEnds<v1::Aborted>(aborted_);
  }

  // At the end.
  void Check(const std::string& id, const Seen& transfer) {
    Expect(transfer.ends == 1, id, "it did not end once");
    Expect(transfer.ended_at_us <= transfer.terms.expires_at_us() + kLateMaxUs, id, "it ended long after its expiry");
    if (transfer.is_committed) {
      Expect(transfer.is_fulfilled, id, "it was committed although the payee did not agree");
      Expect(transfer.reserved == 1 && transfer.credited == 1 && transfer.released == 0, id,
             "the money did not move once");
    } else {
      Expect(transfer.reserved <= 1 && transfer.credited == 0 && transfer.released == transfer.reserved, id,
             "not all that was reserved was released");
    }
    Expect(transfer.told.contains(Clearing::kPayer), id, "the payer does not know how it ended");
    Expect(!transfer.is_notification_requested || transfer.told.contains(Clearing::kPayee), id,
           "the payee still waits for its notification");
    const auto& process = simulation_.template StateOf<daybook::process::ProcessAggregate<Process>>(id);
    Expect(process.status() == daybook::v1::ProcessState::STATUS_ENDED, id, "its process has not ended");
  }

  daybook::testing::Simulation<Process, Account, Transfer> simulation_;
  std::map<std::string, Seen> transfers_;
  std::map<std::string, std::int64_t> positions_;  // by account
  std::map<std::string, std::int64_t> caps_;
  std::int64_t sum_ = 0;
  std::size_t committed_ = 0;
  std::size_t aborted_ = 0;
  std::string wrong_;
};

}  // namespace transfers::tests

#endif  // DAYBOOK_TRANSFERS_TESTS_SIMULATED_SWITCH_H_
