#ifndef DAYBOOK_BUS_INTERNAL_RETENTION_H_
#define DAYBOOK_BUS_INTERNAL_RETENTION_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"

// Translates between a retention and the settings of a topic. An infinite retention keeps records for ever.
//
// Thread safety: free functions.
namespace daybook::bus::internal {

using TopicConfig = std::map<std::string, std::string>;

// Returns retention.ms, and segment.ms if it is finite, because Kafka deletes only whole segments.
TopicConfig RetentionConfig(absl::Duration retention);

// Returns how long a record may remain on the topic. On a compacted topic, the time starts when the record is replaced.
// nullopt: the brokers hide a setting.
std::optional<absl::Duration> RecordLifetime(const TopicSpec& topic);

// Returns the command with which an operator applies the settings.
std::string AlterCommand(const std::string& topic, const TopicConfig& config);

// kFailedPrecondition, with that command, if the topic keeps records for longer than one with the `wanted` settings.
absl::Status CheckRecordsExpire(const TopicSpec& topic, const TopicConfig& wanted);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_RETENTION_H_
