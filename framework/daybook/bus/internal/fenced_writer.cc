#include "daybook/bus/internal/fenced_writer.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kFencedCallTimeout = absl::Seconds(1);  // short, because a shutdown waits for it

}  // namespace

absl::Status FencedWriter::Retry(absl::FunctionRef<absl::Status()> call) const {
  const absl::Duration deadline = MonotonicNow() + timeout_;
  while (true) {
    absl::Status status = call();
    const bool is_transient = absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
    if (!is_transient || MonotonicNow() >= deadline) return status;
    DAYBOOK_RETURN_IF_ERROR(pause_());
  }
}

absl::Status FencedWriter::Open(std::string id, const std::vector<LogTopic>& topics, SizeLimits sizes,
                                absl::Duration timeout) {
  timeout_ = timeout;
  TransactionalProducerOptions options;
  options.id = std::move(id);
  options.sizes = sizes;
  if (daybook::internal::SeededBug("publisher_not_fenced")) [[unlikely]] {
    absl::StrAppend(&options.id, absl::Hex(this));
  }
  for (const LogTopic& topic : topics) {
    DAYBOOK_RETURN_IF_ERROR(Retry([&] { return offsets_.Read(topic.partition, kFencedCallTimeout).status(); }));
    options.topics.push_back(topic.partition.topic);
  }
  DAYBOOK_ASSIGN_OR_RETURN(producer_, bus_.NewTransactionalProducer(options));
  DAYBOOK_RETURN_IF_ERROR(Retry([this] { return producer_->Init(kFencedCallTimeout); }));
  // An open transaction of any producer hides the committed records after it, which would then be published again.
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> committed, bus_.NewConsumer({.name = "tail"}));
  for (const LogTopic& topic : topics) {
    DAYBOOK_RETURN_IF_ERROR(Retry([&]() -> absl::Status {
      DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange all, offsets_.Read(topic.partition, kFencedCallTimeout));
      DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange stable, committed->Offsets(topic.partition, kFencedCallTimeout));
      if (stable.end < all.end) {
        return absl::UnavailableError("another producer has an open transaction on " + topic.partition.ToString());
      }
      written_.push_back({topic, all.begin, all.end.value(), all.end.value()});
      return absl::OkStatus();
    }));
  }
  return absl::OkStatus();
}

absl::Status FencedWriter::Send(std::size_t topic, const OutgoingRecord& record) {
  if (!std::exchange(is_in_transaction_, true)) DAYBOOK_RETURN_IF_ERROR(producer_->Begin());
  ++written_[topic].uncommitted;
  return Retry([&] { return producer_->Send(record); });
}

absl::Status FencedWriter::Commit() {
  // Unlike Commit, Flush names the topic and the right that a refused record lacks.
  DAYBOOK_RETURN_IF_ERROR(Retry([this] { return producer_->Flush(kFencedCallTimeout); }));
  DAYBOOK_RETURN_IF_ERROR(Retry([this] { return producer_->Commit(kFencedCallTimeout); }));
  is_in_transaction_ = false;
  for (Written& written : written_) {
    if (written.uncommitted == 0) continue;
    written.end_min = written.end_max + std::exchange(written.uncommitted, 0);
    written.end_max = written.end_min + 1;
  }
  return absl::OkStatus();
}

absl::Status FencedWriter::CheckOffsets() {
  for (const Written& written : written_) {
    const std::string name = written.topic.partition.ToString();
    const absl::StatusOr<OffsetRange> range = offsets_.Read(written.topic.partition, kFencedCallTimeout);
    if (absl::IsNotFound(range.status())) return absl::AbortedError(name + " was deleted");
    if (!range.ok()) break;
    const std::int64_t end = range->end.value();
    const bool has_events = written.topic.kind == TopicKind::kEvents;
    // No comparison would reveal this loss, because compaction also removes records.
    if (!has_events && end > 0 && end < written.end_min) {
      return WithReason(absl::FailedPreconditionError(absl::StrCat(
                            name, " was recreated while states were being published, and lacks the earlier ones. Stop ",
                            "all instances, recreate the topic, and start them: they fill it again")),
                        "TOPIC_RECREATED");
    }
    if (end < written.end_min || (has_events && !written.topic.may_expire && range->begin != written.begin)) {
      return absl::AbortedError(name + " has lost records");
    }
    if (end > written.end_max) return absl::AbortedError("another producer has written to " + name);
  }
  return absl::OkStatus();
}

}  // namespace daybook::bus::internal
