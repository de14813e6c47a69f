#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_COMMIT_POINT_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_COMMIT_POINT_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/clock.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/membership.h"
#include "daybook/bus/internal/producer.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_writer.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/internal/commit_point.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

struct JournalCommitPointOptions {
  bus::Generation generation = bus::Generation(-1);  // of the group that proposed this instance; -1 = no group did
  std::string address;                               // where this instance takes commands from the others
  std::size_t record_bytes_max = 900'000;            // larger batches are sent in pieces; below max.message.bytes
  const Clock* clock = &Clock::System();
  UuidSource* ids = &UuidSource::System();
  std::size_t partitions = 0;  // of the whole journal, which its records state; 0 = they do not
};

// The clustered engine's commit point: a batch is committed once it counts in the journal, and is then in the store of
// this instance, too. The others' followers apply the same bytes.
//
//   auto producer = *bus.NewProducer({.name = "journal", .topics = {"payees.journal"}});
//   JournalCommitPoint commit_point({}, *follower, *producer);
//   DAYBOOK_ASSIGN_OR_RETURN(auto partition, Partition::Start(options, follower->store(), commit_point));
//
// Of all instances one owns the partition: the one whose Begin came last. The others notice at their next Commit or
// Confirm. A term ends with its first error. The follower, the store and the producer outlive it, and the next commit
// point and the next Partition use them.
//
// Thread safety: as runtime/internal/commit_point.h says; Cancel from any thread. Follower and producer outlive it. A
// follower has one commit point at a time.
// Errors, in all of which the term is over:
//   kAborted, TERM_OVER          another instance has taken over. Of this batch nothing was stored.
//   kUnavailable, FATE_UNKNOWN   the batch may count, now or later. The next term's Begin settles it.
//   kCancelled                   after Cancel. Likewise, if a batch was under way.
// A batch that EventStore::Append would refuse gets the same error. Nothing is sent then, and the term continues.
// While no broker answers, calls wait.
class JournalCommitPoint final : public runtime::CommitPoint {
 public:
  JournalCommitPoint(JournalCommitPointOptions options, Follower& follower, bus::Producer& producer);

  // Takes the partition over, and reads all that its former leader has committed. TERM_OVER: another instance has begun
  // a term that the follower had not read yet; the caller decides whether to try again. So the follower should read all
  // the time. One that has never reached the journal's end reads up to there first.
  absl::StatusOr<WriterEpoch> Begin() override;
  absl::StatusOr<store::Appended> Commit(const store::Batch& batch) override;
  // Commits an empty batch.
  absl::Status Confirm() override;
  // Sends them with the next batch, so that all replicas have them. Those that wait when the term ends are lost.
  // kResourceExhausted: too many wait.
  absl::Status WriteSnapshots(store::EventStore& store, const std::vector<store::SnapshotRow>& snapshots) override;

  // Ends the term from outside. Calls that wait return.
  void Cancel() { writer_.Cancel(); }

  // Of the last term that it has tried to begin. Not while Begin runs.
  WriterEpoch epoch() const { return epoch_; }
  const Uuid& writer() const { return id_; }

 private:
  // Sends `records` and finds out what became of them.
  absl::Status Write(const std::vector<JournalRecord>& records);
  // OK, or why the term is over.
  absl::Status CheckTerm();
  std::vector<JournalRecord> MakeRecords(std::string_view batch) const;

  const JournalCommitPointOptions options_;
  Follower& follower_;
  internal::JournalWriter writer_;

  // Used by the calling thread only.
  absl::Status over_;  // why the term has ended, or has not begun
  WriterEpoch epoch_;
  Uuid id_;  // of this term's writer
  RecordNumber next_;
  std::vector<store::SnapshotRow> snapshots_;  // for the next batch
  std::size_t snapshot_bytes_ = 0;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_COMMIT_POINT_H_
