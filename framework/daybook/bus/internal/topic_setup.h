#ifndef DAYBOOK_BUS_INTERNAL_TOPIC_SETUP_H_
#define DAYBOOK_BUS_INTERNAL_TOPIC_SETUP_H_

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"

// Creates and compares topics on brokers where an administrator may have created them, and where this process may lack
// the right to. Kafka checks that right before it looks for the topic, so nothing is created without looking first.
//
// Thread safety: free functions.
namespace daybook::bus::internal {

// The topic's own value, or else the brokers'. "(default)" if it is not known.
std::string ValueInEffect(const TopicSpec& topic, const std::string& name);

// Appends a sentence for each setting whose value in effect is neither the wanted one nor a safer one. Brokers that
// do not report min.insync.replicas or max.message.bytes are trusted with it.
void AppendDifferences(const std::map<std::string, std::string>& wanted, const TopicSpec& present,
                       std::vector<std::string>& differences);

// Whether retention.ms is among those differences.
bool HasShortRetention(const std::map<std::string, std::string>& wanted, const TopicSpec& present);

// Kafka's default for max.message.bytes.
inline constexpr std::size_t kDefaultTopicLimitBytes = 1'048'588;

// Returns the topic's max.message.bytes, if the brokers report it.
std::optional<std::size_t> RecordLimitOf(const TopicSpec& topic);

// Says that the topic has this limit, and how to raise it for a record of `needed` bytes.
std::string DescribeLowLimit(const std::string& topic, std::size_t limit, std::size_t needed);

// kFailedPrecondition if the topic's limit would refuse an event that a command may store.
absl::Status CheckRecordsFit(const TopicSpec& topic);

// If `status` is a refusal, adds how an administrator creates the topic.
absl::Status WithHowToCreate(const absl::Status& status, const TopicSpec& spec);

// Creates the topic with unclean leader election disabled, unless `spec` has its own value. If the brokers forbid that
// setting, the topic inherits theirs. Errors as Admin::CreateTopic.
absl::Status CreateProtectedTopic(Admin& admin, const TopicSpec& spec, absl::Duration timeout);

// Warns if a replica that lacks records can become the topic's leader.
void WarnOfUncleanElection(const TopicSpec& present);

// Does not compare the topics that exist, so it needs only the right to describe them. kPermissionDenied names all that
// are missing. Other errors as Admin::CreateTopic.
absl::Status CreateMissingTopics(Admin& admin, std::span<const TopicSpec> specs, absl::Duration timeout);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_TOPIC_SETUP_H_
