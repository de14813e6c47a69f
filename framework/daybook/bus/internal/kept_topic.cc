#include "daybook/bus/internal/kept_topic.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/topic_setup.h"

namespace daybook::bus {
namespace {

// Once per process and topic. If the brokers do not respond, the next call asks again.
void WarnIfRecordsCanBeLost(Admin& admin, const std::string& topic, absl::Duration timeout) {
  static auto* const mu = new absl::Mutex;
  static auto* const checked = new std::set<std::string>;
  if (absl::MutexLock lock(mu); checked->contains(topic)) return;
  const absl::StatusOr<TopicSpec> present = admin.DescribeTopic(topic, timeout);
  if (!present.ok() && !absl::IsPermissionDenied(present.status())) return;
  if (absl::MutexLock lock(mu); !checked->insert(topic).second) return;
  if (!present.ok()) {
    Log(LogLevel::kWarning, "the retention of a topic cannot be checked; it must be unlimited",
        {{"topic", topic}, {"error", present.status().ToString()}});
    return;
  }
  internal::WarnOfUncleanElection(*present);
  std::vector<std::string> differences;
  internal::AppendDifferences({{"retention.bytes", "-1"}, {"retention.ms", "-1"}}, *present, differences);
  if (differences.empty()) return;
  Log(LogLevel::kWarning, "a topic must keep its records, but they expire",
      {{"topic", topic},
       {"settings", absl::StrJoin(differences, "; ")},
       {"fix", absl::StrCat("kafka-configs.sh --alter --entity-type topics --entity-name ", topic,
                            " --add-config retention.ms=-1,retention.bytes=-1")}});
}

}  // namespace

absl::Status EnsureKeptTopic(Admin& admin, std::string_view topic, absl::Duration timeout) {
  const TopicSpec spec = {
      .topic = std::string(topic), .partitions = 1, .replication = 0, .config = {{"retention.ms", "-1"}}};
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_RETURN_IF_ERROR(Annotate(internal::CreateMissingTopics(admin, {&spec, 1}, timeout), topic));
  const absl::Duration left = deadline - MonotonicNow();
  if (left > absl::ZeroDuration()) WarnIfRecordsCanBeLost(admin, spec.topic, left);
  return absl::OkStatus();
}

}  // namespace daybook::bus
