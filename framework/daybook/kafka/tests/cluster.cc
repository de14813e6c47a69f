#include "daybook/kafka/tests/cluster.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/testing/eventually.h"

namespace daybook::testing {
namespace {

std::vector<int> NumbersAt(const boost::json::object& object, const char* name) {
  std::vector<int> numbers;
  for (const boost::json::value& one : object.at(name).as_array()) numbers.push_back(one.to_number<int>());
  return numbers;
}

}  // namespace

BrokerCluster::BrokerCluster() : process_({"python3", "-m", "stack.kafka_cluster"}) {
  // The first one on a machine fetches what it needs, or waits for another test that does.
  const std::string line = process_.ReadLine(absl::Minutes(5));
  boost::system::error_code error;
  const boost::json::value told = boost::json::parse(line, error);
  EXPECT_TRUE(!error && told.is_object()) << "the brokers did not start; they said: " << line;
  if (!error && told.is_object()) bootstrap_ = told.get_object().at("bootstrap").as_string();
}

std::string BrokerCluster::address(int broker) const {
  const std::vector<std::string> all = absl::StrSplit(bootstrap_, ',');
  return all.at(static_cast<std::size_t>(broker) - 1);
}

std::string BrokerCluster::Order(const std::string& order) {
  process_.WriteLine(order);
  std::string answer = process_.ReadLine(absl::Minutes(3));
  EXPECT_TRUE(answer.starts_with("{") && !answer.starts_with("{\"error\"")) << order << ": " << answer;
  return answer;
}

void BrokerCluster::Kill(int broker) { Order(absl::StrCat("kill ", broker)); }
void BrokerCluster::Start(int broker) { Order(absl::StrCat("start ", broker)); }
void BrokerCluster::Stop(int broker) { Order(absl::StrCat("stop ", broker)); }
void BrokerCluster::Continue(int broker) { Order(absl::StrCat("continue ", broker)); }
void BrokerCluster::Lead(int broker, const std::string& topic, std::int32_t partition) {
  Order(absl::StrCat("lead ", broker, " ", topic, " ", partition));
}

BrokerCluster::Partition BrokerCluster::Show(const std::string& topic, std::int32_t partition) {
  boost::system::error_code error;
  const boost::json::value told = boost::json::parse(Order("show " + topic), error);
  if (error || !told.as_object().contains("partitions")) return {};
  const boost::json::object& found =
      told.as_object().at("partitions").as_array().at(static_cast<std::size_t>(partition)).as_object();
  return {.leader = found.at("leader").to_number<int>(),
          .replicas = NumbersAt(found, "replicas"),
          .in_sync = NumbersAt(found, "in_sync")};
}

int BrokerCluster::AwaitOtherLeader(int before, const std::string& topic, std::int32_t partition) {
  int leader = -1;
  EXPECT_TRUE(Eventually([&] {
    leader = Show(topic, partition).leader;
    return leader != -1 && leader != before;
  })) << topic
      << " has no other leader than " << before;
  return leader;
}

void BrokerCluster::AwaitSync(const std::string& topic, std::int32_t partition) {
  EXPECT_TRUE(Eventually([&] {
    const Partition shown = Show(topic, partition);
    return !shown.replicas.empty() && shown.in_sync.size() == shown.replicas.size();
  })) << topic
      << " has replicas that do not catch up";
}

BrokerCluster& SharedCluster() {
  static BrokerCluster cluster;
  return cluster;
}

void CreateClusterTopic(bus::Bus& bus, const bus::TopicSpec& spec) {
  const absl::Status made = bus.admin().CreateTopic(spec, kBrokerLimit);
  // If the answer of a slow broker comes too late, the request is repeated and finds its own topic.
  EXPECT_TRUE(made.ok() || absl::IsAlreadyExists(made)) << made;
}

std::string NewReplicatedTopic(bus::Bus& bus, const std::map<std::string, std::string>& config,
                               std::int32_t partitions) {
  std::map<std::string, std::string> all = {{"min.insync.replicas", "2"}, {"message.timestamp.type", "LogAppendTime"}};
  for (const auto& [name, value] : config) all[name] = value;
  const std::string topic = UniqueName("topic");
  CreateClusterTopic(bus, {.topic = topic, .partitions = partitions, .replication = 3, .config = all});
  return topic;
}

}  // namespace daybook::testing
