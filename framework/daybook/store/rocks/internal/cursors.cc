#include "daybook/store/rocks/internal/cursors.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/log_pages.h"
#include "daybook/store/rocks/internal/read_ahead.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

constexpr std::uint64_t kBackwardsChunk = 64;  // revisions looked up at once

// RocksDB begins each file with small reads. A scan of at least so many events reads more at once.
constexpr std::uint64_t kLongScanEvents = 256;
constexpr std::size_t kReadAheadBytes = 64 * 1024;
// Most cursors are dropped after a few events. One that has read so many, and has as many left, gets a thread.
constexpr std::uint64_t kEventsBeforeThread = 4096;

// A scan of the whole log must not push what commands read out of the block cache.
rocksdb::ReadOptions ScanOptions(Position from, Position to) {
  rocksdb::ReadOptions options = Reading();
  options.fill_cache = false;
  if (to.value() - from.value() >= kLongScanEvents) options.readahead_size = kReadAheadBytes;
  return options;
}

rocksdb::ReadOptions InsidePrefix() {
  rocksdb::ReadOptions options = Reading();
  options.prefix_same_as_start = true;
  return options;
}

class EmptyCursor : public EventCursor {
 public:
  explicit EmptyCursor(absl::Status error) : error_(std::move(error)) {}
  absl::StatusOr<bool> Next() override {
    if (!error_.ok()) return error_;
    return false;
  }
  const EventView& event() const override { return event_; }

 private:
  const absl::Status error_;
  const EventView event_;
};

class LogCursor : public EventCursor {
 public:
  LogCursor(const LogFamilies& families, Position from, Position to)
      : families_(families),
        path_(families.db->GetName()),
        pages_(*families.db, families.events, ScanOptions(from, to)),
        first_(from),
        from_(from),
        to_(to) {}

  absl::StatusOr<bool> Next() override {
    if (!error_.ok()) return error_;
    if (from_ > to_) return false;
    if (from_ == first_.Plus(kEventsBeforeThread) && to_ >= from_.Plus(kEventsBeforeThread)) [[unlikely]] {
      ahead_ = std::make_unique<ReadAhead>([this] { return NewLogReader(families_); }, from_, to_);
    }
    absl::Status read = ahead_ == nullptr ? Read() : TakeFromThread();
    if (!read.ok()) [[unlikely]]
      return error_ = families_.Report(read);
    from_ = from_.Next();
    return true;
  }
  const EventView& event() const override { return *current_; }

 private:
  absl::Status TakeFromThread() {
    DAYBOOK_ASSIGN_OR_RETURN(current_, ahead_->Next());
    return absl::OkStatus();
  }

  absl::Status Read() {
    if (pages_.page().at_end()) DAYBOOK_RETURN_IF_ERROR(from_ == first_ ? pages_.Seek(from_) : pages_.Follow(from_));
    absl::Status read = pages_.page().Read(event_);
    if (!read.ok()) [[unlikely]]
      return Annotate(read, path_);
    return read;
  }

  const LogFamilies families_;
  const std::string path_;
  LogPages pages_;
  const Position first_;
  Position from_;
  const Position to_;
  std::unique_ptr<ReadAhead> ahead_;  // null until the scan turns out to be long
  EventView event_;
  const EventView* current_ = &event_;
  absl::Status error_;
};

class StreamCursor : public EventCursor {
 public:
  StreamCursor(const LogFamilies& families, const StreamId& stream, Revision from, Revision to, Direction direction,
               StreamTail tail)
      : families_(families),
        path_(families.db->GetName()),
        stream_(stream.text()),
        direction_(direction),
        tail_(std::move(tail)),
        pages_(*families.db, families.events, Reading()),
        first_(from),
        last_(to) {}

  absl::StatusOr<bool> Next() override {
    if (!error_.ok()) return error_;
    if (first_ > last_) return false;
    const Revision revision = direction_ == Direction::kForwards ? first_ : last_;
    error_ = Read(revision);
    if (!error_.ok()) return error_ = families_.Report(error_);
    if (direction_ == Direction::kForwards) {
      first_ = first_.Next();
    } else {
      last_ = Revision(last_.value() - 1);
    }
    return true;
  }
  const EventView& event() const override { return event_; }

 private:
  absl::Status Read(Revision revision) {
    const absl::StatusOr<Position> found = PositionOf(revision);
    if (!found.ok()) return Explain(found.status());
    const Position position = *found;
    PageReader& page = pages_.page();
    if (page.at_end() || position < page.next() || position > page.last()) {
      DAYBOOK_RETURN_IF_ERROR(pages_.Seek(position));
    } else {
      DAYBOOK_RETURN_IF_ERROR(Annotate(page.SkipTo(position), path_));
    }
    DAYBOOK_RETURN_IF_ERROR(Annotate(page.Read(event_), path_));
    if (event_.revision != revision || event_.stream != stream_) {
      return Explain(Damaged(
          revision, absl::StrCat("the index points to position ", position.value(), ", which holds another event")));
    }
    return absl::OkStatus();
  }
  absl::Status Explain(const absl::Status& error) const {
    return families_.damage == nullptr ? error : families_.damage->Explain(error);
  }

  absl::StatusOr<Position> PositionOf(Revision revision) {
    const std::uint64_t in_tail = revision.value() - tail_.first.value();
    if (revision >= tail_.first && in_tail < tail_.positions.size()) return tail_.positions[in_tail];
    // Made after `tail_`, so that it has all the others.
    if (index_ == nullptr) index_.reset(families_.db->NewIterator(InsidePrefix(), families_.index));
    return StoredPositionOf(revision);
  }

  // The memtable of the index knows no way backwards, so a read downwards looks up a chunk of positions upwards.
  absl::StatusOr<Position> StoredPositionOf(Revision revision) {
    if (direction_ == Direction::kForwards) {
      DAYBOOK_RETURN_IF_ERROR(started_ ? Step(revision) : Start(revision));
      started_ = true;
      return TakePosition(revision);
    }
    if (chunk_.empty()) {
      Revision at(revision.value() - std::min(revision.value() - first_.value(), kBackwardsChunk - 1));
      DAYBOOK_RETURN_IF_ERROR(Start(at));
      while (true) {
        DAYBOOK_ASSIGN_OR_RETURN(const Position position, TakePosition(at));
        chunk_.push_back(position);
        if (at == revision) break;
        at = at.Next();
        DAYBOOK_RETURN_IF_ERROR(Step(at));
      }
    }
    const Position position = chunk_.back();
    chunk_.pop_back();
    return position;
  }

  absl::Status Start(Revision revision) {
    std::string key;
    SetIndexKey(stream_, revision, key);
    index_->Seek(ToSlice(key));
    return CheckAt(revision);
  }
  absl::Status Step(Revision revision) {
    index_->Next();
    return CheckAt(revision);
  }
  absl::Status CheckAt(Revision revision) {
    if (!index_->Valid() && !index_->status().ok()) return FromRocks(index_->status(), Place(revision));
    if (!index_->Valid() || RevisionOfIndexKey(ToView(index_->key())) != revision) {
      return Damaged(revision, "missing in the index");
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Position> TakePosition(Revision revision) {
    const std::optional<Position> position = ParsePositionValue(ToView(index_->value()));
    if (!position) return Damaged(revision, "the index row is not valid");
    return *position;
  }

  std::string Place(Revision revision) const {
    return absl::StrCat(path_, ": stream ", stream_, " revision ", revision.value());
  }
  absl::Status Damaged(Revision revision, std::string_view what) const {
    return absl::DataLossError(absl::StrCat(Place(revision), ": ", ToAbsl(what)));
  }

  const LogFamilies families_;
  const std::string path_;
  const std::string stream_;
  const Direction direction_;
  const StreamTail tail_;
  std::unique_ptr<rocksdb::Iterator> index_;  // null until something is not in `tail_`
  LogPages pages_;
  Revision first_;
  Revision last_;
  bool started_ = false;
  std::vector<Position> chunk_;  // of the revisions below, the next one last
  EventView event_;
  absl::Status error_;
};

// Copies the pages it reads, so that a subscription holds no iterator, and with it old files, while it waits.
class PageLogReader : public LogReader {
 public:
  explicit PageLogReader(const LogFamilies& families) : families_(families) {}

  absl::Status Read(Position from, Position to, const BatchLimits& limits, std::vector<EventView>& out) override {
    // A subscriber that keeps up needs only the memtables, and so opens no iterator on any file.
    rocksdb::ReadOptions memtables = Reading();
    memtables.read_tier = rocksdb::kMemtableTier;
    const std::size_t size_before = out.size();
    if (ReadWith(memtables, from, to, limits, out).ok()) return absl::OkStatus();
    out.resize(size_before);
    return families_.Report(ReadWith(ScanOptions(from, to), from, to, limits, out));
  }

 private:
  absl::Status ReadWith(const rocksdb::ReadOptions& options, Position from, Position to, const BatchLimits& limits,
                        std::vector<EventView>& out) {
    LogPages pages(*families_.db, families_.events, options);
    const std::string& path = families_.db->GetName();
    std::size_t used = 0;
    BatchEnd end(limits);
    for (Position at = from; at <= to;) {
      DAYBOOK_RETURN_IF_ERROR(at == from ? pages.Seek(at) : pages.Follow(at));
      DAYBOOK_ASSIGN_OR_RETURN(PageReader page, Copy(pages, used++));
      DAYBOOK_RETURN_IF_ERROR(Annotate(page.SkipTo(at), path));
      for (; at <= to && !page.at_end(); at = at.Next()) {
        EventView event;
        DAYBOOK_RETURN_IF_ERROR(Annotate(page.Read(event), path));
        out.push_back(event);
        if (end.IsAt(event)) return absl::OkStatus();
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<PageReader> Copy(LogPages& pages, std::size_t slot) {
    if (slot == copies_.size()) copies_.push_back(std::make_unique<std::string>());
    copies_[slot]->assign(pages.bytes());
    return PageReader::Open(*copies_[slot], pages.page().last());
  }

  const LogFamilies families_;
  std::vector<std::unique_ptr<std::string>> copies_;
};

}  // namespace

std::unique_ptr<EventCursor> NewLogCursor(const LogFamilies& families, Position from, Position to) {
  if (from > to) return NewEmptyCursor(absl::OkStatus());
  return std::make_unique<LogCursor>(families, from, to);
}

std::unique_ptr<EventCursor> NewStreamCursor(const LogFamilies& families, const StreamId& stream, Revision from,
                                             Revision to, Direction direction, StreamTail tail) {
  if (from > to) return NewEmptyCursor(absl::OkStatus());
  return std::make_unique<StreamCursor>(families, stream, from, to, direction, std::move(tail));
}

std::unique_ptr<EventCursor> NewEmptyCursor(absl::Status error) {
  return std::make_unique<EmptyCursor>(std::move(error));
}

std::unique_ptr<LogReader> NewLogReader(const LogFamilies& families) {
  return std::make_unique<PageLogReader>(families);
}

}  // namespace daybook::store::internal
