#include "daybook/store/rocks/internal/log_check.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

using Part = StoreFault::Part;

// After a damaged block, it looks for a page at so many places close by, and then further and further away.
constexpr std::uint64_t kStep = 16;
constexpr std::uint64_t kSteps = 64;

std::uint64_t PlaceSum(Revision revision, Position position) {
  std::string place;
  AppendBigEndian64(place, revision.value());
  AppendBigEndian64(place, position.value());
  return Hash64(place);
}

rocksdb::ReadOptions Scanning() {
  rocksdb::ReadOptions options = Reading();
  options.total_order_seek = true;
  options.fill_cache = false;
  return options;
}

}  // namespace

void LogCheck::Report(Part part, std::string text) {
  if (part == Part::kLog) has_whole_log_ = false;
  verification_.on_fault({part, std::move(text)});
}

void LogCheck::CheckLog() {
  const std::unique_ptr<rocksdb::Iterator> pages(
      opened_.db->NewIterator(Scanning(), FamilyOf(opened_, Family::kEvents)));
  pages->SeekToFirst();
  while (true) {
    if (!pages->Valid()) {
      if (pages->status().ok()) break;
      PassDamage(next_, pages->status().ToString(), *pages);
      if (!pages->Valid()) break;
    }
    if (pages->key().size() == sizeof(std::uint64_t)) {
      CheckPage(ToView(pages->value()), Position(ReadBigEndian64(pages->key().data())));
    } else {
      Report(Part::kLog, absl::StrCat("the log has a page with the key \"", absl::CHexEscape(pages->key().ToString()),
                                      "\", which is not valid"));
    }
    pages->Next();
  }
  if (left_of_command_ != 0) Report(Part::kLog, "the log ends inside a command");
  verification_.events = next_.value() - 1;
  verification_.streams = streams_.size();
}

void LogCheck::PassDamage(Position from, const std::string& why, rocksdb::Iterator& pages) {
  std::uint64_t ahead = 1;
  for (std::uint64_t tried = 0; ahead < std::uint64_t{1} << 40; ++tried) {
    pages.Seek(PositionKey(from.Plus(ahead)));
    if (pages.Valid() || pages.status().ok()) break;
    ahead += tried < kSteps ? kStep : ahead;
  }
  if (!pages.Valid()) {
    Report(Part::kLog, absl::StrCat("the log cannot be read from position ", from.value(), " to its end: ", why));
    unread_.emplace_back(from, Position(~std::uint64_t{0}));
    return;
  }
  const Position last(ReadBigEndian64(pages.key().data()));
  const absl::StatusOr<PageReader> page = PageReader::Open(ToView(pages.value()), last);
  const Position to = page.ok() ? Position(page->next().value() - 1) : last;
  Report(Part::kLog,
         absl::StrCat("the log cannot be read from position ", from.value(), " to ", to.value(), ": ", why));
  unread_.emplace_back(from, to);
  next_ = to.Next();
  left_of_command_ = 0;
}

void LogCheck::CheckPage(std::string_view bytes, Position last) {
  absl::StatusOr<PageReader> page = PageReader::Open(bytes, last);
  if (page.ok() && page->next() != next_) {
    Report(Part::kLog, absl::StrCat("position ", next_.value(),
                                    " should follow, but the next page of the log begins with ", page->next().value()));
    if (page->next() > next_) unread_.emplace_back(next_, Position(page->next().value() - 1));
    next_ = page->next();
  }
  absl::Status read = page.status();
  while (read.ok() && !page->at_end()) {
    EventView event;
    read = page->Read(event);
    if (read.ok()) {
      CheckEvent(event);
      next_ = page->next();
      continue;
    }
    Report(Part::kLog, std::string(read.message()));
    unread_.emplace_back(next_, next_);
    next_ = next_.Next();
    left_of_command_ = 0;
    read = next_ > last ? absl::OutOfRangeError("") : page->SkipTo(next_);
  }
  if (next_ > last) return;
  Report(Part::kLog, absl::StrCat("positions ", next_.value(), " to ", last.value(),
                                  " of the log cannot be read: ", read.message()));
  unread_.emplace_back(next_, last);
  next_ = last.Next();
  left_of_command_ = 0;
}

void LogCheck::CheckEvent(const EventView& event) {
  const auto place = [&] {
    return absl::StrCat("position ", event.position.value(), " (", absl::CHexEscape(ToAbsl(event.stream)), ")");
  };
  const auto found = streams_.find(event.stream);
  Stream& stream = found != streams_.end() ? found->second : streams_[std::string(event.stream)];
  // Where a part of the log cannot be read, nobody knows whose events are there.
  if (event.revision != stream.revision.Next() && (unread_.empty() || event.revision <= stream.revision)) {
    Report(Part::kLog,
           absl::StrCat(place(), ": revision ", event.revision.value(), " follows revision ", stream.revision.value()));
  }
  stream.revision = event.revision;
  if (event.position <= indexed_) {
    stream.indexed = event.revision;
    stream.sum += PlaceSum(event.revision, event.position);
  }
  if ((event.index == 0) != (left_of_command_ == 0) && unread_.empty()) {
    Report(Part::kLog, absl::StrCat(place(), ": a command's events are not contiguous"));
  }
  left_of_command_ = event.count - event.index - 1;
}

bool LogCheck::IsUnread(Position position) const {
  return std::any_of(unread_.begin(), unread_.end(),
                     [&](const auto& range) { return range.first <= position && position <= range.second; });
}

void LogCheck::CheckIndex() {
  const std::unique_ptr<rocksdb::Iterator> rows(opened_.db->NewIterator(Scanning(), FamilyOf(opened_, Family::kIndex)));
  std::string name;
  Stream stream;
  std::size_t checked = 0;
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    const std::string_view key = ToView(rows->key());
    if (key == kIndexMark || key.size() <= kRevisionSize) continue;
    const std::string_view of = key.substr(0, key.size() - kRevisionSize);
    if (of != name) {
      if (!name.empty()) CheckStream(name, stream);
      name = of;
      stream = Stream();
      ++checked;
    }
    const Revision revision = RevisionOfIndexKey(key);
    if (revision == Revision()) {
      const std::optional<StreamHead> head = ParseHeadValue(key, ToView(rows->value()));
      stream.indexed = head ? head->revision : Revision();  // another one than in the log
    } else {
      const std::optional<Position> position = ParsePositionValue(ToView(rows->value()));
      if (!position || !IsUnread(*position)) stream.sum += PlaceSum(revision, position.value_or(Position()));
    }
  }
  if (!name.empty()) CheckStream(name, stream);
  if (!rows->status().ok()) {
    Report(Part::kIndex, absl::StrCat("the index cannot be read behind the stream ", absl::CHexEscape(name), ": ",
                                      rows->status().ToString()));
    return;
  }
  const auto indexed =
      std::count_if(streams_.begin(), streams_.end(), [](const auto& one) { return one.second.indexed != Revision(); });
  if (static_cast<std::size_t>(indexed) > checked) {
    Report(Part::kIndex, absl::StrCat("the index lacks ", static_cast<std::size_t>(indexed) - checked, " streams"));
  }
}

void LogCheck::CheckStream(const std::string& name, const Stream& index) {
  const auto log = streams_.find(name);
  const Stream expected = log == streams_.end() ? Stream() : log->second;
  const bool same_end = index.indexed == expected.indexed || !unread_.empty();
  if (same_end && index.sum == expected.sum) return;
  Report(Part::kIndex,
         absl::StrCat("the index of the stream ", absl::CHexEscape(name), " does not lead to its events"));
}

}  // namespace daybook::store::internal
