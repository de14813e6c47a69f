#include "daybook/bus/internal/admin.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/new_topic.h"
#include "daybook/bus/internal/topic_setup.h"

namespace daybook::bus {

absl::Status EnsureTopics(Admin& admin, std::span<const TopicSpec> specs, absl::Duration timeout) {
  std::vector<std::string> problems;
  std::vector<std::string> under_replicated;
  std::vector<TopicSpec> existing;
  absl::StatusCode code = absl::StatusCode::kFailedPrecondition;
  std::string_view why;
  for (const TopicSpec& spec : specs) {
    absl::StatusOr<TopicSpec> present = admin.DescribeTopic(spec.topic, timeout);
    if (absl::IsNotFound(present.status())) {
      const absl::Status created = internal::CreateProtectedTopic(admin, spec, timeout);
      if (created.ok()) continue;
      present = absl::IsAlreadyExists(created) ? DescribeNewTopic(admin, spec.topic, timeout) : created;
    }
    if (!present.ok()) {
      const absl::Status failed = internal::WithHowToCreate(present.status(), spec);
      if (!absl::IsPermissionDenied(failed)) return Annotate(failed, "topic " + spec.topic);
      code = failed.code();
      problems.emplace_back(failed.message());
      continue;
    }
    if (present->partitions != spec.partitions) {
      problems.push_back(absl::StrCat(spec.topic, " has ", present->partitions, " partitions, not ", spec.partitions));
    }
    existing.push_back(*present);
    internal::AppendDifferences(spec.config, *present, problems);
    if (internal::HasShortRetention(spec.config, *present)) why = daybook::internal::cause::kShortRetention;
    if (const int wanted = spec.replication == 0 ? 3 : spec.replication; present->replication < wanted) {
      under_replicated.push_back(absl::StrCat(spec.topic, " has ", present->replication, " of ", wanted));
    }
  }
  if (!problems.empty()) return daybook::internal::WithCause(absl::Status(code, absl::StrJoin(problems, "; ")), why);
  for (const TopicSpec& topic : existing) internal::WarnOfUncleanElection(topic);
  if (!under_replicated.empty()) {  // only on success, so that a caller that retries warns once
    Log(LogLevel::kWarning,
        "topics have too few replicas, so the failure of a broker can lose records. Add replicas with "
        "kafka-reassign-partitions.sh. If there are not enough brokers, configure a lower replication factor",
        {{"replicas", absl::StrJoin(under_replicated, "; ")}});
  }
  return absl::OkStatus();
}

}  // namespace daybook::bus
