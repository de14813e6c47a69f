#include "daybook/erasure/internal/erasure_list.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/sweep.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {
namespace {

using store::internal::NoteChanges;

constexpr const char* kScanKey = "erasure/scan";
constexpr const char* kPendingPrefix = "erasure/pending/";
constexpr const char* kSweptPrefix = "erasure/swept/";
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
absl::Status VisitNotes(store::EventStore& log, const char* prefix, absl::FunctionRef<bool(const Note&)> visit) {
  absl::Status parsed;
  Note note;
  DAYBOOK_RETURN_IF_ERROR(store::internal::ReadNotes(log, prefix, [&](std::string_view value) {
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
  if (notes_ == Notes::kNone) return absl::OkStatus();
  const absl::MutexLock lock(&record_mu_);
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) DAYBOOK_RETURN_IF_ERROR(LoadLog(partition));
  return absl::OkStatus();
}

absl::Status ErasureList::LoadLog(std::size_t partition) {
  store::EventStore& log = *logs_[partition];
  std::optional<v1::ErasureScan> scan;
  DAYBOOK_RETURN_IF_ERROR(VisitNotes<v1::ErasureScan>(log, kScanKey, [&](const v1::ErasureScan& stored) {
    scan = stored;
    return false;
  }));
  std::vector<ErasureNote> pending;
  DAYBOOK_RETURN_IF_ERROR(VisitNotes<ErasureNote>(log, kPendingPrefix, [&](const ErasureNote& note) {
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
  return store::internal::WriteNotes(log, changes);
}

absl::Status ErasureList::CatchUp() {
  if (!rules_.has_erasing_types()) return absl::OkStatus();
  for (std::size_t partition = 0; partition < logs_.size(); ++partition) {
    const Position end = logs_[partition]->DurableWatermark();
    if (searched_[partition] >= end.value()) continue;
    const absl::MutexLock lock(&search_mu_);
    DAYBOOK_RETURN_IF_ERROR(Search(partition, end));
  }
  return absl::OkStatus();
}

absl::Status ErasureList::Search(std::size_t partition, Position end) {
  std::atomic<std::uint64_t>& searched = searched_[partition];
  const PartitionId id(static_cast<std::uint32_t>(partition));
  const std::unique_ptr<store::Subscription> log = logs_[partition]->Subscribe(Position(searched + 1));
  while (searched < end.value()) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventView> events, log->NextBatch({}, absl::ZeroDuration()));
    if (events.empty()) return absl::DataLossError(absl::StrCat("the log lacks position ", searched.load() + 1));
    for (const store::EventView& event : events) {
      const ErasureNote* erasure = nullptr;
      if (rules_.Erases(event)) {
        DAYBOOK_ASSIGN_OR_RETURN(ErasureNote note, NoteOf(event, partition));
        erasure = &found_[partition].emplace_back(std::move(note));
      }
      handlers_.on_event(event, id, erasure);
      searched.store(event.position.value(), std::memory_order_release);
    }
  }
  return absl::OkStatus();
}

absl::Status ErasureList::Record() {
  absl::Status recorded = CatchUp();  // after an error, the erasures before it are still noted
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
  if (found.empty() && position.value() - noted_[partition].value() < kScanEventsMax) return absl::OkStatus();
  handlers_.on_recording(found);
  NoteChanges changes = {{kScanKey, ScanNote(position, rules_)}};
  for (const ErasureNote& note : found) {
    changes[PendingKey(note)] = note.SerializeAsString();
    changes[SweptKey(note)] = std::nullopt;
  }
  if (notes_ == Notes::kStored) DAYBOOK_RETURN_IF_ERROR(store::internal::WriteNotes(*logs_[partition], changes));
  noted_[partition] = position;
  AddPending(found);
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
    DAYBOOK_RETURN_IF_ERROR(store::internal::WriteNotes(*logs_[partition], changes));
    const absl::MutexLock lock(&mu_);
    for (const Key& key : keys) pending_.erase(key);
  }
  return absl::OkStatus();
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
  if (notes_ == Notes::kNone) return absl::OkStatus();
  return VisitNotes<ErasureNote>(*logs_[partition], kSweptPrefix,
                                 [&](const ErasureNote& note) { return visit(note, absl::OkStatus()); });
}

}  // namespace daybook::erasure::internal
