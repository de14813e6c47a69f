#include "daybook/store/rocks/internal/log_rewrite.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/store/rocks/internal/tag_table.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/store/rocks/tests/traces.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::store {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kSecret = "Qx7vZk2WpL9e";
constexpr std::uint64_t kSecretAt = 5;

using LogText = std::map<std::uint64_t, std::string>;

LogText TextOf(EventStore& store) {
  LogText text;
  const std::unique_ptr<EventCursor> log = store.ReadAll(Position(1));
  absl::StatusOr<bool> more = false;
  while ((more = log->Next()).ok() && *more) {
    const EventView& event = log->event();
    text[event.position.value()] =
        absl::StrCat(std::string(event.stream), " ", event.revision.value(), " ", event.index, "/", event.count, " ",
                     std::string(event.envelope), " ", std::string(event.type), " ", std::string(event.data));
  }
  EXPECT_TRUE(more.ok()) << more.status();
  return text;
}

std::vector<std::string> FaultsOf(const std::string& path) {
  std::vector<std::string> faults;
  Verification verification;
  verification.on_fault = [&](const StoreFault& fault) { faults.push_back(fault.text); };
  VerifyEventStore(path, verification);
  return faults;
}

StreamId Person() { return StreamId("person", "1"); }
std::string SecretTag() { return absl::StrCat("name:", kSecret); }

// Stores the secret in an event, a tag and a snapshot, among the events of other streams.
absl::Status Fill(Rig& rig) {
  DAYBOOK_RETURN_IF_ERROR(rig.Open());
  DAYBOOK_RETURN_IF_ERROR(rig.Append(1, 2));
  Batch batch;
  batch.appends.push_back({Person(), ExpectedRevision::NoStream(), {{"t.Old", "e", kSecret, {SecretTag(), "kept"}}}});
  batch.snapshots.push_back({Person(), Revision(1), Position(kSecretAt), 1, kSecret});
  DAYBOOK_RETURN_IF_ERROR(rig.store().Append(batch).status());
  batch = {};
  batch.appends.push_back({Person(), ExpectedRevision::Any(), {{"t.Erased", "e", "", {"kept"}}}});
  DAYBOOK_RETURN_IF_ERROR(rig.store().Append(batch).status());
  return rig.Append(3, 4);
}

absl::Status Erase(EventStore& log, const std::stop_token& stop = {}) {
  const TagPositions tags = {{SecretTag(), Position(kSecretAt)}, {"kept", Position(kSecretAt)}};
  DAYBOOK_RETURN_IF_ERROR(internal::DeleteTags(log, tags));
  DAYBOOK_RETURN_IF_ERROR(internal::DeleteSnapshots(log, {{Person().text(), Revision(2)}}));
  DAYBOOK_RETURN_IF_ERROR(internal::ReplaceEvents(log, {{Position(kSecretAt), {"t.New", "rest"}}}, stop));
  return internal::Purge(log, stop);
}

void ExpectErased(Rig& rig, LogText expected) {
  expected[kSecretAt] = "person/1 1 0/1 e t.New rest";
  EXPECT_THAT(FilesWith(kSecret, rig.path()), IsEmpty());
  EXPECT_EQ(TextOf(rig.store()), expected);
  EXPECT_EQ(rig.store().FindTag(SecretTag()).value(), Position());
  EXPECT_EQ(rig.store().FindTag("kept").value(), Position(kSecretAt + 1));
  EXPECT_FALSE(rig.store().FindSnapshot(Person()).value().has_value());
  EXPECT_TRUE(rig.store().FindOutcome(IdOf(4), Timestamp()).value().has_value());
  EXPECT_EQ(CompareIndexWithLog(rig.store()), "");
}

void CheckErasure(Rig& rig) {
  const LogText before = TextOf(rig.store());
  ASSERT_THAT(FilesWith(kSecret, rig.path()), Not(IsEmpty()));
  ASSERT_EQ(Erase(rig.store()), absl::OkStatus());
  ExpectErased(rig, before);
  rig.CutPower(testing::Unsynced::kLost);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  ExpectErased(rig, before);
  rig.Close();
  EXPECT_THAT(FaultsOf(rig.path()), IsEmpty());
}

TEST(LogRewriteTest, NoFileKeepsDataThatWasOnlyInTheWriteAheadLog) {
  for (const Durability durability : {Durability::kSynced, Durability::kUnsynced}) {
    Rig rig({}, durability);
    ASSERT_EQ(Fill(rig), absl::OkStatus());
    CheckErasure(rig);
  }
}

TEST(LogRewriteTest, NoFileKeepsDataThatWasInTables) {
  Rig rig;
  ASSERT_EQ(Fill(rig), absl::OkStatus());
  ASSERT_EQ(rig.store().CompactAll(), absl::OkStatus());
  CheckErasure(rig);
}

TEST(LogRewriteTest, GoesRedIfTheManifestIsKept) {
  const testing::SeededBug bug("purge_keeps_manifest");
  Rig rig;
  ASSERT_EQ(Fill(rig), absl::OkStatus());
  ASSERT_EQ(Erase(rig.store()), absl::OkStatus());
  EXPECT_THAT(FilesWith(kSecret, rig.path()), ElementsAre(HasSubstr("MANIFEST")));
}

TEST(LogRewriteTest, AQueuedSnapshotFromBeforeTheErasureIsDropped) {
  Rig rig;
  ASSERT_EQ(Fill(rig), absl::OkStatus());
  ASSERT_EQ(Erase(rig.store()), absl::OkStatus());
  ASSERT_EQ(rig.store().WriteSnapshots({{Person(), Revision(1), Position(kSecretAt), 1, kSecret}}), absl::OkStatus());
  EXPECT_FALSE(rig.store().FindSnapshot(Person()).value().has_value());
  ASSERT_EQ(rig.store().WriteSnapshots({{Person(), Revision(2), Position(kSecretAt + 1), 1, ""}}), absl::OkStatus());
  EXPECT_TRUE(rig.store().FindSnapshot(Person()).value().has_value());
}

TEST(LogRewriteTest, APurgeDoesNotSucceedWhileAReaderKeepsAnOldFile) {
  Rig rig;
  ASSERT_EQ(Fill(rig), absl::OkStatus());
  ASSERT_EQ(rig.store().CompactAll(), absl::OkStatus());
  std::unique_ptr<EventCursor> reader = rig.store().ReadAll(Position(1));
  ASSERT_TRUE(reader->Next().value());
  const absl::Status blocked = Erase(rig.store());
  EXPECT_TRUE(absl::IsUnavailable(blocked)) << blocked;
  EXPECT_THAT(FilesWith(kSecret, rig.path()), Not(IsEmpty()));
  reader.reset();
  EXPECT_EQ(Erase(rig.store()), absl::OkStatus());
  EXPECT_THAT(FilesWith(kSecret, rig.path()), IsEmpty());
}

TEST(LogRewriteTest, NotesAreDurableAndReadInOrder) {
  Rig rig({}, Durability::kUnsynced);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  ASSERT_EQ(internal::WriteNotes(rig.store(), {{"a/2", "two"}, {"a/1", "one"}, {"a/3", "three"}, {"b", "other"}}),
            absl::OkStatus());
  ASSERT_EQ(internal::WriteNotes(rig.store(), {{"a/2", std::nullopt}}), absl::OkStatus());
  rig.CutPower(testing::Unsynced::kLost);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  std::vector<std::string> notes;
  const auto collect = [&](std::string_view note) { return !notes.emplace_back(note).empty(); };
  ASSERT_EQ(internal::ReadNotes(rig.store(), "a/", collect), absl::OkStatus());
  EXPECT_THAT(notes, ElementsAre("one", "three"));
  rig.Close();
  EXPECT_THAT(FaultsOf(rig.path()), IsEmpty());
}

TEST(LogRewriteTest, APurgeRemovesDeletedKeysAndOverwrittenRows) {
  for (const Durability durability : {Durability::kSynced, Durability::kReplayable}) {
    const testing::TemporaryDirectory directory;
    std::unique_ptr<KeyValue> rows = OpenRocksKeyValue({.path = directory.path()}).value();
    const TableId table = rows->OpenTable("by_name").value();
    WriteBatch batch;
    batch.Put(table, kSecret, "first key");
    batch.Put(table, "row", kSecret);
    ASSERT_EQ(rows->Write(batch, durability), absl::OkStatus());
    ASSERT_EQ(internal::Purge(*rows, {}), absl::OkStatus());
    ASSERT_THAT(FilesWith(kSecret, directory.path()), Not(IsEmpty()));
    batch.Clear();
    batch.Delete(table, kSecret);
    batch.Put(table, "row", "masked");
    ASSERT_EQ(rows->Write(batch, durability), absl::OkStatus());
    ASSERT_EQ(internal::Purge(*rows, {}), absl::OkStatus());
    EXPECT_THAT(FilesWith(kSecret, directory.path()), IsEmpty());
    for (const auto& file : std::filesystem::directory_iterator(directory.path())) {
      const bool is_manifest = file.path().filename().string().starts_with("MANIFEST-");
      EXPECT_TRUE(!is_manifest || file.file_size() < 100'000) << file.path();
    }
    rows.reset();
    rows = OpenRocksKeyValue({.path = directory.path()}).value();
    EXPECT_EQ(rows->Get(rows->OpenTable("by_name").value(), "row").value(), "masked");
  }
}

TEST(LogRewriteTest, ALogOfTheFirstReleaseIsRewritten) {
  const testing::TemporaryDirectory directory;
  const std::string unpack =
      absl::StrCat("tar -xzf " DAYBOOK_KEPT_DIR "/one-process/data.tar.gz -C '", directory.path(), "'");
  ASSERT_EQ(std::system(unpack.c_str()), 0) << unpack;  // NOLINT(concurrency-mt-unsafe)
  const std::string path = directory.path() + "/events/0";
  auto store = internal::RocksEventStore::Open({.path = path}, rocksdb::FileSystem::Default()).value();
  LogText expected = TextOf(*store);
  std::string data;
  std::string type;
  {
    const std::unique_ptr<EventCursor> log = store->ReadAll(Position(50));
    ASSERT_TRUE(log->Next().value());
    data = log->event().data;
    type = log->event().type;
  }
  ASSERT_THAT(FilesWith(data, path), Not(IsEmpty()));
  ASSERT_EQ(internal::ReplaceEvents(*store, {{Position(50), {type, ""}}}, {}), absl::OkStatus());
  ASSERT_EQ(internal::Purge(*store, {}), absl::OkStatus());
  expected[50].resize(expected[50].size() - data.size());
  EXPECT_EQ(TextOf(*store), expected);
  EXPECT_THAT(FilesWith(data, path), IsEmpty());
  store.reset();
  EXPECT_THAT(FaultsOf(path), IsEmpty());
}

TEST(LogRewriteTest, TagsAreListedFromMemoryAndInPagesFromTheTable) {
  Rig rig;
  ASSERT_EQ(Fill(rig), absl::OkStatus());
  const TagPositions::value_type first = {"kept", Position(kSecretAt + 1)};
  const TagPositions::value_type second = {SecretTag(), Position(kSecretAt)};
  EXPECT_THAT(internal::ReadRecentTags(rig.store()), ElementsAre(first, second));
  ASSERT_EQ(rig.store().IngestAll(), absl::OkStatus());
  EXPECT_THAT(internal::ReadStoredTags(rig.store(), "", 1).value(), ElementsAre(first));
  EXPECT_THAT(internal::ReadStoredTags(rig.store(), "kept", 2).value(), ElementsAre(second));
}

TEST(LogRewriteCrashTest, TagsAreReplacedAtomically) {
  CrashEverywhere([](const Crash& crash) {
    Rig rig;
    EXPECT_EQ(Fill(rig), absl::OkStatus());
    rig.faults().PowerOffAfter(crash.steps);
    const TagPositions tags = {{SecretTag(), Position()}, {"kept", Position(kSecretAt)}};
    const bool is_done = internal::ReplaceTags(rig.store(), tags, rig.store().DurableWatermark()).ok();
    rig.CutPower(crash.left, crash.seed);
    const absl::Status opened = rig.Open();
    EXPECT_EQ(opened, absl::OkStatus());
    if (!opened.ok()) return true;
    const bool is_replaced = is_done || rig.store().FindTag(SecretTag()).value() == Position();
    EXPECT_EQ(rig.store().FindTag(SecretTag()).value(), Position(is_replaced ? 0 : kSecretAt));
    EXPECT_EQ(rig.store().FindTag("kept").value(), Position(is_replaced ? kSecretAt : kSecretAt + 1));
    return is_done;
  });
}

// Returns whether the erasure ended before the crash.
bool CheckErasureAfter(const Crash& crash) {
  Rig rig;
  EXPECT_EQ(Fill(rig), absl::OkStatus());
  const LogText before = TextOf(rig.store());
  rig.faults().PowerOffAfter(crash.steps);
  Erase(rig.store()).IgnoreError();
  const bool has_ended = !rig.faults().is_off();
  rig.CutPower(crash.left, crash.seed);
  const absl::Status opened = rig.Open();
  EXPECT_EQ(opened, absl::OkStatus());
  if (!opened.ok()) return true;
  EXPECT_FALSE(rig.store().index_was_damaged());
  EXPECT_EQ(Erase(rig.store()), absl::OkStatus());
  ExpectErased(rig, before);
  return has_ended;
}

#ifdef DAYBOOK_EVERY_CRASH  // takes minutes: ./dev test --long store
TEST(LogRewriteCrashTest, AnErasureIsCompletedAfterACrashAtEveryWrite) { CrashEverywhere(CheckErasureAfter); }
#else
TEST(LogRewriteCrashTest, AnErasureIsCompletedAfterACrash) {
  Rig whole;
  ASSERT_EQ(Fill(whole), absl::OkStatus());
  const std::uint64_t filled = whole.faults().operations();
  ASSERT_EQ(Erase(whole.store()), absl::OkStatus());
  CrashHereAndThere(10, whole.faults().operations() - filled, CheckErasureAfter);
}
#endif

}  // namespace
}  // namespace daybook::store
