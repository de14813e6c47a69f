#include "daybook/store/rocks/internal/directory_loader.h"

#include <rocksdb/db.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/stream_directory.h"

namespace daybook::store::internal {
namespace {

constexpr std::size_t kHeadsPerStep = 1024;
constexpr std::uint64_t kRowsWorthASeek = 64;

bool GiveUpLoading(const std::string& path, const absl::Status& error, FirstDamage& damage) {
  damage.Record(error);
  Log(LogLevel::kWarning, "the index cannot be read completely, so commands may be slower. Run `daybook verify`",
      {{"store", path}, {"error", error.ToString()}});
  return false;
}

// Returns whether more is left to do.
bool LoadSomeHeads(rocksdb::Iterator& rows, const std::string& path, StreamDirectory& directory, FirstDamage& damage) {
  std::vector<StreamDirectory::Entry> entries;
  std::string last_key;
  while (rows.Valid() && entries.size() < kHeadsPerStep) {
    const std::string_view key = ToView(rows.key());
    if (key.size() <= kRevisionSize || RevisionOfIndexKey(key) != Revision()) {
      rows.Next();
      continue;
    }
    const std::optional<StreamHead> head = ParseHeadValue(key, ToView(rows.value()));
    if (!head) return GiveUpLoading(path, absl::DataLossError(path + ": a head in the index is damaged"), damage);
    const std::string_view stream = key.substr(0, key.size() - kRevisionSize);
    entries.push_back({directory.KeyOf(stream), *head});
    if (head->revision.value() < kRowsWorthASeek) {
      rows.Next();
    } else {
      SetIndexKey(stream, head->revision, last_key);
      rows.Seek(ToSlice(last_key));
    }
  }
  if (!rows.status().ok()) return GiveUpLoading(path, FromRocks(rows.status(), path), damage);
  const bool has_room = directory.AddStored(entries);
  if (!rows.Valid()) directory.SetLoaded();
  return has_room && rows.Valid();
}

}  // namespace

std::jthread LoadDirectory(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* index, StreamDirectory& directory,
                           FirstDamage& damage) {
  rocksdb::ReadOptions options = Reading();
  options.total_order_seek = true;
  options.fill_cache = false;
  std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(options, index));
  rows->SeekToFirst();
  if (!LoadSomeHeads(*rows, db.GetName(), directory, damage)) return {};
  return daybook::internal::StartThread(
      "stream-loader", [rows = std::move(rows), path = db.GetName(), &directory, &damage](const std::stop_token& stop) {
        bool more = true;
        while (more && !stop.stop_requested()) more = LoadSomeHeads(*rows, path, directory, damage);
      });
}

}  // namespace daybook::store::internal
