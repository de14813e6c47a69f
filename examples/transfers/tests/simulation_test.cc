// Transfers in any order that can occur. For many more of them:
//
//   build/dev/examples/transfers/transfers_simulation_test --seeds=50000
#include <gtest/gtest.h>

#include <cstdint>
#include <iostream>
#include <random>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "transfers/tests/simulated_switch.h"

ABSL_FLAG(std::uint64_t, seed, std::random_device()(), "of the first run");
ABSL_FLAG(std::uint64_t, seeds, 300, "how many runs, each with the next seed");
ABSL_FLAG(std::uint64_t, transfers, 20, "in each run");

namespace transfers {
namespace {

using tests::SimulatedSwitch;

TEST(SimulationTest, NoMoneyIsLostAndEachTransferEndsOnce) {
  const std::uint64_t first = absl::GetFlag(FLAGS_seed);
  std::cout << "seed " << first << "\n";
  std::size_t committed = 0;
  std::size_t aborted = 0;
  for (std::uint64_t seed = first; seed < first + absl::GetFlag(FLAGS_seeds); ++seed) {
    SimulatedSwitch<Clearing> banks(seed);
    ASSERT_EQ(banks.Run(absl::GetFlag(FLAGS_transfers)), "") << "with --seeds=1 --seed=" << seed;
    committed += banks.committed();
    aborted += banks.aborted();
  }
  std::cout << committed << " transfers committed, " << aborted << " aborted\n";
  EXPECT_GT(committed, 0u);
  EXPECT_GT(aborted, 0u);
}

TEST(SimulationTest, RacingAtomicTransfersKeepThePayersCap) {
  daybook::testing::Simulation<Clearing, Account, Transfer> simulation({.seed = 1});
  v1::Open open;
  open.set_net_debit_cap("5.00");
  open.set_endpoint("127.0.0.1:1");
  for (const char* const account : {"alpha.USD", "beta.USD"}) simulation.Send<Account>(account, open);
  ASSERT_TRUE(simulation.Run().ok());
  v1::Prepare prepare = tests::Prepare();
  prepare.set_is_atomic(true);
  prepare.mutable_terms()->set_expires_at_us(2 * simulation.now().micros());
  for (int i = 0; i < 10; ++i) simulation.Send<Transfer>(std::to_string(i), prepare);
  ASSERT_TRUE(simulation.Run().ok());
  EXPECT_EQ(simulation.StateOf<Account>("alpha.USD").position(), 4 * 11'100);
}

// Releases the money at the expiry, without asking whether a fulfilment came first.
struct Hasty : Clearing {
  using Clearing::React;
  static void React(State& state, const daybook::DeadlineReached& deadline, daybook::Reaction& out) {
    if (deadline.name == "expiry" && state.is_reserved()) {
      out.Send(daybook::StreamId("account", state.payer_account()),
               tests::EntryOf<v1::Release>(state.amount(), out.process_key()));
      state.set_is_reserved(false);
    }
    Clearing::React(state, deadline, out);
  }
};

// Whether one of a few hundred runs sees what is wrong with Process.
template <class Process>
bool IsNoticed() {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    if (!SimulatedSwitch<Process>(seed).Run(20).empty()) return true;
  }
  return false;
}

TEST(SimulationTest, GoesRedIfMoneyIsReleasedTooSoon) { EXPECT_TRUE(IsNoticed<Hasty>()); }

TEST(SimulationTest, GoesRedIfAnEventIsTakenTwice) {
  const daybook::testing::SeededBug bug("process_event_taken_twice");
  EXPECT_TRUE(IsNoticed<Clearing>());
}

}  // namespace
}  // namespace transfers

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  absl::ParseCommandLine(argc, argv);
  return RUN_ALL_TESTS();
}
