#ifndef DAYBOOK_KAFKA_INTERNAL_KAFKA_CONSUMER_H_
#define DAYBOOK_KAFKA_INTERNAL_KAFKA_CONSUMER_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/bus/internal/interruptible.h"
#include "daybook/kafka/internal/client.h"
#include "daybook/kafka/internal/handles.h"
#include "daybook/kafka/internal/kafka_admin.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::bus::internal {

// Consumer over librdkafka's assign and consumer_poll. The driver's thread owns the assignment; a second thread asks
// for new topics, partitions and leaders, because asking blocks.
class KafkaConsumer : public Consumer, public Interruptible {
 public:
  // `admin` outlives it.
  static absl::StatusOr<std::unique_ptr<KafkaConsumer>> Make(const BusOptions& kafka, const ConsumerOptions& options,
                                                             KafkaAdmin& admin);
  ~KafkaConsumer() override;

  absl::Status AssignTopics(std::vector<std::string> topics, std::span<const Start> starts,
                            absl::Duration timeout) override;
  absl::Status Assign(std::span<const Start> starts, absl::Duration timeout) override;
  absl::StatusOr<RecordBatch> Poll(const PollOptions& options) override;
  absl::Status Seek(const TopicPartition& partition, Offset next) override;
  absl::StatusOr<std::int32_t> PartitionCount(std::string_view topic, absl::Duration timeout) override;
  absl::StatusOr<OffsetRange> Offsets(const TopicPartition& partition, absl::Duration timeout) override;
  std::vector<PartitionProgress> Progress() const override;
  bool CaughtUp() const override;
  absl::Status health() const override;
  void Interrupt() override;

 private:
  struct State {
    Offset next;
    std::optional<ReadMark> last;  // the last record given, if any was
    // The broker that gave it, or that has shown since that it is there. nullopt: any may give the next one.
    std::optional<std::int32_t> leader;
    std::optional<Offset> end;  // where the end was when it was last reached
    bool was_at_end = false;
    bool was_paused = false;  // since its mark was last checked
  };
  using States = std::map<std::string, std::vector<std::optional<State>>, std::less<>>;  // by topic and partition
  // Messages in the order in which they came; one object keeps them and the client alive.
  struct Gathered;

  KafkaConsumer(std::shared_ptr<Client> client, const ConsumerOptions& options, KafkaAdmin& admin);

  absl::Status Replace(std::vector<std::string> topics, std::span<const Start> starts, absl::Duration timeout);
  absl::Status CheckStarts(std::span<const Start> starts, absl::Duration timeout);
  absl::Status CheckMarks(std::span<const Start> starts, absl::Duration timeout);
  absl::StatusOr<bool> CheckMarkIsGone(const TopicPartition& partition, const ReadMark& mark,
                                       const rd_kafka_message_t& answer);
  absl::Status BeginCheck(std::span<const Start> starts);
  absl::StatusOr<bool> StepCheck(absl::Duration timeout);
  void CheckAgain(absl::Duration timeout);
  void NoteInterruptions();
  absl::Status CheckPausedMarks();
  std::vector<Start> Places() const;
  absl::Status AssignList(const std::vector<Start>& starts);
  void NoteLeaders() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeNewPartitions();
  void LookForPartitions(std::stop_token stop);

  absl::StatusOr<RecordBatch> PollNow(const PollOptions& options);
  // One message or error from librdkafka into `batch`.
  void Take(MessageHandle message, Gathered& batch);
  void TakeError(const rd_kafka_message_t& message);
  void NoteEndsIn(const Gathered& batch) ABSL_LOCKS_EXCLUDED(mu_);
  void NoteAtEnd(State& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsStaleOffsetError(const rd_kafka_message_t& message);
  absl::StatusOr<std::int32_t> AskCount(const std::string& topic, std::span<const Start> expected,
                                        absl::Duration timeout) const;
  // `which`: RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END.
  absl::StatusOr<Offset> AskOffset(const TopicPartition& partition, std::int64_t which, absl::Duration timeout);
  void LookForMissing();
  // Returns whether the client has lost a partition. If so, the consumer has failed, or a check is due.
  bool LookForLostPartitions();
  // The brokers refuse a fetch. OK if it is retried.
  absl::Status Refuse(const TopicPartition& partition, const rd_kafka_message_t& message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteRead(std::string_view topic, std::int32_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status OutOfRange(const TopicPartition& partition, Offset next, std::string_view how);
  State* Find(std::string_view topic, std::int32_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<Client> client_;
  const ConsumerOptions options_;
  KafkaAdmin& admin_;
  std::atomic<bool> is_interrupted_ = false;

  // Of the driver's thread.
  absl::Duration polled_at_;  // when Poll was last left, monotonic
  // Whether the topics are still those that were read. Due when they may have been recreated unseen, and when a
  // partition has another leader, which may lack records.
  enum class Check { kNone, kDue, kUnderWay } check_ = Check::kNone;
  std::map<TopicPartition, ReadMark> open_marks_;           // not looked at yet
  std::map<TopicPartition, std::int32_t> checked_leaders_;  // the brokers that were asked for the others
  bool is_suspected_ = false;                               // the check before found another topic
  std::set<TopicPartition> stale_leaders_;                  // their last offset request failed
  std::optional<Start> missing_;                            // a broker does not know it
  absl::Status failure_;                                    // given by every Poll after what was read before it
  absl::Duration reassign_at_ = absl::InfiniteDuration();   // after a refusal
  std::unique_ptr<KafkaConsumer> checker_;  // checks marks after a pause, so that this client keeps its read-ahead
  absl::Duration checker_unused_at_;

  mutable absl::Mutex mu_;
  States states_ ABSL_GUARDED_BY(mu_);
  std::map<TopicPartition, absl::Status> refused_ ABSL_GUARDED_BY(mu_);  // with OnRefusal::kRetry
  bool is_caught_up_ ABSL_GUARDED_BY(mu_) = true;
  std::set<std::string> topics_ ABSL_GUARDED_BY(mu_);                // read whole
  std::map<std::string, std::int32_t> counts_ ABSL_GUARDED_BY(mu_);  // as the second thread found them
  std::atomic<bool> has_news_ = false;                               // in counts_
  std::jthread finder_;                                              // last: uses all of it
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_KAFKA_CONSUMER_H_
