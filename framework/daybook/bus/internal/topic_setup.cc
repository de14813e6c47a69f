#include "daybook/bus/internal/topic_setup.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/size_limit.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/new_topic.h"
#include "daybook/bus/internal/retention.h"

namespace daybook::bus::internal {
namespace {

constexpr char kUncleanElection[] = "unclean.leader.election.enable";
constexpr char kMaxMessageBytes[] = "max.message.bytes";
constexpr char kUnreported[] = "(default)";

bool IsAtLeastAsSafe(const std::string& name, const std::string& value, const std::string& wanted) {
  constexpr std::int64_t kUnlimited = std::int64_t{1} << 62;  // some tools write the largest number instead of -1
  const bool is_minimum = name == kMaxMessageBytes || name == "min.insync.replicas";
  // Redpanda, for example, has no min.insync.replicas, because a majority always acknowledges.
  if (is_minimum && value == kUnreported) return true;
  std::int64_t number = 0;
  std::int64_t least = 0;
  if (!absl::SimpleAtoi(value, &number) || !absl::SimpleAtoi(wanted, &least)) return value == wanted;
  if (name == "retention.ms" || name == "retention.bytes")
    return number < 0 || number >= (least < 0 ? kUnlimited : least);
  return is_minimum ? number >= least : number == least;
}

}  // namespace

std::string ValueInEffect(const TopicSpec& topic, const std::string& name) {
  // Managed services hide some settings, and leave them at Kafka's defaults.
  const std::map<std::string, std::string> defaults = {{"retention.bytes", "-1"}, {kUncleanElection, "false"}};
  for (const auto* const settings : {&topic.config, &topic.inherited, &defaults}) {
    if (const auto found = settings->find(name); found != settings->end()) return found->second;
  }
  return kUnreported;
}

void AppendDifferences(const std::map<std::string, std::string>& wanted, const TopicSpec& present,
                       std::vector<std::string>& differences) {
  for (const auto& [name, value] : wanted) {
    const std::string in_effect = ValueInEffect(present, name);
    if (IsAtLeastAsSafe(name, in_effect, value)) continue;
    differences.push_back(absl::StrCat(present.topic, " has ", name, "=", in_effect, ", not ", value));
  }
}

bool HasShortRetention(const std::map<std::string, std::string>& wanted, const TopicSpec& present) {
  const auto found = wanted.find("retention.ms");
  return found != wanted.end() && !IsAtLeastAsSafe(found->first, ValueInEffect(present, found->first), found->second);
}

std::optional<std::size_t> RecordLimitOf(const TopicSpec& topic) {
  std::size_t limit = 0;
  return absl::SimpleAtoi(ValueInEffect(topic, kMaxMessageBytes), &limit) ? std::optional(limit) : std::nullopt;
}

std::string DescribeLowLimit(const std::string& topic, std::size_t limit, std::size_t needed) {
  constexpr std::size_t kStep = std::size_t{1} << 20;
  const std::size_t raised = needed <= kDefaultTopicLimitBytes ? kDefaultTopicLimitBytes : (needed / kStep + 1) * kStep;
  return absl::StrCat(topic, " has max.message.bytes=", limit,
                      ". Raise it: ", AlterCommand(topic, {{kMaxMessageBytes, absl::StrCat(raised)}}));
}

absl::Status CheckRecordsFit(const TopicSpec& topic) {
  using daybook::internal::kRecordBytesMax;
  const std::size_t limit = RecordLimitOf(topic).value_or(kRecordBytesMax);
  if (limit >= kRecordBytesMax) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("a record may have ", kRecordBytesMax, " bytes, but ",
                                                    DescribeLowLimit(topic.topic, limit, kRecordBytesMax)));
}

absl::Status WithHowToCreate(const absl::Status& status, const TopicSpec& spec) {
  if (!absl::IsPermissionDenied(status) && !absl::IsInvalidArgument(status)) return status;
  std::string text = absl::StrCat(status.message(), ". If the topic is missing, create it: kafka-topics.sh --create",
                                  " --topic ", spec.topic, " --partitions ", spec.partitions, " --replication-factor ",
                                  spec.replication == 0 ? 3 : spec.replication);
  for (const auto& [name, value] : spec.config) absl::StrAppend(&text, " --config ", name, "=", value);
  return absl::Status(status.code(), text);
}

absl::Status CreateProtectedTopic(Admin& admin, const TopicSpec& spec, absl::Duration timeout) {
  TopicSpec protected_spec = spec;
  const bool is_added = protected_spec.config.try_emplace(kUncleanElection, "false").second;
  const absl::Status created = admin.CreateTopic(protected_spec, timeout);
  if (!is_added || !absl::IsInvalidArgument(created)) return created;
  DAYBOOK_RETURN_IF_ERROR(admin.CreateTopic(spec, timeout));
  if (const auto present = DescribeNewTopic(admin, spec.topic, timeout); present.ok()) WarnOfUncleanElection(*present);
  return absl::OkStatus();
}

void WarnOfUncleanElection(const TopicSpec& present) {
  if (ValueInEffect(present, kUncleanElection) != "true") return;
  Log(LogLevel::kWarning,
      "a topic allows unclean leader election, so the failure of a broker can lose records. Disable it for the topic, "
      "or in the brokers' settings",
      {{"topic", present.topic},
       {"fix", absl::StrCat("kafka-configs.sh --alter --entity-type topics --entity-name ", present.topic,
                            " --add-config ", kUncleanElection, "=false")}});
}

absl::Status CreateMissingTopics(Admin& admin, std::span<const TopicSpec> specs, absl::Duration timeout) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> present, admin.ListTopics(timeout));
  std::vector<std::string> refusals;
  for (const TopicSpec& spec : specs) {
    if (std::find(present.begin(), present.end(), spec.topic) != present.end()) continue;
    const absl::Status created = WithHowToCreate(CreateProtectedTopic(admin, spec, timeout), spec);
    if (created.ok() || absl::IsAlreadyExists(created)) continue;
    if (!absl::IsPermissionDenied(created)) return created;
    refusals.emplace_back(created.message());
  }
  return refusals.empty() ? absl::OkStatus() : absl::PermissionDeniedError(absl::StrJoin(refusals, "; "));
}

}  // namespace daybook::bus::internal
