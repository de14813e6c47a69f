// A scrub pins no file. Instead, an error counts only if the store still needs the file afterwards. That is enough,
// because a file is deleted or recycled only after it has become obsolete, and its name is never used again.
#include "daybook/store/rocks/internal/scrub.h"

#include <rocksdb/env.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/log_file.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/table_footers.h"

namespace daybook::store::internal {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using Pace = std::function<bool(std::uint64_t bytes)>;

constexpr std::size_t kPaceBytes = 1 << 20;
constexpr std::size_t kWindowBytes = 8 * kLogBlockBytes;
constexpr std::size_t kDirectIoAlignment = 4096;

// Reads one file at a time from the disk, in aligned windows.
class PacedReader {
 public:
  PacedReader(rocksdb::FileSystem& files, const Pace& pace) : files_(files), pace_(pace) {}

  absl::Status Open(const std::string& path) {
    path_ = path;
    IOStatus status;
    for (const bool is_direct : {true, false}) {  // a file system may refuse direct I/O at the open or at the read
      rocksdb::FileOptions options;
      options.use_direct_reads = is_direct;
      status = files_.NewRandomAccessFile(path, options, &file_, nullptr);
      if (status.ok()) status = Load(0);
      if (status.ok() || IsDamage(ErrorOf(status))) break;
    }
    return ErrorOf(status);
  }

  // The bytes from `offset` to the end of their window; none at the end of the file. They live until the next call.
  absl::StatusOr<std::string_view> Read(std::uint64_t offset) {
    if (unpaced_bytes_ >= kPaceBytes) {
      DAYBOOK_RETURN_IF_ERROR(Pause());
      // An open file keeps its blocks, which may hold erased values.
      DAYBOOK_RETURN_IF_ERROR(Size().status());
    }
    const std::size_t skipped = offset % kWindowBytes;
    if (offset - skipped != window_begin_) DAYBOOK_RETURN_IF_ERROR(ErrorOf(Load(offset - skipped)));
    return ToView(window_).substr(std::min(skipped, window_.size()));
  }

  absl::StatusOr<std::uint64_t> Size() const {
    std::uint64_t size = 0;
    DAYBOOK_RETURN_IF_ERROR(ErrorOf(files_.GetFileSize(path_, IOOptions(), &size, nullptr)));
    return size;
  }

  absl::Status Pause() {
    return pace_(std::exchange(unpaced_bytes_, 0)) ? absl::OkStatus() : absl::CancelledError("the scrub was stopped");
  }

  absl::Status Damaged(const std::string& how) const {
    return absl::DataLossError(absl::StrCat("the file ", path_, " is damaged: ", how));
  }

 private:
  struct alignas(kDirectIoAlignment) Buffer {
    std::array<char, kWindowBytes> bytes;
  };

  IOStatus Load(std::uint64_t begin) {
    window_begin_ = begin;
    window_.clear();
    IOStatus status = file_->Read(begin, kWindowBytes, IOOptions(), &window_, buffer_->bytes.data(), nullptr);
    unpaced_bytes_ += window_.size();
    return status;
  }

  absl::Status ErrorOf(const IOStatus& status) const {
    if (status.ok()) return absl::OkStatus();
    if (status.IsPathNotFound()) return absl::DataLossError(absl::StrCat("the file ", path_, " is missing"));
    const absl::Status error = FromRocks(status, path_);
    return IsDamage(error) ? Damaged(status.ToString()) : absl::UnavailableError(error.message());
  }

  rocksdb::FileSystem& files_;
  const Pace& pace_;
  const std::unique_ptr<Buffer> buffer_ = std::make_unique<Buffer>();
  std::string path_;
  std::unique_ptr<rocksdb::FSRandomAccessFile> file_;
  std::uint64_t window_begin_ = 0;
  rocksdb::Slice window_;
  std::uint64_t unpaced_bytes_ = 0;
};

// Shows the reader's open file to RocksDB. It keeps the reader's first error, which RocksDB may hide or reword.
class PacedTable : public rocksdb::FileSystemWrapper {
 public:
  PacedTable(PacedReader& reader, std::uint64_t size) : FileSystemWrapper(Default()), reader_(reader), size_(size) {}

  const absl::Status& error() const { return error_; }

  const char* Name() const override { return "daybook.PacedTable"; }
  IOStatus GetFileSize(const std::string& /*file*/, const IOOptions& /*options*/, std::uint64_t* size,
                       IODebugContext* /*debug*/) override {
    *size = size_;
    return IOStatus::OK();
  }
  IOStatus NewRandomAccessFile(const std::string& /*file*/, const rocksdb::FileOptions& /*options*/,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext* /*debug*/) override {
    *result = std::make_unique<File>(*this);
    return IOStatus::OK();
  }

 private:
  class File : public rocksdb::FSRandomAccessFile {
   public:
    explicit File(PacedTable& table) : table_(table) {}

    IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& /*options*/, rocksdb::Slice* result,
                  char* scratch, IODebugContext* /*debug*/) const override {
      std::size_t copied = 0;
      while (table_.error_.ok() && copied < size && offset + copied < table_.size_) {
        const absl::StatusOr<std::string_view> bytes = table_.reader_.Read(offset + copied);
        table_.error_ = bytes.status();
        if (!bytes.ok() || bytes->empty()) break;
        copied += bytes->copy(scratch + copied, size - copied);
      }
      *result = rocksdb::Slice(scratch, copied);
      return table_.error_.ok() ? IOStatus::OK() : IOStatus::IOError();
    }
    // The reader's window is enough. Otherwise RocksDB reads the end of the file twice.
    IOStatus Prefetch(std::uint64_t /*offset*/, std::size_t /*size*/, const IOOptions& /*options*/,
                      IODebugContext* /*debug*/) override {
      return IOStatus::OK();
    }

   private:
    PacedTable& table_;
  };

  PacedReader& reader_;
  const std::uint64_t size_;
  absl::Status error_;
};

class Scrub {
 public:
  Scrub(RocksEventStore& store, const Pace& pace)
      : store_(store), db_(store.database()), reader_(*db_.GetFileSystem(), pace) {}

  absl::Status Run() {
    DAYBOOK_RETURN_IF_ERROR(VerifyCurrent());
    // The logs come first, so that the rows of a log that is flushed meanwhile are verified in their table.
    DAYBOOK_ASSIGN_OR_RETURN(const WrittenLogs::Sizes logs, VerifyMarkAndListLogs());
    for (const auto& [name, size] : logs) {
      const absl::Status status = VerifyLog(name, size);
      if (absl::IsCancelled(status) || (!status.ok() && IsLiveLog(name))) return status;
    }
    for (const rocksdb::LiveFileMetaData& table : LiveTables()) {
      const absl::Status status = VerifyTable(table);
      if (status.ok() || (!absl::IsCancelled(status) && !IsLiveTable(table))) continue;
      const bool is_index = table.column_family_name == store_.family(Family::kIndex)->GetName();
      return is_index ? store_.ExplainIndexError(status) : status;
    }
    return reader_.Pause();
  }

 private:
  std::string PathOf(const std::string& name) const { return absl::StrCat(db_.GetName(), "/", name); }

  std::vector<rocksdb::LiveFileMetaData> LiveTables() const {
    std::vector<rocksdb::LiveFileMetaData> tables;
    db_.GetLiveFilesMetaData(&tables);
    return tables;
  }
  bool IsLiveTable(const rocksdb::LiveFileMetaData& table) const {
    return std::ranges::any_of(LiveTables(), [&](const auto& live) { return live.file_number == table.file_number; });
  }
  bool IsLiveLog(const std::string& name) const { return store_.written_logs().sizes().contains(name); }

  // CURRENT changes before its MANIFEST is deleted, so only a wrong name that stays is damage.
  absl::Status VerifyCurrent() {
    for (std::string previous;;) {
      DAYBOOK_RETURN_IF_ERROR(reader_.Open(PathOf("CURRENT")));
      DAYBOOK_ASSIGN_OR_RETURN(const std::string_view line, reader_.Read(0));
      if (line.ends_with('\n') && IsLiveLog(std::string(line.substr(0, line.size() - 1)))) return absl::OkStatus();
      if (line == previous) return reader_.Damaged("it does not name the MANIFEST");
      previous = line;
    }
  }

  absl::StatusOr<WrittenLogs::Sizes> VerifyMarkAndListLogs() {
    // A poisoned store skips the callback. Its log may end inside a record, but no record spans two blocks.
    WrittenLogs::Sizes logs = store_.written_logs().sizes();
    for (auto& [name, size] : logs) size -= name.ends_with(".log") ? size % kLogBlockBytes : 0;
    absl::Status mark;
    const auto look = [&](const CommitRow& /*last*/) {
      logs = store_.written_logs().sizes();
      mark = CommittedMark::Read(*db_.GetFileSystem(), db_.GetName()).status();
      return absl::OkStatus();
    };
    if (!store_.BetweenBatches(look).ok() || mark.ok()) return logs;
    return IsDamage(mark) ? absl::DataLossError(mark.message()) : absl::UnavailableError(mark.message());
  }

  absl::Status VerifyLog(const std::string& name, std::uint64_t size) {
    DAYBOOK_RETURN_IF_ERROR(reader_.Open(PathOf(name)));
    for (std::uint64_t offset = 0; offset < size; offset += kLogBlockBytes) {
      const std::size_t written = std::min<std::uint64_t>(kLogBlockBytes, size - offset);
      DAYBOOK_ASSIGN_OR_RETURN(const std::string_view bytes, reader_.Read(offset));
      if (bytes.size() < written) return reader_.Damaged(absl::StrCat("it has fewer than ", size, " bytes"));
      if (!HasWholeRecords(bytes.substr(0, written))) {
        return reader_.Damaged(absl::StrCat("checksum mismatch in the block at byte ", offset));
      }
    }
    return absl::OkStatus();
  }

  absl::Status VerifyTable(const rocksdb::LiveFileMetaData& table) {
    const std::string path = PathOf(table.relative_filename);
    DAYBOOK_RETURN_IF_ERROR(reader_.Open(path));
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t size, reader_.Size());
    if (size != table.size) return reader_.Damaged(absl::StrCat("it has ", size, " bytes instead of ", table.size));
    const auto paced = std::make_shared<PacedTable>(reader_, size);
    const std::unique_ptr<rocksdb::Env> env = NewFooterCheckingEnv(paced);
    rocksdb::Options options = table_options_;
    options.env = env.get();
    rocksdb::SstFileReader file(options);
    rocksdb::Status status = file.Open(path);
    if (status.ok()) status = file.VerifyChecksum();
    DAYBOOK_RETURN_IF_ERROR(paced->error());
    return status.ok() ? absl::OkStatus() : reader_.Damaged(status.ToString());
  }

  static rocksdb::Options WithoutCache() {
    rocksdb::BlockBasedTableOptions table;
    table.no_block_cache = true;
    rocksdb::Options options;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    return options;
  }

  RocksEventStore& store_;
  rocksdb::DB& db_;
  const rocksdb::Options table_options_ = WithoutCache();
  PacedReader reader_;
};

}  // namespace

absl::Status ScrubLog(EventStore& log, const Pace& pace) {
  auto* const store = dynamic_cast<RocksEventStore*>(&log);
  if (store == nullptr) return absl::OkStatus();
  const absl::Status status = Scrub(*store, pace).Run();
  store->first_damage().Record(status);
  return status;
}

void TreatAsReplica(EventStore& log) {
  if (auto* const store = dynamic_cast<RocksEventStore*>(&log)) store->first_damage().TreatAsReplica();
}

absl::Status KnownDamage(EventStore& log) {
  auto* const store = dynamic_cast<RocksEventStore*>(&log);
  return store == nullptr ? absl::OkStatus() : store->first_damage().Get();
}

}  // namespace daybook::store::internal
