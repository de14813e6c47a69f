// Processes on a disk that loses power again and again, at any step.
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <iterator>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/tests/bank.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::process {
namespace {

using google::protobuf::Int64Value;
using google::protobuf::StringValue;
using testing::Eventually;
using testing::Unsynced;
namespace pb = daybook_test::v1;

// Asks a bureau what a new account gets, deposits it, and takes a fee of 5 after a minute. Then it ends.
struct Gift {
  static constexpr std::string_view kCategory = "gift";
  using State = pb::AccountState;  // `balance`: 100 for each answer of the bureau, and 1 for each deadline
  using Input = std::variant<pb::Opened>;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }

  static void React(State&, const Recorded<pb::Opened>&, Reaction& out) { out.Call("bureau", StringValue(), "ask"); }
  static void React(State& state, const CallAnswered& answered, Reaction& out) {
    state.set_balance(state.balance() + 100);
    out.Send(StreamId("account", out.process_key()), runtime::Deposit(answered.As<Int64Value>()->value()));
    out.SetDeadline("fee", std::chrono::minutes(1));
  }
  static void React(State& state, const DeadlineReached&, Reaction& out) {
    state.set_balance(state.balance() + 1);
    out.Send(StreamId("account", out.process_key()), runtime::Withdraw(5));
    out.End();
  }
  static void React(State&, const CommandRefused& refused, Reaction&) { ADD_FAILURE() << refused.rejection.reason; }
};
static_assert(CallingProcess<Gift>);

constexpr int kPowerCuts = 30;
constexpr Unsynced kLeft[] = {Unsynced::kLost, Unsynced::kTorn, Unsynced::kGarbled, Unsynced::kHoles, Unsynced::kKept};

class PowerLossTest : public ::testing::Test {
 protected:
  using GiftBank = BankWith<Gift, From::kBeginning>;

  // Starts the service, and opens accounts. Returns when all processes have ended, or the power is off, which it is
  // after `steps` more changes of the disk. Gives the number of these changes.
  std::uint64_t Live(const std::vector<std::string>& accounts, std::uint64_t steps) {
    const auto events = store::OpenRocksEventStoreOn(faults_.file_system(), {.path = directory_.path() + "/events"});
    const auto models = store::OpenRocksKeyValueOn(faults_.file_system(), {.path = directory_.path() + "/models"});
    EXPECT_TRUE(events.ok() && models.ok()) << events.status() << models.status();
    if (!events.ok() || !models.ok()) return 0;
    GiftBank bank(**events, **models, clock_);
    const std::uint64_t before = faults_.operations();
    faults_.PowerOffAfter(steps);
    bank.processes().AnswerCalls<StringValue, Int64Value>(
        "bureau", {.time_limit = absl::InfiniteDuration()},
        [](const OutsideCall&, const StringValue&, AnswerOf<Int64Value> done) {
          Int64Value gift;
          gift.set_value(10);
          done(gift);
        });
    for (const std::string& account : accounts) {
      if (bank.Try(account, runtime::Open()).ok()) opened_.insert(account);
    }
    EXPECT_TRUE(Eventually([&] {
      clock_.Advance(absl::Seconds(1));
      return faults_.is_off() || HaveEnded(bank);
    }));
    if (!faults_.is_off()) Check(bank);
    return faults_.operations() - before;
  }

  // Whether it is quiet is asked last: a process that ends in between still has a command to send.
  bool HaveEnded(GiftBank& bank) const {
    const bool have_ended = std::all_of(opened_.begin(), opened_.end(), [&](const std::string& account) {
      return bank.Process(account).state.status() == v1::ProcessState::STATUS_ENDED;
    });
    return have_ended && bank.IsQuiet();
  }

  void Check(GiftBank& bank) const {
    for (const std::string& account : opened_) {
      pb::AccountState state;
      state.ParseFromString(bank.Process(account).state.state());
      EXPECT_EQ(state.balance(), 101) << account
                                      << testing::DataFault("an answer or a deadline was taken twice, or not at all");
      EXPECT_EQ(bank.Balance(account), 5)
          << account << testing::DataFault("a command of a process took effect twice, or not at all");
    }
  }

  testing::TemporaryDirectory directory_;
  testing::FaultFileSystem faults_;
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  std::set<std::string> opened_;  // the accounts of which the service has said so
};

TEST_F(PowerLossTest, CutAgainAndAgainEachCommandDeadlineAndAnswerTakesEffectOnce) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937_64 random(seed);
  constexpr std::uint64_t kNever = ~std::uint64_t{0};
  std::vector<std::string> accounts = {"first"};
  const std::uint64_t steps = Live(accounts, kNever);
  for (int cut = 0; cut < kPowerCuts && !HasFailure(); ++cut) {
    const std::uint64_t after = random() % steps;
    SCOPED_TRACE(absl::StrCat("cut ", cut, " after ", after, " of ", steps, " steps"));
    accounts.push_back(absl::StrCat("cut ", cut));
    Live({accounts.back()}, after);
    faults_.PowerOff();
    faults_.PowerOn(kLeft[random() % std::size(kLeft)], random());
  }
  Live(accounts, kNever);
  EXPECT_EQ(opened_.size(), accounts.size());
}

}  // namespace
}  // namespace daybook::process
