#ifndef DAYBOOK_CLUSTER_INTERNAL_FOLLOWER_H_
#define DAYBOOK_CLUSTER_INTERNAL_FOLLOWER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/record.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

struct FollowerOptions {
  bus::TopicPartition journal;
  std::size_t queue_bytes_max = 64 * 1024 * 1024;     // read ahead
  absl::Duration broker_timeout = absl::Seconds(30);  // for Open
  RisingClock* clock = nullptr;                       // is set forward to the time of each batch; nullptr: none is
  // Set if the journal has a retention. The place is then also stored after records that belong to no batch.
  bool journal_expires = false;
  // If set, the records from this offset on are not applied. Read only with ReadOn then.
  std::optional<bus::Offset> end = std::nullopt;
};

// Figures since the start; for metrics.
struct FollowerStats {
  std::uint64_t batches = 0;  // that were applied
  std::array<std::uint64_t, kVoidReasons> void_records = {};
  bus::Offset next;  // of the first record that has not been read
  // Where the journal ended when the brokers last said so. nullopt: they have not said so yet.
  std::optional<bus::Offset> end;
  absl::Status connection;  // OK, or why no broker can be reached; kPermissionDenied: the brokers refuse this instance
  Term term;

  // Records that the replica lacks, as far as it knows.
  std::uint64_t lag() const {
    // The leader applies its records before it reads them, so it can be ahead of what the brokers have said.
    return end.has_value() && *end > next ? static_cast<std::uint64_t>(end->value() - next.value()) : 0;
  }
};

// Keeps a store equal to one partition of the journal: reads the records, and appends each batch that counts. Every
// instance has one for each partition, even for those that it owns.
//
//   const FollowerOptions options = {.journal = {"payees.journal", bus::BusPartition(3)}};
//   DAYBOOK_ASSIGN_OR_RETURN(auto follower, Follower::Open(options, bus, *store));
//   while (running) DAYBOOK_RETURN_IF_ERROR(follower->ReadOn(absl::Milliseconds(100)));
//
// Thread safety: every method from any thread. One of them reads at a time, and the others wait for what it finds.
// Invariants:
//   1. Only what counts is in the store, in the order of the journal, whole batches only. The place in the journal is
//      stored in the same write, so a restart continues exactly there.
//   2. What it cannot read or apply stops it, and each later call returns that error. It skips nothing.
//   3. It stops if the journal is not the one that it has read: the topic was recreated, or its brokers have lost
//      records. It checks this when it opens, and whenever the bus does (bus/internal/consumer.h).
//   4. Its state can be read while a batch is being stored, so a hanging disk does not block the health checks.
class Follower {
 public:
  // Continues where the store was left, or begins with the first record if the store is empty. Bus and store outlive
  // it, and nobody else writes to the store. Errors:
  //   kFailedPrecondition  the store is not a replica of this journal, or somebody else has written to it
  //                        (REPLICA_MISMATCH), or the journal is not the one that was copied (OFFSET_OUT_OF_RANGE,
  //                        TOPIC_RECREATED or PARTITION_GONE). The message says what to do.
  //   kUnavailable         no broker answered in time
  static absl::StatusOr<std::unique_ptr<Follower>> Open(const FollowerOptions& options, bus::Bus& bus,
                                                        store::EventStore& store);
  // The same with a consumer that is assigned nothing yet, and reads uncommitted records, too.
  static absl::StatusOr<std::unique_ptr<Follower>> Open(const FollowerOptions& options,
                                                        std::unique_ptr<bus::Consumer> consumer,
                                                        store::EventStore& store);
  // The error of a consumer that cannot continue `journal`, with what to do.
  static absl::Status CannotContinue(const absl::Status& why, const std::string& journal);

  // Reads and applies what comes within `timeout`, and returns as soon as something has.
  absl::Status ReadOn(absl::Duration timeout);

  // Reads and applies all that the journal holds at this call. kDeadlineExceeded.
  absl::Status ReadToEnd(absl::Duration timeout);

  // The same for those who do not wait: asks where the journal ends now. HasReadTo says whether it was read up to
  // there, by the number that this returns.
  std::uint64_t AskEnd();
  bool HasReadTo(std::uint64_t asked) const;

  // Once it has stopped: lets go of the journal.
  void Close();

  // Whether it has read the journal to its end at least once.
  bool has_caught_up() const { return consumer_->CaughtUp(); }

  // OK, or why it has stopped.
  absl::Status health() const;
  Term term() const;
  // As the last term that counts began.
  Term last_begun() const;
  FollowerStats stats() const;

  const bus::TopicPartition& journal() const { return options_.journal; }
  store::EventStore& store() { return store_; }

  // --- For JournalCommitPoint ---

  // A record that this instance has sent, and where the brokers have put it.
  struct Sent {
    JournalRecord record;
    std::string_view value;  // the record's bytes
    bus::Delivery place;
  };
  enum class Fate {
    kCounts,   // and is in the store
    kVoid,     // a newer term began before it counted
    kUnknown,  // it does not count yet, and may never; the next OpenRecord that counts settles it
  };

  // ReadToEnd for as long as `given_up` is OK.
  absl::Status CatchUp(absl::FunctionRef<absl::Status()> given_up);
  // From now on Settle can be asked about this writer's records.
  void Watch(const Uuid& writer);
  // Finds out whether an OpenRecord counts, or a batch, given by all its records in order. If they directly follow what
  // was read last, and the partition's leader is the same, their place proves it. Otherwise it reads on, until
  // `given_up` returns an error.
  absl::StatusOr<Fate> Settle(std::span<const Sent> sent, absl::FunctionRef<absl::Status()> given_up);
  WriterEpoch epoch() const;

 private:
  // A record of this instance that counts because of its place, but has not been read yet.
  struct Unread {
    bus::ReadMark mark;
    std::uint64_t checksum = 0;
  };
  // How far the records of the watched writer count.
  struct Watched {
    Uuid writer;
    bool has_opened = false;
    RecordNumber last;  // of its last complete batch
  };

  Follower(const FollowerOptions& options, store::EventStore& store, std::unique_ptr<bus::Consumer> consumer,
           bus::Offset next, const Term& term)
      : options_(options), store_(store), consumer_(std::move(consumer)), next_(next), rules_(term), begun_(term) {
    shown_.next = next;
    shown_.term = term;
  }

  // Reads until `enough`, or until all is read that the journal held at the call.
  absl::Status ReadUntil(absl::FunctionRef<bool()> enough, absl::FunctionRef<absl::Status()> given_up)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Lets go of the lock while it waits for records. Precondition: !is_reading_.
  void ReadSome(absl::Duration timeout) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeAll(const bus::RecordBatch& records) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status TakeRead(const bus::Record& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status CompareWithSent(const bus::Record& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The record at next_.
  absl::Status Take(const JournalRecord& record, const bus::ReadMark& mark) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Apply(const Judgement& judged, const bus::ReadMark& mark) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status StorePlace(const bus::ReadMark& mark) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteIfAtEnd() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SetClock(const store::Batch& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool LiesNext(std::span<const Sent> sent) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Counts(const JournalRecord& last) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Stop(const absl::Status& cause) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  friend class Replica;
  // Returns whether ReadOn may wait for long: nothing is due from the brokers, and AskEnd would end the wait.
  bool MayRest() const ABSL_LOCKS_EXCLUDED(mu_);
  // Ends the wait of the current or next ReadOn, if the consumer allows that.
  void Interrupt();

  // Constant after construction.
  const FollowerOptions options_;
  store::EventStore& store_;  // written under the lock

  // Used by the thread that has set is_reading_.
  const std::unique_ptr<bus::Consumer> consumer_;

  mutable absl::Mutex mu_;
  absl::CondVar has_read_;
  bool is_reading_ ABSL_GUARDED_BY(mu_) = false;
  bus::Offset next_ ABSL_GUARDED_BY(mu_);
  JournalRules rules_ ABSL_GUARDED_BY(mu_);
  bool is_inside_batch_ ABSL_GUARDED_BY(mu_) = false;
  Watched watched_ ABSL_GUARDED_BY(mu_);
  std::deque<Unread> unread_ ABSL_GUARDED_BY(mu_);
  int empty_reads_ ABSL_GUARDED_BY(mu_) = 0;  // since something was unread, or came
  // The partition's leader when Settle last found that a record counts. A new one may lack records: then the place of
  // the next record proves nothing before it has been read.
  std::optional<bus::Leadership> leadership_ ABSL_GUARDED_BY(mu_);
  // The journal's end is asked for when somebody wants to read up to it.
  std::atomic<std::uint64_t> ends_wanted_ = 0;
  std::atomic<std::int64_t> rests_from_us_ = 0;  // monotonic; shortly after the last AskEnd
  std::uint64_t ends_known_ ABSL_GUARDED_BY(mu_) = 0;
  std::atomic<std::uint64_t> ends_reached_ = 0;  // more may come while `end_` is asked for again
  bus::Offset end_ ABSL_GUARDED_BY(mu_);
  absl::Status stopped_ ABSL_GUARDED_BY(mu_);
  bool clocks_agree_ ABSL_GUARDED_BY(mu_) = true;

  mutable absl::Mutex shown_mu_;  // taken after mu_
  Term begun_ ABSL_GUARDED_BY(shown_mu_);
  FollowerStats shown_ ABSL_GUARDED_BY(shown_mu_);  // without the consumer's figures
  absl::Status shown_health_ ABSL_GUARDED_BY(shown_mu_);
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_FOLLOWER_H_
