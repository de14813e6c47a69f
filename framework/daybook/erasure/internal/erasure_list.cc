#include "daybook/erasure/internal/erasure_list.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/sweep.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {
namespace {

using store::internal::NoteChanges;

constexpr absl::Duration kFeedWait = absl::Seconds(1);
constexpr const char* kPendingPrefix = "erasure/pending/";
constexpr std::uint64_t kScanEventsMax = 100'000;  // between two notes of the position

std::string PendingKey(const ErasureNote& note) {
  return absl::StrCat(kPendingPrefix, absl::Hex(note.position(), absl::kZeroPad16));
}
std::string SweptKey(const ErasureNote& note) {
  return absl::StrCat(kSweptPrefix, absl::Hex(~note.position(), absl::kZeroPad16));
}

std::string ScanNote(Position position, const Rules& rules) {
  v1::ErasureScan scan;
  scan.set_position(position.value());
  scan.set_rules(rules.hash());
  return scan.SerializeAsString();
}

template <class Note>
absl::Status VisitNotes(const NoteStore& notes, std::size_t partition, const char* prefix,
                        absl::FunctionRef<bool(const Note&)> visit) {
  absl::Status parsed;
  Note note;
  DAYBOOK_RETURN_IF_ERROR(notes.Read(partition, prefix, [&](std::string_view value) {
    parsed = codec::ParseStrictly(value, note);
    return parsed.ok() && visit(note);
  }));
  return parsed;
}

absl::StatusOr<ErasureNote> NoteOf(const store::EventView& event, std::size_t partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(event.envelope));
  ErasureNote note;
  note.set_stream(std::string(event.stream));
  note.set_revision(event.revision.value());
  note.set_partition(static_cast<std::uint32_t>(partition));
  note.set_position(event.position.value());
  const bool is_repeated = metadata.source_change == kRepeatedErasure && metadata.source_time;
  note.set_recorded_at_us((is_repeated ? *metadata.source_time : metadata.recorded_at).micros());
  return note;
}

}  // namespace

absl::Status ErasureList::Load() {
  if (notes_ == nullptr) return absl::OkStatus();
  const absl::MutexLock lock(&record_mu_);
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) DAYBOOK_RETURN_IF_ERROR(LoadLog(partition));
  return absl::OkStatus();
}

absl::Status ErasureList::LoadLog(std::size_t partition) {
  std::optional<v1::ErasureScan> scan;
  DAYBOOK_RETURN_IF_ERROR(VisitNotes<v1::ErasureScan>(*notes_, partition, kScanKey, [&](const v1::ErasureScan& stored) {
    scan = stored;
    return false;
  }));
  std::vector<ErasureNote> pending;
  DAYBOOK_RETURN_IF_ERROR(VisitNotes<ErasureNote>(*notes_, partition, kPendingPrefix, [&](const ErasureNote& note) {
    pending.push_back(note);
    return true;
  }));
  const bool is_current = scan && scan->rules() == rules_.hash();
  searched_[partition] = is_current ? scan->position() : 0;
  noted_[partition] = Position(searched_[partition]);
  if (is_current) AddPending(pending);
  if (is_current || !scan) return absl::OkStatus();
  NoteChanges changes = {{kScanKey, ScanNote(Position(), rules_)}};
  for (const ErasureNote& note : pending) changes[PendingKey(note)] = std::nullopt;  // its type may no longer erase
  return notes_->Write(partition, changes, store::Durability::kSynced);
}

absl::Status ErasureList::CatchUp(absl::Duration lag_max) {
  for (std::uint32_t i = 0; i < logs_.size(); ++i) DAYBOOK_RETURN_IF_ERROR(CatchUp(PartitionId(i), lag_max));
  return absl::OkStatus();
}

absl::Status ErasureList::CatchUp(PartitionId partition, absl::Duration lag_max) {
  if (!rules_.has_erasing_types()) return absl::OkStatus();
  store::EventStore& log = *logs_[partition.value()];
  if (is_movable_) return SearchMovable(partition.value(), movable(partition.value()), lag_max);
  const Position end = log.DurableWatermark();
  if (searched_[partition.value()] >= end.value()) return absl::OkStatus();
  const absl::MutexLock lock(&search_mu_);
  return Search(partition.value(), end);
}

absl::Status ErasureList::Search(std::size_t partition, Position end) {
  const std::atomic<std::uint64_t>& searched = searched_[partition];
  const std::unique_ptr<store::Subscription> log = logs_[partition]->Subscribe(Position(searched + 1));
  while (searched < end.value()) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventView> events, log->NextBatch({}, absl::ZeroDuration()));
    if (events.empty()) return absl::DataLossError(absl::StrCat("the log lacks position ", searched.load() + 1));
    DAYBOOK_RETURN_IF_ERROR(Examine(partition, events));
  }
  return absl::OkStatus();
}

absl::Status ErasureList::SearchMovable(std::size_t partition, store::MovableLog& log, absl::Duration lag_max) {
  DAYBOOK_RETURN_IF_ERROR(log.CheckReachable());
  Feed& feed = feeds_[partition];
  const absl::Duration begun = MonotonicNow();
  const bool is_remote = log.replica() == nullptr;
  if (is_remote && begun - absl::Microseconds(feed.caught_up_at_us.load()) < lag_max) return absl::OkStatus();
  const Position end = log.DurableWatermark();
  for (bool is_stalled = false; searched_[partition] < end.value();) {
    const absl::MutexLock feed_lock(&feed.mu);
    if (searched_[partition] >= end.value()) break;
    if (is_stalled || (is_remote && MonotonicNow() - begun > kFeedWait)) {
      return WithReason(absl::UnavailableError(absl::StrCat(
                            "Partition ", partition, " has not been searched for erasures yet. Try again later.")),
                        "PARTITION_UNAVAILABLE");
    }
    if (feed.events == nullptr) {
      const auto skips = [this](std::string_view type) {
        return !rules_.IsErasingType(type) && !handlers_.needs_all_events();
      };
      feed.events = log.SubscribeTo(Position(searched_[partition] + 1), {skips});
    }
    std::unique_ptr<store::Subscription> open = std::move(feed.events);  // an error discards it
    log.Expedite(end);
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventView> events, open->NextBatch({}, kFeedWait));
    is_stalled = events.empty();
    const absl::MutexLock lock(&search_mu_);
    DAYBOOK_RETURN_IF_ERROR(Examine(partition, events));
    feed.events = std::move(open);
  }
  feed.caught_up_at_us = absl::ToInt64Microseconds(begun);
  return absl::OkStatus();
}

absl::Status ErasureList::Examine(std::size_t partition, const std::vector<store::EventView>& events) {
  const PartitionId id(static_cast<std::uint32_t>(partition));
  for (const store::EventView& event : events) {
    std::optional<ErasureNote> erasure;
    if (rules_.Erases(event)) {
      DAYBOOK_ASSIGN_OR_RETURN(erasure, NoteOf(event, partition));
    }
    DAYBOOK_RETURN_IF_ERROR(handlers_.on_event(event, id, erasure ? &*erasure : nullptr));
    if (erasure) found_[partition].push_back(*std::move(erasure));
    searched_[partition].store(event.position.value(), std::memory_order_release);
  }
  return absl::OkStatus();
}

absl::Status ErasureList::Record() {
  absl::Status recorded;  // after an error, the other erasures are still noted
  for (std::uint32_t i = 0; i < logs_.size(); ++i) recorded.Update(CatchUp(PartitionId(i)));
  const absl::MutexLock lock(&record_mu_);
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) recorded.Update(RecordLog(partition));
  return recorded;
}

absl::Status ErasureList::RecordLog(std::size_t partition) {
  Position position;
  std::vector<ErasureNote> found;
  {
    const absl::MutexLock lock(&search_mu_);
    position = Position(searched_[partition]);
    found = found_[partition];
  }
  if (found.empty()) known_[partition] = position.value();
  if (found.empty() && position.value() - noted_[partition].value() < kScanEventsMax) return absl::OkStatus();
  handlers_.on_recording(found);
  NoteChanges changes = {{kScanKey, ScanNote(position, rules_)}};
  for (const ErasureNote& note : found) {
    changes[PendingKey(note)] = note.SerializeAsString();
    changes[SweptKey(note)] = std::nullopt;
  }
  if (notes_ != nullptr) DAYBOOK_RETURN_IF_ERROR(notes_->Write(partition, changes, store::Durability::kSynced));
  noted_[partition] = position;
  AddPending(found);
  known_[partition] = position.value();
  const absl::MutexLock lock(&search_mu_);
  std::vector<ErasureNote>& left = found_[partition];
  left.erase(left.begin(), left.begin() + static_cast<std::ptrdiff_t>(found.size()));
  return absl::OkStatus();
}

void ErasureList::AddPending(const std::vector<ErasureNote>& notes) {
  const absl::MutexLock lock(&mu_);
  for (const ErasureNote& note : notes) pending_.try_emplace(KeyOf(note), Pending{note, absl::OkStatus()});
}

void ErasureList::SetObstacle(const ErasureNote& note, const absl::Status& obstacle) {
  const absl::MutexLock lock(&mu_);
  const absl::Status previous = std::exchange(pending_.at(KeyOf(note)).obstacle, obstacle);
  if (IsBlocked(previous)) --blocked_;
  if (IsBlocked(obstacle)) ++blocked_;
}

absl::Status ErasureList::MarkSwept(const std::vector<ErasureNote>& notes, Timestamp now) {
  const absl::MutexLock record_lock(&record_mu_);
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) {
    NoteChanges changes;
    std::vector<Key> keys;
    for (ErasureNote note : notes) {
      if (note.partition() != partition) continue;
      note.set_swept_at_us(now.micros());
      changes[PendingKey(note)] = std::nullopt;
      changes[SweptKey(note)] = note.SerializeAsString();
      keys.push_back(KeyOf(note));
    }
    if (keys.empty()) continue;
    DAYBOOK_RETURN_IF_ERROR(notes_->Write(partition, changes, store::Durability::kSynced));
    const absl::MutexLock lock(&mu_);
    ++sweep_marks_;
    for (const Key& key : keys) pending_.erase(key);
  }
  return absl::OkStatus();
}

absl::Status ErasureList::Reopen(const std::vector<ErasureNote>& notes) {
  const absl::MutexLock lock(&record_mu_);
  std::vector<ErasureNote> pending = notes;
  std::map<std::size_t, NoteChanges> changes;  // by partition
  for (ErasureNote& note : pending) {
    note.clear_swept_at_us();
    changes[note.partition()][PendingKey(note)] = note.SerializeAsString();
    changes[note.partition()][SweptKey(note)] = std::nullopt;
  }
  AddPending(pending);
  for (const ErasureNote& note : pending)
    SetObstacle(note, absl::UnavailableError("a new replica or read model may hold the values, until the next sweep"));
  for (const auto& [partition, changed] : changes) {
    DAYBOOK_RETURN_IF_ERROR(notes_->Write(partition, changed, store::Durability::kSynced));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ErasureNote>> ErasureList::AllSwept() const {
  std::vector<ErasureNote> swept;
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) {
    DAYBOOK_RETURN_IF_ERROR(VisitSwept(partition, [&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
      swept.push_back(note);
      return true;
    }));
  }
  return swept;
}

bool ErasureList::IsSwept(const ErasureNote& note) const {
  if (!IsKnown(note)) return false;  // first, because an erasure is pending before it is known
  const absl::MutexLock lock(&mu_);
  return !pending_.contains(KeyOf(note));
}

absl::Status ErasureList::VisitKnown(std::size_t partition, absl::FunctionRef<void(const ErasureNote&)> visit) {
  const auto visit_own = [&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
    if (note.partition() == partition) visit(note);
    return true;
  };
  const absl::MutexLock lock(&record_mu_);  // so that none changes its state meanwhile
  VisitPending(visit_own);
  return VisitSwept(partition, visit_own);
}

ErasureList::Counts ErasureList::counts() const {
  const absl::MutexLock lock(&mu_);
  return {pending_.size(), blocked_, pending_.empty() ? 0 : pending_.begin()->first.first};
}

void ErasureList::VisitPending(Visitor visit) const {
  const absl::MutexLock lock(&mu_);
  for (const auto& [key, pending] : pending_) {
    if (!visit(pending.note, pending.obstacle)) return;
  }
}

absl::Status ErasureList::VisitSwept(std::size_t partition, Visitor visit) const {
  if (notes_ == nullptr) return absl::OkStatus();
  return VisitNotes<ErasureNote>(*notes_, partition, kSweptPrefix,
                                 [&](const ErasureNote& note) { return visit(note, absl::OkStatus()); });
}

}  // namespace daybook::erasure::internal
