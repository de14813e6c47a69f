#include "daybook/kafka/internal/kafka_membership.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

// librdkafka has no getter for it. Its serialised form begins with a magic word that names the form, and then the
// generation as the machine holds it; another form gives nothing.
std::optional<Generation> GenerationOf(const rd_kafka_consumer_group_metadata_t* metadata) {
  constexpr std::string_view kMagic = "CGMDv2:";
  void* bytes = nullptr;
  std::size_t size = 0;
  const ErrorHandle error(rd_kafka_consumer_group_metadata_write(metadata, &bytes, &size));
  if (error != nullptr) return std::nullopt;
  std::optional<Generation> generation;
  const std::string_view text(static_cast<const char*>(bytes), size);
  if (text.starts_with(kMagic) && size >= kMagic.size() + sizeof(std::int32_t)) {
    std::int32_t number = -1;
    std::memcpy(&number, text.data() + kMagic.size(), sizeof(number));
    generation = Generation(number);
  }
  rd_kafka_mem_free(nullptr, bytes);
  return generation;
}

std::vector<TopicPartition> ToPartitions(const rd_kafka_topic_partition_list_t* list) {
  std::vector<TopicPartition> all;
  for (int i = 0; i < list->cnt; ++i) all.push_back({list->elems[i].topic, BusPartition(list->elems[i].partition)});
  return all;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Membership>> KafkaMembership::Make(const BusOptions& kafka,
                                                                  const MembershipOptions& options) {
  if (options.group.empty()) return absl::InvalidArgumentError("MembershipOptions::group is empty");
  if (options.topics.empty()) return absl::InvalidArgumentError("MembershipOptions::topics is empty");
  auto client = std::make_unique<Client>(kafka, Role::kConsumer, options.group);
  Settings settings = {{"group.id", options.group},
                       {"session.timeout.ms", absl::StrCat(ToMilliseconds(options.session_timeout))},
                       {"heartbeat.interval.ms", absl::StrCat(ToMilliseconds(options.heartbeat_interval))},
                       {"max.poll.interval.ms", absl::StrCat(ToMilliseconds(options.poll_interval_max))},
                       {"partition.assignment.strategy", "range"},  // eager: the cooperative one is broken in 2.0.2
                       // There is nothing to commit. But heartbeats leave when the client's main thread happens to wake
                       // up, which it would do twice a second only.
                       {"enable.auto.commit", "true"},
                       {"auto.commit.interval.ms", absl::StrCat(ToMilliseconds(options.heartbeat_interval / 2))},
                       {"enable.auto.offset.store", "false"},
                       {"isolation.level", "read_committed"}};
  // The brokers make a member's id of this, and the assignment follows the order of the ids.
  if (!options.name.empty()) settings["client.id"] = absl::StrCat(kafka.client_id, "-", options.name);
  DAYBOOK_ASSIGN_OR_RETURN(ConfHandle conf, client->MakeConf(settings));
  rd_kafka_conf_set_rebalance_cb(conf.get(), OnRdRebalance);
  DAYBOOK_RETURN_IF_ERROR(client->Start(std::move(conf)));
  std::unique_ptr<KafkaMembership> membership(new KafkaMembership(std::move(client), options));
  membership->client_->owner = membership.get();
  membership->last_poll_ = MonotonicNow();
  membership->ReadMetadata();
  rd_kafka_t* const raw = membership->client_->get();
  rd_kafka_poll_set_consumer(raw);
  const ListHandle topics(rd_kafka_topic_partition_list_new(static_cast<int>(options.topics.size())));
  for (const std::string& topic : options.topics) {
    rd_kafka_topic_partition_list_add(topics.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  }
  DAYBOOK_RETURN_IF_ERROR(RdStatus(rd_kafka_subscribe(raw, topics.get()), "join group " + options.group));
  return membership;
}

KafkaMembership::~KafkaMembership() {
  const absl::Status left = Leave(absl::Seconds(5));
  if (!left.ok())
    Log(LogLevel::kWarning, "this process left a group without telling the brokers", {{"group", options_.group}});
}

void KafkaMembership::OnRdRebalance(rd_kafka_t* client, rd_kafka_resp_err_t error,
                                    rd_kafka_topic_partition_list_t* partitions, void* opaque) noexcept {
  KafkaMembership& self = *static_cast<KafkaMembership*>(Client::Of(opaque).owner);
  if (self.has_left_) return self.client_->OweLettingGo();
  // Otherwise Poll would report the change only after its timeout. It comes last, because other calls reset it.
  const absl::Cleanup end_poll = [client] { rd_kafka_yield(client); };
  if (error == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    self.Acquire(partitions);
    return;
  }
  // A revocation that has waited here for longer than the group waits for us is history.
  const bool is_late = self.since_last_poll_ > std::min(self.options_.session_timeout, self.options_.poll_interval_max);
  const bool is_lost =
      is_late || rd_kafka_assignment_lost(client) != 0 || error != RD_KAFKA_RESP_ERR__REVOKE_PARTITIONS;
  self.LetGo(is_lost ? OwnershipChange::Kind::kLost : OwnershipChange::Kind::kRevoked);
}

void KafkaMembership::Acquire(rd_kafka_topic_partition_list_t* partitions) {
  for (int i = 0; i < partitions->cnt; ++i) partitions->elems[i].offset = RD_KAFKA_OFFSET_END;
  const absl::Status assigned = client_->Assign(partitions);
  rd_kafka_pause_partitions(client_->get(), partitions);
  if (!assigned.ok()) failure_ = assigned;
  join_refusal_ = absl::OkStatus();
  ReadMetadata();
  absl::MutexLock lock(&mu_);
  owned_ = ToPartitions(partitions);
  if (owned_.empty()) return;  // nothing for us in this generation
  changes_.push_back(
      {.kind = OwnershipChange::Kind::kAcquired, .partitions = owned_, .generation = metadata_.generation});
}

void KafkaMembership::LetGo(OwnershipChange::Kind kind) {
  bool has_told = false;
  {
    absl::MutexLock lock(&mu_);
    if (!owned_.empty()) {
      if (!changes_.empty() && changes_.back().kind == OwnershipChange::Kind::kAcquired) {
        changes_.pop_back();  // it was never told
      } else {
        changes_.push_back({.kind = kind, .partitions = owned_, .generation = metadata_.generation});
        has_told = true;
      }
    }
    owned_.clear();
    metadata_.generation = Generation(-1);
  }
  if (has_told && kind == OwnershipChange::Kind::kRevoked) {
    must_unassign_ = true;
    return;
  }
  const absl::Status unassigned = client_->Assign(nullptr);
  if (!unassigned.ok()) failure_ = unassigned;
}

void KafkaMembership::ReadMetadata() {
  const GroupMetadataHandle now(rd_kafka_consumer_group_metadata(client_->get()));
  ReadMemberId();
  absl::MutexLock lock(&mu_);
  metadata_.generation = now == nullptr ? Generation(-1) : GenerationOf(now.get()).value_or(Generation(-1));
}

void KafkaMembership::ReadMemberId() {
  char* const member = rd_kafka_memberid(client_->get());
  absl::MutexLock lock(&mu_);
  metadata_.member_id = member == nullptr ? "" : member;
  if (member != nullptr) rd_kafka_mem_free(client_->get(), member);
}

absl::StatusOr<std::optional<OwnershipChange>> KafkaMembership::Poll(absl::Duration timeout) {
  if (has_left_) return absl::CancelledError("the group was left");
  const absl::Duration now = MonotonicNow();
  since_last_poll_ = now - std::exchange(last_poll_, now);
  if (must_unassign_) {
    must_unassign_ = false;
    DAYBOOK_RETURN_IF_ERROR(client_->Assign(nullptr));
  }
  if (doubts_topics_ && now >= check_topics_at_) SettleDoubts();
  if (failure_.ok() && metadata().member_id.empty()) ReadMemberId();
  const absl::Duration deadline = MonotonicNow() + timeout;
  while (true) {
    if (!changes_.empty()) {
      OwnershipChange change = std::move(changes_.front());
      changes_.pop_front();
      return change;
    }
    if (!failure_.ok()) return failure_;
    const MessageHandle message(rd_kafka_consumer_poll(client_->get(), ToMilliseconds(deadline - MonotonicNow())));
    last_poll_ = MonotonicNow();
    if (message != nullptr && message->err != RD_KAFKA_RESP_ERR_NO_ERROR) failure_ = TakeError(*message);
    if (message == nullptr && changes_.empty() && failure_.ok() && MonotonicNow() >= deadline) break;
  }
  DAYBOOK_RETURN_IF_ERROR(topic_refusal_);
  // A member that keeps its assignment gets no new one, so nothing would show that a refusal is over.
  if (!join_refusal_.ok() && metadata().generation < Generation(0)) return join_refusal_;
  return std::nullopt;
}

void KafkaMembership::SettleDoubts() {
  const absl::Status there = CheckTopics();
  doubts_topics_ = !there.ok();
  if (absl::IsNotFound(there)) failure_ = there;
  topic_refusal_ = absl::IsPermissionDenied(there) ? there : absl::OkStatus();
  if (!topic_refusal_.ok()) check_topics_at_ = MonotonicNow() + absl::Seconds(1);
}

absl::Status KafkaMembership::CheckTopics() const {
  for (const std::string& topic : options_.topics) {
    DAYBOOK_RETURN_IF_ERROR(AskKnownPartitionCount(client_->get(), topic, 1, options_.session_timeout).status());
  }
  return absl::OkStatus();
}

absl::Status KafkaMembership::TakeError(const rd_kafka_message_t& message) {
  switch (message.err) {
    case RD_KAFKA_RESP_ERR__PARTITION_EOF:
      return absl::OkStatus();
    case RD_KAFKA_RESP_ERR__MAX_POLL_EXCEEDED:
      Log(LogLevel::kWarning, "this member stalled for too long, and loses its partitions",
          {{"group", options_.group}});
      return absl::OkStatus();
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      doubts_topics_ = true;
      return absl::OkStatus();
    case RD_KAFKA_RESP_ERR__FATAL:
      LetGo(OwnershipChange::Kind::kLost);
      return absl::FailedPreconditionError(
          absl::StrCat("membership of group ", options_.group, ": ", rd_kafka_message_errstr(&message)));
    default:
      break;
  }
  const absl::Status status =
      RdStatus(message.err, "membership of group " + options_.group, rd_kafka_message_errstr(&message));
  if (absl::IsPermissionDenied(status) || absl::IsInvalidArgument(status)) {  // librdkafka tries again by itself
    join_refusal_ = WithRight(status, "Read", "group " + options_.group);
    if (message.err != RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT) return absl::OkStatus();
    join_refusal_ =
        Annotate(status, absl::StrCat("the session timeout of ", absl::FormatDuration(options_.session_timeout),
                                      " must be between the brokers' group.min.session.timeout.ms and "
                                      "group.max.session.timeout.ms"));
    return absl::OkStatus();
  }
  if (absl::IsNotFound(status)) {
    const absl::Status there = CheckTopics();
    if (absl::IsNotFound(there)) return there;
    doubts_topics_ = !there.ok();  // the client does not report it again
  }
  if (!absl::IsUnavailable(status) && !absl::IsNotFound(status)) return status;
  client_->OnError(message.err, rd_kafka_message_errstr(&message));
  return absl::OkStatus();
}

absl::Status KafkaMembership::Leave(absl::Duration timeout) {
  if (has_left_) return absl::OkStatus();
  has_left_ = true;
  if (must_unassign_) client_->OweLettingGo();
  const absl::Status closed = client_->CloseConsumer(timeout);
  absl::MutexLock lock(&mu_);
  owned_.clear();
  metadata_.generation = Generation(-1);
  return closed.ok() ? closed : Annotate(closed, "group " + options_.group);
}

std::vector<TopicPartition> KafkaMembership::owned() const {
  absl::MutexLock lock(&mu_);
  return owned_;
}

GroupMetadata KafkaMembership::metadata() const {
  absl::MutexLock lock(&mu_);
  return metadata_;
}

}  // namespace daybook::bus::internal
