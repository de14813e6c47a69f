#include "daybook/runtime/internal/stored_tags.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/strings.h"
#include "daybook/runtime/internal/tag_notes.h"

namespace daybook::runtime {
namespace {

constexpr std::size_t kTagsPerWrite = 64 * 1024;

// The notes of a category, by the suffixes of their names. Each has a position, an epoch and the tagged event types.
// Of a single log: the events up to the position have their tags. So do all that were written since under the epoch.
constexpr std::string_view kOfLog;
// Of one replica, and not replicated: the events up to the position have their tags in this copy.
constexpr std::string_view kOfCopy = "/copy";
// Replicated: the events after the position, up to the last one under the epoch, were committed with their tags.
constexpr std::string_view kOfCommits = "/commits";

struct Tagged {
  const TaggedCategory* category = nullptr;
  Position position;
  WriterEpoch epoch;
};

std::string NoteNameOf(std::string_view category, std::string_view suffix) {
  return absl::StrCat("daybook.tags/", ToAbsl(category), ToAbsl(suffix));
}

// As if it was the position of an input: "1234 7 acme.v1.Opened" is position 1234, epoch 7 and one type.
store::InputPosition NoteOf(const Tagged& tagged, std::string_view suffix) {
  store::InputPosition note = {NoteNameOf(tagged.category->category, suffix),
                               absl::StrCat(tagged.position.value(), " ", tagged.epoch.value())};
  for (const std::string& type : tagged.category->types) absl::StrAppend(&note.value, " ", type);
  return note;
}

// Position and epoch are 0 unless there is a note that names all types that have tags today.
absl::StatusOr<Tagged> ReadNote(store::EventStore& store, const TaggedCategory& category, std::string_view suffix) {
  Tagged tagged = {&category, Position(), WriterEpoch()};
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> note,
                           store.FindInputPosition(NoteNameOf(category.category, suffix)));
  const std::vector<std::string> words = absl::StrSplit(note.value_or(""), ' ');
  const auto is_named = [&words](const std::string& type) {
    return std::find(words.begin(), words.end(), type) != words.end();
  };
  std::uint64_t position = 0;
  std::uint64_t epoch = 0;
  if (words.size() >= 2 && absl::SimpleAtoi(words[0], &position) && absl::SimpleAtoi(words[1], &epoch) &&
      std::all_of(category.types.begin(), category.types.end(), is_named)) {
    tagged.position = Position(position);
    tagged.epoch = WriterEpoch(epoch);
  }
  return tagged;
}

store::Batch NotesOf(WriterEpoch epoch, const std::vector<Tagged>& categories, std::string_view suffix) {
  store::Batch notes;
  notes.epoch = epoch;
  for (const Tagged& tagged : categories) notes.inputs.push_back(NoteOf(tagged, suffix));
  return notes;
}

// Moves the notes of the last writer to the end of the log, if nobody has written since. The store tells: it refuses an
// epoch if there is a newer one.
absl::Status FollowLastWriter(store::EventStore& store, std::vector<Tagged>& categories) {
  WriterEpoch last;
  for (const Tagged& tagged : categories) last = std::max(last, tagged.epoch);
  if (last == WriterEpoch()) return absl::OkStatus();
  std::vector<Tagged> complete;
  for (const Tagged& tagged : categories) {
    if (tagged.epoch == last) complete.push_back({tagged.category, store.DurableWatermark(), last});
  }
  const absl::Status written = store.Append(NotesOf(last, complete, kOfLog)).status();
  if (absl::IsFailedPrecondition(written)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(written);
  for (Tagged& tagged : categories) {
    if (tagged.epoch == last) tagged.position = store.DurableWatermark();
  }
  return absl::OkStatus();
}

absl::Status ReadLog(store::EventStore& store, Position from, Position end, const std::vector<Tagged>& categories) {
  store::TagPositions tags;
  const std::unique_ptr<store::EventCursor> cursor = store.ReadAll(from);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more || cursor->event().position > end) return store.AddTags(tags);
    const store::EventView& event = cursor->event();
    const std::string_view name = event.stream.substr(0, event.stream.find('/'));
    const auto known = std::find_if(categories.begin(), categories.end(),
                                    [&](const Tagged& tagged) { return tagged.category->category == name; });
    if (known == categories.end() || event.position <= known->position) continue;
    absl::StatusOr<std::vector<std::string>> found = known->category->tags_of(event.type, event.data);
    if (!found.ok()) {
      return Annotate(found.status(), absl::StrCat("the tags of the event at position ", event.position.value()));
    }
    for (std::string& tag : *found) tags.insert_or_assign(std::move(tag), event.position);
    if (tags.size() < kTagsPerWrite) continue;
    DAYBOOK_RETURN_IF_ERROR(store.AddTags(tags));
    tags.clear();
  }
}

absl::Status TagUpTo(store::EventStore& store, Position end, const std::vector<Tagged>& categories) {
  std::vector<std::string> behind;
  Position first = end;
  for (const Tagged& tagged : categories) {
    if (tagged.position >= end) continue;
    behind.push_back(tagged.category->category);
    first = std::min(first, tagged.position);
  }
  if (behind.empty()) return absl::OkStatus();
  Log(LogLevel::kInfo, "reading the log, to add tags to events that were stored without them",
      {{"events", static_cast<std::int64_t>(end.value() - first.value())},
       {"aggregates", absl::StrJoin(behind, ", ")}});
  return ReadLog(store, first.Next(), end, categories);
}

// The position after which all events were committed with their tags, as far as the note proves it.
absl::StatusOr<Position> CommittedWithTagsAfter(store::EventStore& store, const TaggedCategory& category) {
  DAYBOOK_ASSIGN_OR_RETURN(const Tagged commits, ReadNote(store, category, kOfCommits));
  if (commits.epoch == WriterEpoch()) return store.DurableWatermark();
  // The store refuses the epoch if a later owner has committed something.
  const absl::Status probed = store.Append(NotesOf(commits.epoch, {}, kOfCommits)).status();
  if (absl::IsFailedPrecondition(probed)) return store.DurableWatermark();
  DAYBOOK_RETURN_IF_ERROR(probed);
  return commits.position;
}

absl::Status TagCopy(store::EventStore& store, CommitPoint& commit_point, WriterEpoch epoch,
                     const std::vector<TaggedCategory>& categories) {
  DAYBOOK_RETURN_IF_ERROR(store.CheckTags());
  const Position end = store.DurableWatermark();
  std::vector<Tagged> commits;
  std::vector<Tagged> behind;
  std::vector<Tagged> complete;
  Position last_untagged;
  for (const TaggedCategory& category : categories) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position after, CommittedWithTagsAfter(store, category));
    DAYBOOK_ASSIGN_OR_RETURN(const Tagged copy, ReadNote(store, category, kOfCopy));
    commits.push_back({&category, after, epoch});
    complete.push_back({&category, end, epoch});
    if (copy.position >= after) continue;
    behind.push_back(copy);
    last_untagged = std::max(last_untagged, after);
  }
  DAYBOOK_RETURN_IF_ERROR(TagUpTo(store, last_untagged, behind));
  // The commit comes first, so that the copy never has an epoch under which nothing was committed.
  DAYBOOK_RETURN_IF_ERROR(commit_point.Commit(NotesOf(epoch, commits, kOfCommits)).status());
  return store.Append(NotesOf(epoch, complete, kOfCopy)).status();
}

}  // namespace

absl::StatusOr<WriterEpoch> TagStoredEvents(store::EventStore& store, const std::vector<TaggedCategory>& categories) {
  if (categories.empty()) return store.ClaimEpoch();
  DAYBOOK_RETURN_IF_ERROR(store.CheckTags());
  std::vector<Tagged> tagged;
  for (const TaggedCategory& category : categories) {
    DAYBOOK_ASSIGN_OR_RETURN(const Tagged one, ReadNote(store, category, kOfLog));
    tagged.push_back(one);
  }
  DAYBOOK_RETURN_IF_ERROR(FollowLastWriter(store, tagged));
  const Position end = store.DurableWatermark();
  DAYBOOK_RETURN_IF_ERROR(TagUpTo(store, end, tagged));
  DAYBOOK_ASSIGN_OR_RETURN(const WriterEpoch epoch, store.ClaimEpoch());
  for (Tagged& one : tagged) one = {one.category, end, epoch};
  DAYBOOK_RETURN_IF_ERROR(store.Append(NotesOf(epoch, tagged, kOfLog)).status());
  return epoch;
}

absl::Status internal::ForgetTagNote(store::EventStore& store, WriterEpoch epoch, std::string_view category) {
  store::Batch batch;
  batch.epoch = epoch;
  const store::InputPosition& blank = batch.inputs.emplace_back(NoteNameOf(category, kOfLog), "0 0");
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> note, store.FindInputPosition(blank.source));
  return note.value_or(blank.value) == blank.value ? absl::OkStatus() : store.Append(batch).status();
}

std::function<absl::Status(store::EventStore&, CommitPoint&, WriterEpoch)> TagAtTakeover(
    std::vector<TaggedCategory> categories) {
  if (categories.empty()) return nullptr;
  return [categories = std::move(categories)](store::EventStore& store, CommitPoint& commit_point, WriterEpoch epoch) {
    return TagCopy(store, commit_point, epoch, categories);
  };
}

}  // namespace daybook::runtime
