#ifndef DAYBOOK_ARCHIVE_INDEX_H_
#define DAYBOOK_ARCHIVE_INDEX_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "archive/selection.h"
#include "daybook/app/engine.h"
#include "daybook/core/projection.h"

namespace archive {

// Finds events in the log. Its rows hold no event data. Numbers are big-endian, and TIME has its sign bit flipped.
//
//   't' TIME POSITION               the type
//   'y' TYPE-HASH TIME POSITION     the type
//   's' SUBJECT-HASH TIME POSITION  the type
//   'i' ID-HASH TIME POSITION       the type
//   'x' STREAM                      the position of its last erasure
//   'k' STREAM                      the topic, partition and offset of an erasing event that was skipped since then
//   'r' REPLAY-ID                   the position of its request or resumption, while it is active
//
// Thread safety: static functions. The reads fail like Engine::CheckModel.
struct Index {
  static constexpr std::string_view kName = "index.v1";

  static void On(const daybook::Recorded<v1::Kept>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::Erased>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ReplayRequested>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ReplayProgressed>& /*recorded*/, daybook::ViewWriter& /*out*/) {}
  static void On(const daybook::Recorded<v1::ReplayFinished>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ReplayFailed>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ReplayResumed>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<v1::ReplayCancelled>& recorded, daybook::ViewWriter& out);

  struct Page {
    std::vector<CloudEvent> events;  // by time, and then by arrival
    std::string next_token;          // "" on the last page
  };
  // Does a bounded amount of work, so a page can be short or empty although more follow.
  static absl::StatusOr<Page> Search(daybook::app::Engine& engine, const Selection& selection, std::string_view token,
                                     std::size_t limit);

  // Returns the ids of the active replays, by the position of their request or resumption.
  static absl::StatusOr<std::map<daybook::Position, std::string>> ActiveReplays(daybook::app::Engine& engine);

  // Returns the Kafka records of up to 1,000 erasing events that wait for an operator, as TOPIC/PARTITION@OFFSET.
  static absl::StatusOr<std::vector<std::string>> SkippedErasures(daybook::app::Engine& engine);

  static absl::StatusOr<daybook::projection::ReadModel> Open(daybook::app::Engine& engine);
  // Returns whether an erasure covers the event, even if the sweep has not removed its data yet.
  static absl::StatusOr<bool> IsErased(const daybook::projection::ReadModel& index, std::string_view stream,
                                       daybook::Position position);
};

// Returns whether the log begins with events of release 0.3, whose ids are not indexed.
absl::StatusOr<bool> HasLegacyEvents(daybook::store::EventStore& log);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_INDEX_H_
