#include "daybook/postgres/internal/statement_check.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/fold_sample.h"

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
  std::vector<ParkedReference> parked;

  // A parked event gets its hash when it is applied, perhaps by a later build.
  bool IsParked(const store::EventView& event) const {
    return std::ranges::any_of(parked, [&](const ParkedReference& one) {
      return one.command <= event.position && one.stream == event.stream;
    });
  }
};

absl::StatusOr<std::vector<Uncompared>> FindUncompared(const StatementCheck& check) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, check.checkpoints.Read(check.database));
  std::vector<Uncompared> all;
  for (const Checkpoint& checkpoint : stored) {
    const PartitionId partition = checkpoint.partition;
    if (check.engine.is_shared() && check.engine.partitions()[partition.value()]->term() == 0) continue;
    Uncompared events = {partition, check.record.ComparedUpTo(partition), checkpoint.mark.position, {}};
    if (events.after >= events.last) continue;
    DAYBOOK_ASSIGN_OR_RETURN(events.parked, check.checkpoints.ReadParked(check.database, partition));
    all.push_back(std::move(events));
  }
  return all;
}

// Returns the category of the first stream that is not erased, or "".
absl::StatusOr<std::string> FirstUnerased(app::Engine& engine, store::EventStore& log,
                                          const std::set<std::string>& streams) {
  for (const std::string& text : streams) {
    const StreamId stream = StreamId::Parse(text).value_or(StreamId());
    const auto aggregate = std::ranges::find(app::internal::EngineCore::Of(engine).aggregates(), stream.category(),
                                             &app::internal::AggregatePart::category);
    if (aggregate == app::internal::EngineCore::Of(engine).aggregates().end()) return std::string(stream.category());
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, app::internal::HasErasure(log, stream, aggregate->upcasters));
    // A restore may have undone the erasing event, but the values are hidden all the same.
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_hidden, app::internal::EngineCore::Of(engine).HidesValuesOf(stream));
    if (!is_erased && !is_hidden) return aggregate->category;
  }
  return "";
}

absl::StatusOr<std::string> CompareRun(const StatementCheck& check, const Uncompared& events, Position after,
                                       Position last) {
  DAYBOOK_RETURN_IF_ERROR(check.pause());
  const StatementHashes& table = check.translator.hashes();
  DAYBOOK_ASSIGN_OR_RETURN(const EventHashes stored, table.Read(check.database, events.partition, after, last));
  store::EventStore& log = check.engine.log(events.partition);
  std::set<std::string> differing;
  EventHashes adopted;
  for (const auto cursor = log.ReadAll(after.Next()); after < last; after = after.Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event) return absl::UnavailableError("the log is behind the tables");
    const store::EventView& event = cursor->event();
    const std::optional<StatementHash> own = check.translator.HashOf(events.partition, event);
    if (const auto old = stored.find(event.position); old != stored.end()) {
      if (own != old->second) differing.emplace(event.stream);
    } else if (own && !events.IsParked(event)) {
      adopted.emplace(event.position, *own);
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::string category, FirstUnerased(check.engine, log, differing));
  if (category.empty()) DAYBOOK_RETURN_IF_ERROR(table.Adopt(check.database, events.partition, adopted));
  return category;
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
