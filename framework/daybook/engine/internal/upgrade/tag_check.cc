#include "daybook/engine/internal/upgrade/tag_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/fold_sample.h"
#include "daybook/engine/internal/upgrade/log_sample.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/rocks/internal/tag_table.h"

namespace daybook::app::internal {
namespace {

constexpr std::uint64_t kTagSampleRuns = 128;
constexpr std::size_t kRepairedTagsPerWrite = 65'536;
constexpr std::size_t kTagsPerPage = 2048;
constexpr std::uint64_t kSkippedEventsMax = 64;  // a seek is faster than reading more

using PlacedTag = std::pair<Position, std::string>;

absl::Status TagWorkStopped() { return absl::CancelledError("the service is stopping"); }

const AggregatePart* AggregateOfEvent(const TagCheck& check, const store::EventView& event) {
  const std::string_view category = event.stream.substr(0, event.stream.find('/'));
  const auto found = std::ranges::find(check.aggregates, category, &AggregatePart::category);
  return found == check.aggregates.end() ? nullptr : &*found;
}

// An event that cannot be decoded has none, and is reported where its stream is used.
std::vector<std::string> CurrentTagsOf(const TagCheck& check, const store::EventView& event) {
  const AggregatePart* const aggregate = AggregateOfEvent(check, event);
  if (aggregate == nullptr || !aggregate->tags || !std::ranges::contains(aggregate->tags->types, event.type)) return {};
  return aggregate->tags->tags_of(event.type, event.data).value_or(std::vector<std::string>());
}

// Returns false if this program cannot tell.
bool HasLostTag(const TagCheck& check, const store::EventView& event, const std::string& tag) {
  const AggregatePart* const aggregate = AggregateOfEvent(check, event);
  if (aggregate == nullptr) return false;
  if (aggregate->tags) {
    const absl::StatusOr<std::vector<std::string>> tags = aggregate->tags->tags_of(event.type, event.data);
    return tags.ok() && !std::ranges::contains(*tags, tag);
  }
  const auto is_its_type = [&](const EventPart& part) { return part.type->GetTypeName() == event.type; };
  return std::ranges::any_of(aggregate->events, is_its_type) ||
         std::ranges::contains(aggregate->upcasters.OldTypes(), event.type);
}

// Collects the streams with missing tags.
struct MissingTags {
  void Visit(const store::EventView& event) {
    for (const std::string& tag : CurrentTagsOf(check, event)) {
      const absl::StatusOr<Position> last = check.index.FindTag(tag);
      error.Update(last.status());
      if (last.ok() && *last < event.position) streams.emplace(event.stream, AggregateOfEvent(check, event));
    }
  }

  absl::StatusOr<std::string> Describe() const {
    DAYBOOK_RETURN_IF_ERROR(error);
    for (const auto& [stream, aggregate] : streams) {
      const StreamId id = StreamId::Parse(stream).value_or(StreamId());
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, HasErasure(check.log, id, aggregate->upcasters));
      if (!is_erased) return absl::StrCat("the tags: this program's TagsOf gives ", stream, " a tag that it lacks");
    }
    return "";
  }

  const TagCheck& check;
  std::map<std::string, const AggregatePart*> streams = {};
  absl::Status error = {};
};

// The replica is held for one call only, so that it can move during a long pass.
template <class Function>
auto OnReplica(store::EventStore& log, Function use) -> decltype(use(log)) {
  const store::MovableLog* const movable = store::MovableLog::Of(log);
  if (movable == nullptr) return use(log);
  const std::shared_ptr<store::EventStore> replica = movable->replica();
  if (replica == nullptr) return absl::UnavailableError("the replica has moved");
  return use(*replica);
}

// Stores the changes, and empties them.
absl::Status WriteTags(const TagCheck& check, store::TagPositions& changes) {
  return OnReplica(check.index, [&](store::EventStore& replica) {
    return store::internal::ReplaceTags(replica, std::exchange(changes, {}), check.end);
  });
}

// Returns those of the tags that are surplus, each with the stream that it leads to. It reads the unfiltered events,
// as a look-up does, so the tags of erased values are left to their sweep.
absl::StatusOr<std::map<std::string, std::string>> SurplusAmong(const TagCheck& check, std::vector<PlacedTag> tags) {
  std::ranges::sort(tags);
  std::map<std::string, std::string> surplus;
  std::unique_ptr<store::EventCursor> cursor;
  Position next;
  for (const auto& [position, tag] : tags) {
    if (position > check.end) break;
    if (cursor == nullptr || next.Plus(kSkippedEventsMax) < position) {
      next = position;
      cursor = check.index.ReadAll(next);
    }
    for (; next <= position; next = next.Next()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
      if (!has_event) return absl::UnavailableError(absl::StrCat("the log lacks position ", next.value()));
    }
    if (!HasLostTag(check, cursor->event(), tag)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, check.index.FindTag(tag));  // a command or a sweep may have come
    if (last == position) surplus.emplace(tag, cursor->event().stream);
  }
  return surplus;
}

// Calls `each` with the surplus tags of each page, until it returns false.
absl::Status VisitSurplus(const TagCheck& check,
                          absl::FunctionRef<absl::StatusOr<bool>(const std::map<std::string, std::string>&)> each) {
  using Listed = absl::StatusOr<store::TagPositions>;
  const auto read_recent = [](store::EventStore& replica) -> Listed {
    return store::internal::ReadRecentTags(replica);
  };
  std::string after;
  const auto read_stored = [&after](store::EventStore& replica) {
    return store::internal::ReadStoredTags(replica, after, kTagsPerPage);
  };
  DAYBOOK_ASSIGN_OR_RETURN(store::TagPositions listed, OnReplica(check.index, read_recent));
  while (true) {
    if (listed.empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(listed, OnReplica(check.index, read_stored));
      if (listed.empty()) return absl::OkStatus();
      after = listed.rbegin()->first;
    }
    std::vector<PlacedTag> page;
    while (!listed.empty() && page.size() < kTagsPerPage) {
      auto tag = listed.extract(listed.begin());
      page.emplace_back(tag.mapped(), std::move(tag.key()));
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto surplus, SurplusAmong(check, std::move(page)));
    DAYBOOK_ASSIGN_OR_RETURN(const bool continues, each(surplus));
    if (!continues) return absl::OkStatus();
  }
}

// Returns the tags of a page's events, each with its last position there. An erased event has only the tags that it has
// both before and after its sweep.
absl::StatusOr<store::TagPositions> LastTagsOfPage(const TagCheck& check, Position after) {
  const auto read = [&](store::EventStore& log, std::set<PlacedTag>& tags) {
    return ReadLogPage(log, after, [&](const store::EventView& event) {
      if (event.position > check.end) return;
      for (std::string& tag : CurrentTagsOf(check, event)) tags.emplace(event.position, std::move(tag));
    });
  };
  std::set<PlacedTag> stored;
  std::set<PlacedTag> filtered;
  DAYBOOK_RETURN_IF_ERROR(read(check.index, stored));
  DAYBOOK_RETURN_IF_ERROR(read(check.log, filtered));
  store::TagPositions last;
  for (const PlacedTag& tag : stored) {
    if (filtered.contains(tag)) last.insert_or_assign(tag.second, tag.first);
  }
  return last;
}

// Adds the page's tags that are missing or surplus to `changes`. Precondition: all later pages have been added.
absl::Status RetagPage(const TagCheck& check, Position after, store::TagPositions& changes) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TagPositions tags, LastTagsOfPage(check, after));
  std::vector<PlacedTag> later;
  for (const auto& [tag, position] : tags) {
    if (changes.contains(tag)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, check.index.FindTag(tag));
    if (last < position) changes.emplace(tag, position);
    if (last > position) later.emplace_back(last, tag);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto surplus, SurplusAmong(check, std::move(later)));
  for (const auto& [tag, stream] : surplus) changes.emplace(tag, tags.at(tag));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> TagCheck::CompareSample() const {
  MissingTags missing = {*this};
  DAYBOOK_RETURN_IF_ERROR(SampleLog(log, kTagSampleRuns, [&](const store::EventView& event) { missing.Visit(event); }));
  return missing.Describe();
}

absl::StatusOr<std::string> TagCheck::ComparePage(Position after) const {
  MissingTags missing = {*this};
  DAYBOOK_RETURN_IF_ERROR(ReadLogPage(log, after, [&](const store::EventView& event) { missing.Visit(event); }));
  return missing.Describe();
}

absl::StatusOr<std::string> TagCheck::FindSurplus(Pacer& pacer) const {
  std::string difference;
  DAYBOOK_RETURN_IF_ERROR(VisitSurplus(*this, [&](const auto& surplus) -> absl::StatusOr<bool> {
    if (!surplus.empty()) {
      difference = absl::StrCat("the tags: ", surplus.begin()->second, " has a tag that TagsOf no longer returns");
      return false;
    }
    pacer.Pause();
    if (pacer.stop().stop_requested()) return TagWorkStopped();
    return true;
  }));
  return difference;
}

// It reads backwards, so that it finds each tag's last event first.
absl::Status TagCheck::Retag(const std::stop_token& stop) const {
  store::TagPositions changes;
  for (std::uint64_t pages = (end.value() + kLogPageEvents - 1) / kLogPageEvents; pages > 0; --pages) {
    if (stop.stop_requested()) return TagWorkStopped();
    DAYBOOK_RETURN_IF_ERROR(RetagPage(*this, Position((pages - 1) * kLogPageEvents), changes));
    if (changes.size() >= kRepairedTagsPerWrite) DAYBOOK_RETURN_IF_ERROR(WriteTags(*this, changes));
  }
  return WriteTags(*this, changes);
}

absl::Status TagCheck::RemoveSurplus(const std::stop_token& stop) const {
  store::TagPositions changes;
  DAYBOOK_RETURN_IF_ERROR(VisitSurplus(*this, [&](const auto& surplus) -> absl::StatusOr<bool> {
    if (stop.stop_requested()) return TagWorkStopped();
    for (const auto& [tag, stream] : surplus) changes.emplace(tag, Position());
    if (changes.size() >= kRepairedTagsPerWrite) DAYBOOK_RETURN_IF_ERROR(WriteTags(*this, changes));
    return true;
  }));
  return WriteTags(*this, changes);
}

std::vector<runtime::TaggedCategory> WithTagCorrection(std::vector<runtime::TaggedCategory> categories,
                                                       const std::string& data_dir) {
  if (data_dir.empty()) return categories;
  const std::string program = FoldRecord::Read(data_dir).corrected_by[kTagsEntry];
  if (program.empty()) return categories;
  // A type that the replica's notes lack has the log read again.
  for (runtime::TaggedCategory& category : categories) category.types.push_back("~" + program);
  return categories;
}

}  // namespace daybook::app::internal
