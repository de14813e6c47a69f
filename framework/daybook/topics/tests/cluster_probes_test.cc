#include "daybook/topics/internal/cluster/cluster_probes.h"

#include <gtest/gtest.h>

#include <vector>

#include "daybook/base/reason.h"

namespace daybook::topics {
namespace {

TEST(ClusterProbesTest, AnInstanceRestartsOnlyIfThatCanHelp) {
  ClusterView view;
  const auto restarts = [&view](const char* reason) {
    view.health = WithReason(absl::FailedPreconditionError("stopped"), reason);
    return !internal::CheckNeedsRestart(view).ok();
  };
  EXPECT_FALSE(restarts("JOURNAL_LOST"));
  EXPECT_TRUE(restarts("LEFT_GROUP"));
  EXPECT_TRUE(restarts("REPLICA_EXPIRED"));
  std::vector<forwarding::ReplicaState> expired(1);
  expired.front().health = view.health;
  view.others.emplace("b:7000", expired);
  EXPECT_FALSE(restarts("REPLICA_EXPIRED"));
  view.others.emplace("c:7000", std::vector<forwarding::ReplicaState>(1));
  EXPECT_TRUE(restarts("REPLICA_EXPIRED"));
}

}  // namespace
}  // namespace daybook::topics
