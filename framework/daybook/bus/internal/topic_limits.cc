#include "daybook/bus/internal/topic_limits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/size_limit.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/topic_setup.h"

namespace daybook::bus::internal {
namespace {

using daybook::internal::kRecordBytesMax;

constexpr absl::Duration kReadLimitTimeout = absl::Seconds(2);  // short, because a shutdown waits for it
constexpr absl::Duration kReadLimitsEvery = absl::Seconds(30);
constexpr std::size_t kAnyRecordBytes = std::size_t{64} << 20;
constexpr std::size_t kCautiousBatchBytes = std::size_t{16} << 10;  // for a topic that does not report its limit
// What Kafka's format adds, at most.
constexpr std::size_t kRecordFramingBytes = 100;
constexpr std::size_t kHeaderFramingBytes = 4;

namespace cause = daybook::internal::cause;

bool IsRecordRefusal(const absl::Status& failed) {
  if (!absl::IsAborted(failed)) return absl::IsInvalidArgument(failed);
  const std::string why = daybook::internal::CauseOf(failed);
  return why == cause::kRecordTooLarge || why == cause::kInvalidRecord || why == cause::kInvalidTimestamp;
}

absl::Status RecordRefused(const std::string& cause_and_step) {
  return WithReason(absl::UnavailableError(absl::StrCat(
                        "later events wait behind a refused record, and continue by themselves: ", cause_and_step)),
                    "RECORD_REFUSED");
}

}  // namespace

TopicLimits::TopicLimits(Admin& admin, const std::vector<LogTopic>& topics)
    : admin_(admin), batch_bytes_(kRecordBytesMax) {
  for (const LogTopic& topic : topics) topics_.push_back({.name = topic.partition.topic});
}

SizeLimits TopicLimits::sizes() const { return {.record_bytes_max = kAnyRecordBytes, .batch_bytes_max = batch_bytes_}; }

bool TopicLimits::CanBatchesGrow(absl::Duration now) {
  const std::size_t before = batch_bytes_;
  if (before == kRecordBytesMax || now - read_at_ < kReadLimitsEvery) return false;
  read_at_ = now;
  Read();
  return batch_bytes_ > before;
}

void TopicLimits::Read() {
  batch_bytes_ = kRecordBytesMax;
  for (Topic& topic : topics_) {
    const absl::StatusOr<TopicSpec> present = admin_.DescribeTopic(topic.name, kReadLimitTimeout);
    if (present.ok()) topic.limit = RecordLimitOf(*present);
    batch_bytes_ = std::min(batch_bytes_, topic.limit.value_or(kCautiousBatchBytes));
  }
}

void TopicLimits::Restart(absl::Duration now) {
  read_at_ = now;
  if (batch_bytes_ < kRecordBytesMax) Read();
  for (Topic& topic : topics_) topic.largest_bytes = 0;
}

void TopicLimits::NoteRecord(std::size_t topic, Position position, const OutgoingRecord& record) {
  const std::size_t bytes = SizeOf(record) + kRecordFramingBytes + record.headers.size() * kHeaderFramingBytes;
  if (bytes <= topics_[topic].largest_bytes) return;
  topics_[topic].largest_bytes = bytes;
  topics_[topic].largest_at = position;
}

absl::Status TopicLimits::Explain(const absl::Status& failed, Position published) {
  if (!IsRecordRefusal(failed)) return failed;
  Read();
  for (const Topic& topic : topics_) {
    if (!topic.limit || topic.largest_bytes <= *topic.limit || topic.largest_at <= published) continue;
    return RecordRefused(absl::StrCat("the record of position ", topic.largest_at.value(), " has about ",
                                      topic.largest_bytes, " bytes, but ",
                                      DescribeLowLimit(topic.name, *topic.limit, topic.largest_bytes)));
  }
  const char* step = "Correct the topic's setting that refuses it. The brokers' log names the cause";
  if (const std::string why = daybook::internal::CauseOf(failed); why == cause::kRecordTooLarge) {
    step = "Smaller batches are tried next. If this error stays, raise the topic's max.message.bytes and segment.bytes";
  } else if (why == cause::kInvalidTimestamp) {
    step = "Correct the clock of this machine or of the brokers, or widen the topic's message.timestamp limits";
  }
  return RecordRefused(absl::StrCat(failed.message(), ". ", step));
}

}  // namespace daybook::bus::internal
