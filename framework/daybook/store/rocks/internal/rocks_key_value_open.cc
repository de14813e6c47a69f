// Opening and closing a key-value store.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/range_deletes.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"
#include "daybook/store/rocks/internal/rocksdb_versions.h"

namespace daybook::store {
namespace internal {
namespace {

constexpr std::string_view kFormatKey = "format";
constexpr std::string_view kFormat = "daybook.key_value/1";

// For each new or retuned table, RocksDB would write, sync and parse the options of all tables, while writers wait.
// Nothing reads that file, and CommonOptions makes its errors harmless.
class WithoutOptionsFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "daybook.WithoutOptionsFiles"; }
  rocksdb::IOStatus NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    if (kOptionsFileIsOptional && std::string_view(file).substr(file.rfind('/') + 1).starts_with("OPTIONS-")) {
      return rocksdb::IOStatus::NotSupported("the options are not stored");
    }
    return target()->NewWritableFile(file, options, result, debug);
  }
};

}  // namespace

RocksKeyValue::RocksKeyValue(const RocksKeyValueOptions& options)
    : path_(options.path),
      cache_(rocksdb::NewLRUCache(options.block_cache_bytes)),
      row_cache_(options.block_cache_bytes, [this](std::size_t bytes) { cache_->SetCapacity(bytes); }),
      poison_(options.path) {}

absl::StatusOr<std::unique_ptr<RocksKeyValue>> RocksKeyValue::Open(const RocksKeyValueOptions& options,
                                                                   std::shared_ptr<rocksdb::FileSystem> file_system) {
  std::unique_ptr<RocksKeyValue> kv(new RocksKeyValue(options));
  DAYBOOK_RETURN_IF_ERROR(kv->OpenFiles(std::move(file_system)));
  DAYBOOK_RETURN_IF_ERROR(Annotate(kv->CheckFormat(), options.path));
  DAYBOOK_RETURN_IF_ERROR(Annotate(kv->RemoveTombstones(), options.path));
  return kv;
}

absl::Status RocksKeyValue::OpenFiles(std::shared_ptr<rocksdb::FileSystem> file_system) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool exists, PrepareDirectory(*file_system, path_));
  rocksdb::DBOptions options = CommonOptions();
  options.create_if_missing = !exists;
  options.listeners.push_back(std::make_shared<PoisonListener>(poison_));
  std::vector<std::string> names = {rocksdb::kDefaultColumnFamilyName};
  if (exists) {
    const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(file_system);
    rocksdb::DBOptions listing;
    listing.env = env.get();
    DAYBOOK_ASSIGN_OR_RETURN(names, ListFamilies(listing, path_));
  }
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (const std::string& name : names) {
    if (name != rocksdb::kDefaultColumnFamilyName && !name.starts_with(kTablePrefix)) {
      return absl::FailedPreconditionError(
          absl::StrCat(path_, ": holds \"", name, "\", which is not a table: this is not a key-value store"));
    }
    families.emplace_back(name, TableOptions());
  }
  file_system = std::make_shared<WithoutOptionsFiles>(file_system);
  DAYBOOK_ASSIGN_OR_RETURN(opened_, OpenFamilies(options, std::move(file_system), path_, families));
  marker_.Start(opened_.db->GetLatestSequenceNumber());  // recovery has written everything to synced files
  AddTables();
  return absl::OkStatus();
}

void RocksKeyValue::AddTables() {
  absl::MutexLock lock(&mu_);
  for (rocksdb::ColumnFamilyHandle*& family : opened_.families) {
    const std::string name = family->GetName();
    if (!name.starts_with(kTablePrefix)) continue;
    Add(std::string_view(name).substr(kTablePrefix.size()), family);
    family = nullptr;  // the table owns it now
  }
  std::erase(opened_.families, nullptr);
}

absl::StatusOr<std::unique_ptr<RocksKeyValue>> RocksKeyValue::OpenToRead(const std::string& path) {
  std::unique_ptr<RocksKeyValue> kv(new RocksKeyValue({.path = path}));
  DAYBOOK_ASSIGN_OR_RETURN(kv->opened_, OpenTablesToRead(rocksdb::FileSystem::Default(), path));
  kv->AddTables();
  DAYBOOK_RETURN_IF_ERROR(Annotate(kv->CheckFormat(), path));
  return kv;
}

absl::Status RocksKeyValue::CheckFormat() {
  std::string format;
  const rocksdb::Status read = opened_.db->Get(Reading(), ToSlice(kFormatKey), &format);
  if (!read.ok() && !read.IsNotFound()) return FromRocks(read, kFormatKey);
  if (read.ok() && format == kFormat) return absl::OkStatus();
  if (read.ok()) {
    return absl::FailedPreconditionError(absl::StrCat("format \"", format, "\", but this program knows \"",
                                                      ToAbsl(kFormat),
                                                      "\" only: open it with the version that wrote it"));
  }
  if (!TableNames().empty()) return absl::DataLossError("the row \"format\" is missing");
  rocksdb::WriteOptions synced;
  synced.sync = true;
  return FromRocks(opened_.db->Put(synced, ToSlice(kFormatKey), ToSlice(kFormat)), kFormatKey);
}

absl::Status RocksKeyValue::RemoveTombstones() {
  absl::ReaderMutexLock lock(&mu_);
  for (const auto& [id, table] : tables_) {
    DAYBOOK_RETURN_IF_ERROR(RemoveRangeTombstones(*opened_.db, table->family));
  }
  return absl::OkStatus();
}

RocksKeyValue::~RocksKeyValue() {
  reviews_.reset();
  {
    absl::MutexLock alone(&order_mu_);
    if (const absl::Status ended = EndBypass(); !ended.ok()) {
      Log(LogLevel::kWarning, "the latest rows were not stored, and will be built again",
          {{"error", ended.ToString()}});
    }
  }
  {
    absl::MutexLock lock(&mu_);
    tables_.clear();
  }
  opened_.Close();
}

TableId RocksKeyValue::Add(std::string_view name, rocksdb::ColumnFamilyHandle* family) {
  const TableId id(++last_table_);
  tables_[id.value()] = std::make_shared<const KeyValueTable>(opened_.db.get(), family, name, id);
  names_.emplace(name, id.value());
  return id;
}

}  // namespace internal

absl::StatusOr<std::unique_ptr<KeyValue>> ReadRocksKeyValue(const std::string& path) {
  return internal::RocksKeyValue::OpenToRead(path);
}

absl::StatusOr<std::unique_ptr<KeyValue>> OpenRocksKeyValue(const RocksKeyValueOptions& options) {
  return OpenRocksKeyValueOn(rocksdb::FileSystem::Default(), options);
}

absl::StatusOr<std::unique_ptr<KeyValue>> OpenRocksKeyValueOn(std::shared_ptr<rocksdb::FileSystem> file_system,
                                                              const RocksKeyValueOptions& options) {
  return internal::RocksKeyValue::Open(options, std::move(file_system));
}

}  // namespace daybook::store
