#include "daybook/postgres/internal/statement_check.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::uint64_t kSampledRuns = 32;
constexpr std::uint64_t kSampledRunEvents = 128;
constexpr std::uint64_t kComparedPageEvents = 2048;  // an open cursor holds up sweeps
constexpr absl::Duration kComparedStoreInterval = absl::Seconds(5);

// The events of one partition that this build has yet to compare.
struct Uncompared {
  PartitionId partition;
  Position after;
  Position last;
  std::uint64_t generation;
};

absl::StatusOr<std::vector<Uncompared>> FindUncompared(const StatementCheck& check) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, check.checkpoints.Read(check.database));
  std::vector<Uncompared> all;
  for (const Checkpoint& checkpoint : stored) {
    const PartitionId partition = checkpoint.partition;
    if (check.engine.is_shared() && check.engine.partitions()[partition.value()]->term() == 0) continue;
    const Position after = check.record.ComparedUpTo(partition);
    if (after < checkpoint.mark.position)
      all.push_back({partition, after, checkpoint.mark.position, checkpoint.generation});
  }
  return all;
}

// Returns the revision of the first erasing event after this one in its stream, or 0.
absl::StatusOr<Revision> FindNextErasure(const StatementCheck& check, store::EventStore& log,
                                         const store::EventView& event) {
  const StreamId stream = StreamId::Parse(event.stream).value_or(StreamId());
  for (const auto later = log.ReadStream(stream, event.revision.Next(), store::Direction::kForwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, later->Next());
    if (!has_event) return Revision();
    if (check.translator.Erases(later->event())) return later->event().revision;
  }
}

// Hashes are also missing from tables that were emptied or restored during the check.
absl::Status CheckSameTables(const StatementCheck& check, const Uncompared& events) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, check.checkpoints.Read(check.database));
  const Checkpoint& now = stored[events.partition.value()];
  if (now.generation == events.generation && now.mark.position >= events.last) return absl::OkStatus();
  return absl::UnavailableError("the tables were replaced");
}

absl::StatusOr<std::string> CompareRun(const StatementCheck& check, const Uncompared& events, Position after,
                                       Position last) {
  DAYBOOK_RETURN_IF_ERROR(check.pause());
  DAYBOOK_ASSIGN_OR_RETURN(const EventHashes stored,
                           check.translator.hashes().Read(check.database, events.partition, after, last));
  store::EventStore& log = app::internal::EngineCore::Of(check.engine).raw_log(events.partition);  // as the writer does
  StringMap<Revision> erased_up_to;  // so that each stream is read once for each erasure
  for (const auto cursor = log.ReadAll(after.Next()); after < last; after = after.Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event) return absl::UnavailableError("the log is behind the tables");
    const store::EventView& event = cursor->event();
    if (const auto old = stored.find(event.position); old != stored.end()) {
      if (old->second.blank == kUnappliedHash) continue;
      const EventHash own = check.translator.HashOf(events.partition, event);
      if (own.blank == old->second.blank) {
        if (own.full == old->second.full) continue;
        Revision& erasure = erased_up_to[event.stream];
        if (erasure <= event.revision) {
          DAYBOOK_ASSIGN_OR_RETURN(erasure, FindNextErasure(check, log, event));
        }
        if (erasure > event.revision) continue;
      }
    }
    DAYBOOK_RETURN_IF_ERROR(CheckSameTables(check, events));
    return std::string(event.stream.substr(0, event.stream.find('/')));
  }
  return "";
}

absl::StatusOr<std::string> CompareAllOf(const StatementCheck& check, const Uncompared& events) {
  Position noted = events.after;
  absl::Duration note_at = MonotonicNow() + kComparedStoreInterval;
  for (Position after = events.after; after < events.last;) {
    const Position last = std::min(after.Plus(kComparedPageEvents), events.last);
    DAYBOOK_ASSIGN_OR_RETURN(std::string category, CompareRun(check, events, after, last));
    if (!category.empty()) return category;
    after = last;
    if (after < events.last && MonotonicNow() < note_at) continue;
    DAYBOOK_RETURN_IF_ERROR(check.record.NoteCompared(check.database, events.partition, noted, after));
    noted = after;
    note_at = MonotonicNow() + kComparedStoreInterval;
  }
  return "";
}

}  // namespace

absl::StatusOr<std::string> StatementCheck::CompareSample() const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Uncompared> all, FindUncompared(*this));
  for (const Uncompared& events : all) {
    const std::uint64_t size = events.last.value() - events.after.value();
    const std::uint64_t runs = std::min(kSampledRuns, (size + kSampledRunEvents - 1) / kSampledRunEvents);
    for (std::uint64_t run = 0; run < runs; ++run) {
      const Position after = events.after.Plus(run == 0 ? 0 : (size - kSampledRunEvents) * run / (runs - 1));
      const Position last = std::min(after.Plus(kSampledRunEvents), events.last);
      DAYBOOK_ASSIGN_OR_RETURN(std::string category, CompareRun(*this, events, after, last));
      if (!category.empty()) return category;
    }
  }
  return "";
}

absl::StatusOr<std::string> StatementCheck::CompareRest() const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Uncompared> all, FindUncompared(*this));
  for (const Uncompared& events : all) {
    DAYBOOK_ASSIGN_OR_RETURN(std::string category, CompareAllOf(*this, events));
    if (!category.empty()) return category;
  }
  return "";
}

}  // namespace daybook::postgres::internal
