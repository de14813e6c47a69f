#include "daybook/kafka/internal/kafka_consumer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/read_mark.h"
#include "daybook/kafka/internal/client_log.h"
#include "daybook/kafka/internal/incoming.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

constexpr std::size_t kFetchBytesMinMax = 100'000'000;  // librdkafka's

constexpr absl::Duration kAskTimeout = absl::Seconds(1);
constexpr absl::Duration kAskAgain = absl::Milliseconds(200);  // where there was no answer
constexpr absl::Duration kCheckTimeout = absl::Seconds(5);     // for what is asked where a record is gone
constexpr absl::Duration kUnseen = absl::Seconds(10);  // without a Poll: topics can have been made anew meanwhile
constexpr absl::Duration kAfterRefusal = absl::Seconds(1);

absl::Status Gone(const TopicPartition& partition, Offset next) {
  if (next == Offset()) {
    return WithReason(
        absl::FailedPreconditionError(absl::StrCat("there is no ", partition.ToString(), ": create the topic")),
        "PARTITION_GONE");
  }
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        partition.ToString(), " does not exist, but it was read up to offset ", next.value(),
                        ": the topic was deleted or recreated. See docs/operate/kafka.md#recreate-a-topic")),
                    "PARTITION_GONE");
}

}  // namespace

struct KafkaConsumer::Gathered {
  // What the records of a batch refer to. The client goes last.
  struct Memory {
    std::shared_ptr<Client> client;
    std::vector<MessageHandle> messages;
    std::vector<Header> headers;
  };

  std::shared_ptr<Memory> memory = std::make_shared<Memory>();
  std::vector<std::size_t> header_ends;  // in memory->headers, by message
  std::size_t bytes = 0;

  RecordBatch Finish();
};

RecordBatch KafkaConsumer::Gathered::Finish() {
  std::vector<Record> records;
  records.reserve(memory->messages.size());
  const std::span<const Header> headers = memory->headers;
  std::size_t header = 0;
  for (std::size_t i = 0; i < memory->messages.size(); ++i) {
    records.push_back(RecordOf(*memory->messages[i], headers.subspan(header, header_ends[i] - header)));
    header = header_ends[i];
  }
  return RecordBatch(std::move(records), std::move(memory));
}

absl::StatusOr<std::unique_ptr<KafkaConsumer>> KafkaConsumer::Make(const BusOptions& kafka,
                                                                   const ConsumerOptions& options, KafkaAdmin& admin) {
  if (options.queue_bytes_max < 1024)
    return absl::InvalidArgumentError("ConsumerOptions::queue_bytes_max is too small");
  if (options.metadata_interval <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError("ConsumerOptions::metadata_interval is not positive");
  }
  if (options.fetch_bytes_min < 1 || options.fetch_bytes_min > kFetchBytesMinMax) {
    return absl::InvalidArgumentError("ConsumerOptions::fetch_bytes_min is not from 1 to 100000000");
  }
  auto client = std::make_shared<Client>(kafka, Role::kConsumer, options.name);
  DAYBOOK_ASSIGN_OR_RETURN(
      ConfHandle conf,
      client->MakeConf(
          {{"group.id", "daybook-reader"},  // librdkafka demands one; nobody joins it
           {"enable.auto.commit", "false"},
           {"enable.auto.offset.store", "false"},
           {"auto.offset.reset", "error"},
           {"enable.partition.eof", "true"},
           {"check.crcs", "true"},
           {"isolation.level", options.isolation == Isolation::kReadCommitted ? "read_committed" : "read_uncommitted"},
           {"fetch.wait.max.ms", absl::StrCat(ToMilliseconds(options.fetch_wait_max))},
           {"fetch.min.bytes", absl::StrCat(options.fetch_bytes_min)},
           {"queued.max.messages.kbytes", absl::StrCat(options.queue_bytes_max / 1024)}}));
  EnableFetchLines(conf.get());
  if (std::int64_t wait_ms = 0; absl::SimpleAtoi(ValueIn(conf.get(), "fetch.wait.max.ms"), &wait_ms)) {
    client->connections().SetFetchWait(absl::Milliseconds(wait_ms));  // the user may have changed it
  }
  DAYBOOK_RETURN_IF_ERROR(client->Start(std::move(conf)));
  rd_kafka_poll_set_consumer(client->get());
  return std::unique_ptr<KafkaConsumer>(new KafkaConsumer(std::move(client), options, admin));
}

KafkaConsumer::KafkaConsumer(std::shared_ptr<Client> client, const ConsumerOptions& options, KafkaAdmin& admin)
    : client_(std::move(client)), options_(options), admin_(admin), polled_at_(MonotonicNow()) {
  finder_ = daybook::internal::StartThread("kafka-finder",
                                           [this](std::stop_token stop) { LookForPartitions(std::move(stop)); });
}

KafkaConsumer::~KafkaConsumer() {
  finder_.request_stop();
  finder_.join();
  const absl::Status closed = client_->CloseConsumer(absl::Seconds(5));
  if (!closed.ok())
    Log(LogLevel::kWarning, "a consumer could not be closed in time", {{"why", std::string(closed.message())}});
}

absl::Status KafkaConsumer::AssignTopics(std::vector<std::string> topics, std::span<const Start> starts,
                                         absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  std::vector<Start> all(starts.begin(), starts.end());
  std::map<std::string, std::int32_t> counts;
  std::vector<Start> resumed = all;
  std::erase_if(resumed, [](const Start& start) { return start.next <= Offset(); });
  for (const std::string& topic : topics) {
    const absl::StatusOr<std::int32_t> count = AskCount(topic, resumed, deadline - MonotonicNow());
    if (!count.ok() && !absl::IsNotFound(count.status())) return count.status();
    counts[topic] = count.value_or(0);
    for (std::int32_t i = 0; i < counts[topic]; ++i) {
      const TopicPartition partition{topic, BusPartition(i)};
      if (std::none_of(starts.begin(), starts.end(), [&](const Start& s) { return s.partition == partition; })) {
        all.push_back({.partition = partition, .next = Offset(), .last = std::nullopt});
      }
    }
  }
  for (const Start& start : starts) {
    if (!counts.contains(start.partition.topic)) {
      return absl::InvalidArgumentError(start.partition.ToString() + " does not belong to a subscribed topic");
    }
    if (start.partition.partition.value() < counts[start.partition.topic]) continue;
    if (start.next > Offset()) return Gone(start.partition, start.next);
    std::erase_if(all, [&](const Start& s) { return s.partition == start.partition; });
  }
  return Replace(std::move(topics), all, deadline - MonotonicNow());
}

// How many partitions a topic has. It waits for the `expected` ones, which a lagging broker may not know yet.
absl::StatusOr<std::int32_t> KafkaConsumer::AskCount(const std::string& topic, std::span<const Start> expected,
                                                     absl::Duration timeout) const {
  std::int32_t known = 0;
  for (const Start& start : expected) {
    if (start.partition.topic == topic) known = std::max(known, start.partition.partition.value() + 1);
  }
  if (known == 0) return AskPartitionCount(client_->get(), topic, timeout);
  return AskKnownPartitionCount(client_->get(), topic, known, timeout);
}

absl::Status KafkaConsumer::Assign(std::span<const Start> starts, absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  std::map<std::string, std::int32_t> counts;
  for (const Start& start : starts) {
    const std::string& topic = start.partition.topic;
    if (!counts.contains(topic)) {
      const absl::StatusOr<std::int32_t> count = AskCount(topic, starts, deadline - MonotonicNow());
      if (!count.ok() && !absl::IsNotFound(count.status())) return count.status();
      counts[topic] = count.value_or(0);
    }
    const std::int32_t number = start.partition.partition.value();
    if (number < 0 || number >= counts[topic]) return Gone(start.partition, start.next);
  }
  return Replace({}, starts, deadline - MonotonicNow());
}

absl::Status KafkaConsumer::Replace(std::vector<std::string> topics, std::span<const Start> starts,
                                    absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  {
    absl::MutexLock lock(&mu_);
    topics_.clear();
    states_.clear();
    counts_.clear();
    refused_.clear();
    has_news_ = false;
  }
  check_ = Check::kNone;
  DAYBOOK_RETURN_IF_ERROR(client_->Assign(nullptr));
  failure_ = absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckStarts(starts, deadline - MonotonicNow()));
  DAYBOOK_RETURN_IF_ERROR(CheckMarks(starts, deadline - MonotonicNow()));
  client_->connections().ForgetPauses();
  DAYBOOK_RETURN_IF_ERROR(AssignList(std::vector<Start>(starts.begin(), starts.end())));
  absl::MutexLock lock(&mu_);
  for (const Start& start : starts) {
    std::vector<std::optional<State>>& of_topic = states_[start.partition.topic];
    const auto number = static_cast<std::size_t>(start.partition.partition.value());
    if (of_topic.size() <= number) of_topic.resize(number + 1);
    of_topic[number] = State{.next = start.next, .last = start.last};
  }
  NoteLeaders();
  is_caught_up_ = starts.empty();
  topics_.insert(topics.begin(), topics.end());
  polled_at_ = MonotonicNow();
  return absl::OkStatus();
}

void KafkaConsumer::NoteLeaders() {
  for (auto& [topic, of_topic] : states_) {
    for (std::optional<State>& state : of_topic) {
      if (!state.has_value()) continue;
      state->leader = std::nullopt;
      state->was_paused = false;
    }
  }
  for (const auto& [partition, leader] : std::exchange(checked_leaders_, {})) {
    if (State* state = Find(partition.topic, partition.partition.value())) state->leader = leader;
  }
}

absl::Status KafkaConsumer::AssignList(const std::vector<Start>& starts) {
  const ListHandle list(rd_kafka_topic_partition_list_new(static_cast<int>(starts.size())));
  for (const Start& start : starts) {
    rd_kafka_topic_partition_list_add(list.get(), start.partition.topic.c_str(), start.partition.partition.value())
        ->offset = start.next == Offset() ? RD_KAFKA_OFFSET_BEGINNING : start.next.value();
  }
  return client_->Assign(list.get());
}

absl::Status KafkaConsumer::OutOfRange(const TopicPartition& partition, Offset next, std::string_view how) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(partition.ToString(), " cannot be read from offset ", next.value(),
                                                 ": ", ToAbsl(how), ". See docs/operate/kafka.md#recreate-a-topic")),
      "OFFSET_OUT_OF_RANGE");
}

absl::Status KafkaConsumer::CheckStarts(std::span<const Start> starts, absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  for (const Start& start : starts) {
    if (start.next == Offset()) continue;
    if (start.next < Offset()) return absl::InvalidArgumentError(start.partition.ToString() + ": a negative offset");
    DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, Offsets(start.partition, deadline - MonotonicNow()));
    if (start.next < range.begin || start.next > range.end) {
      return OutOfRange(start.partition, start.next,
                        ToStd(absl::StrCat("it holds ", range.begin.value(), " to ", range.end.value())));
    }
  }
  return absl::OkStatus();
}

std::vector<Start> KafkaConsumer::Places() const {
  std::vector<Start> all;
  absl::MutexLock lock(&mu_);
  for (const auto& [topic, of_topic] : states_) {
    for (std::size_t i = 0; i < of_topic.size(); ++i) {
      if (!of_topic[i].has_value()) continue;
      all.push_back({.partition = {topic, BusPartition(static_cast<std::int32_t>(i))},
                     .next = of_topic[i]->next,
                     .last = of_topic[i]->last});
    }
  }
  return all;
}

absl::StatusOr<RecordBatch> KafkaConsumer::Poll(const PollOptions& options) {
  absl::StatusOr<RecordBatch> batch = PollNow(options);
  polled_at_ = MonotonicNow();
  if (polled_at_ > checker_unused_at_) checker_.reset();
  return batch;
}

void KafkaConsumer::Interrupt() {
  is_interrupted_ = true;
  const QueueHandle queue(rd_kafka_queue_get_consumer(client_->get()));
  rd_kafka_queue_yield(queue.get());
}

absl::StatusOr<RecordBatch> KafkaConsumer::PollNow(const PollOptions& options) {
  absl::Duration deadline = MonotonicNow() + options.timeout;
  const bool was_away = client_->TakeConnectionLost() || MonotonicNow() - polled_at_ > kUnseen;
  const bool retries = MonotonicNow() >= reassign_at_;
  if (retries) reassign_at_ = absl::InfiniteDuration();
  if ((was_away || retries) && failure_.ok()) check_ = Check::kDue;
  if (failure_.ok()) LookForLostPartitions();
  if (check_ != Check::kNone) CheckAgain(options.timeout);
  if (check_ != Check::kNone) return RecordBatch();
  if (has_news_.load(std::memory_order_acquire)) TakeNewPartitions();
  if (!failure_.ok()) return failure_;
  const bool was_caught_up = CaughtUp();
  Gathered batch;
  while (failure_.ok() && batch.memory->messages.size() < options.records_max && batch.bytes < options.bytes_max) {
    if (is_interrupted_.exchange(false)) deadline = MonotonicNow();
    const int wait_ms = batch.memory->messages.empty() ? ToMilliseconds(deadline - MonotonicNow()) : 0;
    MessageHandle message(rd_kafka_consumer_poll(client_->get(), wait_ms));
    if (client_->TakeConnectionLost()) {  // what comes now may be of another topic
      check_ = Check::kDue;
      break;
    }
    if (LookForLostPartitions()) break;
    if (message == nullptr) {
      if (!batch.memory->messages.empty() || MonotonicNow() >= deadline) break;
      continue;
    }
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      Take(std::move(message), batch);
      if (check_ != Check::kNone) break;
      continue;
    }
    if (IsStaleOffsetError(*message)) {
      failure_ = AssignList(Places());  // the error may have stopped the current fetcher
      continue;
    }
    TakeError(*message);
    if (missing_.has_value()) {
      LookForMissing();
      break;
    }
    if (batch.memory->messages.empty() && !was_caught_up && CaughtUp()) break;
  }
  if (batch.memory->messages.empty()) {
    if (!failure_.ok()) return failure_;
    return RecordBatch();
  }
  client_->SayReachable();
  if (!was_caught_up) NoteEndsIn(batch);
  batch.memory->client = client_;
  return batch.Finish();
}

// librdkafka reports the end only after a fetch without records, which a busy partition may never have.
void KafkaConsumer::NoteEndsIn(const Gathered& batch) {
  absl::MutexLock lock(&mu_);
  for (const MessageHandle& message : batch.memory->messages) {
    const char* const topic = rd_kafka_topic_name(message->rkt);
    State* const state = Find(topic, message->partition);
    if (state == nullptr || state->was_at_end || state->next != Offset(message->offset + 1)) continue;
    std::int64_t low = 0;
    std::int64_t high = 0;  // as of the fetch that brought the message, or a later one
    const rd_kafka_resp_err_t error =
        rd_kafka_get_watermark_offsets(client_->get(), topic, message->partition, &low, &high);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR && high == state->next.value()) NoteAtEnd(*state);
  }
}

void KafkaConsumer::NoteAtEnd(State& state) {
  state.was_at_end = true;
  is_caught_up_ = std::all_of(states_.begin(), states_.end(), [](const auto& of_topic) {
    return std::all_of(of_topic.second.begin(), of_topic.second.end(),
                       [](const std::optional<State>& s) { return !s.has_value() || s->was_at_end; });
  });
}

void KafkaConsumer::Take(MessageHandle message, Gathered& batch) {
  NoteInterruptions();
  {
    absl::MutexLock lock(&mu_);
    State* state = Find(rd_kafka_topic_name(message->rkt), message->partition);
    if (state == nullptr || message->offset < state->next.value()) return;  // read ahead before a Seek or Assign
    const std::int32_t leader = rd_kafka_message_broker_id(message.get());
    if (state->leader.value_or(leader) != leader) {  // does the new one have what was read before?
      check_ = Check::kDue;
      return;
    }
    if (state->was_paused && state->last) {
      mu_.Unlock();  // only this thread changes the states
      const absl::Status checked = CheckPausedMarks();
      mu_.Lock();
      if (!checked.ok()) {
        check_ = Check::kDue;
        return;
      }
    }
    if (!refused_.empty()) NoteRead(rd_kafka_topic_name(message->rkt), message->partition);
    state->leader = leader;
    state->next = Offset(message->offset + 1);
    std::vector<Header>& headers = batch.memory->headers;
    const std::size_t first_header = headers.size();
    AppendHeaders(*message, headers);
    state->last = MarkOf(RecordOf(*message, std::span(headers).subspan(first_header)));
  }
  batch.bytes += message->len + message->key_len;
  batch.header_ends.push_back(batch.memory->headers.size());
  batch.memory->messages.push_back(std::move(message));
}

// A new assignment discards librdkafka's queued records, but not its out-of-range errors. The check of an expired mark
// can leave such an error behind. The current assignment never fetches below the next offset.
bool KafkaConsumer::IsStaleOffsetError(const rd_kafka_message_t& message) {
  if (message.err != RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET || message.rkt == nullptr) return false;
  absl::MutexLock lock(&mu_);
  const State* state = Find(rd_kafka_topic_name(message.rkt), message.partition);
  return state != nullptr && state->next != Offset() && message.offset < state->next.value();
}

void KafkaConsumer::TakeError(const rd_kafka_message_t& message) {
  if (message.rkt == nullptr) {  // of the client as a whole
    client_->OnError(message.err, rd_kafka_message_errstr(&message));
    return;
  }
  const TopicPartition partition{rd_kafka_topic_name(message.rkt), BusPartition(message.partition)};
  absl::MutexLock lock(&mu_);
  State* state = Find(partition.topic, message.partition);
  if (state == nullptr) return;
  const std::string what = absl::StrCat("reading ", partition.ToString(), " from offset ", state->next.value());
  switch (message.err) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      failure_ = Refuse(partition, message);
      return;
    case RD_KAFKA_RESP_ERR__PARTITION_EOF:
      client_->SayReachable();
      NoteRead(partition.topic, message.partition);
      state->next = std::max(state->next, Offset(message.offset));
      state->end = Offset(message.offset);
      NoteAtEnd(*state);
      return;
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
    case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
      if (state->next != Offset()) {
        failure_ = OutOfRange(partition, state->next, rd_kafka_message_errstr(&message));
        return;
      }
      [[fallthrough]];  // every partition has a beginning: the broker asked for it does not know the partition yet
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      missing_ = {.partition = partition, .next = state->next, .last = std::nullopt};
      return;
    default:
      break;
  }
  const absl::Status status = RdStatus(message.err, what, rd_kafka_message_errstr(&message));
  if (absl::IsUnavailable(status)) {  // librdkafka tries again by itself
    Log(LogLevel::kWarning, "a partition cannot be read now; retrying", {{"why", std::string(status.message())}});
    return;
  }
  failure_ = status;
}

// librdkafka reports a refusal once and keeps fetching, but says nothing when a fetch succeeds without records. After a
// new assignment it reports either the refusal again or the partition's end.
absl::Status KafkaConsumer::Refuse(const TopicPartition& partition, const rd_kafka_message_t& message) {
  const absl::Status refusal =
      WithRight(RdStatus(message.err, "reading " + partition.ToString()), "Read", "topic " + partition.topic);
  if (options_.on_refusal == OnRefusal::kFail) return refusal;
  if (refused_.empty()) {
    Log(LogLevel::kWarning, "the brokers refuse a read. It is retried",
        {{"client", options_.name}, {"error", refusal.ToString()}});
  }
  refused_[partition] = refusal;
  reassign_at_ = MonotonicNow() + kAfterRefusal;
  return absl::OkStatus();
}

void KafkaConsumer::NoteRead(std::string_view topic, std::int32_t partition) {
  if (refused_.erase({std::string(topic), BusPartition(partition)}) == 0 || !refused_.empty()) return;
  Log(LogLevel::kInfo, "the brokers allow reads again", {{"client", options_.name}});
}

// A broker says that it does not know a partition: it is gone, or the broker has just started.
void KafkaConsumer::LookForMissing() {
  const Start missing = *std::exchange(missing_, std::nullopt);
  // It was there when it was assigned, even if nothing has been read of it.
  const absl::StatusOr<std::int32_t> count = AskKnownPartitionCount(
      client_->get(), missing.partition.topic, missing.partition.partition.value() + 1, kCheckTimeout);
  const bool is_gone =
      absl::IsNotFound(count.status()) || (count.ok() && *count <= missing.partition.partition.value());
  if (is_gone) {
    failure_ = Gone(missing.partition, missing.next);
  } else {
    check_ = Check::kDue;  // assigns it again, if it is still the same
  }
}

// librdkafka reports a deleted topic as an error of the whole client. It would continue at the old offset once a topic
// of that name exists again.
bool KafkaConsumer::LookForLostPartitions() {
  if (!client_->TakePartitionLost()) return false;
  check_ = Check::kDue;
  std::map<std::string, Start> last_read;
  for (const Start& place : Places()) {
    if (place.next > Offset()) last_read.insert_or_assign(place.partition.topic, place);
  }
  for (auto& [topic, place] : last_read) {
    missing_ = std::move(place);
    LookForMissing();
    if (failure_.ok()) continue;
    check_ = Check::kNone;
    break;
  }
  return true;
}

KafkaConsumer::State* KafkaConsumer::Find(std::string_view topic, std::int32_t number) {
  const auto found = states_.find(topic);
  if (found == states_.end() || number < 0 || static_cast<std::size_t>(number) >= found->second.size()) return nullptr;
  std::optional<State>& state = found->second[static_cast<std::size_t>(number)];
  return state.has_value() ? &*state : nullptr;
}

// By assigning everything again: librdkafka's own seek is refused while a partition is being started.
absl::Status KafkaConsumer::Seek(const TopicPartition& partition, Offset next) {
  if (next < Offset()) return absl::InvalidArgumentError(partition.ToString() + ": a negative offset");
  {
    absl::MutexLock lock(&mu_);
    State* state = Find(partition.topic, partition.partition.value());
    if (state == nullptr) return absl::NotFoundError(partition.ToString() + " is not assigned");
    state->next = next;
  }
  if (check_ != Check::kNone) {  // begins anew with the next Poll, and then reads from there
    check_ = Check::kDue;
    return absl::OkStatus();
  }
  return AssignList(Places());
}

absl::StatusOr<std::int32_t> KafkaConsumer::PartitionCount(std::string_view topic, absl::Duration timeout) {
  return AskPartitionCount(client_->get(), std::string(topic), timeout);
}

// With rd_kafka_query_watermark_offsets, a leader that dies would keep the caller until it is back, whatever the
// timeout. Each question is short, since the next one goes to the leader that is known by then.
absl::StatusOr<Offset> KafkaConsumer::AskOffset(const TopicPartition& partition, std::int64_t which,
                                                absl::Duration timeout) {
  Offset found;
  DAYBOOK_RETURN_IF_ERROR(AskAgain(timeout, [&](absl::Duration left) {
    if (stale_leaders_.erase(partition) > 0) {  // librdkafka looks for new leaders only in topics that it reads
      const absl::Duration begun = MonotonicNow();
      [[maybe_unused]] const auto count = PartitionCount(partition.topic, std::min(left / 2, kAskTimeout));
      left -= MonotonicNow() - begun;
    }
    const ListHandle list(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_t* one =
        rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), partition.partition.value());
    one->offset = which;
    rd_kafka_resp_err_t error =
        rd_kafka_offsets_for_times(client_->get(), list.get(), ToMilliseconds(std::min(left, kAskTimeout)));
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = one->err;
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) stale_leaders_.insert(partition);
    found = Offset(one->offset);
    const absl::Status asked = client_->WithLoginFailure(RdStatus(error, "offsets of " + partition.ToString()));
    return WithRight(asked, "Describe", "topic " + partition.topic);
  }));
  return found;
}

absl::StatusOr<OffsetRange> KafkaConsumer::Offsets(const TopicPartition& partition, absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const Offset begin, AskOffset(partition, RD_KAFKA_OFFSET_BEGINNING, timeout));
  DAYBOOK_ASSIGN_OR_RETURN(const Offset end, AskOffset(partition, RD_KAFKA_OFFSET_END, deadline - MonotonicNow()));
  client_->SayReachable();
  return OffsetRange{.begin = begin, .end = end};
}

std::vector<PartitionProgress> KafkaConsumer::Progress() const {
  std::vector<PartitionProgress> all;
  absl::MutexLock lock(&mu_);
  for (const auto& [topic, of_topic] : states_) {
    for (std::size_t i = 0; i < of_topic.size(); ++i) {
      if (!of_topic[i].has_value()) continue;
      const State& state = *of_topic[i];
      PartitionProgress progress{.partition = {topic, BusPartition(static_cast<std::int32_t>(i))},
                                 .next = state.next,
                                 .end = state.end,
                                 .was_at_end = state.was_at_end};
      std::int64_t low = 0;
      std::int64_t high = 0;
      if (rd_kafka_get_watermark_offsets(client_->get(), topic.c_str(), static_cast<std::int32_t>(i), &low, &high) ==
              RD_KAFKA_RESP_ERR_NO_ERROR &&
          high >= 0 && state.end != state.next) {
        progress.end = std::max(state.next, Offset(high));
      }
      all.push_back(std::move(progress));
    }
  }
  return all;
}

bool KafkaConsumer::CaughtUp() const {
  absl::MutexLock lock(&mu_);
  return is_caught_up_;
}

absl::Status KafkaConsumer::health() const {
  DAYBOOK_RETURN_IF_ERROR(client_->health());
  absl::MutexLock lock(&mu_);
  return refused_.empty() ? absl::OkStatus() : refused_.begin()->second;
}

void KafkaConsumer::TakeNewPartitions() {
  std::vector<Start> added;
  {
    absl::MutexLock lock(&mu_);
    has_news_ = false;
    for (const auto& [topic, count] : counts_) {
      std::vector<std::optional<State>>& of_topic = states_[topic];
      for (std::size_t i = of_topic.size(); i < static_cast<std::size_t>(count); ++i) {
        added.push_back({.partition = {topic, BusPartition(static_cast<std::int32_t>(i))}});
        of_topic.emplace_back(State());
      }
    }
    if (!added.empty()) is_caught_up_ = false;
  }
  if (added.empty()) return;
  const ListHandle list(rd_kafka_topic_partition_list_new(static_cast<int>(added.size())));
  for (const Start& start : added) {
    rd_kafka_topic_partition_list_add(list.get(), start.partition.topic.c_str(), start.partition.partition.value())
        ->offset = RD_KAFKA_OFFSET_BEGINNING;
    Log(LogLevel::kInfo, "a new partition is read from its first record", {{"partition", start.partition.ToString()}});
  }
  const ErrorHandle error(rd_kafka_incremental_assign(client_->get(), list.get()));
  if (error != nullptr) {
    failure_ = RdStatus(rd_kafka_error_code(error.get()), "assign", rd_kafka_error_string(error.get()));
  }
}

void KafkaConsumer::LookForPartitions(std::stop_token stop) {
  const auto is_stopped = [&stop] { return stop.stop_requested(); };
  const std::stop_callback wake(stop, [this] { absl::MutexLock lock(&mu_); });  // re-evaluates the condition
  absl::Duration answered_at = MonotonicNow();
  bool is_answered = true;
  while (true) {
    std::set<std::string> topics;
    {
      absl::MutexLock lock(&mu_);
      const absl::Duration pause = is_answered ? options_.metadata_interval : kAskAgain;
      if (mu_.AwaitWithTimeout(absl::Condition(&is_stopped), std::min(pause, options_.metadata_interval))) return;
      topics = topics_;
      for (const auto& state : states_) topics.insert(state.first);  // the answer tells librdkafka who leads
    }
    is_answered = topics.empty() || client_->AskSignOfLife(kAskTimeout);
    const absl::Duration now = MonotonicNow();
    if (is_answered) answered_at = now;
    if (now - answered_at > options_.silence_max) client_->SaySilent(now - answered_at);
    if (!is_answered) continue;
    for (const std::string& topic : topics) {
      if (stop.stop_requested()) return;
      const absl::StatusOr<std::int32_t> count = AskPartitionCount(client_->get(), topic, kAskTimeout);
      if (!count.ok()) continue;  // not there yet, or no broker
      absl::MutexLock lock(&mu_);
      if (!topics_.contains(topic)) continue;
      const auto known = states_.find(topic);
      const std::size_t has = known == states_.end() ? 0 : known->second.size();
      if (static_cast<std::size_t>(*count) <= has) continue;
      counts_[topic] = *count;
      has_news_.store(true, std::memory_order_release);
    }
  }
}

}  // namespace daybook::bus::internal
