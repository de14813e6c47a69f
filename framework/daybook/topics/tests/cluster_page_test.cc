#include "daybook/topics/internal/cluster/cluster_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/reason.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"

namespace daybook::topics {
namespace {

using forwarding::ReplicaState;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kHere[] = "a:7000";
constexpr char kOther[] = "b:7000";

// Partition 0 is decided here, partition 1 by the other instance.
ClusterView Healthy() {
  ClusterView view;
  view.address = kHere;
  for (std::uint32_t i = 0; i < 2; ++i) {
    cluster::PartitionState known;
    known.partition = PartitionId(i);
    known.is_leader = i == 0;
    known.term.epoch = WriterEpoch(3 + i);
    known.term.address = i == 0 ? kHere : kOther;
    known.copy.next = bus::Offset(100);
    known.copy.end = bus::Offset(98);  // heard before the leader's last records
    view.partitions.push_back(std::move(known));
  }
  return view;
}

TEST(ClusterReportTest, AFewRecordsBehindIsWell) {
  ClusterView view = Healthy();
  view.partitions[1].copy.end = bus::Offset(105);
  const ClusterReport report = ReportOn(view);
  EXPECT_TRUE(report.is_well);
  EXPECT_THAT(report.summary, StartsWith("The cluster is healthy."));
  EXPECT_EQ(report.partitions[0].lag, 0u);
  EXPECT_EQ(report.partitions[1].lag, 5u);
  EXPECT_EQ(report.partitions[0].state, "This instance is its leader.");
  EXPECT_EQ(report.partitions[1].state, "The local replica is up to date.");
}

TEST(ClusterReportTest, ADamagedReplicaIsDescribedWithoutTheStoresAdvice) {
  ClusterView view = Healthy();
  view.partitions[1].damage = daybook::internal::WithAdvice(absl::DataLossError("bad block"), "Restore a backup");
  EXPECT_THAT(ReportOn(view).summary, HasSubstr("is damaged here: bad block. Check the disk."));
}

TEST(ClusterReportTest, ALeaderThatDoesNotAnswerIsNoLeader) {
  ClusterView view = Healthy();
  view.others[kOther] = absl::UnavailableError("refused");
  const ClusterReport report = ReportOn(view);
  EXPECT_FALSE(report.is_well);
  EXPECT_THAT(report.summary,
              AllOf(StartsWith("1 partition has no reachable leader"), HasSubstr("--cluster_session_timeout")));
  EXPECT_TRUE(report.partitions[0].has_leader);
  EXPECT_FALSE(report.partitions[1].has_leader);
}

TEST(ClusterReportTest, ALostPartitionIsNamedAlthoughItsLeadersAddressResponds) {
  ClusterView view = Healthy();
  view.partitions[1].kind = ReplicaState::Kind::kNone;
  view.others[kOther] = std::vector(2, ReplicaState{0, {}, ReplicaState::Kind::kNone});
  const ClusterReport report = ReportOn(view);
  EXPECT_FALSE(report.is_well || report.partitions[1].has_leader);
  EXPECT_THAT(report.summary, HasSubstr("Partition 1 has no sound replica"));
}

TEST(ClusterReportTest, HealthNeedsRecentEvidenceAndEnoughReplicas) {
  ClusterView view = Healthy();
  view.currency = absl::UnavailableError("no evidence");
  view.shortage = {2, {0, 1}};
  EXPECT_THAT(ReportOn(view).summary,
              AllOf(HasSubstr("no evidence"), HasSubstr("Partitions 0, 1 have had fewer than 2")));
}

TEST(ClusterReportTest, AnIsolatedPeerIsNamedWithTheErrorOfItsLink) {
  ClusterView view = Healthy();
  view.isolated_peers = {"c:7000"};
  view.others["c:7000"] = absl::UnavailableError("handshake failed");
  EXPECT_THAT(ReportOn(view).summary, AllOf(HasSubstr("c:7000 is isolated"), HasSubstr("handshake failed")));
}

TEST(ClusterReportTest, ATermFromBeforeARestartHasNoLeader) {
  ClusterView view = Healthy();
  view.partitions[0].is_leader = false;
  EXPECT_FALSE(ReportOn(view).partitions[0].has_leader);
}

TEST(ClusterReportTest, AFormerLeaderThatRespondsDoesNotHideStalledWork) {
  ClusterView view = Healthy();
  view.stalled = {{{PartitionId(1), absl::UnavailableError("")}}, {}, "In partition 1, no commands are accepted."};
  const ClusterReport report = ReportOn(view);
  EXPECT_FALSE(report.is_well || report.partitions[1].has_leader);
  EXPECT_EQ(report.summary, view.stalled.description);
}

TEST(ClusterReportTest, TroubleOfAnotherInstanceIsSaid) {
  ClusterView view = Healthy();
  view.others[kOther] = PeerReplicas({ReplicaState{}, ReplicaState{.lag = 1000000, .health = {}}});
  EXPECT_THAT(ReportOn(view).summary, StartsWith("The instance at b:7000 is behind"));
  view.others[kOther]->front().health = absl::DataLossError("records are missing");
  EXPECT_THAT(ReportOn(view).summary,
              AllOf(StartsWith("The instance at b:7000 has a stopped replica"), HasSubstr("records are missing")));
}

TEST(ClusterReportTest, TheWorstIsSaidFirstWithItsCause) {
  ClusterView view = Healthy();
  view.partitions[0].copy.end = bus::Offset(1000000);
  EXPECT_THAT(ReportOn(view).summary, StartsWith("The replicas of 1 partition are behind"));
  view.partitions[1].term = {};
  EXPECT_THAT(ReportOn(view).summary, StartsWith("1 partition has no reachable leader"));
  view.partitions[1].copy.connection = absl::UnavailableError("no route");
  EXPECT_THAT(ReportOn(view).summary, AllOf(HasSubstr("cannot reach Kafka"), HasSubstr("no route")));
  EXPECT_EQ(ReportOn(view).partitions[1].state, "The local replica cannot reach Kafka.");
  view.health = absl::CancelledError("it has left");
  EXPECT_THAT(ReportOn(view).summary, AllOf(StartsWith("This instance leads no partition"), HasSubstr("it has left")));
  view.partitions[0].health = view.health = absl::DataLossError("records are missing");
  EXPECT_THAT(ReportOn(view).summary,
              AllOf(StartsWith("The replicas of 1 partition have stopped"), HasSubstr("records are missing")));
}

TEST(ClusterReportTest, TroubleWithTheJournalComesBeforeItsEffects) {
  ClusterView view = Healthy();
  view.unused_partitions = 2;
  EXPECT_THAT(ReportOn(view).summary,
              AllOf(StartsWith("The cluster is healthy."), HasSubstr("does not use the 2 partitions")));
  view.others[kOther] = absl::UnavailableError("refused");
  view.topic_health = absl::FailedPreconditionError("retention.ms=5000");
  EXPECT_EQ(ReportOn(view).summary, "The journal is at risk: retention.ms=5000.");
  view.partitions[0].health = view.health = WithReason(absl::FailedPreconditionError("it is gone"), "JOURNAL_LOST");
  EXPECT_EQ(ReportOn(view).summary, "This instance refuses all writes, because it is gone.");
}

TEST(ClusterReportTest, CopiesAreCountedWhereverTheyAre) {
  ClusterView view = Healthy();
  using Kind = ReplicaState::Kind;
  view.partitions[1].kind = Kind::kNone;
  view.others = {{kOther, PeerReplicas({ReplicaState{.kind = Kind::kNone}, ReplicaState{}})},
                 {"c:7000", PeerReplicas({ReplicaState{.kind = Kind::kUnneeded}, ReplicaState{}})},
                 {"d:7000", absl::UnavailableError("refused")}};
  ClusterReport report = ReportOn(view);
  EXPECT_TRUE(report.is_well);
  EXPECT_EQ(report.partitions[0].copies, 2u);
  EXPECT_EQ(report.partitions[1].copies, 2u);
  view.wanted_replicas = 3;
  EXPECT_THAT(ReportOn(view).summary, HasSubstr("fewer than 3 replicas"));
  EXPECT_EQ(report.partitions[1].state, "A local replica is being created.");
  view.partitions[1].copy.next = bus::Offset();
  EXPECT_EQ(ReportOn(view).partitions[1].state, "There is no local replica.");
}

class ClusterPageTest : public ::testing::Test {
 protected:
  std::string Ask(const std::string& accept) {
    http::Router router;
    AddClusterPage([this] { return view_; }, router);
    auto server = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
    EXPECT_TRUE(server.ok()) << server.status();
    http::testing::Client client((*server)->port());
    auto reply = client.Send("GET", "/cluster", {{"Accept", accept}}, "");
    EXPECT_TRUE(reply.ok()) << reply.status();
    return absl::StrCat(std::string(reply->Header("Content-Type")), "\n", reply->body);
  }

  ClusterView view_ = Healthy();
};

TEST_F(ClusterPageTest, ProgramsGetJson) {
  view_.partitions[1].copy.void_records[0] = 2;
  view_.others = {{kOther, PeerReplicas({ReplicaState{}, ReplicaState{.lag = 7, .health = {}}})},
                  {"c:7000", absl::UnavailableError("refused")}};
  EXPECT_THAT(Ask("*/*"),
              AllOf(StartsWith("application/json\n{\"address\":\"a:7000\",\"well\":true,"),
                    HasSubstr("\"owner\":\"b:7000\",\"here\":false,\"epoch\":4,"), HasSubstr("\"late_open\":2,"),
                    HasSubstr("\"other_copies\":{\"b:7000\":{\"lag\":7,\"error\":null,\"copy\":\"kept\"},"
                              "\"c:7000\":null}"),
                    HasSubstr("\"error\":null}]}")));
}

TEST_F(ClusterPageTest, ALostInstanceIsNamedAfterTheFailover) {
  view_.lost["c:7000"] = Timestamp::FromMicros(0);
  EXPECT_THAT(Ask("*/*"), AllOf(HasSubstr(R"("well":true)"), HasSubstr(R"("lost":{"c:7000":"1970-01-01T00:00:00)")));
}

TEST_F(ClusterPageTest, BrowsersGetTheConsole) {
  EXPECT_THAT(Ask("text/html,*/*;q=0.8"), StartsWith("text/html; charset=utf-8\n<!doctype html>"));
}

TEST(ClusterMetricsTest, TheySayTheSameAsThePage) {
  ClusterView view = Healthy();
  view.partitions[1].copy.end = bus::Offset(107);
  view.others[kOther] = absl::UnavailableError("refused");
  observe::Metrics metrics;
  ExposeCluster([&view] { return view; }, view.partitions.size(), metrics);
  EXPECT_THAT(metrics.Text(), AllOf(HasSubstr("\ncluster_is_well 0\n"), HasSubstr("\ncluster_owned_partitions 1\n"),
                                    HasSubstr("\ncluster_partitions_without_owner 1\n"),
                                    HasSubstr("\ncluster_lag_records{partition=\"1\"} 7\n"),
                                    HasSubstr("\ncluster_epoch{partition=\"0\"} 3\n")));
}

}  // namespace
}  // namespace daybook::topics
