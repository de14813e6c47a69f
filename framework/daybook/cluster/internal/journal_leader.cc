#include "daybook/cluster/internal/journal_leader.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <variant>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::cluster {
namespace {

constexpr std::size_t kReadAheadBytes = 1024 * 1024;
// At first. More are read if these do not say who the leader is.
constexpr std::int64_t kRecords = 4;

}  // namespace

absl::StatusOr<std::unique_ptr<LeaderSearch>> LeaderSearch::Open(bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(
      std::unique_ptr<bus::Consumer> consumer,
      bus.NewConsumer(
          {.name = "owner", .isolation = bus::Isolation::kReadUncommitted, .queue_bytes_max = kReadAheadBytes}));
  return std::unique_ptr<LeaderSearch>(new LeaderSearch(std::move(consumer)));
}

absl::StatusOr<LeaderSearch::Records> LeaderSearch::Read(const bus::TopicPartition& journal, std::int64_t begin,
                                                         std::int64_t end, absl::Duration until) {
  Records all;
  if (begin >= end) return all;
  const bus::Start start = {.partition = journal, .next = bus::Offset(begin), .last = {}};
  DAYBOOK_RETURN_IF_ERROR(consumer_->Assign({&start, 1}, std::max(until - MonotonicNow(), absl::ZeroDuration())));
  while (all.empty() || all.back().offset < end - 1) {
    const absl::Duration left = until - MonotonicNow();
    if (left <= absl::ZeroDuration()) return absl::DeadlineExceededError("the journal's end was not read in time");
    DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch batch, consumer_->Poll({.timeout = left}));
    for (const bus::Record& record : batch.records()) {
      if (record.offset.value() >= end) break;
      if (!record.value) return absl::DataLossError("a record without a value does not belong in a journal");
      DAYBOOK_ASSIGN_OR_RETURN(const JournalRecord decoded, DecodeRecord(*record.value));
      Seen& seen = all.emplace_back();
      seen.offset = record.offset.value();
      if (const auto* const open = std::get_if<OpenRecord>(&decoded)) {
        seen.epoch = open->epoch;
        seen.writer = open->writer;
        seen.generation = open->generation;
        seen.address = open->address;
      } else {
        const BatchRecord& piece = std::get<BatchRecord>(decoded);
        seen.epoch = piece.epoch;
        seen.writer = piece.writer;
        seen.number = piece.number;
        seen.is_last = piece.is_last;
      }
    }
  }
  return all;
}

// A record of the last leader; nullopt: these records do not prove who it is. The journal begins at `begin`.
//
// Any number of late records may lie at the end, so the search needs one that has surely counted. A writer continues
// only after its term, or its last batch, has counted. From such a record on, each higher epoch begins a term.
std::optional<LeaderSearch::Seen> LeaderSearch::LastLeaderIn(const Records& records, std::int64_t begin) {
  std::map<Uuid, RecordNumber> highest;  // by writer
  for (const Seen& one : records) highest[one.writer] = std::max(highest[one.writer], one.number);
  std::optional<Seen> leader;
  for (const Seen& one : records) {
    const bool opens = one.number == RecordNumber();
    const bool has_counted = one.offset == begin || ((opens || one.is_last) && one.number < highest[one.writer]);
    if (leader ? one.epoch > leader->epoch : has_counted) leader = one;
  }
  return leader;
}

absl::StatusOr<Term> LeaderSearch::Find(const bus::TopicPartition& journal, absl::Duration timeout) {
  const absl::Duration until = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, consumer_->Offsets(journal, timeout));
  const auto known = found_.find(journal);
  if (known != found_.end() && known->second.first == range.end) return known->second.second;
  DAYBOOK_ASSIGN_OR_RETURN(const Term term, FindIn(journal, range, until));
  found_.insert_or_assign(journal, std::make_pair(range.end, term));
  return term;
}

absl::StatusOr<Term> LeaderSearch::FindIn(const bus::TopicPartition& journal, const bus::OffsetRange& range,
                                          absl::Duration until) {
  const std::int64_t begin = range.begin.value();
  const std::int64_t end = range.end.value();
  std::optional<Seen> leader;
  for (std::int64_t count = kRecords; !leader; count *= 4) {
    const std::int64_t from = std::max(begin, end - count);
    DAYBOOK_ASSIGN_OR_RETURN(const Records records, Read(journal, from, end, until));
    leader = LastLeaderIn(records, begin);
    if (from == begin && !leader) return Term();
  }
  // Its term began before its first record. Void ones may lie in between: then it is not quite there yet.
  std::int64_t before = leader->offset - static_cast<std::int64_t>(leader->number.value()) + 1;
  while (leader->number != RecordNumber()) {
    if (before <= begin && begin > 0) break;  // it has expired, so the address is unknown
    if (before <= begin) return absl::DataLossError("the journal lacks the record that began the last term");
    const std::int64_t from = std::max(begin, before - kRecords);
    DAYBOOK_ASSIGN_OR_RETURN(const Records records, Read(journal, from, before, until));
    for (const Seen& one : records) {
      if (one.number == RecordNumber() && one.writer == leader->writer) leader = one;
    }
    before = from;
  }
  return Term{leader->epoch, leader->writer, RecordNumber(1), leader->generation, leader->address};
}

}  // namespace daybook::cluster
