#include "daybook/app/long_reads.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "daybook/base/reason.h"

namespace daybook::app {
namespace {

TEST(LongReadsTest, RunsReadsInOrderOnAThreadOfItsOwn) {
  std::vector<int> order;
  absl::Notification done;
  LongReads reads;
  for (int i = 0; i < 3; ++i) {
    reads.Run([&, i, caller = std::this_thread::get_id()](const absl::Status& admitted) {
      EXPECT_TRUE(admitted.ok()) << admitted;
      EXPECT_NE(std::this_thread::get_id(), caller);
      order.push_back(i);
      if (i == 2) done.Notify();
    });
  }
  done.WaitForNotification();
  EXPECT_EQ(order, (std::vector<int>{0, 1, 2}));
}

TEST(LongReadsTest, TheEndRefusesWhatStillWaits) {
  absl::Notification started;
  absl::Notification go_on;
  std::vector<std::string> reasons;
  auto reads = std::make_unique<LongReads>();
  reads->Run([&](const absl::Status& admitted) {
    started.Notify();
    go_on.WaitForNotification();
    reasons.push_back(ReasonOf(admitted));
  });
  started.WaitForNotification();
  for (int i = 0; i < 2; ++i) {
    reads->Run([&](const absl::Status& admitted) {
      EXPECT_TRUE(absl::IsUnavailable(admitted)) << admitted;
      reasons.push_back(ReasonOf(admitted));
    });
  }
  reads->End();
  reads->Run([&](const absl::Status& admitted) { reasons.push_back(ReasonOf(admitted)); });
  EXPECT_EQ(reasons, std::vector<std::string>{"STOPPING"}) << "what comes later is refused at once";
  go_on.Notify();
  reads.reset();
  EXPECT_EQ(reasons, (std::vector<std::string>{"STOPPING", "", "STOPPING", "STOPPING"}));
}

TEST(LongReadsTest, RefusesAtOnceWhatWouldWaitTooLong) {
  absl::Notification started;
  absl::Notification go_on;
  absl::Notification second;
  LongReads reads(1);
  reads.Run([&](const absl::Status&) {
    started.Notify();
    go_on.WaitForNotification();
  });
  started.WaitForNotification();
  reads.Run([&second](const absl::Status& admitted) {
    EXPECT_TRUE(admitted.ok()) << admitted;
    second.Notify();
  });
  absl::Status refused;
  reads.Run([&](const absl::Status& admitted) { refused = admitted; });
  EXPECT_TRUE(absl::IsUnavailable(refused)) << refused;
  EXPECT_EQ(ReasonOf(refused), "TOO_MANY_SEARCHES");
  go_on.Notify();
  second.WaitForNotification();
}

}  // namespace
}  // namespace daybook::app
