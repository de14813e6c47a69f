#include "daybook/cluster/internal/import_history.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::cluster::internal {

using store::internal::LogIdentity;
using store::internal::TimelineId;
using store::internal::Timelines;

bool ImportHistory::Translates(std::string_view source) {
  return source == Timelines::kSource || source == LogIdentity::kSource;
}

absl::Status ImportHistory::AddLog(const std::vector<store::InputPosition>& inputs) {
  const std::unique_ptr<store::EventStore> rows = store::NewMemoryEventStore();  // the parsers read from a store
  store::Batch batch;
  batch.inputs = inputs;
  DAYBOOK_RETURN_IF_ERROR(rows->Append(batch).status());
  DAYBOOK_ASSIGN_OR_RETURN(log_timelines_, store::internal::ReadTimelines(*rows));
  DAYBOOK_ASSIGN_OR_RETURN(log_identity_, store::internal::ReadIdentity(*rows));
  if (identity_ == 0) identity_ = log_identity_.id;
  if (log_identity_.id != 0 && log_identity_.id != identity_) {
    return absl::FailedPreconditionError("the logs to import belong to different services: put the right folder back");
  }
  for (const Timelines::Start& start : log_timelines_.starts()) {
    const auto at = std::lower_bound(timelines_.begin(), timelines_.end(), start.timeline);
    if (at == timelines_.end() || *at != start.timeline) timelines_.insert(at, start.timeline);
  }
  return absl::OkStatus();
}

void ImportHistory::AddEvent(Position position, std::size_t partition) {
  Target& target = partitions_[partition];
  ++target.events[log_timelines_.At(position)];
  if (log_identity_.id == 0 || position <= log_identity_.after) ++target.events_without_identity;
}

void ImportHistory::Repartition(std::size_t markers) {
  identity_ = LogIdentity::Repartitioned(Hash64(absl::StrCat(identity_, " ", partitions_.size()))).id;
  for (Target& target : partitions_) {
    target.events[0] += markers;
    target.events_without_identity = 0;
  }
}

absl::Status ImportHistory::CheckIdentity(store::EventStore& copy) const {
  DAYBOOK_ASSIGN_OR_RETURN(const LogIdentity written, store::internal::ReadIdentity(copy));
  if (written.id == identity_ || (written.id == 0 && copy.DurableWatermark() == Position())) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the journal differs from the data directory: it was filled from another directory, or by an earlier release. "
      "Begin again with a new topic and a new data directory");
}

absl::Status ImportHistory::Fork(TimelineId parent, const std::vector<store::EventStore*>& copies) {
  if (!timelines_.empty()) parent = std::max(parent, timelines_.back());
  TimelineId timeline = store::internal::NewTimelineAfter(parent);
  for (store::EventStore* const copy : copies) {
    DAYBOOK_ASSIGN_OR_RETURN(const Timelines written, store::internal::ReadTimelines(*copy));
    if (written.current() > parent) timeline = written.current();
  }
  timelines_.push_back(timeline);
  return absl::OkStatus();
}

std::vector<store::InputPosition> ImportHistory::InputsOf(std::size_t partition) const {
  const Target& target = partitions_[partition];
  Timelines translated;
  for (const TimelineId timeline : timelines_) {
    std::uint64_t before = 0;
    for (const auto& [earlier, events] : target.events) before += earlier < timeline ? events : 0;
    translated.Fork(timeline, Position(before));
  }
  std::vector<store::InputPosition> inputs;
  if (!timelines_.empty()) inputs.push_back(translated.ToInput());
  if (identity_ != 0) inputs.push_back(LogIdentity{identity_, Position(target.events_without_identity)}.ToInput());
  return inputs;
}

}  // namespace daybook::cluster::internal
