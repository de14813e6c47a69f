#include "daybook/store/rocks/internal/index_repair.h"

#include <rocksdb/env.h>

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/log_tail.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/table_footers.h"

namespace daybook::store::internal {
namespace {

constexpr auto kIndex = static_cast<std::size_t>(Family::kIndex);

// Whether RocksDB opens all other tables that are there.
bool OpensWithoutIndex(const std::shared_ptr<rocksdb::FileSystem>& file_system, const std::string& path) {
  const std::unique_ptr<rocksdb::Env> env = NewFooterCheckingEnv(file_system);
  rocksdb::DBOptions options = CommonOptions();
  options.env = env.get();
  options.info_log = std::make_shared<RocksLogger>(path);
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  absl::StatusOr<std::vector<std::string>> names = ListFamilies(options, path);
  if (!names.ok()) return false;
  std::erase(*names, kFamilyNames[kIndex]);
  return FindOldestLogToKeep(options, path, *names).has_value();
}

absl::Status RemoveIndex(rocksdb::DBOptions options, const std::shared_ptr<rocksdb::FileSystem>& file_system,
                         const std::string& path, std::vector<rocksdb::ColumnFamilyDescriptor> families) {
  options.paranoid_checks = false;  // it would refuse to open without all files of the index
  options.listeners.clear();
  for (rocksdb::ColumnFamilyDescriptor& family : families) family.options.disable_auto_compactions = true;
  DAYBOOK_ASSIGN_OR_RETURN(OpenDatabase opened,
                           OpenFamilies(options, file_system, path, families, LogNumbers::kWithIngests));
  const rocksdb::Status removed = opened.db->DropColumnFamily(opened.families[kIndex]);
  opened.Close();
  return FromRocks(removed, absl::StrCat(path, ": removing the damaged index"));
}

}  // namespace

absl::StatusOr<OpenDatabase> OpenWithoutDamagedIndex(const rocksdb::DBOptions& options,
                                                     const std::shared_ptr<rocksdb::FileSystem>& file_system,
                                                     const std::string& path,
                                                     const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                                                     const IndexDamage& damage) {
  if (!damage.known()) {
    absl::StatusOr<OpenDatabase> opened = OpenFamilies(options, file_system, path, families, LogNumbers::kWithIngests);
    if (!absl::IsDataLoss(opened.status()) || !OpensWithoutIndex(file_system, path)) return opened;
    DAYBOOK_RETURN_IF_ERROR(damage.Remember());
  }
  DAYBOOK_RETURN_IF_ERROR(RemoveIndex(options, file_system, path, families));
  return OpenFamilies(options, file_system, path, families, LogNumbers::kWithIngests);
}

}  // namespace daybook::store::internal
