// Parked events on a disk that loses power while they are parked, released or dropped.
#include <gtest/gtest.h>

#include <filesystem>

#include "daybook/projection/tests/picky.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::projection {
namespace {

using testing::Unsynced;

class PowerLossTest : public ::testing::Test {
 protected:
  PowerLossTest() {
    for (int i = 0; i < 8; ++i) {
      log_.Append("a", {Deposited(i, i == 2 ? "bad" : ""), Withdrawn(1)});
      log_.Append("b", {Deposited(i)});
    }
  }

  // Parks, then applies what is parked. It may end early: the power is cut.
  void Work() {
    refuses_bad = true;
    const auto models = store::OpenRocksKeyValueOn(faults_.file_system(), {.path = path_});
    if (!models.ok()) return;
    ProjectorOptions options;
    options.batch_events_max = 3;
    ProjectionRunner runner(log_.store(), **models, options);
    if (!runner.Add<Picky, Account>().ok() || !runner.Add<PickyBalance, Account>().ok()) return;
    runner.Start();
    for (const std::string& name : kPicky) runner.WaitUntil(name, log_.end(), kLimit).IgnoreError();
    refuses_bad = false;
    for (const std::string& name : kPicky) ReleaseAndWait(runner, name, Unpark::kRetry).status().IgnoreError();
  }

  std::map<std::string, std::string> Recover() {
    refuses_bad = false;
    const auto models = store::OpenRocksKeyValueOn(faults_.file_system(), {.path = path_});
    EXPECT_TRUE(models.ok()) << models.status();
    ProjectionRunner runner(log_.store(), **models, {});
    EXPECT_TRUE((runner.Add<Picky, Account>()).ok());
    EXPECT_TRUE((runner.Add<PickyBalance, Account>()).ok());
    runner.Start();
    // Parked events are tried again before anything else is read.
    EXPECT_TRUE(runner.WaitUntil(kPicky, log_.Append("b", {Deposited(1)}), kLimit).ok());
    std::map<std::string, std::string> rows;
    for (const char* const key : {"a", "b"}) {
      for (const std::string& name : kPicky) rows[name + "/" + key] = RowOf(**models, name, key);
    }
    return rows;
  }

  AccountLog log_;
  testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/models";
  testing::FaultFileSystem faults_;
};

TEST_F(PowerLossTest, CutAtAnyStepNothingParkedIsLostOrAppliedTwice) {
  const std::uint64_t before = faults_.operations();
  Work();
  const std::uint64_t steps = faults_.operations() - before;
  ASSERT_GT(steps, 20u);
  std::string a;
  std::string b;
  for (int i = 0; i < 8; ++i) {
    a += "+" + std::to_string(i) + "-1";
    b += "+" + std::to_string(i);
  }
  int balance = 28;
  // Each run takes a while, so not every step is tried; the last ones are where events are released.
  for (std::uint64_t step = 1; step <= steps; step += std::max<std::uint64_t>(1, steps / 30)) {
    for (const Unsynced unsynced : {Unsynced::kLost, Unsynced::kKept}) {
      SCOPED_TRACE(::testing::Message() << "power off after " << step << " of " << steps << " steps");
      std::filesystem::remove_all(path_);
      faults_.PowerOffAfter(step);
      Work();
      faults_.PowerOff();
      faults_.PowerOn(unsynced, step);
      const auto rows = Recover();
      b += "+1";
      ++balance;
      EXPECT_EQ(rows.at("picky.v1/a"), a) << testing::DataFault("an event was lost or applied twice");
      EXPECT_EQ(rows.at("picky.v1/b"), b) << testing::DataFault("an event was lost or applied twice");
      EXPECT_EQ(rows.at("picky_balance.v1/a"), "20");
      EXPECT_EQ(rows.at("picky_balance.v1/b"), std::to_string(balance));
    }
  }
}

}  // namespace
}  // namespace daybook::projection
