#ifndef DAYBOOK_STORE_INTERNAL_HISTORY_H_
#define DAYBOOK_STORE_INTERNAL_HISTORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

// A position identifies an event only within one history. This file has the two checks of that history:
//
//   1. A copy of the data (a backup, a read model, a topic) is compared with the log by a LogMark. Marks are computed
//      from the events, so the data of every release has them.
//   2. A reference that a caller holds (an ETag, a consistency token) is too short for a mark. It names a timeline.
//      A log starts a new timeline whenever it may have lost acknowledged events. A token also identifies the log.
//
// docs/internals/formats/history.md describes the stored forms. Thread safety: value types and free functions.
namespace daybook::store::internal {

// A hash of an event's stream, revision, position and envelope, which holds its unique id and its time.
using LogTip = std::array<std::uint8_t, 16>;
LogTip TipOf(const EventView& event);

// Identifies a log up to a position. The mark at position 1 identifies the log itself; position 0 fits every log.
struct LogMark {
  Position position;
  LogTip tip = {};

  // "258:" and 32 hexadecimal digits.
  std::string ToString() const;
  static std::optional<LogMark> Parse(std::string_view text);

  friend bool operator==(const LogMark&, const LogMark&) = default;
};

// The last event that a read model has applied from the log of one partition.
struct ModelMark {
  std::string model;
  std::size_t partition = 0;
  LogMark mark;
};

// The mark at `position` of an EventStore or a RocksEventReader; nullopt if the log ends before it.
template <class Log>
absl::StatusOr<std::optional<LogMark>> MarkAt(Log& log, Position position) {
  if (position == Position()) return std::optional(LogMark());
  const std::unique_ptr<EventCursor> cursor = log.ReadAll(position);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
  if (!found) return std::optional<LogMark>();
  return std::optional(LogMark{position, TipOf(cursor->event())});
}

// How a log relates to the copy that a mark was taken from.
enum class Lineage : std::uint8_t {
  kContinues,  // the log has all events of the copy
  kBehind,     // the log ends before the mark
  kDiverged,   // the log has another event at the mark
};

template <class Log>
absl::StatusOr<Lineage> LineageOf(Log& log, const LogMark& mark) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<LogMark> own, MarkAt(log, mark.position));
  if (!own) return Lineage::kBehind;
  return mark.position == Position() || *own == mark ? Lineage::kContinues : Lineage::kDiverged;
}

// Says what `log` has instead of a mark: "events/0 ends at position 2".
std::string DescribeEnd(const std::string& log, Lineage lineage, Position end);

// 0 is the original timeline. Otherwise the upper half counts the forks, so a timeline is greater than its ancestors,
// and the lower half is random, so two restores of one backup differ. All partitions of a service share the id.
using TimelineId = std::uint64_t;
TimelineId NewTimelineAfter(TimelineId parent);
// Lower-case hexadecimal digits. The parser accepts this one spelling, and not 0.
std::string FormatTimeline(TimelineId timeline);
std::optional<TimelineId> ParseTimeline(std::string_view text);

// The timelines that the events of one partition's log belong to.
//
//   DAYBOOK_ASSIGN_OR_RETURN(Timelines timelines, ReadTimelines(log));
//   timelines.Fork(NewTimelineAfter(timelines.current()), log.DurableWatermark());
//   batch.inputs.push_back(timelines.ToInput());
class Timelines {
 public:
  // The log stores them as an input position under this source, so backups and the journal carry them.
  static constexpr std::string_view kSource = "daybook.timelines";

  struct Start {
    TimelineId timeline = 0;
    Position after;  // the last event of the earlier timelines

    friend bool operator==(const Start&, const Start&) = default;
  };

  // Empty text is the original timeline. kDataLoss: the text is damaged.
  static absl::StatusOr<Timelines> Parse(std::string_view text);
  std::string ToString() const;
  InputPosition ToInput() const { return {std::string(kSource), ToString()}; }

  // Precondition (checked): `timeline` is greater than current(), and `after` is not before the last start.
  void Fork(TimelineId timeline, Position after);

  TimelineId current() const { return starts_.empty() ? 0 : starts_.back().timeline; }
  // The timeline in which the event at `position` was, or will be, written.
  TimelineId At(Position position) const;
  // Whether `position` of `timeline` is the same event in this log.
  bool Contains(TimelineId timeline, Position position) const;
  const std::vector<Start>& starts() const { return starts_; }

  friend bool operator==(const Timelines&, const Timelines&) = default;

 private:
  std::vector<Start> starts_;  // ascending in both fields
};

template <class Log>
absl::StatusOr<Timelines> ReadTimelines(Log& log) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, log.FindInputPosition(Timelines::kSource));
  return Timelines::Parse(text.value_or(""));
}

// Tells a service's log from every unrelated one, such as the new log that replaces a lost directory. A log gets it at
// its first start with this release. All partitions share the id, and backups keep it.
struct LogIdentity {
  static constexpr std::string_view kSource = "daybook.identity";  // of the input position that stores it

  std::uint64_t id = 0;  // random; 0 = the log has none
  Position after;        // the log's end when it got the id. The tokens up to there were issued without it

  InputPosition ToInput() const;

  // An import that changes positions assigns an id with these upper 24 bits. All tokens of such a log have the id.
  static constexpr std::uint64_t kRepartitioned = 0x5b1175;
  static LogIdentity Repartitioned(std::uint64_t hash) { return {kRepartitioned << 40U | hash >> 24U, Position()}; }
  bool is_repartitioned() const { return id >> 40U == kRepartitioned; }
};
std::uint64_t NewLogId();

// kDataLoss: it is damaged.
template <class Log>
absl::StatusOr<LogIdentity> ReadIdentity(Log& log) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, log.FindInputPosition(LogIdentity::kSource));
  if (!text) return LogIdentity();
  const absl::StatusOr<Timelines> same_form = Timelines::Parse(*text);
  if (!same_form.ok() || same_form->starts().size() != 1) return absl::DataLossError("the log's identity is damaged");
  return LogIdentity{same_form->current(), same_form->starts().front().after};
}

// The input position that marks a log as a replica of a cluster's journal. cluster/internal/journal_place.h has its
// format.
inline constexpr std::string_view kJournalSource = "daybook.journal";
// Marks a log that has left its cluster. Its first byte is not a valid version, so every release refuses to rejoin.
inline constexpr std::string_view kLeftCluster = "left";

// The topic that a log with this value replicates; nullopt if it has left its cluster.
std::optional<std::string> JournalTopicOf(std::string_view value);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_HISTORY_H_
