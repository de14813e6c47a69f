#include "daybook/tool/event_selection.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::tool {

namespace {

bool IsBefore(const Bound& bound, const store::EventView& event, const EventMetadata& metadata) {
  return (bound.position && event.position < *bound.position) || (bound.time && metadata.recorded_at < *bound.time);
}

bool IsBehind(const Bound& bound, const store::EventView& event, const EventMetadata& metadata) {
  return (bound.position && event.position > *bound.position) || (bound.time && metadata.recorded_at > *bound.time);
}

bool IsWanted(const EventSelection& selection, const store::EventView& event) {
  if (!IsNamed(event.type, selection.type) && std::ranges::count(selection.old_types, event.type) == 0) return false;
  const std::string_view category = selection.category;
  return category.empty() || (event.stream.starts_with(category) && event.stream.size() > category.size() &&
                              event.stream[category.size()] == '/');
}

// After damage, each of the next events is tried, and then some that are further and further away.
constexpr std::uint64_t kTriedOneByOne = 1000;
constexpr std::uint64_t kFarthest = std::uint64_t{1} << 40;

// How far from the end of a log it first looks for the newest events.
constexpr std::uint64_t kFirstLook = 10'000;

// The selected events of one log.
class Walk {
 public:
  // `from` is a position, or a revision if it is about one stream.
  Walk(const store::RocksEventReader& log, const EventSelection& selection, std::uint64_t from, Progress* progress)
      : log_(log), selection_(selection), progress_(progress), next_(from), events_(ReadFrom(next_)) {}

  // Moves to the next one; false at the end.
  absl::StatusOr<bool> Next() {
    while (true) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, Step());
      if (!more) return false;
      const store::EventView& event = events_->event();
      if (selection_.to.position && event.position > *selection_.to.position) return false;
      if (!IsWanted(selection_, event)) continue;
      DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, metadata_));
      if (!IsBefore(selection_.from, event, metadata_) && !IsBehind(selection_.to, event, metadata_)) return true;
    }
  }
  SelectedEvent event() const { return {log_.partition(), events_->event(), metadata_}; }
  // Places that could not be read.
  const std::vector<std::string>& damage() const { return damage_; }

 private:
  // `place` is a position, or a revision if it is about one stream.
  std::unique_ptr<store::EventCursor> ReadFrom(std::uint64_t place) const {
    if (!selection_.stream) return log_.ReadAll(Position(place));
    return log_.ReadStream(*selection_.stream, Revision(place), store::Direction::kForwards);
  }

  absl::StatusOr<bool> Step() {
    absl::StatusOr<bool> more = events_->Next();
    if (!more.ok()) {
      damage_.emplace_back(more.status().message());
      for (std::uint64_t ahead = 1; !more.ok() && ahead < kFarthest; ahead += ahead < kTriedOneByOne ? 1 : ahead) {
        events_ = ReadFrom(next_ + ahead);
        more = events_->Next();
      }
      if (!more.ok()) return false;
    }
    if (!*more) return false;
    if (progress_ != nullptr) progress_->Add(1);
    const store::EventView& event = events_->event();
    next_ = (selection_.stream ? event.revision.value() : event.position.value()) + 1;
    return true;
  }

  const store::RocksEventReader& log_;
  const EventSelection& selection_;
  Progress* const progress_;
  std::uint64_t next_;
  std::unique_ptr<store::EventCursor> events_;
  std::vector<std::string> damage_;
  EventMetadata metadata_;
};

// Where a log has to be read from. For the newest events, it looks further and further back until it has found enough.
absl::StatusOr<std::uint64_t> StartOf(const store::RocksEventReader& log, const EventSelection& selection) {
  const std::uint64_t first = selection.stream ? 1 : selection.from.position.value_or(Position(1)).value();
  if (selection.last == 0 || selection.stream) return first;
  const std::uint64_t end = log.end().value();
  for (std::uint64_t look = kFirstLook; look < end && first + look <= end; look *= 8) {
    const std::uint64_t start = end - look;
    Walk walk(log, selection, start, nullptr);
    std::uint64_t found = 0;
    while (found < selection.last) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, walk.Next());
      if (!more) break;
      ++found;
    }
    if (found == selection.last) return start;
  }
  return first;
}

}  // namespace

bool IsNamed(std::string_view type, std::string_view name) {
  return name.empty() || type == name || (type.ends_with(name) && type[type.size() - name.size() - 1] == '.');
}

bool IsSelected(const EventSelection& selection, const SelectedEvent& selected) {
  const auto& [partition, event, metadata] = selected;
  if (selection.stream && event.stream != selection.stream->text()) return false;
  return IsWanted(selection, event) && !IsBefore(selection.from, event, metadata) &&
         !IsBehind(selection.to, event, metadata);
}

absl::Status SelectEvents(const std::vector<std::unique_ptr<store::RocksEventReader>>& logs,
                          const EventSelection& selection, const std::function<bool(const SelectedEvent&)>& show,
                          Progress* progress) {
  std::vector<std::unique_ptr<Walk>> all;
  std::vector<Walk*> walks;  // those with more events
  for (const auto& log : logs) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t start, StartOf(*log, selection));
    Walk& walk = *all.emplace_back(std::make_unique<Walk>(*log, selection, start, progress));
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, walk.Next());
    if (found) walks.push_back(&walk);
  }
  while (!walks.empty()) {
    const auto first = std::min_element(walks.begin(), walks.end(), [](const Walk* a, const Walk* b) {
      return a->event().metadata.recorded_at < b->event().metadata.recorded_at;
    });
    if (!show((*first)->event())) break;
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, (*first)->Next());
    if (!more) walks.erase(first);
  }
  for (const auto& walk : all) {
    if (walk->damage().empty()) continue;
    return absl::DataLossError(absl::StrCat("some events cannot be read, and are left out. The first damage is at ",
                                            walk->damage().front(), ". daybook verify names them all"));
  }
  return absl::OkStatus();
}

}  // namespace daybook::tool
