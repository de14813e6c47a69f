#include "daybook/cluster/internal/joint_consumer.h"

#include <span>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/interruptible.h"

namespace daybook::cluster::internal {
namespace {

// How late the thread notices its end.
constexpr absl::Duration kPoll = absl::Milliseconds(100);
constexpr absl::Duration kBetweenAskerPolls = absl::Seconds(1);

absl::Status OnePartitionOnly() { return absl::UnimplementedError("a part of a joint consumer reads one partition"); }

}  // namespace

class JointConsumer::Part final : public bus::Consumer, public bus::internal::Interruptible {
 public:
  explicit Part(JointConsumer& joint) : joint_(joint) {}
  ~Part() override { joint_.Remove(partition_); }

  absl::Status AssignTopics(std::vector<std::string>, std::span<const bus::Start>, absl::Duration) override {
    return OnePartitionOnly();
  }
  absl::Status Assign(std::span<const bus::Start> starts, absl::Duration) override {
    if (starts.size() > 1) return OnePartitionOnly();
    joint_.Remove(partition_);
    if (starts.empty()) return absl::OkStatus();
    partition_ = starts.front().partition.partition.value();
    absl::MutexLock lock(&joint_.mu_);
    joint_.parts_[partition_].start = starts.front();
    return absl::OkStatus();
  }

  absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& options) override {
    absl::MutexLock lock(&joint_.mu_);
    const auto found = joint_.parts_.find(partition_);
    if (found == joint_.parts_.end()) return absl::FailedPreconditionError("no partition is assigned");
    State& state = found->second;
    const auto has_news = [&] {
      joint_.mu_.AssertReaderHeld();
      return !state.queue.empty() || !joint_.failure_.ok() || is_interrupted_;
    };
    joint_.mu_.AwaitWithTimeout(absl::Condition(&has_news), options.timeout);
    is_interrupted_ = false;
    std::optional<Queued> next = joint_.Take(state);
    if (next) return std::move(next->records);
    DAYBOOK_RETURN_IF_ERROR(joint_.failure_);
    return bus::RecordBatch();
  }
  void Interrupt() override {
    const absl::MutexLock lock(&joint_.mu_);
    is_interrupted_ = true;
  }
  absl::Status Seek(const bus::TopicPartition&, bus::Offset) override { return absl::UnimplementedError("Seek"); }

  absl::StatusOr<std::int32_t> PartitionCount(std::string_view topic, absl::Duration timeout) override {
    return Ask<std::int32_t>(timeout, [&] { return joint_.asker_->PartitionCount(topic, timeout); });
  }
  absl::StatusOr<bus::OffsetRange> Offsets(const bus::TopicPartition& partition, absl::Duration timeout) override {
    return Ask<bus::OffsetRange>(timeout, [&] { return joint_.asker_->Offsets(partition, timeout); });
  }

  std::vector<bus::PartitionProgress> Progress() const override {
    std::vector<bus::PartitionProgress> all = joint_.reader_->Progress();
    std::erase_if(all, [&](const auto& one) { return one.partition.partition.value() != partition_; });
    return all;
  }
  bool CaughtUp() const override {
    absl::MutexLock lock(&joint_.mu_);
    const auto found = joint_.parts_.find(partition_);
    return found != joint_.parts_.end() && found->second.is_caught_up;
  }
  absl::Status health() const override { return joint_.reader_->health(); }

 private:
  // One thread at a time may ask.
  template <class T, class F>
  absl::StatusOr<T> Ask(absl::Duration timeout, const F& ask) {
    {
      absl::MutexLock lock(&joint_.mu_);
      const auto is_free = [this] {
        joint_.mu_.AssertReaderHeld();
        return !joint_.is_asking_;
      };
      if (!joint_.mu_.AwaitWithTimeout(absl::Condition(&is_free), timeout)) {
        return absl::UnavailableError("the brokers have not responded to an earlier request yet");
      }
      joint_.is_asking_ = true;
    }
    absl::StatusOr<T> answer = ask();
    absl::MutexLock lock(&joint_.mu_);
    joint_.is_asking_ = false;
    return answer;
  }

  JointConsumer& joint_;
  std::int32_t partition_ = -1;  // fixed before others ask for it; -1 = none
  bool is_interrupted_ = false;  // guarded by joint_.mu_
};

absl::StatusOr<std::unique_ptr<JointConsumer>> JointConsumer::Open(bus::Bus& bus, const bus::ConsumerOptions& options) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> reader, bus.NewConsumer(options));
  bus::ConsumerOptions asking = options;
  asking.name = absl::StrCat(options.name, "-end");
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> asker, bus.NewConsumer(asking));
  return std::unique_ptr<JointConsumer>(
      new JointConsumer(std::move(reader), std::move(asker), options.queue_bytes_max));
}

JointConsumer::~JointConsumer() = default;

std::unique_ptr<bus::Consumer> JointConsumer::NewPart() { return std::make_unique<Part>(*this); }

absl::Status JointConsumer::Start(absl::Duration timeout) {
  std::vector<bus::Start> starts;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [number, part] : parts_) starts.push_back(part.start);
  }
  DAYBOOK_RETURN_IF_ERROR(reader_->Assign(starts, timeout));
  thread_ = daybook::internal::StartThread("journal-reader", [this](const std::stop_token& stop) { Run(stop); });
  return absl::OkStatus();
}

void JointConsumer::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { absl::MutexLock lock(&mu_); });  // re-evaluates the condition
  const auto has_room = [&] {
    mu_.AssertReaderHeld();
    return bytes_ < bytes_max_ || stop.stop_requested();
  };
  bool has_ended = false;  // every partition
  while (!stop.stop_requested()) {
    PollAsker();
    absl::StatusOr<bus::RecordBatch> batch = reader_->Poll({.timeout = kPoll});
    std::vector<bus::PartitionProgress> progress;
    if (!has_ended) progress = reader_->Progress();
    has_ended = has_ended || reader_->CaughtUp();
    absl::MutexLock lock(&mu_);
    if (!batch.ok()) {
      failure_ = batch.status();
      return;
    }
    Share(*std::move(batch));
    NoteEnds(progress);
    mu_.Await(absl::Condition(&has_room));
  }
}

void JointConsumer::PollAsker() {
  const absl::Duration now = MonotonicNow();
  if (now < poll_asker_at_) return;
  {
    absl::MutexLock lock(&mu_);
    if (std::exchange(is_asking_, true)) return;
  }
  poll_asker_at_ = now + kBetweenAskerPolls;
  // It has no records. If it has failed for good, it receives nothing either.
  if (!asker_->Poll({.timeout = absl::ZeroDuration()}).ok()) poll_asker_at_ = absl::InfiniteDuration();
  absl::MutexLock lock(&mu_);
  is_asking_ = false;
}

void JointConsumer::Share(bus::RecordBatch batch) {
  if (batch.empty()) return;
  const auto whole = std::make_shared<const bus::RecordBatch>(std::move(batch));
  std::map<std::int32_t, std::pair<std::vector<bus::Record>, std::size_t>> of_each;
  for (const bus::Record& record : whole->records()) {
    auto& [records, bytes] = of_each[record.partition.value()];
    records.push_back(record);
    bytes += record.value.value_or("").size();
  }
  for (auto& [partition, taken] : of_each) {
    const auto part = parts_.find(partition);
    if (part != parts_.end()) Add(part->second, {bus::RecordBatch(std::move(taken.first), whole), taken.second});
  }
}

void JointConsumer::NoteEnds(const std::vector<bus::PartitionProgress>& progress) {
  for (const bus::PartitionProgress& one : progress) {
    const auto part = parts_.find(one.partition.partition.value());
    if (part == parts_.end() || !one.was_at_end || part->second.has_ended) continue;
    part->second.has_ended = true;
    Add(part->second, {});
  }
}

void JointConsumer::Add(State& part, Queued next) {
  bytes_ += next.bytes;
  part.queue.push_back(std::move(next));
}

std::optional<JointConsumer::Queued> JointConsumer::Take(State& part) {
  if (part.queue.empty()) return std::nullopt;
  Queued next = std::move(part.queue.front());
  part.queue.pop_front();
  bytes_ -= next.bytes;
  part.is_caught_up = part.is_caught_up || next.records.empty();
  return next;
}

void JointConsumer::Remove(std::int32_t partition) {
  absl::MutexLock lock(&mu_);
  const auto part = parts_.find(partition);
  if (part == parts_.end()) return;
  for (const Queued& left : part->second.queue) bytes_ -= left.bytes;
  parts_.erase(part);
}

}  // namespace daybook::cluster::internal
