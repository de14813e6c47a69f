// The part of KafkaConsumer that checks whether the topics still have the records that were read last.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/read_mark.h"
#include "daybook/kafka/internal/incoming.h"
#include "daybook/kafka/internal/kafka_consumer.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

constexpr int kLooksMax = 1000;                            // at records in one Poll, once its time is over
constexpr absl::Duration kMarkTimeout = absl::Seconds(5);  // for the requests about a record that is gone
constexpr absl::Duration kCheckerTimeout = absl::Seconds(1);
constexpr absl::Duration kCheckerLifetime = absl::Minutes(1);  // after its last use
constexpr char kCheckerFetchBytes[] = "65536";  // for each partition; brokers still return one larger batch

absl::Status Recreated(const TopicPartition& partition, const ReadMark& last) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        partition.ToString(), " no longer has the record that was read at offset ", last.offset.value(),
                        ": the topic was recreated, or its brokers have lost records. See "
                        "docs/operate/kafka.md#recreate-a-topic")),
                    "TOPIC_RECREATED");
}

// Whether a reader that asked for a place got another one, or none.
bool IsAboutPlace(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_NO_ERROR || error == RD_KAFKA_RESP_ERR__PARTITION_EOF ||
         error == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET || error == RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE;
}

}  // namespace

// Reads the record at each mark, which must be the one that was read.
absl::Status KafkaConsumer::CheckMarks(std::span<const Start> starts, absl::Duration timeout) {
  DAYBOOK_RETURN_IF_ERROR(BeginCheck(starts));
  const absl::Duration deadline = MonotonicNow() + timeout;
  while (!open_marks_.empty()) {
    if (MonotonicNow() > deadline) return absl::UnavailableError("the broker did not return the last record in time");
    DAYBOOK_RETURN_IF_ERROR(StepCheck(absl::Milliseconds(100)).status());
  }
  return client_->Assign(nullptr);
}

absl::Status KafkaConsumer::BeginCheck(std::span<const Start> starts) {
  std::vector<Start> at_marks;
  open_marks_.clear();
  checked_leaders_.clear();
  for (const Start& start : starts) {
    if (!start.last.has_value() || start.next == Offset()) continue;
    at_marks.push_back({.partition = start.partition, .next = start.last->offset, .last = std::nullopt});
    open_marks_[start.partition] = *start.last;
  }
  return at_marks.empty() ? absl::OkStatus() : AssignList(at_marks);
}

// One answer of the broker, waited for at most so long; false: there was none.
absl::StatusOr<bool> KafkaConsumer::StepCheck(absl::Duration timeout) {
  const MessageHandle message(rd_kafka_consumer_poll(client_->get(), ToMilliseconds(timeout)));
  if (message == nullptr) return false;
  if (message->rkt == nullptr) return true;
  const auto found =
      open_marks_.find(TopicPartition{rd_kafka_topic_name(message->rkt), BusPartition(message->partition)});
  if (found == open_marks_.end()) return true;
  client_->SayReachable();
  const auto [partition, mark] = *found;
  if (message->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {  // the mark stays open
    absl::MutexLock lock(&mu_);
    DAYBOOK_RETURN_IF_ERROR(Refuse(partition, *message));
    return true;
  }
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR && message->offset == mark.offset.value()) {
    std::vector<Header> headers;
    AppendHeaders(*message, headers);
    if (!MatchesMark(RecordOf(*message, headers), mark)) return Recreated(partition, mark);
  } else if (IsAboutPlace(message->err)) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_gone, CheckMarkIsGone(partition, mark, *message));
    if (!is_gone) return true;
  }
  checked_leaders_[partition] = rd_kafka_message_broker_id(message.get());
  open_marks_.erase(partition);  // other errors: reading on meets them too
  return true;
}

// There is no record at the mark. Retention and compaction can have taken it. Where neither can, the topic is another
// one (with the end of a transaction there), or its leader lacks records. False: a broker that has just become the
// leader does not show all its records yet, so this one may still come.
absl::StatusOr<bool> KafkaConsumer::CheckMarkIsGone(const TopicPartition& partition, const ReadMark& mark,
                                                    const rd_kafka_message_t& answer) {
  const absl::Duration deadline = MonotonicNow() + kMarkTimeout;
  DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, Offsets(partition, deadline - MonotonicNow()));
  if (mark.offset < range.begin) return true;
  if (mark.offset >= range.end) return Recreated(partition, mark);
  const bool has_ended = answer.err != RD_KAFKA_RESP_ERR_NO_ERROR && answer.err != RD_KAFKA_RESP_ERR__PARTITION_EOF;
  if (has_ended) return absl::UnavailableError(partition.ToString() + " got more records during the check");
  if (answer.offset <= mark.offset.value()) return false;
  const absl::StatusOr<bool> is_compacted = admin_.IsCompacted(partition.topic, deadline - MonotonicNow());
  if (absl::IsPermissionDenied(is_compacted.status())) {
    Log(LogLevel::kWarning, "cannot tell whether a topic was recreated, because this process may not read its settings",
        {{"partition", partition.ToString()}, {"offset", mark.offset.value()}});
    return true;
  }
  DAYBOOK_RETURN_IF_ERROR(is_compacted.status());
  if (!*is_compacted) return Recreated(partition, mark);
  return true;
}

// After a rejected fetch, the partition's next record starts a check, as if it came from a new leader.
void KafkaConsumer::NoteInterruptions() {
  constexpr std::int32_t kNoBroker = -2;
  const std::optional<Connections::Interruptions> interruptions = client_->connections().TakeInterruptions();
  if (!interruptions) return;
  const absl::MutexLock lock(&mu_);
  for (const TopicPartition& partition : interruptions->rejected) {
    if (State* state = Find(partition.topic, partition.partition.value())) state->leader = kNoBroker;
  }
  for (const TopicPartition& partition : interruptions->resumed) {
    if (State* state = Find(partition.topic, partition.partition.value())) state->was_paused = true;
  }
  if (interruptions->stalled.empty()) return;
  for (auto& [topic, of_topic] : states_) {
    for (std::optional<State>& state : of_topic) {
      if (state && (!state->leader || interruptions->stalled.contains(*state->leader))) state->was_paused = true;
    }
  }
}

// A reader that catches up is paused about once per second, so it cannot afford to discard its read-ahead each time.
// After an error, the caller starts a full check.
absl::Status KafkaConsumer::CheckPausedMarks() {
  std::vector<Start> paused;
  for (const Start& place : Places()) {
    const absl::MutexLock lock(&mu_);
    State& state = *Find(place.partition.topic, place.partition.partition.value());
    if (place.last && std::exchange(state.was_paused, false)) paused.push_back(place);
  }
  if (checker_ == nullptr) {
    BusOptions kafka = client_->options();
    kafka.figures = nullptr;
    kafka.properties["consumer.max.partition.fetch.bytes"] = kCheckerFetchBytes;
    const ConsumerOptions options = {.name = options_.name + "-check", .isolation = options_.isolation};
    DAYBOOK_ASSIGN_OR_RETURN(checker_, Make(kafka, options, admin_));
  }
  checker_unused_at_ = MonotonicNow() + kCheckerLifetime;
  const absl::Status checked = checker_->CheckMarks(paused, kCheckerTimeout);
  if (!checked.ok()) checker_.reset();  // it is still fetching
  return checked;
}

void KafkaConsumer::CheckAgain(absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  if (check_ == Check::kDue) {
    failure_ = BeginCheck(Places());
    check_ = Check::kUnderWay;
  }
  // Whoever only looks, without time to wait, comes to an end too: some of what is there is taken.
  absl::StatusOr<bool> step = true;
  int looks = 0;
  while (step.ok() && failure_.ok() && !open_marks_.empty() &&
         (MonotonicNow() < deadline || (*step && ++looks <= kLooksMax))) {
    step = StepCheck(std::max(deadline - MonotonicNow(), absl::ZeroDuration()));
  }
  const bool is_refused = absl::IsPermissionDenied(step.status()) && options_.on_refusal == OnRefusal::kRetry;
  if (absl::IsUnavailable(step.status()) || is_refused || (!step.ok() && !std::exchange(is_suspected_, true))) {
    // Not answered; or what was read ahead before may have been taken for what is there: once more.
    check_ = Check::kDue;
    return;
  }
  if (failure_.ok()) failure_ = step.status();
  if (failure_.ok() && !open_marks_.empty()) return;
  check_ = Check::kNone;
  is_suspected_ = false;
  if (!failure_.ok()) return;
  {
    absl::MutexLock lock(&mu_);
    NoteLeaders();
  }
  client_->connections().ForgetPauses();
  failure_ = AssignList(Places());
}

}  // namespace daybook::bus::internal
