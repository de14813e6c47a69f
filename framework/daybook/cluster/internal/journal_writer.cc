#include "daybook/cluster/internal/journal_writer.h"

#include <span>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::cluster::internal {
namespace {

// How late a full producer notices Cancel.
constexpr absl::Duration kWaitForRoom = absl::Milliseconds(100);

absl::Status GivenUp() { return absl::CancelledError("the leader resigned"); }

}  // namespace

absl::Status JournalWriter::cancelled() const {
  absl::MutexLock lock(&answers_->mu);
  return answers_->is_cancelled ? GivenUp() : absl::OkStatus();
}

void JournalWriter::Cancel() {
  absl::MutexLock lock(&answers_->mu);
  answers_->is_cancelled = true;
}

absl::Status JournalWriter::Send(const std::vector<std::string>& values) {
  std::vector<bus::Producer::ToSend> records;
  records.reserve(values.size());
  const std::span<const bus::Header> headers = headers_.view();
  for (std::size_t i = 0; i < values.size(); ++i) {
    const auto answered = [answers = answers_, i](absl::StatusOr<bus::Delivery> delivery) {
      absl::MutexLock lock(&answers->mu);
      --answers->open;
      if (delivery.ok()) {
        answers->places[i] = *delivery;
      } else {
        answers->error.Update(delivery.status());
      }
    };
    records.push_back(
        {{.topic = journal_.topic, .partition = journal_.partition, .value = values[i], .headers = headers}, answered});
  }
  std::span<bus::Producer::ToSend> rest = records;
  absl::Status refused;
  while (true) {
    rest = rest.subspan(producer_.SendTogether(rest, refused));
    if (refused.ok()) return absl::OkStatus();
    if (ReasonOf(refused) != "QUEUE_FULL") break;
    refused = cancelled();
    if (!refused.ok()) break;
    refused = producer_.WaitForRoom(rest.front().record.value->size(), kWaitForRoom);
    if (!refused.ok() && !absl::IsDeadlineExceeded(refused)) break;
  }
  absl::MutexLock lock(&answers_->mu);
  answers_->open -= rest.size();
  return refused;
}

absl::StatusOr<std::vector<bus::Delivery>> JournalWriter::Write(const std::vector<std::string>& values) {
  {
    absl::MutexLock lock(&answers_->mu);
    if (answers_->is_cancelled) return GivenUp();  // answers to an earlier call may still come
    answers_->open = values.size();
    answers_->error = absl::OkStatus();
    answers_->places.assign(values.size(), bus::Delivery());
  }
  const absl::Status sent = Send(values);
  absl::MutexLock lock(&answers_->mu);
  const auto is_over = [this]() ABSL_SHARED_LOCKS_REQUIRED(answers_->mu) {
    return answers_->open == 0 || answers_->is_cancelled;
  };
  answers_->mu.Await(absl::Condition(&is_over));
  DAYBOOK_RETURN_IF_ERROR(sent);
  if (answers_->open > 0) return GivenUp();
  DAYBOOK_RETURN_IF_ERROR(answers_->error);
  return std::exchange(answers_->places, {});
}

}  // namespace daybook::cluster::internal
