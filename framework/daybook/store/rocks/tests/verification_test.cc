#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"
#include "daybook/base/tests/files.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/manifest_journal.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/store/rocks/tests/fault_rig.h"

namespace daybook::store {
namespace {

namespace fs = std::filesystem;
using internal::Family;
using internal::RocksEventStore;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Part = StoreFault::Part;

constexpr std::uint64_t kBatches = 500;

class VerificationTest : public ::testing::Test {
 protected:
  // A store whose events are in files, but for the last ones.
  void SetUp() override {
    Open();
    for (std::uint64_t n = 1; n <= kBatches; ++n) ASSERT_TRUE(store_->Append(BatchOf(n)).ok());
    ASSERT_TRUE(store_->CompactAll().ok());
    ASSERT_TRUE(store_->Append(BatchOf(kBatches + 1)).ok());
  }
  void Open() {
    auto store = RocksEventStore::Open({.path = path_}, rocksdb::FileSystem::Default());
    ASSERT_TRUE(store.ok()) << store.status();
    store_ = *std::move(store);
  }
  void Put(Family family, const std::string& key, const std::string& value) {
    ASSERT_TRUE(store_->database().Put(rocksdb::WriteOptions(), store_->family(family), key, value).ok());
  }
  void Delete(Family family, const std::string& key) {
    ASSERT_TRUE(store_->database().Delete(rocksdb::WriteOptions(), store_->family(family), key).ok());
  }

  std::vector<std::string> Verify() {
    store_.reset();
    std::vector<std::string> faults;
    parts_.clear();
    read_ = Verification();
    read_.on_fault = [&](const StoreFault& fault) {
      faults.push_back(fault.text);
      parts_.push_back(fault.part);
    };
    VerifyEventStore(path_, read_);
    return faults;
  }

  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/0";
  std::unique_ptr<RocksEventStore> store_;
  Verification read_;
  std::vector<Part> parts_;
};

TEST_F(VerificationTest, ASoundStoreIsReadWhole) {
  EXPECT_THAT(Verify(), IsEmpty());
  EXPECT_EQ(read_.events, 2 * (kBatches + 1));
  EXPECT_EQ(read_.streams, 3u);
  EXPECT_GE(read_.rows, kBatches);
  Open();
  EXPECT_TRUE(store_->Append(BatchOf(kBatches + 2)).ok()) << "nothing has changed";
}

TEST_F(VerificationTest, EachFaultIsNamedAndWhatFollowsIsReadToo) {
  std::string key;
  internal::SetIndexKey(StreamOf(2).text(), Revision(7), key);
  std::string position;
  internal::SetPositionBytes(Position(1), position);
  Put(Family::kIndex, key, position);
  Delete(Family::kEvents, internal::PositionKey(Position(100)));
  Put(Family::kEvents, internal::PositionKey(Position(200)), "\x02no page");
  Put(Family::kSnapshots, "payee/0", "no seal");
  Put(Family::kDeadlines, "12345678x", "no seal");
  const std::vector<std::string> faults = Verify();
  EXPECT_THAT(faults, Contains(AllOf(HasSubstr("position 99 should follow"), HasSubstr("begins with 101"))));
  EXPECT_THAT(faults, Contains(HasSubstr("position 199 of the log")));
  EXPECT_THAT(faults, Contains(HasSubstr(absl::StrCat("the index of the stream ", StreamOf(2).text()))));
  EXPECT_THAT(faults, Contains(HasSubstr("the row \"payee/0\" of the table snapshots is damaged")));
  EXPECT_THAT(faults, Contains(HasSubstr("of the table deadlines is damaged")));
  EXPECT_EQ(std::count(parts_.begin(), parts_.end(), Part::kIndex), 1) << ::testing::PrintToString(faults);
  EXPECT_EQ(std::count(parts_.begin(), parts_.end(), Part::kSnapshots), 1);
  EXPECT_EQ(read_.events, 2 * (kBatches + 1)) << "it has come to the end";
}

TEST_F(VerificationTest, ADamagedFileIsNamedWhereverTheDamageIs) {
  store_.reset();
  std::vector<fs::path> tables;
  for (const auto& entry : fs::directory_iterator(path_)) {
    if (entry.path().extension() == ".sst") tables.push_back(entry.path());
  }
  ASSERT_FALSE(tables.empty());
  const auto flip = [](const fs::path& file, std::uint64_t at) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekg(static_cast<std::streamoff>(at));
    const int old = bytes.get();
    bytes.seekp(static_cast<std::streamoff>(at));
    bytes.put(static_cast<char>(old ^ 1));
  };
  for (const fs::path& table : tables) {
    const std::uint64_t at = fs::file_size(table) / 3;
    flip(table, at);
    EXPECT_THAT(Verify(), Contains(HasSubstr(table.filename().string())));
    EXPECT_EQ(read_.events, 2 * (kBatches + 1)) << "the end of the log is read, too";
    flip(table, at);
  }
  fs::rename(tables[0], tables[0].string() + ".gone");
  EXPECT_THAT(Verify(), Contains(HasSubstr(tables[0].filename().string())));
  fs::rename(tables[0].string() + ".gone", tables[0]);
  EXPECT_THAT(Verify(), IsEmpty());
}

TEST_F(VerificationTest, ALogThatWasCutShortIsNoticedAndWhatIsLeftCanBeRead) {
  store_.reset();
  for (const auto& entry : fs::directory_iterator(path_)) {
    if (entry.path().extension() == ".log") fs::resize_file(entry.path(), 0);
  }
  EXPECT_THAT(Verify(), Contains(HasSubstr("was acknowledged")));
  EXPECT_TRUE(absl::IsDataLoss(RocksEventReader::Open(path_).status()));
  std::vector<absl::Status> faults;
  const auto reader = RocksEventReader::Open(path_, &faults);
  ASSERT_TRUE(reader.ok()) << reader.status();
  ASSERT_EQ(faults.size(), 1u);
  EXPECT_THAT(std::string(faults[0].message()), AllOf(HasSubstr(path_), HasSubstr("was acknowledged")));
  EXPECT_EQ((*reader)->end(), Position(2 * kBatches));
  EXPECT_TRUE((*reader)->ReadAll(Position(1))->Next().value());
}

// A store repairs that when it opens (manifest_journal.h), so nothing is damaged.
TEST_F(VerificationTest, AManifestThatAPowerCutHasTornIsReadAsAStartWouldRepairIt) {
  store_.reset();
  const auto bytes_of = [&](const std::string& name) { return testing::BytesOfFile(path_ + "/" + name); };
  std::string current = bytes_of("CURRENT");
  current.pop_back();
  const std::string last_write = bytes_of(internal::ManifestJournal::kFileName);
  const std::size_t name = last_write.find(current);
  ASSERT_NE(name, std::string::npos);
  const std::uint64_t offset = ReadBigEndian64(last_write.data() + name + current.size());
  std::string torn = bytes_of(current);
  ASSERT_LT(offset + 10, torn.size());
  torn.replace(offset + 10, std::string::npos, torn.size() - offset - 10, '\0');
  std::ofstream(path_ + "/" + current, std::ios::binary) << torn;
  EXPECT_THAT(Verify(), IsEmpty());
  EXPECT_EQ(read_.events, 2 * (kBatches + 1));
  EXPECT_EQ(bytes_of(current), torn) << "it changes nothing";
  Open();
}

TEST_F(VerificationTest, TablesOfRowsAreCheckedByTheirFiles) {
  const std::string path = directory_.path() + "/rows";
  {
    const auto rows = OpenRocksKeyValue({.path = path});
    WriteBatch batch;
    batch.Put(*(*rows)->OpenTable("t"), "key", "value");
    ASSERT_TRUE((*rows)->Write(batch, Durability::kSynced).ok());
  }
  {
    ASSERT_TRUE(OpenRocksKeyValue({.path = path}).ok());
  }  // writes it to a file
  std::vector<std::string> faults;
  Verification read;
  read.on_fault = [&](const StoreFault& fault) { faults.push_back(fault.text); };
  VerifyKeyValue(path, read);
  EXPECT_THAT(faults, IsEmpty());
  for (const auto& entry : fs::directory_iterator(path)) {
    if (entry.path().extension() == ".sst") fs::resize_file(entry.path(), 10);
  }
  VerifyKeyValue(path, read);
  EXPECT_THAT(faults, Contains(HasSubstr(".sst")));
}

}  // namespace
}  // namespace daybook::store
