// Partitions whose leader changes, on three real brokers.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/kafka/tests/cluster.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::bus {
namespace {

using testing::BrokerCluster;
using testing::Eventually;
using testing::kBrokerLimit;
using testing::NewReplicatedTopic;
using testing::SharedCluster;

std::unique_ptr<Bus> Open() { return *OpenKafkaBus({.brokers = SharedCluster().bootstrap()}); }

// Sends "0", "1", … and waits for each answer. Returns where they are.
std::vector<Delivery> Send(Producer& producer, const std::string& topic, int count) {
  std::vector<Delivery> deliveries;
  for (int i = 0; i < count; ++i) {
    const std::string value = absl::StrCat(i);
    const absl::Status sent =
        producer.Send({.topic = topic, .value = value}, [&](const absl::StatusOr<Delivery>& delivery) {
          EXPECT_TRUE(delivery.ok()) << delivery.status();
          if (delivery.ok()) deliveries.push_back(*delivery);
        });
    EXPECT_TRUE(sent.ok()) << sent;
    EXPECT_TRUE(producer.Flush(kBrokerLimit).ok());
  }
  return deliveries;
}

// The same with a producer of its own.
void Send(Bus& bus, const std::string& topic, int count) {
  const auto producer = bus.NewProducer({.name = "test", .topics = {topic}});
  ASSERT_TRUE(producer.ok()) << producer.status();
  Send(**producer, topic, count);
}

int Another(const BrokerCluster::Partition& partition) {
  const auto found = std::find_if(partition.replicas.begin(), partition.replicas.end(),
                                  [&](int broker) { return broker != partition.leader; });
  EXPECT_NE(found, partition.replicas.end());
  return found == partition.replicas.end() ? partition.leader : *found;
}

TEST(KafkaClusterTest, ANewTopicIsOnThreeBrokersUnlessAnotherNumberIsWanted) {
  const auto bus = Open();
  const auto copies = [&](const std::string& topic) {
    const auto described = bus->admin().DescribeTopic(topic, kBrokerLimit);
    return described.ok() ? described->replication : 0;
  };
  ASSERT_TRUE(EnsureKeptTopic(bus->admin(), "kept", kBrokerLimit).ok());
  EXPECT_TRUE(EnsureKeptTopic(bus->admin(), "kept", kBrokerLimit).ok()) << "it is there";
  EXPECT_TRUE(Eventually([&] { return copies("kept") == 3; })) << copies("kept");
  testing::CreateClusterTopic(*bus, {.topic = "on-two", .replication = 2});
  EXPECT_TRUE(Eventually([&] { return copies("on-two") == 2; })) << copies("on-two");
}

TEST(KafkaClusterTest, ADeliveryTellsThatAnotherBrokerLeads) {
  const auto bus = Open();
  const std::string topic = NewReplicatedTopic(*bus);
  auto producer = *bus->NewProducer({.name = "test", .topics = {topic}});
  Send(*producer, topic, 1);
  const std::vector<Delivery> before = Send(*producer, topic, 3);
  ASSERT_EQ(before.size(), 3u);
  EXPECT_EQ(before.front().leadership, before.back().leadership);
  SharedCluster().Lead(Another(SharedCluster().Show(topic)), topic);
  const std::vector<Delivery> after = Send(*producer, topic, 1);
  ASSERT_EQ(after.size(), 1u);
  EXPECT_NE(after.front().leadership, before.back().leadership);
  EXPECT_EQ(after.front().offset, before.back().offset.Next());
}

TEST(KafkaClusterTest, AReaderMissesNothingWhileLeadersMove) {
  constexpr int kRecords = 500;
  const int given = GTEST_FLAG_GET(random_seed);
  const auto seed = given != 0 ? static_cast<unsigned>(given) : std::random_device()() % 100'000 + 1;
  std::cout << "the same again: --gtest_random_seed=" << seed << "\n";
  std::mt19937 random(seed);
  const auto bus = Open();
  const std::string topic = NewReplicatedTopic(*bus);
  std::jthread writer([&] { Send(*bus, topic, kRecords); });
  auto consumer = *bus->NewConsumer({.name = "test", .metadata_interval = absl::Milliseconds(100)});
  ASSERT_TRUE(consumer->AssignTopics({topic}, {}, kBrokerLimit).ok());
  absl::Duration deadline = MonotonicNow() + kBrokerLimit;  // for the next record
  int read = 0;
  int moves = 0;
  while (read < kRecords && MonotonicNow() < deadline) {
    if (read > 50 * moves) {
      const BrokerCluster::Partition partition = SharedCluster().Show(topic);
      SharedCluster().Lead(partition.replicas[random() % partition.replicas.size()], topic);
      ++moves;
    }
    const auto batch = consumer->Poll({.records_max = 50});
    ASSERT_TRUE(batch.ok()) << batch.status();
    for (const Record& record : batch->records()) {
      ASSERT_EQ(record.value, absl::StrCat(read)) << testing::DataFault("a reader gets other records than were sent");
      ++read;
      deadline = MonotonicNow() + kBrokerLimit;
    }
  }
  EXPECT_EQ(read, kRecords);
}

TEST(KafkaClusterTest, OffsetsAreFoundEvenIfTheLeaderDies) {
  BrokerCluster& cluster = SharedCluster();
  const auto bus = Open();
  const std::string topic = NewReplicatedTopic(*bus);
  Send(*bus, topic, 3);
  auto consumer = *bus->NewConsumer({.name = "test", .metadata_interval = absl::Milliseconds(100)});
  const TopicPartition partition = {topic, BusPartition(0)};
  const Start start = {.partition = partition};
  ASSERT_TRUE(consumer->Assign({&start, 1}, kBrokerLimit).ok());
  ASSERT_EQ(consumer->Offsets(partition, kBrokerLimit).value_or(OffsetRange()).end, Offset(3));
  const int leader = cluster.Show(topic).leader;
  cluster.Kill(leader);
  const absl::StatusOr<OffsetRange> range = consumer->Offsets(partition, kBrokerLimit);
  EXPECT_TRUE(range.ok()) << range.status();
  EXPECT_EQ(range.value_or(OffsetRange()).end, Offset(3));
  cluster.Start(leader);
  cluster.AwaitSync(topic);
}

TEST(KafkaClusterTest, AConsumerThatOnlyAsksForOffsetsFindsTheNewLeader) {
  BrokerCluster& cluster = SharedCluster();
  const auto bus = Open();
  const std::string topic = NewReplicatedTopic(*bus);
  Send(*bus, topic, 3);
  auto consumer = *bus->NewConsumer({.name = "test"});
  const auto finds_end = [&] {
    return consumer->Offsets({topic, BusPartition(0)}, absl::Seconds(1)).value_or(OffsetRange()).end == Offset(3);
  };
  ASSERT_TRUE(Eventually(finds_end));
  const int leader = cluster.Show(topic).leader;
  cluster.Kill(leader);
  cluster.AwaitOtherLeader(leader, topic);
  EXPECT_TRUE(Eventually(finds_end)) << "while the former leader is dead";
  cluster.Start(leader);
  cluster.AwaitSync(topic);
  EXPECT_TRUE(Eventually(finds_end)) << "when it is back as a replica";
}

// Two brokers that are never up together have different records at the same offsets. The reader's connection to the
// one that it has read from stays.
TEST(KafkaClusterTest, AReaderNoticesThatTheNewLeaderLacksWhatItHasRead) {
  BrokerCluster& cluster = SharedCluster();
  const auto bus = Open();
  const std::string topic = testing::UniqueName("topic");
  const TopicSpec spec = {.topic = topic,
                          .replication = 2,
                          .config = {{"min.insync.replicas", "1"},
                                     {"message.timestamp.type", "LogAppendTime"},
                                     {"unclean.leader.election.enable", "true"}}};
  testing::CreateClusterTopic(*bus, spec);
  cluster.AwaitSync(topic);
  const BrokerCluster::Partition partition = cluster.Show(topic);
  const int one = partition.leader;
  const int other = Another(partition);
  // The third one stays up. The reader is connected to it, too, and hears from it who leads.
  const std::string elsewhere = NewReplicatedTopic(*bus);
  cluster.Lead(6 - one - other, elsewhere);
  cluster.Kill(other);
  Send(*bus, topic, 20);
  cluster.Kill(one);
  cluster.Start(other);
  EXPECT_EQ(cluster.AwaitOtherLeader(one, topic), other);
  Send(*bus, topic, 5);

  auto consumer = *bus->NewConsumer({.name = "test", .metadata_interval = absl::Milliseconds(100)});
  const std::vector<Start> all = {{.partition = {topic, BusPartition(0)}}, {.partition = {elsewhere, BusPartition(0)}}};
  ASSERT_TRUE(consumer->Assign(all, kBrokerLimit).ok());
  std::atomic<std::size_t> read = 0;
  std::atomic<bool> has_ended = false;
  absl::Status end;
  std::jthread reader([&](const std::stop_token& stop) {
    while (end.ok() && !stop.stop_requested()) {
      const absl::StatusOr<RecordBatch> batch = consumer->Poll({});
      end = batch.status();
      if (batch.ok()) read += batch->size();
    }
    has_ended = true;
  });
  ASSERT_TRUE(Eventually([&] { return read == 5; }));
  cluster.Stop(other);
  cluster.Start(one);
  EXPECT_EQ(cluster.AwaitOtherLeader(other, topic), one);
  EXPECT_TRUE(Eventually([&] { return has_ended || read > 5; }));
  cluster.Continue(other);
  reader.request_stop();
  reader.join();
  EXPECT_EQ(ReasonOf(end), "TOPIC_RECREATED") << end;
  EXPECT_EQ(read, 5u) << testing::DataFault("a reader continues in a log that lacks what it has read");
}

}  // namespace
}  // namespace daybook::bus
