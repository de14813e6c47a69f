#include "daybook/store/rocks/internal/scrub.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/store/rocks/internal/log_rewrite.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/store/rocks/tests/fault_rig.h"

namespace daybook::store {
namespace {

namespace fs = std::filesystem;
using internal::KnownDamage;
using internal::ScrubLog;
using ::testing::HasSubstr;

// Fails to open tables, in the words of RocksDB's own file system.
class UnreadableDisk : public rocksdb::FileSystemWrapper {
 public:
  UnreadableDisk() : FileSystemWrapper(Default()) {}
  const char* Name() const override { return "UnreadableDisk"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& file, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override {
    if (error == 0 || !file.ends_with(".sst") || (error == EINVAL && !options.use_direct_reads))
      return target()->NewRandomAccessFile(file, options, result, debug);
    const char* const call = error == EIO ? "While pread offset 0 len 1: " : "While open a file for random read: ";
    return rocksdb::IOStatus::IOError(call + file, std::generic_category().message(error));
  }

  std::atomic<int> error = 0;
};

class ScrubTest : public ::testing::Test {
 protected:
  // Every family that is in use has a table, and the last batches are only in the write-ahead log.
  void SetUp() override {
    ASSERT_EQ(Open(), absl::OkStatus());
    Append(20, 100);
    ASSERT_TRUE(store_->CompactAll().ok());
    Append(3, 20'000);
  }
  absl::Status Open(Durability durability = Durability::kUnsynced) {
    store_.reset();
    auto store =
        internal::RocksEventStore::Open({.path = path_, .block_cache_bytes = 0, .durability = durability}, disk_);
    if (!store.ok()) return store.status();
    store_ = *std::move(store);
    return absl::OkStatus();
  }
  void Append(int batches, std::size_t bytes) {
    std::string data(bytes, ' ');
    for (char& byte : data) byte = static_cast<char>(random_());
    for (int i = 0; i < batches; ++i) {
      Batch batch = BatchOf(++batches_);
      batch.appends[0].events[0] = {"t.T", "", data, {absl::StrCat("tag:", batches_)}};
      batch.inputs[0].source = absl::StrCat("topic/", batches_);
      ASSERT_EQ(store_->Append(batch).status(), absl::OkStatus());
    }
  }
  absl::Status Scrub() {
    return ScrubLog(*store_, [](std::uint64_t /*bytes*/) { return true; });
  }

  std::vector<fs::path> FilesNamed(const std::string& part) const {
    std::vector<fs::path> files;
    for (const auto& entry : fs::directory_iterator(path_)) {
      if (entry.path().filename().string().find(part) != std::string::npos) files.push_back(entry.path());
    }
    EXPECT_FALSE(files.empty()) << part;
    return files;
  }
  fs::path TableOf(internal::Family family) {
    std::vector<rocksdb::LiveFileMetaData> tables;
    store_->database().GetLiveFilesMetaData(&tables);
    std::erase_if(tables, [&](const auto& one) { return one.column_family_name != store_->family(family)->GetName(); });
    return path_ / tables.at(0).relative_filename;
  }
  // Inverts 16 bytes, so a second call repairs them.
  static void Flip(const fs::path& path, std::uintmax_t offset) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    std::string bytes(16, ' ');
    file.seekg(static_cast<std::streamoff>(offset)).read(bytes.data(), 16);
    for (char& byte : bytes) byte = static_cast<char>(~byte);
    ASSERT_TRUE(file.seekp(static_cast<std::streamoff>(offset)).write(bytes.data(), 16)) << path;
  }
  void ExpectFound(const fs::path& file) {
    const absl::Status status = Scrub();
    EXPECT_TRUE(absl::IsDataLoss(status)) << file << status;
    EXPECT_THAT(status.ToString(), HasSubstr(file.string()));
    EXPECT_TRUE(absl::IsDataLoss(KnownDamage(*store_)));
  }
  void ExpectRetryable(const absl::Status& status) {
    EXPECT_TRUE(absl::IsUnavailable(status) && RetryAfterOf(status)) << status;
    EXPECT_EQ(ReasonOf(status), "REPLICA_DAMAGED") << status;
    EXPECT_THAT(std::string(status.message()), ::testing::Not(HasSubstr("/")));
  }
  std::vector<absl::Status> ReadEverything() {
    return {store_->ReadAll(Position(1))->Next().status(),
            store_->ReadStream(StreamOf(1), Revision(), Direction::kForwards)->Next().status(),
            store_->Subscribe(Position(1))->NextBatch({}, absl::ZeroDuration()).status(),
            store_->FindOutcome(IdOf(1), Timestamp()).status(),
            store_->FindOutcomes({IdOf(1)}, Timestamp()).status(),
            store_->FindTag("tag:1").status(),
            store_->FindInputPosition("topic/1").status(),
            store_->DueDeadlines(kNeverExpires, 1).status()};
  }

  const testing::TemporaryDirectory directory_;
  const fs::path path_ = directory_.path() + "/0";
  const std::shared_ptr<UnreadableDisk> disk_ = std::make_shared<UnreadableDisk>();
  std::unique_ptr<internal::RocksEventStore> store_;
  std::uint64_t batches_ = 0;
  std::mt19937 random_{1};
};

TEST_F(ScrubTest, FindsWrongBytesInEveryKindOfFile) {
  for (const char* kind : {".sst", ".log", "MANIFEST-", "CURRENT"}) {
    for (const fs::path& file : FilesNamed(kind)) {
      for (unsigned quarter = 0; quarter <= 4; ++quarter) {
        const std::uintmax_t offset = (fs::file_size(file) - 16) * quarter / 4;
        Flip(file, offset);
        ExpectFound(file);
        Flip(file, offset);
      }
    }
  }
  ASSERT_EQ(Scrub(), absl::OkStatus());
  std::ofstream(path_ / "ACKNOWLEDGED") << std::string(64, 'x');
  ExpectFound(path_ / "ACKNOWLEDGED");
}

TEST_F(ScrubTest, FindsAFooterThatNamesAHugeBlock) {
  const fs::path table = TableOf(internal::Family::kEvents);
  std::fstream(table).seekp(-52, std::ios::end) << "\x01\xff\xff\xff\xff\xff\xff\xff\x01";
  ExpectFound(table);
  EXPECT_PRED1(absl::IsDataLoss, Open());
  EXPECT_PRED1(absl::IsDataLoss, CheckTableFile(table));
}

TEST_F(ScrubTest, FindsMissingAndTruncatedFiles) {
  for (const char* kind : {".sst", ".log", "MANIFEST-", "CURRENT"}) {
    const fs::path file = FilesNamed(kind).at(0);
    fs::rename(file, path_ / "aside");
    ExpectFound(file);
    fs::copy(path_ / "aside", file);
    for (const std::uintmax_t size : {fs::file_size(file) - 1, std::uintmax_t{0}}) {
      fs::resize_file(file, size);
      ExpectFound(file);
    }
    fs::rename(path_ / "aside", file);
  }
}

TEST_F(ScrubTest, ABadSectorIsDamageButOtherErrorsAreNot) {
  disk_->error = EINVAL;  // no direct I/O
  EXPECT_EQ(Scrub(), absl::OkStatus());
  disk_->error = EMFILE;
  EXPECT_TRUE(absl::IsUnavailable(Scrub()));
  EXPECT_EQ(KnownDamage(*store_), absl::OkStatus());
  disk_->error = EIO;
  ExpectFound(".sst");
  EXPECT_PRED1(absl::IsDataLoss, Open());
  disk_->error = EMFILE;
  EXPECT_PRED1(absl::IsUnavailable, Open());
}

TEST_F(ScrubTest, IsPacedAndBlocksNothingWhileItPauses) {
  ASSERT_EQ(Open(Durability::kSynced), absl::OkStatus());  // recycles its logs
  Append(30, 100'000);
  for (const char* pauses_in : {"a log", "a table"}) {
    SCOPED_TRACE(pauses_in);
    std::vector<std::uint64_t> steps;
    EXPECT_TRUE(ScrubLog(*store_, [&](std::uint64_t bytes) { return steps.push_back(bytes), true; }).ok());
    EXPECT_THAT(steps, ::testing::Each(::testing::Lt(1'400'000U)));
    EXPECT_THAT(steps, ::testing::SizeIs(::testing::Ge(3U)));
    EXPECT_TRUE(absl::IsCancelled(ScrubLog(*store_, [](std::uint64_t /*bytes*/) { return false; })));
    bool is_purged = false;
    const auto purge = [&](std::uint64_t /*bytes*/) {
      return std::exchange(is_purged, true) || (store_->CompactAll().ok() && internal::Purge(*store_, {}).ok());
    };
    EXPECT_EQ(ScrubLog(*store_, purge), absl::OkStatus());
  }
  EXPECT_EQ(KnownDamage(*store_), absl::OkStatus());
}

TEST_F(ScrubTest, ConcurrentWorkRaisesNoAlarm) {
  for (const Durability durability : {Durability::kSynced, Durability::kUnsynced}) {
    ASSERT_EQ(Open(durability), absl::OkStatus());
    const std::jthread scrubber([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) ASSERT_EQ(Scrub(), absl::OkStatus());
    });
    for (int round = 0; round < 6; ++round) {
      Append(20, random_() % 5'000);
      ASSERT_EQ(round % 3 == 2 ? internal::Purge(*store_, {}) : store_->CompactAll(), absl::OkStatus());
      EXPECT_THAT(ReadEverything(), ::testing::Each(absl::OkStatus()));
    }
    EXPECT_EQ(KnownDamage(*store_), absl::OkStatus());
  }
}

TEST_F(ScrubTest, OnlyAReplicaTellsItsReadersToRetry) {
  for (const fs::path& table : FilesNamed(".sst")) Flip(table, 0);
  for (const absl::Status& status : ReadEverything()) EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  const absl::Status first = KnownDamage(*store_);
  EXPECT_EQ(first, ReadEverything().front());
  internal::TreatAsReplica(*store_);
  for (const absl::Status& status : ReadEverything()) ExpectRetryable(status);
  EXPECT_EQ(KnownDamage(*store_), first);
}

TEST_F(ScrubTest, HeadsAndAppendsMeetADamagedIndex) {
  Batch batch;
  for (int i = 0; i < 900; ++i) {
    batch.appends.push_back({StreamId("many", absl::StrCat(i)), ExpectedRevision::Any(), {{"t.T", "", ""}}});
  }
  ASSERT_TRUE(store_->Append(batch).ok());
  ASSERT_TRUE(store_->CompactAll().ok());
  const fs::path index = TableOf(internal::Family::kIndex);
  Flip(index, fs::file_size(index) / 2);
  ASSERT_EQ(Open(), absl::OkStatus());
  store_->AwaitDirectory();
  EXPECT_PRED1(absl::IsDataLoss, KnownDamage(*store_));
  internal::TreatAsReplica(*store_);
  absl::Status heads;
  for (const StreamAppend& append : batch.appends) heads.Update(store_->Head(append.stream).status());
  ExpectRetryable(heads);
  ExpectRetryable(store_->Append(batch).status());
  ASSERT_EQ(Open(), absl::OkStatus());
  EXPECT_EQ(Scrub(), absl::OkStatus());
  EXPECT_EQ(KnownDamage(*store_), absl::OkStatus());
}

TEST_F(ScrubTest, DamageThatACompactionMeetsIsKnown) {
  internal::TreatAsReplica(*store_);
  Flip(TableOf(internal::Family::kDeadlines), 0);
  EXPECT_FALSE(store_->CompactAll().ok());
  EXPECT_TRUE(absl::IsDataLoss(KnownDamage(*store_)));
  ExpectRetryable(store_->Append(BatchOf(99)).status());
  EXPECT_TRUE(absl::IsDataLoss(Scrub()));
}

TEST_F(ScrubTest, AnOpenReportsEveryDamagedFileAsDataLoss) {
  const fs::path table = TableOf(internal::Family::kEvents);
  const fs::path sound = directory_.path() + "/sound";
  store_.reset();
  fs::copy(path_, sound);
  for (const fs::path& file : {table, FilesNamed(".log").at(0), FilesNamed("MANIFEST-").at(0), path_ / "CURRENT"}) {
    for (const std::string_view fault : {"start", "middle", "half", "empty", "missing"}) {
      if (fault == "start") Flip(file, 0);
      if (fault == "middle") Flip(file, (fs::file_size(file) - 16) / 2);
      if (fault == "half") fs::resize_file(file, fs::file_size(file) / 2);
      if (fault == "empty") fs::resize_file(file, 0);
      if (fault == "missing") fs::remove(file);
      const absl::Status status = Open();
      EXPECT_TRUE(absl::IsDataLoss(status)) << file << " " << fault << ": " << status;
      store_.reset();
      fs::remove_all(path_);
      fs::copy(sound, path_);
    }
  }
}

}  // namespace
}  // namespace daybook::store
