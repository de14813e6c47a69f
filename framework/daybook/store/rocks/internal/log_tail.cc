#include "daybook/store/rocks/internal/log_tail.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/log_file.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/table_footers.h"

namespace daybook::store::internal {
namespace {

absl::StatusOr<std::string> ReadLog(rocksdb::FileSystem& file_system, const std::string& path) {
  std::uint64_t size = 0;
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  rocksdb::IOStatus status = file_system.GetFileSize(path, rocksdb::IOOptions(), &size, nullptr);
  if (status.ok()) status = file_system.NewSequentialFile(path, rocksdb::FileOptions(), &file, nullptr);
  if (!status.ok()) return FromRocks(status, path);
  std::string content(size, '\0');
  std::size_t have = 0;
  while (have < content.size()) {
    rocksdb::Slice piece;
    status = file->Read(content.size() - have, rocksdb::IOOptions(), &piece, content.data() + have, nullptr);
    if (!status.ok()) return FromRocks(status, path);
    if (piece.empty()) break;
    if (piece.data() != content.data() + have) std::copy_n(piece.data(), piece.size(), content.data() + have);
    have += piece.size();
  }
  content.resize(have);
  return content;
}

std::uint64_t NumberOf(const std::string& log_name) {
  std::uint64_t number = 0;
  return absl::SimpleAtoi(log_name.substr(0, log_name.find('.')), &number) ? number : 0;
}

// Looks through the write-ahead logs in `path` whose number is at least `oldest`.
absl::StatusOr<LogDamageFinder> FindDamage(rocksdb::FileSystem& file_system, const std::string& path,
                                           LogNumbers numbers, std::uint64_t oldest) {
  std::vector<std::string> names;
  const rocksdb::IOStatus status = file_system.GetChildren(path, rocksdb::IOOptions(), &names, nullptr);
  if (!status.ok()) return FromRocks(status, path);
  std::erase_if(names, [&](const std::string& name) { return !name.ends_with(".log") || NumberOf(name) < oldest; });
  std::sort(names.begin(), names.end(),
            [](const std::string& a, const std::string& b) { return NumberOf(a) < NumberOf(b); });
  LogDamageFinder finder(numbers);
  for (const std::string& name : names) {
    const std::string file = absl::StrCat(path, "/", name);
    DAYBOOK_ASSIGN_OR_RETURN(const std::string bytes, ReadLog(file_system, file));
    finder.Add(file, bytes);
  }
  return finder;
}

// Learns the number of the oldest log from which a column family can need something, and replays nothing. A family
// without changes keeps its number, so that RocksDB itself can need less.
class OldestNeeded : public rocksdb::WalFilter {
 public:
  const char* Name() const override { return "daybook.OldestNeeded"; }
  void ColumnFamilyLogNumberMap(const std::map<std::uint32_t, std::uint64_t>& numbers,
                                const std::map<std::string, std::uint32_t>&) override {
    number_ = std::numeric_limits<std::uint64_t>::max();
    for (const auto& [family, number] : numbers) number_ = std::min(number_, number);
  }
  WalProcessingOption LogRecordFound(unsigned long long, const std::string&, const rocksdb::WriteBatch&,
                                     rocksdb::WriteBatch*, bool*) override {
    return WalProcessingOption::kStopReplay;
  }
  std::uint64_t number() const { return number_; }

 private:
  std::uint64_t number_ = 0;
};

// 0 if the database cannot be read: opening it then says why.
std::uint64_t OldestNeededLog(const std::shared_ptr<rocksdb::FileSystem>& file_system, const std::string& path) {
  const std::unique_ptr<rocksdb::Env> env = NewFooterCheckingEnv(file_system);
  OldestNeeded oldest;
  rocksdb::DBOptions options = CommonOptions();
  options.env = env.get();
  options.info_log = std::make_shared<RocksLogger>(path);
  options.wal_filter = &oldest;
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  std::vector<std::string> names;
  if (!rocksdb::DB::ListColumnFamilies(options, path, &names).ok()) return 0;
  const std::optional<std::uint64_t> to_keep = FindOldestLogToKeep(options, path, names);
  return to_keep ? std::max(oldest.number(), *to_keep) : 0;
}

}  // namespace

bool Follows(const BatchHead& head, std::uint64_t next, LogNumbers numbers) {
  if (head.sequence == next) return true;
  return numbers == LogNumbers::kWithIngests && head.sequence > next && head.durable && *head.durable <= next;
}

void LogDamageFinder::Add(std::string_view file, std::string_view bytes) {
  std::uint64_t end = 0;
  if (!found()) {
    end = Walk(bytes);
    if (end == bytes.size()) return;
    file_ = file;
    offset_ = end;
    if (next_ == 0) {  // the torn batch's own head may be intact, but does not prove that it was acknowledged
      const std::vector<BatchHead> heads = SyncedBatchesFrom(bytes, end);
      if (heads.size() > SyncedBatchesFrom(bytes, end + 1).size()) next_ = heads.front().sequence;
    }
  }
  for (const BatchHead& synced : SyncedBatchesFrom(bytes, end)) Weigh(synced);
}

std::uint64_t LogDamageFinder::Walk(std::string_view bytes) {
  LogFile log(bytes);
  while (log.Next()) {
    if (next_ != 0 && !Follows(log.head(), next_, numbers_)) return log.begin();
    next_ = log.head().next();
  }
  return log.offset();
}

void LogDamageFinder::Weigh(const BatchHead& synced) {
  // A synced batch is written after the sync of the one before has returned, which covers all that was written earlier.
  if (synced_seen_) acknowledged_ = true;
  synced_seen_ = true;
  if (!synced.durable) return;
  // Without a batch before the damage, it is known only that the damaged ones end where this one begins.
  if (next_ != 0 ? *synced.durable > next_ : *synced.durable >= synced.sequence) acknowledged_ = true;
}

absl::Status InspectLogs(const std::shared_ptr<rocksdb::FileSystem>& file_system, const std::string& path,
                         LogNumbers numbers) {
  DAYBOOK_ASSIGN_OR_RETURN(LogDamageFinder damage, FindDamage(*file_system, path, numbers, 0));
  if (!damage.found()) return absl::OkStatus();
  // RocksDB deletes logs that it no longer needs, the newest first. A kill in between leaves an older one with a gap
  // behind it. An earlier recovery may also have dropped the damage already.
  DAYBOOK_ASSIGN_OR_RETURN(damage, FindDamage(*file_system, path, numbers, OldestNeededLog(file_system, path)));
  if (!damage.found()) return absl::OkStatus();
  if (damage.acknowledged()) {
    const std::string finding = absl::StrCat(damage.file(), ": damaged at byte ", damage.offset(),
                                             ", and an acknowledged batch is lost with it");
    return daybook::internal::WithAdvice(
        absl::DataLossError(finding),
        "Restore a backup into a new directory, and keep this one: it may have later changes");
  }
  Log(LogLevel::kWarning, "the write-ahead log ends with an incomplete write, which is dropped",
      {{"file", damage.file()}, {"offset", static_cast<std::int64_t>(damage.offset())}});
  return absl::OkStatus();
}

rocksdb::WalFilter::WalProcessingOption WithoutGaps::LogRecordFound(unsigned long long, const std::string&,
                                                                    const rocksdb::WriteBatch& batch,
                                                                    rocksdb::WriteBatch*, bool*) {
  const BatchHead head = ReadBatchHead(batch.Data());
  if (next_ != 0 && !Follows(head, next_, numbers_)) return WalProcessingOption::kStopReplay;
  next_ = head.next();
  return WalProcessingOption::kContinueProcessing;
}

}  // namespace daybook::store::internal
