#include "daybook/bus/internal/retention.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/bus/internal/topic_setup.h"

namespace daybook::bus::internal {
namespace {

using daybook::internal::kRetentionDay;
using daybook::internal::kRetentionMax;

// Kafka writes "never" as -1, or as a huge number.
std::optional<absl::Duration> DurationSetting(const TopicSpec& topic, const std::string& name) {
  std::int64_t ms = 0;
  if (!absl::SimpleAtoi(ValueInEffect(topic, name), &ms)) return std::nullopt;
  return ms < 0 || absl::Milliseconds(ms) > kRetentionMax ? absl::InfiniteDuration() : absl::Milliseconds(ms);
}

}  // namespace

TopicConfig RetentionConfig(absl::Duration retention) {
  if (retention == absl::InfiniteDuration()) return {{"retention.ms", "-1"}};
  return {{"retention.ms", absl::StrCat(absl::ToInt64Milliseconds(retention))},
          {"segment.ms", absl::StrCat(absl::ToInt64Milliseconds(std::min(retention, kRetentionDay)))}};
}

std::optional<absl::Duration> RecordLifetime(const TopicSpec& topic) {
  const std::string policy = ValueInEffect(topic, "cleanup.policy");
  const bool compacts = absl::StrContains(policy, "compact");
  std::optional<absl::Duration> deleted = absl::InfiniteDuration();
  if (!compacts || absl::StrContains(policy, "delete")) deleted = DurationSetting(topic, "retention.ms");
  if (deleted && *deleted != absl::InfiniteDuration()) {
    const std::optional<absl::Duration> segment = DurationSetting(topic, "segment.ms");
    deleted = segment ? std::optional(*deleted + *segment) : std::nullopt;
  }
  if (!compacts) return deleted;
  const std::optional<absl::Duration> compacted = DurationSetting(topic, "max.compaction.lag.ms");
  if (!deleted || !compacted) return std::nullopt;
  return std::min(*deleted, *compacted);
}

std::string AlterCommand(const std::string& topic, const TopicConfig& config) {
  return absl::StrCat("kafka-configs.sh --bootstrap-server BROKER --alter --entity-type topics --entity-name ", topic,
                      " --add-config ", absl::StrJoin(config, ",", absl::PairFormatter("=")));
}

absl::Status CheckRecordsExpire(const TopicSpec& topic, const TopicConfig& wanted) {
  const std::optional<absl::Duration> limit = RecordLifetime({.topic = topic.topic, .config = wanted});
  if (!limit || RecordLifetime(topic).value_or(absl::InfiniteDuration()) <= *limit) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(topic.topic, " keeps records for longer than the configured retention. Once every instance runs ",
                   "with this retention, apply it: ", AlterCommand(topic.topic, wanted)));
}

}  // namespace daybook::bus::internal
