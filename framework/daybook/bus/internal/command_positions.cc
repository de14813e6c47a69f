#include "daybook/bus/internal/command_positions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/read_mark.h"
#include "daybook/store/internal/movable_log.h"

std::string daybook::bus::AwaitedPartition::Explain() const {
  return absl::StrCat(", the oldest for the leader of partition ", partition.value(),
                      ", which must run with --consume_commands");
}

namespace daybook::bus::internal {
namespace {

constexpr std::size_t kPendingRangesMax = 1024;  // per track; later commands extend the last range
// A topic that is not there does not say how many partitions it had.
constexpr std::int32_t kPartitionsLookedFor = 1024;
// Each look-up of a common start can be a call to a peer. One stale position is enough to reveal a recreated topic.
constexpr std::int32_t kMissingCommonStartsLookedFor = 16;

Offset OffsetAfter(const std::optional<ReadMark>& mark) { return mark ? mark->offset.Next() : Offset(0); }

TopicPartition SourceOfRecord(const Record& record) { return {std::string(record.topic), record.partition}; }

absl::Status PositionNotOnTopic(const Start& start) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          start.partition.ToString(), " no longer has the record at offset ", start.last->offset.value(),
          " that a partition of the log has executed. If the topic was recreated, restart every instance with "
          "--forget_positions=",
          start.partition.topic)),
      "TOPIC_RECREATED");
}

}  // namespace

CommandPositions::CommandPositions(std::vector<runtime::Partition*> logs, std::vector<std::uint64_t> terms)
    : logs_(std::move(logs)), terms_(std::move(terms)) {}

CommandPositions::Track CommandPositions::NewTrack(const TopicPartition& source, std::size_t log,
                                                   std::optional<ReadMark> stored) const {
  if (terms_[log] == 0) return {stored, nullptr, {}};
  const PartitionId id(static_cast<std::uint32_t>(log));
  const auto start = log == 0 && logs_.size() > 1 ? std::optional(CommonStart(source)) : std::nullopt;
  return {stored, std::make_shared<AnsweredOffsets>(source, stored, id, terms_[log], start), {}};
}

std::vector<CommandPositions::Track>& CommandPositions::TracksOf(const TopicPartition& source) {
  std::vector<Track>& tracks = tracks_[source];
  while (tracks.size() < logs_.size()) tracks.push_back(NewTrack(source, tracks.size(), std::nullopt));
  return tracks;
}

absl::StatusOr<std::optional<ReadMark>> CommandPositions::ReadStored(const TopicPartition& source,
                                                                     std::size_t log) const {
  DAYBOOK_ASSIGN_OR_RETURN(const auto text, logs_[log]->store().FindInputPosition(InputSourceOf(source)));
  DAYBOOK_ASSIGN_OR_RETURN(const ReadMark mark, text ? DecodeMark(*text) : CommonStart(source));
  return mark.offset < Offset(0) ? std::nullopt : std::optional(mark);
}

ReadMark CommandPositions::CommonStart(const TopicPartition& source) const {
  const auto found = common_starts_.find(source);
  return found == common_starts_.end() ? kBeforeFirstRecord : found->second;
}

absl::Status CommandPositions::LoadCommonStart(const TopicPartition& source) {
  const auto text = logs_.front()->store().FindInputPosition(InputSourceOf(source));
  if (absl::IsFailedPrecondition(text.status())) return absl::OkStatus();  // only an older release has it
  if (!text.ok() || !text->has_value()) return text.status();
  DAYBOOK_ASSIGN_OR_RETURN(common_starts_[source], DecodeCommonStart(**text));
  return absl::OkStatus();
}

absl::Status CommandPositions::Load(const std::string& topic, std::int32_t partitions) {
  for (std::int32_t number = 0; number < std::max(partitions, kPartitionsLookedFor); ++number) {
    const TopicPartition source = {topic, BusPartition(number)};
    if (logs_.size() > 1 && number < partitions + kMissingCommonStartsLookedFor)
      DAYBOOK_RETURN_IF_ERROR(LoadCommonStart(source));
    DAYBOOK_RETURN_IF_ERROR(LoadOwnPositions(source));
  }
  return absl::OkStatus();
}

absl::Status CommandPositions::LoadOwnPositions(const TopicPartition& source) {
  for (std::size_t log = 0; log < logs_.size(); ++log) {
    if (terms_[log] == 0 && store::IsRemote(logs_[log]->store())) continue;
    absl::StatusOr<std::optional<ReadMark>> stored = ReadStored(source, log);
    if (!stored.ok() && terms_[log] != 0) return stored.status();
    if (!stored.ok() || !stored->has_value()) continue;
    const absl::Status loaded = LoadDigest(logs_[log]->store(), source, **stored);
    if (terms_[log] != 0) DAYBOOK_RETURN_IF_ERROR(loaded);
    TracksOf(source)[log] = NewTrack(source, log, *stored);
  }
  return absl::OkStatus();
}

absl::StatusOr<CommandPositions::Inputs> CommandPositions::Reset(
    absl::FunctionRef<absl::StatusOr<bool>(const Start&)> select) {
  Inputs reset;
  for (auto& [source, tracks] : tracks_) {
    for (std::size_t log = 0; log < tracks.size(); ++log) {
      Track& track = tracks[log];
      if (track.input == nullptr || !track.stored) continue;
      DAYBOOK_ASSIGN_OR_RETURN(const bool selected, select(Start{source, OffsetAfter(track.stored), track.stored}));
      if (!selected) continue;
      if (log == 0) common_starts_.erase(source);
      track = NewTrack(source, log, std::nullopt);
      reset.push_back(track.input);
    }
  }
  return reset;
}

std::vector<Start> CommandPositions::Begin() {
  // The earliest led position, or else the latest watched one: a lagging replica's records may have expired.
  const auto rank = [](const Track& track) {
    const std::int64_t next = OffsetAfter(track.stored).value();
    return track.input != nullptr ? std::pair(0, next) : std::pair(1, -next);
  };
  const auto precedes = [&](const Track& a, const Track& b) { return rank(a) < rank(b); };
  std::vector<Start> starts;
  for (auto& [source, tracks] : tracks_) {
    const std::optional<ReadMark> last = std::min_element(tracks.begin(), tracks.end(), precedes)->stored;
    const Offset start = OffsetAfter(last);
    if (last) starts.push_back({source, start, last});
    for (Track& track : tracks) {
      const Offset next = OffsetAfter(track.stored);
      if (next < start) track.pending.push_back({next, last->offset, start.value() - next.value(), MonotonicNow()});
      if (next > start && track.input != nullptr) unverified_.push_back({source, next, track.stored});
    }
  }
  return starts;
}

absl::Status CommandPositions::Verify(const RecordBatch& batch, const std::vector<PartitionProgress>& progress) {
  for (auto start = unverified_.begin(); start != unverified_.end();) {
    const auto records = batch.records();
    const auto found = std::find_if(records.begin(), records.end(), [&](const Record& record) {
      return record.offset >= start->last->offset && SourceOfRecord(record) == start->partition;
    });
    if (found != records.end()) {
      if (found->offset == start->last->offset && !MatchesMark(*found, *start->last)) {
        return PositionNotOnTopic(*start);
      }
      start = unverified_.erase(start);
      continue;
    }
    const bool ends_earlier = std::any_of(progress.begin(), progress.end(), [&](const PartitionProgress& read) {
      return read.partition == start->partition && read.was_at_end && read.end && *read.end < start->next;
    });
    if (ends_earlier) return PositionNotOnTopic(*start);
    ++start;
  }
  return absl::OkStatus();
}

std::shared_ptr<AnsweredOffsets> CommandPositions::Take(const Record& record, PartitionId log) {
  Track& track = TracksOf(SourceOfRecord(record))[log.value()];
  if (track.input != nullptr) {
    if (record.offset < OffsetAfter(track.stored)) return nullptr;
    track.input->Took(MarkOf(record));
    return track.input;
  }
  if (track.pending.size() < kPendingRangesMax) {
    track.pending.push_back({record.offset, record.offset, 0, MonotonicNow()});
  }
  track.pending.back().last = record.offset;
  ++track.pending.back().count;
  return nullptr;
}

CommandPositions::Inputs CommandPositions::TakeInAll(const Record& record) {
  Inputs inputs;
  for (PartitionId log; log.value() < logs_.size(); log = log.Next()) {
    if (auto input = Take(record, log)) inputs.push_back(std::move(input));
  }
  return inputs;
}

void CommandPositions::Pass(const RecordBatch& batch) {
  const auto records = batch.records();
  for (std::size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    if (!EndsPartitionRun(batch, i)) continue;
    const ReadMark mark = MarkOf(record);
    for (const Track& track : TracksOf(SourceOfRecord(record))) {
      if (track.input != nullptr) track.input->SkipTo(mark);
    }
  }
}

CommandPositions::Inputs CommandPositions::Moved() const {
  Inputs moved;
  for (const auto& [source, tracks] : tracks_) {
    for (const Track& track : tracks) {
      if (track.input != nullptr && track.input->NeedsStoring()) moved.push_back(track.input);
    }
  }
  return moved;
}

void CommandPositions::DropExecuted(const TopicPartition& source, std::size_t log, std::deque<Pending>& pending) const {
  // Asking a peer would delay this instance's own commands. The holders of that partition report its lag.
  if (store::IsRemote(logs_[log]->store())) return pending.clear();
  const absl::StatusOr<std::optional<ReadMark>> stored = ReadStored(source, log);
  if (!stored.ok()) return;
  const Offset next = OffsetAfter(*stored);
  while (!pending.empty() && pending.front().last < next) pending.pop_front();
  if (pending.empty()) return;
  Pending& oldest = pending.front();
  oldest.first = std::max(oldest.first, next);
  oldest.count = std::min(oldest.count, oldest.last.value() - oldest.first.value() + 1);
}

CommandPositions::Backlog CommandPositions::Measure(const std::vector<PartitionProgress>& progress) {
  Backlog backlog;
  for (const PartitionProgress& read : progress) {
    std::vector<Track>& tracks = TracksOf(read.partition);
    const std::int64_t next = std::max<std::int64_t>(read.next.value(), 0);
    const std::int64_t end = std::max(next, read.end.value_or(read.next).value());
    std::int64_t reached = next;
    std::int64_t watched = 0;
    for (std::uint32_t log = 0; log < tracks.size(); ++log) {
      std::deque<Pending>& pending = tracks[log].pending;
      if (!pending.empty()) DropExecuted(read.partition, log, pending);
      if (pending.empty()) continue;
      for (const Pending& range : pending) watched += range.count;
      reached = std::min(reached, pending.front().first.value());
      if (backlog.awaited && backlog.awaited->since <= pending.front().since) continue;
      backlog.awaited = AwaitedPartition{PartitionId(log), pending.front().since};
    }
    backlog.unread += static_cast<std::uint64_t>(end - next);
    backlog.watched += static_cast<std::uint64_t>(std::min(watched, next - reached));  // the ranges of Begin overlap
    backlog.reached += static_cast<std::uint64_t>(reached);
    backlog.end += static_cast<std::uint64_t>(end);
  }
  return backlog;
}

}  // namespace daybook::bus::internal
