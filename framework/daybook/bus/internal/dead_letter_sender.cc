#include "daybook/bus/internal/dead_letter_sender.h"

#include <iterator>
#include <optional>
#include <utility>

#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kLetterTimeout = absl::Seconds(5);
constexpr std::size_t kLettersInBatchMax = 256;
constexpr std::size_t kLettersReadBack = 10'000;
constexpr std::size_t kKnownLettersMax = 10 * kLettersReadBack;  // of one topic; then the topic's end is read again
constexpr std::uint64_t kGivenUpPerLine = 1000;                  // of the log

std::shared_ptr<const Record> CopyRecord(const Record& record) {
  struct Copy {
    Record record;
    std::string topic;
    std::optional<std::string> key;
    std::optional<std::string> value;
    HeaderList headers;
  };
  const auto copy = std::make_shared<Copy>();
  copy->topic = record.topic;
  copy->key = record.key;
  copy->value = record.value;
  for (const Header& header : record.headers) copy->headers.Add(header);
  copy->record = {copy->topic, record.partition, record.offset,       record.timestamp,
                  copy->key,   copy->value,      copy->headers.view()};
  return {copy, &copy->record};
}

RecordPlace PlaceOfRecord(const Record& record) {
  return {{std::string(record.topic), record.partition}, record.offset};
}

}  // namespace

DeadLetterSender::DeadLetterSender(Options options, Bus& bus)
    : options_(std::move(options)),
      bus_(bus),
      thread_(daybook::internal::StartThread("letter-sender", [this](const std::stop_token& stop) { Run(stop); })) {}

void DeadLetterSender::Send(std::shared_ptr<const Record> record, std::string_view stage, const absl::Status& why,
                            std::function<void()> on_durable) {
  const absl::MutexLock lock(&mu_);
  waiting_.push_back(
      {std::move(record), stage, why.code(), ReasonOf(why), std::string(why.message()), std::move(on_durable)});
  ++state_.waiting;
  waker_.Wake();
}

void DeadLetterSender::SendOnce(const Record& record, const absl::Status& why) {
  if (const absl::MutexLock lock(&mu_); state_.waiting >= options_.waiting_max) {
    if (state_.given_up++ % kGivenUpPerLine != 0) return;
    return Log(
        LogLevel::kError, "a dead letter was dropped, because too many are waiting. Its record stays on its topic",
        {{"record", PlaceOfRecord(record).ToString()}, {"given_up", static_cast<std::int64_t>(state_.given_up)}});
  }
  Send(CopyRecord(record), "VALUE_CONVERTER", why, nullptr);
}

DeadLetterSender::State DeadLetterSender::state() const {
  const absl::MutexLock lock(&mu_);
  return state_;
}

void DeadLetterSender::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { waker_.Wake(); });
  while (!stop.stop_requested()) {
    std::vector<Letter> batch = TakeBatch();
    if (batch.empty()) {
      waker_.SleepAtMost(absl::InfiniteDuration());
    } else if (SendBatch(std::move(batch))) {
      options_.backoff.Reset();
    } else {
      daybook::internal::WaitForStop(stop, options_.backoff.Next());
    }
  }
  producer_.reset();
}

std::vector<DeadLetterSender::Letter> DeadLetterSender::TakeBatch() {
  const absl::MutexLock lock(&mu_);
  std::vector<Letter> batch;
  while (!waiting_.empty() && batch.size() < kLettersInBatchMax) {
    // Without a producer, every letter would try to open one. A record that waits twice for SendOnce gets one letter.
    const bool is_alone = producer_ == nullptr || waiting_.front().goes_alone || !waiting_.front().on_durable;
    if (is_alone && !batch.empty()) break;
    batch.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    if (is_alone) break;
  }
  return batch;
}

bool DeadLetterSender::SendBatch(std::vector<Letter> batch) {
  std::vector<absl::Status> results(batch.size());
  std::size_t pending = batch.size();
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto done = [&, i](const absl::Status& result) {
      const absl::MutexLock lock(&mu_);
      results[i] = result;
      --pending;
    };
    if (const absl::Status queued = Produce(batch[i], done); !queued.ok()) done(queued);
  }
  {
    const auto has_all = [&pending] { return pending == 0; };
    const absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(&has_all));
  }
  std::vector<Letter> failed;
  absl::Status error;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    Letter& letter = batch[i];
    if (results[i].ok()) {
      if (letter.on_durable) letter.on_durable();
      if (!letter.on_durable) known_[std::string(letter.record->topic)].insert(PlaceOfRecord(*letter.record));
      continue;
    }
    if (absl::IsInvalidArgument(results[i]) && producer_ != nullptr && letter.content != LetterContent::kNone) {
      // Brokers refuse a whole batch, so only a letter that was alone is known to be the cause.
      const LetterContent less = letter.content == LetterContent::kWhole ? LetterContent::kKey : LetterContent::kNone;
      if (batch.size() == 1) letter.content = less;
      letter.goes_alone = true;
    } else if (error.ok()) {
      error = results[i];
      Log(LogLevel::kError, "a dead letter cannot be sent; retrying",
          {{"topic", DeadLetterTopic(std::string(letter.record->topic) + options_.infix)},
           {"record", PlaceOfRecord(*letter.record).ToString()},
           {"error", error.ToString()}});
    }
    failed.push_back(std::move(letter));
  }
  const absl::MutexLock lock(&mu_);
  waiting_.insert(waiting_.begin(), std::make_move_iterator(failed.begin()), std::make_move_iterator(failed.end()));
  state_.waiting -= batch.size() - failed.size();
  state_.health = Annotate(error, "dead letters are waiting to be sent");
  if (!error.ok()) ++state_.retries;
  return error.ok();
}

absl::StatusOr<bool> DeadLetterSender::HasLetter(const Record& record) {
  const std::string topic(record.topic);
  if (!known_.contains(topic) || known_[topic].size() >= kKnownLettersMax) {
    const TopicPartition letters = {DeadLetterTopic(topic + options_.infix), BusPartition(0)};
    DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch tail, ReadTail(bus_, letters, kLettersReadBack, kLetterTimeout));
    known_[topic].clear();
    for (const Record& letter : tail.records()) {
      if (std::optional<RecordPlace> place = PlaceOfLetter(letter)) known_[topic].insert(*std::move(place));
    }
  }
  return known_[topic].contains(PlaceOfRecord(record));
}

absl::Status DeadLetterSender::Produce(const Letter& letter, const std::function<void(const absl::Status&)>& done) {
  if (!letter.on_durable) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_letter, HasLetter(*letter.record));
    if (has_letter) {
      done(absl::OkStatus());
      return absl::OkStatus();
    }
  }
  if (producer_ == nullptr) {
    ProducerOptions settings;
    settings.name = options_.name + "-dlq";
    for (const std::string& topic : options_.topics) settings.topics.push_back(DeadLetterTopic(topic + options_.infix));
    settings.delivery_timeout = kLetterTimeout;
    DAYBOOK_ASSIGN_OR_RETURN(producer_, bus_.NewProducer(settings));
  }
  const std::string topic = DeadLetterTopic(std::string(letter.record->topic) + options_.infix);
  const absl::Status why = WithReason(absl::Status(letter.code, letter.message), letter.reason);
  HeaderList headers;
  return producer_->Send(
      MakeDeadLetter(*letter.record, {options_.name, letter.stage, why}, topic, headers, letter.content),
      [done](const absl::StatusOr<Delivery>& delivery) { done(delivery.status()); });
}

}  // namespace daybook::bus::internal
