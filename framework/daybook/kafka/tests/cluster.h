#ifndef DAYBOOK_KAFKA_TESTS_CLUSTER_H_
#define DAYBOOK_KAFKA_TESTS_CLUSTER_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/bus/internal/bus.h"
#include "daybook/kafka/tests/broker.h"

namespace daybook::testing {

// Three brokers that replicate to each other (python3 -m stack.kafka_cluster), for faults of single ones. Their ids are
// 1 to 3. They end with this object. An order that is not carried out fails the test.
//
//   BrokerCluster& cluster = SharedCluster();
//   const std::string topic = NewReplicatedTopic(*bus);
//   cluster.Stop(cluster.Show(topic).leader);
//
// Thread safety: one thread at a time.
class BrokerCluster {
 public:
  BrokerCluster();

  const std::string& bootstrap() const { return bootstrap_; }
  // Of one broker alone.
  std::string address(int broker) const;

  void Kill(int broker);      // SIGKILL
  void Start(int broker);     // with the data and the address that it had; returns when it serves
  void Stop(int broker);      // SIGSTOP: its connections stay, and say nothing
  void Continue(int broker);  // SIGCONT
  // Makes a broker the leader of a partition once it is in sync. Returns when all serving brokers know it.
  void Lead(int broker, const std::string& topic, std::int32_t partition = 0);

  struct Partition {
    int leader = -1;  // -1 = it has none
    std::vector<int> replicas;
    std::vector<int> in_sync;
  };
  Partition Show(const std::string& topic, std::int32_t partition = 0);
  // Waits until the partition has a leader other than `before`, and returns it.
  int AwaitOtherLeader(int before, const std::string& topic, std::int32_t partition = 0);
  // Waits until all replicas of the partition are in sync.
  void AwaitSync(const std::string& topic, std::int32_t partition = 0);

 private:
  std::string Order(const std::string& order);

  ChildProcess process_;
  std::string bootstrap_;
};

// The cluster that all tests of this process share. Each test leaves its three brokers running.
BrokerCluster& SharedCluster();

// Fails the test unless the topic exists afterwards.
void CreateClusterTopic(bus::Bus& bus, const bus::TopicSpec& spec);

// A topic as a journal needs it: three replicas, of which two must have a record, and the brokers' time-stamps.
// `config` is added, and wins.
std::string NewReplicatedTopic(bus::Bus& bus, const std::map<std::string, std::string>& config = {},
                               std::int32_t partitions = 1);

}  // namespace daybook::testing

#endif  // DAYBOOK_KAFKA_TESTS_CLUSTER_H_
