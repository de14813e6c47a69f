#include "daybook/cluster/internal/follower.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/interruptible.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/store/internal/history.h"

namespace daybook::cluster {
namespace {

using daybook::internal::SeededBug;

// How late a reader notices that it was given up.
constexpr absl::Duration kSlice = absl::Milliseconds(50);
// How long a busy broker may take to answer. With a shorter limit, every answer could come too late.
constexpr absl::Duration kAnswer = absl::Seconds(1);
// After so many reads that bring nothing, though a record is due, the journal's end is asked for: about a second.
// Sooner, the questions of all partitions would keep a busy broker from sending the records.
constexpr int kEmptyReadsMax = 50;
// For so long after AskEnd, further calls do not interrupt a read, so that they share their requests to the brokers.
constexpr std::int64_t kRestlessAfterAskUs = 1'000'000;

absl::Status Mismatch(const std::string& finding) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(finding, ". ", internal::AdviceOnMismatch())),
                    "REPLICA_MISMATCH");
}

absl::Status RecordsMissing(bus::Offset from) {
  return absl::DataLossError(absl::StrCat("the records from offset ", from.value(),
                                          " on are missing: the journal was compacted, or its oldest records were "
                                          "deleted before this replica had read them"));
}

// A program that runs alone claims a new epoch first, and the store then refuses the epoch of its place.
absl::Status CheckOnlyFollowed(const JournalPlace& place, store::EventStore& store) {
  store::Batch same;
  same.epoch = place.term.epoch;
  same.inputs.push_back(EncodePlace(place));
  const absl::Status appended = store.Append(same).status();
  if (!absl::IsFailedPrecondition(appended)) return appended;
  return Mismatch(absl::StrCat("a service has run without --cluster on this replica of ", place.journal.ToString(),
                               ", so the journal may lack some of its ", store.DurableWatermark().value(), " events"));
}

// The place in the store, from which reading continues. nullopt: the store is empty.
absl::StatusOr<std::optional<JournalPlace>> FindStart(const bus::TopicPartition& journal, store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<JournalPlace> place, FindPlace(store));
  if (!place.has_value()) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto timelines, store.FindInputPosition(store::internal::Timelines::kSource));
    DAYBOOK_ASSIGN_OR_RETURN(const auto identity, store.FindInputPosition(store::internal::LogIdentity::kSource));
    if (store.DurableWatermark() == Position() && !timelines && !identity) return place;
    return Mismatch(absl::StrCat("the log is that of a standalone service: its ", store.DurableWatermark().value(),
                                 " events do not come from the journal ", journal.ToString()));
  }
  if (place->journal != journal) {
    return Mismatch(absl::StrCat("the log is a replica of the journal ", place->journal.ToString(), ", not of ",
                                 journal.ToString(), ": check --cluster"));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckOnlyFollowed(*place, store));
  return place;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Follower>> Follower::Open(const FollowerOptions& options, bus::Bus& bus,
                                                         store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> consumer,
                           bus.NewConsumer({.name = "journal",
                                            .isolation = bus::Isolation::kReadUncommitted,
                                            .queue_bytes_max = options.queue_bytes_max,
                                            .on_refusal = bus::OnRefusal::kRetry}));
  return Open(options, std::move(consumer), store);
}

absl::Status Follower::CannotContinue(const absl::Status& why, const std::string& journal) {
  if (!absl::IsFailedPrecondition(why)) return Annotate(why, absl::StrCat("journal ", journal));
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the journal ", journal, " is not the one that was replicated here: ", why.message(), ". ",
                        internal::AdviceOnMismatch())),
                    ReasonOf(why));
}

absl::StatusOr<std::unique_ptr<Follower>> Follower::Open(const FollowerOptions& options,
                                                         std::unique_ptr<bus::Consumer> consumer,
                                                         store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(std::optional<JournalPlace> place, FindStart(options.journal, store));
  bus::Start start = {.partition = options.journal, .next = {}, .last = {}};
  Term term;
  if (place.has_value()) {
    start.next = place->last.offset.Next();
    start.last = place->last;
    term = std::move(place->term);
  }
  const absl::Status assigned = consumer->Assign({&start, 1}, options.broker_timeout);
  if (!assigned.ok()) return CannotContinue(assigned, options.journal.ToString());
  return std::unique_ptr<Follower>(new Follower(options, store, std::move(consumer), start.next, term));
}

absl::Status Follower::health() const {
  absl::MutexLock lock(&shown_mu_);
  return shown_health_;
}

Term Follower::term() const {
  absl::MutexLock lock(&shown_mu_);
  return shown_.term;
}

Term Follower::last_begun() const {
  absl::MutexLock lock(&shown_mu_);
  return begun_;
}

WriterEpoch Follower::epoch() const {
  absl::MutexLock lock(&mu_);
  return rules_.term().epoch;
}

FollowerStats Follower::stats() const {
  const std::vector<bus::PartitionProgress> progress = consumer_->Progress();
  const std::optional<bus::Offset> end = progress.empty() ? std::nullopt : progress.front().end;
  const absl::Status connection = consumer_->health();
  absl::MutexLock lock(&shown_mu_);
  return {shown_.batches, shown_.void_records, shown_.next, end, connection, shown_.term};
}

void Follower::Close() {
  absl::MutexLock lock(&mu_);
  while (is_reading_) has_read_.Wait(&mu_);
  is_reading_ = true;
  mu_.Unlock();
  const absl::Status closed = consumer_->Assign({}, kAnswer);
  mu_.Lock();
  is_reading_ = false;
  has_read_.SignalAll();
  if (!closed.ok())
    Log(LogLevel::kWarning, "a stopped replica still reads its journal", {{"error", closed.ToString()}});
}

void Follower::Stop(const absl::Status& cause) {
  stopped_ = Annotate(cause, absl::StrCat("the replica of the journal ", options_.journal.ToString(), " has stopped"));
  Log(LogLevel::kError, "a replica of the journal has stopped",
      {{"journal", options_.journal.ToString()}, {"offset", next_.value()}, {"error", cause.ToString()}});
  absl::MutexLock lock(&shown_mu_);
  shown_health_ = stopped_;
}

// --- Reading ---------------------------------------------------------------------------------------------------------

absl::Status Follower::ReadOn(absl::Duration timeout) {
  absl::MutexLock lock(&mu_);
  if (!stopped_.ok()) return stopped_;
  if (is_reading_) {
    has_read_.WaitWithTimeout(&mu_, timeout);
  } else {
    ReadSome(timeout);
  }
  return stopped_;
}

absl::Status Follower::ReadToEnd(absl::Duration timeout) {
  const absl::Duration until = MonotonicNow() + timeout;
  return CatchUp([&] {
    if (MonotonicNow() < until) return absl::OkStatus();
    return absl::DeadlineExceededError(
        absl::StrCat("the journal ", options_.journal.ToString(), " was not read to its end in time"));
  });
}

std::uint64_t Follower::AskEnd() {
  const std::uint64_t asked = ++ends_wanted_;
  const std::int64_t now_us = absl::ToInt64Microseconds(MonotonicNow());
  if (rests_from_us_.exchange(now_us + kRestlessAfterAskUs) <= now_us) Interrupt();
  return asked;
}

bool Follower::MayRest() const {
  if (dynamic_cast<bus::internal::Interruptible*>(consumer_.get()) == nullptr) return false;
  const absl::MutexLock lock(&mu_);
  return unread_.empty() && ends_reached_ >= ends_wanted_ &&
         rests_from_us_ <= absl::ToInt64Microseconds(MonotonicNow());
}

void Follower::Interrupt() {
  if (auto* const consumer = dynamic_cast<bus::internal::Interruptible*>(consumer_.get())) consumer->Interrupt();
}

bool Follower::HasReadTo(std::uint64_t asked) const { return ends_reached_ >= asked; }

absl::Status Follower::CatchUp(absl::FunctionRef<absl::Status()> given_up) {
  absl::MutexLock lock(&mu_);
  return ReadUntil([] { return false; }, given_up);
}

absl::Status Follower::ReadUntil(absl::FunctionRef<bool()> enough, absl::FunctionRef<absl::Status()> given_up) {
  if (!stopped_.ok() || enough()) return stopped_;
  const std::uint64_t wanted = AskEnd();  // a question to the brokers
  while (stopped_.ok() && !enough()) {
    if (ends_reached_ >= wanted) break;
    DAYBOOK_RETURN_IF_ERROR(given_up());
    if (is_reading_) {
      has_read_.WaitWithTimeout(&mu_, kSlice);
    } else {
      ReadSome(kSlice);
    }
  }
  return stopped_;
}

void Follower::ReadSome(absl::Duration timeout) {
  is_reading_ = true;
  const std::uint64_t wanted = ends_wanted_;
  const bool asks_end = ends_known_ < wanted;
  const std::optional<bus::Offset> acknowledged =
      unread_.empty() ? std::nullopt : std::optional<bus::Offset>(unread_.back().mark.offset);
  mu_.Unlock();
  absl::StatusOr<bus::OffsetRange> range = absl::UnavailableError("not asked");
  if (asks_end) range = consumer_->Offsets(options_.journal, std::max(timeout, kAnswer));
  const absl::StatusOr<bus::RecordBatch> records =
      consumer_->Poll({.timeout = range.ok() ? absl::ZeroDuration() : timeout});
  mu_.Lock();
  if (records.ok()) {
    TakeAll(*records);
  } else if (stopped_.ok()) {
    Stop(records.status());
  }
  if (range.ok()) {
    ends_known_ = wanted;
    end_ = range->end;
    if (range->begin > next_ && stopped_.ok()) Stop(RecordsMissing(next_));  // no record may ever come
    NoteIfAtEnd();
  }
  if (acknowledged.has_value() && records.ok() && records->empty()) {
    if (++empty_reads_ == kEmptyReadsMax) {  // is it still there?
      empty_reads_ = 0;
      ++ends_wanted_;
    }
    if (range.ok() && range->end <= *acknowledged && stopped_.ok()) {
      Stop(absl::DataLossError(absl::StrCat("the brokers acknowledged the record at offset ", acknowledged->value(),
                                            ", but the journal ends at ", range->end.value(),
                                            " now: they have lost records")));
    }
  } else {
    empty_reads_ = 0;
  }
  is_reading_ = false;
  has_read_.SignalAll();
}

void Follower::NoteIfAtEnd() {
  if (next_ >= end_) ends_reached_ = ends_known_;
}

void Follower::TakeAll(const bus::RecordBatch& records) {
  for (const bus::Record& record : records.records()) {
    if (!stopped_.ok() || next_ == options_.end) return;
    const absl::Status taken = TakeRead(record);
    if (!taken.ok()) Stop(Annotate(taken, absl::StrCat("offset ", record.offset.value())));
  }
}

absl::Status Follower::TakeRead(const bus::Record& record) {
  if (record.offset < next_) return CompareWithSent(record);
  if (record.offset > next_) return RecordsMissing(next_);
  if (!record.value.has_value()) return absl::DataLossError("a journal must not have a record without a value");
  DAYBOOK_ASSIGN_OR_RETURN(const JournalRecord decoded, DecodeRecord(*record.value));
  return Take(decoded, {record.offset, record.timestamp});
}

absl::Status Follower::CompareWithSent(const bus::Record& record) {
  const std::optional<Unread> sent = unread_.empty() ? std::nullopt : std::optional<Unread>(unread_.front());
  if (!sent.has_value() || sent->mark.offset != record.offset || sent->mark.timestamp != record.timestamp ||
      sent->checksum != ChecksumOf(record.value.value_or(""))) {
    return absl::DataLossError(
        "the record is not the one that the brokers acknowledged there, so they have lost records since");
  }
  unread_.pop_front();
  return absl::OkStatus();
}

// --- Applying --------------------------------------------------------------------------------------------------------

absl::Status Follower::Take(const JournalRecord& record, const bus::ReadMark& mark) {
  DAYBOOK_CHECK(mark.offset == next_ || SeededBug("journal_place_unchecked"),
                "journal records are applied once, in order and without a gap");
  const Judgement judged = rules_.Judge(record);
  if (judged.kind == Judgement::Kind::kBatch) DAYBOOK_RETURN_IF_ERROR(Apply(judged, mark));
  if (judged.kind != Judgement::Kind::kVoid) is_inside_batch_ = judged.kind == Judgement::Kind::kPiece;
  if (judged.kind != Judgement::Kind::kBatch) DAYBOOK_RETURN_IF_ERROR(StorePlace(mark));
  next_ = mark.offset.Next();
  absl::MutexLock lock(&shown_mu_);
  shown_.next = next_;
  shown_.term = rules_.term();
  NoteIfAtEnd();
  const Term& term = rules_.term();
  switch (judged.kind) {
    case Judgement::Kind::kTerm: {
      watched_.has_opened = watched_.has_opened || term.writer == watched_.writer;
      DAYBOOK_CHECK(term.epoch > begun_.epoch, "each term has a higher epoch than the one before");
      begun_ = term;
      break;
    }
    case Judgement::Kind::kBatch:
      ++shown_.batches;
      if (term.writer == watched_.writer) watched_.last = RecordNumber(term.next.value() - 1);
      break;
    case Judgement::Kind::kPiece:
      break;
    case Judgement::Kind::kVoid:
      ++shown_.void_records[static_cast<std::size_t>(judged.void_reason)];
      break;
  }
  return absl::OkStatus();
}

absl::Status Follower::Apply(const Judgement& judged, const bus::ReadMark& mark) {
  const Term& term = rules_.term();
  if (SeededBug("store_before_journal") && term.writer == watched_.writer) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(store::Batch batch, DecodeBatch(judged.batch));
  batch.epoch = term.epoch;
  batch.inputs.push_back(EncodePlace({options_.journal, mark, term}));
  SetClock(batch);  // first: once it is appended, others react to it
  const absl::Status appended = store_.Append(batch).status();
  if (appended.ok() || absl::IsUnavailable(appended) || absl::IsResourceExhausted(appended)) return appended;
  return absl::Status(appended.code(), absl::StrCat("this replica differs from the journal: ", appended.message(), ". ",
                                                    internal::AdviceOnMismatch()));
}

// A restart could not read the record again once it has expired, so it would lose the term that the record began.
absl::Status Follower::StorePlace(const bus::ReadMark& mark) {
  const Term& term = rules_.term();
  if (!options_.journal_expires || is_inside_batch_ || term.epoch == WriterEpoch()) return absl::OkStatus();
  store::Batch batch;
  batch.epoch = term.epoch;
  batch.inputs.push_back(EncodePlace({options_.journal, mark, term}));
  return store_.Append(batch).status();
}

void Follower::SetClock(const store::Batch& batch) {
  if (options_.clock == nullptr || batch.outcomes.empty()) return;
  const bool agree = options_.clock->SetForward(batch.outcomes.back().decided_at);
  if (clocks_agree_ && !agree) {
    Log(LogLevel::kError,
        "an event is dated more than a minute ahead of this machine's clock: synchronise the clocks of all instances, "
        "or process managers may handle events in the wrong order",
        {{"journal", options_.journal.ToString()}, {"time", FormatTimestamp(batch.outcomes.back().decided_at)}});
  }
  clocks_agree_ = agree;
}

// --- What this instance has sent -------------------------------------------------------------------------------------

void Follower::Watch(const Uuid& writer) {
  absl::MutexLock lock(&mu_);
  watched_ = {.writer = writer};
  leadership_.reset();
}

bool Follower::LiesNext(std::span<const Sent> sent) const {
  bus::Offset expected = next_;
  for (const Sent& one : sent) {
    if (one.place.offset != expected || one.place.leadership != leadership_) return false;
    expected = expected.Next();
  }
  return true;
}

bool Follower::Counts(const JournalRecord& last) const {
  if (std::holds_alternative<OpenRecord>(last)) return watched_.has_opened;
  return watched_.last >= std::get<BatchRecord>(last).number;
}

absl::StatusOr<Follower::Fate> Follower::Settle(std::span<const Sent> sent,
                                                absl::FunctionRef<absl::Status()> given_up) {
  const JournalRecord& last = sent.back().record;
  absl::MutexLock lock(&mu_);
  if (!stopped_.ok()) return stopped_;
  if (LiesNext(sent) || SeededBug("journal_place_unchecked")) {
    for (const Sent& one : sent) {
      const bus::ReadMark mark = {one.place.offset, one.place.timestamp};
      const absl::Status taken = Take(one.record, mark);
      if (!taken.ok()) Stop(taken);
      if (!stopped_.ok()) return stopped_;
      unread_.push_back({mark, ChecksumOf(one.value)});
    }
  }
  const WriterEpoch epoch = std::visit([](const auto& record) { return record.epoch; }, last);
  const auto is_over = [&] {
    mu_.AssertReaderHeld();
    return rules_.term().epoch >= epoch && rules_.term().writer != watched_.writer;
  };
  const auto is_known = [&] {
    mu_.AssertHeld();
    return Counts(last) || is_over();
  };
  DAYBOOK_RETURN_IF_ERROR(ReadUntil(is_known, given_up));
  if (Counts(last)) {
    leadership_ = sent.back().place.leadership;
    return Fate::kCounts;
  }
  return is_over() ? Fate::kVoid : Fate::kUnknown;
}

}  // namespace daybook::cluster
