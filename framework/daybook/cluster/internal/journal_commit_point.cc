#include "daybook/cluster/internal/journal_commit_point.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/foresee.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_place.h"

namespace daybook::cluster {
namespace {

using daybook::internal::SeededBug;

// They should not make the next batch much slower.
constexpr std::size_t kSnapshotBytesMax = 1024 * 1024;

absl::Status TermOver(const bus::TopicPartition& journal) {
  return WithReason(absl::AbortedError(absl::StrCat("another instance now leads the partition of the journal ",
                                                    journal.ToString(), ": send the command to it")),
                    "TERM_OVER");
}

absl::Status FateUnknown(const bus::TopicPartition& journal, const std::string& cause) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("whether the batch is committed in the journal ", journal.ToString(),
                                          " is not known until the next term begins: ", cause)),
      "FATE_UNKNOWN");
}

absl::Status CheckInputs(const store::Batch& batch) {
  for (const store::InputPosition& input : batch.inputs) {
    if (input.source != kJournalInput) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the input ", input.source, " is the replica's own position in the journal: use another name"));
  }
  return absl::OkStatus();
}

}  // namespace

JournalCommitPoint::JournalCommitPoint(JournalCommitPointOptions options, Follower& follower, bus::Producer& producer)
    : options_(std::move(options)),
      follower_(follower),
      writer_(producer, follower.journal(), options_.partitions),
      over_(absl::FailedPreconditionError(
          "no term has begun: Begin comes first, and PartitionOptions::epoch must be 0")) {
  DAYBOOK_CHECK(options_.record_bytes_max > kBatchRecordOverhead, "a record has room for some bytes of a batch");
}

absl::StatusOr<WriterEpoch> JournalCommitPoint::Begin() {
  if (!follower_.has_caught_up()) {
    DAYBOOK_RETURN_IF_ERROR(follower_.CatchUp([&] { return writer_.cancelled(); }));
  }
  OpenRecord open;
  open.epoch = follower_.epoch().Next();
  open.writer = options_.ids->New(options_.clock->Now());
  open.generation = options_.generation;
  open.address = options_.address;
  follower_.Watch(open.writer);
  id_ = open.writer;
  epoch_ = open.epoch;
  next_ = RecordNumber(1);
  over_ = Write({open});
  DAYBOOK_RETURN_IF_ERROR(over_);
  return epoch_;
}

absl::Status JournalCommitPoint::CheckTerm() {
  if (over_.ok() && follower_.epoch() > epoch_) over_ = TermOver(follower_.journal());
  if (over_.ok()) over_ = follower_.health();
  return over_;
}

std::vector<JournalRecord> JournalCommitPoint::MakeRecords(std::string_view batch) const {
  const std::size_t piece = options_.record_bytes_max - kBatchRecordOverhead;
  std::vector<JournalRecord> records;
  RecordNumber number = next_;
  do {
    BatchRecord record = {epoch_, id_, number, batch.size() <= piece, batch.substr(0, piece)};
    batch.remove_prefix(record.bytes.size());
    records.emplace_back(record);
    number = number.Next();
  } while (!batch.empty());
  return records;
}

absl::StatusOr<store::Appended> JournalCommitPoint::Commit(const store::Batch& batch) {
  DAYBOOK_RETURN_IF_ERROR(CheckTerm());
  if (batch.epoch != epoch_) {
    return absl::FailedPreconditionError(absl::StrCat("a batch of epoch ", batch.epoch.value(),
                                                      " came to the term of epoch ", epoch_.value(),
                                                      ": write under the epoch that Begin returned"));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckInputs(batch));
  absl::StatusOr<internal::Foreseen> foreseen = internal::Foresee(follower_.store(), batch);
  if (!foreseen.ok()) {
    DAYBOOK_RETURN_IF_ERROR(CheckTerm());  // a new leader's batches may have come in between
    return foreseen.status();
  }
  if (SeededBug("store_before_journal")) DAYBOOK_RETURN_IF_ERROR(follower_.store().Append(batch).status());
  std::string bytes = EncodeBatch(batch, foreseen->first_position, foreseen->revisions, snapshots_);
  if (bytes.size() > store::kBatchBytesMax) {  // no replica would take it
    bytes = EncodeBatch(batch, foreseen->first_position, foreseen->revisions);
  }
  const std::vector<JournalRecord> records = MakeRecords(bytes);
  over_ = Write(records);
  DAYBOOK_RETURN_IF_ERROR(over_);
  next_ = next_.Plus(records.size());
  snapshots_.clear();
  snapshot_bytes_ = 0;
  return std::move(foreseen->appended);
}

absl::Status JournalCommitPoint::Confirm() {
  store::Batch nothing;
  nothing.epoch = epoch_;
  return Commit(nothing).status();
}

absl::Status JournalCommitPoint::WriteSnapshots(store::EventStore& /*store*/,
                                                const std::vector<store::SnapshotRow>& snapshots) {
  for (const store::SnapshotRow& row : snapshots) {
    snapshot_bytes_ += row.state.size();
    if (snapshot_bytes_ > kSnapshotBytesMax) return absl::ResourceExhaustedError("too many snapshots for one batch");
    snapshots_.push_back(row);
  }
  return absl::OkStatus();
}

absl::Status JournalCommitPoint::Write(const std::vector<JournalRecord>& records) {
  const bus::TopicPartition& journal = follower_.journal();
  std::vector<std::string> values;
  values.reserve(records.size());
  for (const JournalRecord& record : records) values.push_back(EncodeRecord(record));
  const absl::StatusOr<std::vector<bus::Delivery>> places = writer_.Write(values);
  if (absl::IsCancelled(places.status()) && !writer_.cancelled().ok()) return places.status();
  // A refused term has no commands whose fate could be in doubt.
  if (absl::IsPermissionDenied(places.status()) && std::holds_alternative<OpenRecord>(records.front())) {
    return places.status();
  }
  if (!places.ok()) return FateUnknown(journal, places.status().ToString());
  if (SeededBug("term_begins_unread") && std::holds_alternative<OpenRecord>(records.front())) return absl::OkStatus();
  std::vector<Follower::Sent> sent;
  sent.reserve(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) sent.push_back({records[i], values[i], (*places)[i]});
  DAYBOOK_ASSIGN_OR_RETURN(const Follower::Fate fate, follower_.Settle(sent, [&] { return writer_.cancelled(); }));
  switch (fate) {
    case Follower::Fate::kCounts:
      return absl::OkStatus();
    case Follower::Fate::kVoid:
      return TermOver(journal);
    case Follower::Fate::kUnknown:
      break;
  }
  return FateUnknown(journal, "the brokers have acknowledged it, but it is not committed yet");
}

}  // namespace daybook::cluster
