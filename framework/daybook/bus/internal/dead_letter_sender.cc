#include "daybook/bus/internal/dead_letter_sender.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter.h"

namespace daybook::bus::internal {

DeadLetterSender::DeadLetterSender(Options options, Bus& bus)
    : options_(std::move(options)),
      bus_(bus),
      thread_(daybook::internal::StartThread("letter-sender", [this](const std::stop_token& stop) { Run(stop); })) {}

void DeadLetterSender::Send(std::shared_ptr<const Record> record, std::string_view stage, const absl::Status& why,
                            std::function<void()> on_durable) {
  const absl::MutexLock lock(&mu_);
  waiting_.push_back(
      {std::move(record), stage, why.code(), ReasonOf(why), std::string(why.message()), std::move(on_durable)});
  waker_.Wake();
}

DeadLetterSender::State DeadLetterSender::state() const {
  const absl::MutexLock lock(&mu_);
  return state_;
}

void DeadLetterSender::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { waker_.Wake(); });
  std::vector<Letter> batch;
  while (!stop.stop_requested()) {
    Fill(batch);
    if (batch.empty()) {
      waker_.SleepAtMost(absl::InfiniteDuration());
      continue;
    }
    batch = SendBatch(std::move(batch));
    if (batch.empty()) {
      options_.backoff.Reset();
    } else {
      daybook::internal::WaitForStop(stop, options_.backoff.Next());
    }
  }
  producer_.reset();
}

void DeadLetterSender::Fill(std::vector<Letter>& batch) {
  const absl::MutexLock lock(&mu_);
  // Until there is a producer, every letter of a batch would try to open one.
  const std::size_t size_max = producer_ == nullptr ? 1 : options_.batch_max;
  while (!waiting_.empty() && batch.size() < size_max) {
    batch.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
}

std::vector<DeadLetterSender::Letter> DeadLetterSender::SendBatch(std::vector<Letter> batch) {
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
    absl::Status first_error;
    for (const absl::Status& result : results) first_error.Update(result);
    state_.health = Annotate(first_error, "dead letters are waiting to be sent");
    if (!first_error.ok()) ++state_.retries;
  }
  std::vector<Letter> failed;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (results[i].ok()) {
      batch[i].on_durable();
      continue;
    }
    if (failed.empty()) {
      const Record& record = *batch[i].record;
      Log(LogLevel::kError, "a dead letter cannot be sent; retrying",
          {{"topic", DeadLetterTopic(std::string(record.topic) + options_.infix)},
           {"record",
            absl::StrCat(std::string(record.topic), "/", record.partition.value(), "@", record.offset.value())},
           {"error", results[i].ToString()}});
    }
    failed.push_back(std::move(batch[i]));
  }
  return failed;
}

absl::Status DeadLetterSender::Produce(const Letter& letter, const std::function<void(const absl::Status&)>& done) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_letter, options_.has_letter(*letter.record));
  if (has_letter) {
    done(absl::OkStatus());
    return absl::OkStatus();
  }
  if (producer_ == nullptr) {
    ProducerOptions settings;
    settings.name = options_.name + "-dlq";
    for (const std::string& topic : options_.topics) settings.topics.push_back(DeadLetterTopic(topic + options_.infix));
    settings.delivery_timeout = absl::Seconds(5);
    DAYBOOK_ASSIGN_OR_RETURN(producer_, bus_.NewProducer(settings));
  }
  const std::string topic = DeadLetterTopic(std::string(letter.record->topic) + options_.infix);
  const absl::Status why = WithReason(absl::Status(letter.code, letter.message), letter.reason);
  HeaderList headers;
  return producer_->Send(MakeDeadLetter(*letter.record, {options_.name, letter.stage, why}, topic, headers),
                         [done](const absl::StatusOr<Delivery>& delivery) { done(delivery.status()); });
}

}  // namespace daybook::bus::internal
