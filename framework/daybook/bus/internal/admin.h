#ifndef DAYBOOK_BUS_INTERNAL_ADMIN_H_
#define DAYBOOK_BUS_INTERNAL_ADMIN_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/record.h"

namespace daybook::bus {

struct TopicSpec {
  std::string topic;
  std::int32_t partitions = 1;
  std::int16_t replication = 1;               // brokers that have a copy; 0 = three, or all if there are fewer
  std::map<std::string, std::string> config;  // Kafka's topic settings: {"cleanup.policy", "compact"}
  // Set by DescribeTopic, and otherwise ignored: the values that the topic takes from the brokers' settings.
  std::map<std::string, std::string> inherited = {};
};

// Makes, describes and deletes topics.
//
//   const std::vector<TopicSpec> topics = {{.topic = "events.v1", .partitions = 3}};
//   DAYBOOK_RETURN_IF_ERROR(EnsureTopics(bus.admin(), topics, absl::Seconds(30)));
//
// Thread safety: every method from any thread. Every call blocks for at most its timeout; kUnavailable: no answer in
// it.
class Admin {
 public:
  virtual ~Admin() = default;

  // Returns when the topic can be written. kAlreadyExists; kInvalidArgument: name, number or setting, with the broker's
  // words; kPermissionDenied.
  virtual absl::Status CreateTopic(const TopicSpec& spec, absl::Duration timeout) = 0;

  // What the topic is now; `config` has the settings that are not defaults. kNotFound.
  virtual absl::StatusOr<TopicSpec> DescribeTopic(std::string_view topic, absl::Duration timeout) = 0;

  // Names of all topics but the broker's own, sorted.
  virtual absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration timeout) = 0;

  // Raises the number of partitions to `partitions`. kNotFound; kInvalidArgument: not more than there are.
  // Keys then hash to other partitions: only for topics whose readers do not mind.
  virtual absl::Status AddPartitions(std::string_view topic, std::int32_t partitions, absl::Duration timeout) = 0;

  // Forgets the records before `before`, as retention does. kNotFound.
  virtual absl::Status DeleteRecords(const TopicPartition& partition, Offset before, absl::Duration timeout) = 0;

  // Returns when the topic is gone from the broker's list. kNotFound.
  virtual absl::Status DeleteTopic(std::string_view topic, absl::Duration timeout) = 0;

  // Returns the MembershipOptions::name of each member of a group. A member that has died is listed until its session
  // expires. It asks every broker, so call it rarely.
  virtual absl::StatusOr<std::vector<std::string>> ListMembers(std::string_view /*group*/, absl::Duration /*timeout*/) {
    return absl::UnimplementedError("this bus does not list the members of groups");
  }
};

// Creates those that do not exist, and needs no right to create the others. It changes no topic.
//   kFailedPrecondition  names all that have another number of partitions, or another value in effect for a setting
//                        that `specs` names. A longer retention, larger records and more in-sync replicas are accepted
//   kPermissionDenied    names each missing right, and the settings to create the topic with
absl::Status EnsureTopics(Admin& admin, std::span<const TopicSpec> specs, absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_ADMIN_H_
