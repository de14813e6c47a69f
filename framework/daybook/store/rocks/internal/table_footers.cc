#include "daybook/store/rocks/internal/table_footers.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "daybook/base/strings.h"

namespace daybook::store::internal {
namespace {

// One byte, the offsets and sizes of two blocks as varints, padding, the format version, and a magic number.
constexpr std::size_t kFooterBytes = 53;
constexpr std::size_t kFooterVersionOffset = 41;

// RocksDB itself reports a footer that cannot be read.
bool FooterPointsOutside(const rocksdb::FSRandomAccessFile& table, std::uint64_t size) {
  if (size < kFooterBytes) return false;
  std::array<char, kFooterBytes> buffer = {};
  rocksdb::Slice footer;
  if (!table.Read(size - kFooterBytes, kFooterBytes, rocksdb::IOOptions(), &footer, buffer.data(), nullptr).ok() ||
      footer.size() != kFooterBytes || footer[kFooterVersionOffset] != 5) {
    return false;
  }
  std::string_view handles(footer.data() + 1, kFooterVersionOffset - 1);
  for (int i = 0; i < 4; ++i) {
    std::uint64_t number = 0;
    if (!ConsumeVarint(handles, number) || number > size) return true;
  }
  return false;
}

class CheckedFooters : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "daybook.CheckedFooters"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& file, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(file, options, result, debug);
    // Direct reads must be aligned. Only a scrub uses them, and it checks the footer above its own buffer.
    if (!status.ok() || !file.ends_with(".sst") || options.use_direct_reads) return status;
    std::uint64_t size = 0;
    if (!GetFileSize(file, rocksdb::IOOptions(), &size, debug).ok() || !FooterPointsOutside(**result, size))
      return status;
    result->reset();
    return rocksdb::IOStatus::Corruption(file, "its footer is not valid");
  }
};

}  // namespace

std::unique_ptr<rocksdb::Env> NewFooterCheckingEnv(const std::shared_ptr<rocksdb::FileSystem>& file_system) {
  return rocksdb::NewCompositeEnv(std::make_shared<CheckedFooters>(file_system));
}

}  // namespace daybook::store::internal
