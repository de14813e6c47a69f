// Restores from a repository with gaps, damage and interrupted operations. tests/system/backups has the follower.
#include "daybook/tool/repository/repository.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/store/rocks/internal/commit_tap.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/check.h"
#include "daybook/tool/repository/prune.h"
#include "daybook/tool/repository/restore.h"
#include "daybook/tool/repository/upload.h"
#include "daybook/tool/tests/stored_service.h"

namespace daybook::tool::repository_test {
namespace {

namespace fs = std::filesystem;
using store::internal::CommitBuffer;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Stores or removes so many objects, and then changes nothing more, like a process that was killed.
class InterruptedObjects final : public ObjectStore {
 public:
  InterruptedObjects(const fs::path& folder, int changes) : objects_(NewFolderObjects(folder)), changes_(changes) {}

  absl::StatusOr<Listing> List() override { return objects_->List(); }
  absl::StatusOr<Listing> Find(const std::vector<std::string>& names) override { return objects_->Find(names); }
  absl::Status Download(const std::vector<std::string>& names, const fs::path& into) override {
    return objects_->Download(names, into);
  }
  // Like rclone, these report success even if they did nothing.
  absl::Status Put(const std::string& name, std::string_view bytes) override {
    return changes_-- > 0 ? objects_->Put(name, bytes) : absl::OkStatus();
  }
  absl::Status Upload(const std::map<std::string, fs::path>& files) override {
    for (const auto& file : files) {
      if (changes_-- > 0) DAYBOOK_RETURN_IF_ERROR(objects_->Upload({file}));
    }
    return absl::OkStatus();
  }
  absl::Status Remove(const std::vector<std::string>& names) override {
    for (const std::string& name : names) {
      if (changes_-- > 0) DAYBOOK_RETURN_IF_ERROR(objects_->Remove({name}));
    }
    return absl::OkStatus();
  }

 private:
  const std::unique_ptr<ObjectStore> objects_;
  int changes_;
};

class RepositoryTest : public ::testing::Test {
 protected:
  RepositoryTest() {
    service_.Run(1);
    StartChain();
  }

  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  void StartChain() { buffer_ = std::make_shared<CommitBuffer>(Clock::System()); }

  absl::StatusOr<Backup> BackUp(const Repository& into, UploadOptions options = {}) const {
    options.service = service_.data;
    DAYBOOK_ASSIGN_OR_RETURN(const auto upload, Upload::Prepare(into, options));
    return upload->Finish();
  }
  // Returns the time of the base.
  Timestamp AddBase() {
    const store::internal::ChainPlace place = buffer_->End();
    std::ofstream(fs::path(service_.data) / store::internal::kChainPlaceFile) << place.ToString();
    EXPECT_EQ(BackUp(repository_, {.starts_chain = true}).status(), absl::OkStatus());
    return place.time;
  }
  // Appends events, and stores them as one segment. `times_` gets a time after each.
  Segment AddSegment(int events) {
    const auto log = store::OpenRocksEventStore({.path = service_.LogFolder(0)}).value();
    const store::internal::ClaimedLog claimed = {log.get(), log->ClaimEpoch().value()};
    EXPECT_EQ(store::internal::BufferCommits(*log, buffer_), absl::OkStatus());
    for (int i = 0; i < events; ++i) {
      service_.Append(claimed);
      times_[log->DurableWatermark().value()] = buffer_->End().time;
    }
    const auto [begin, end, age] = buffer_->backlog();
    const Segment segment = {end.chain, begin, end.offset, end.time, 0, true};
    EXPECT_EQ(segment.Put(repository_, buffer_->Read(end.chain, begin, end.offset).value_or("")), absl::OkStatus());
    buffer_->Release(end.chain, end.offset, CommitBuffer::Base::kStored);
    return segment;
  }

  // Returns the number of restored events, or the error.
  std::string Restore(const RestoreOptions& options = {}) const {
    fs::remove_all(Path("restored"));
    const absl::StatusOr<Restored> restored = RestoreFromRepository(repository_, options, Path("restored"));
    return restored.ok() ? absl::StrCat(restored->backup.list.events()) : std::string(restored.status().message());
  }
  std::vector<std::string> Faults() const {
    return CheckObjects(repository_, Catalog::Read(repository_).value()).value();
  }
  std::vector<std::string> ObjectsIn(const std::string& folder) const {
    const Listing listing = repository_.List().value();
    std::vector<std::string> objects;
    for (const auto& [object, bytes] : listing) {
      if (object.starts_with(folder)) objects.push_back(object);
    }
    return objects;
  }
  void Damage(const std::string& object) const {
    std::string bytes = ReadFile(repository_.PathOf(object)).value();
    ++bytes.at(bytes.size() / 2);
    fs::remove(repository_.PathOf(object));
    std::ofstream(repository_.PathOf(object)) << bytes;
  }
  Repository InterruptedAfter(int changes) const {
    return {repository_.name(), std::make_shared<InterruptedObjects>(repository_.name(), changes)};
  }

  const testing::TemporaryDirectory directory_;
  const StoredService service_ = {Path("data")};
  const Repository repository_ = Repository::Open(Path("repository"), Repository::IfEmpty::kCreate).value();
  std::shared_ptr<CommitBuffer> buffer_;
  std::map<std::uint64_t, Timestamp> times_;  // by the number of events
};

TEST_F(RepositoryTest, RestoresEachMomentAndRefusesAGapWithTheNearestTimes) {
  AddBase();
  AddSegment(2);
  AddBase();
  const Timestamp end = AddSegment(2).until;
  service_.Run(1);
  const Timestamp gap = Clock::System().Now();
  StartChain();
  const Timestamp next = AddBase();
  AddSegment(1);
  for (const auto& [events, time] : times_) EXPECT_EQ(Restore({.before = time}), absl::StrCat(events));
  EXPECT_EQ(Restore(), "7");
  EXPECT_THAT(Restore({.before = gap}), AllOf(HasSubstr("earlier time is " + FormatTimestamp(end)),
                                              HasSubstr("later time is " + FormatTimestamp(next))));
  EXPECT_EQ(Restore({.before = end}), "5");
  EXPECT_EQ(Restore({.before = next}), "6");
  EXPECT_THAT(Faults(), IsEmpty());
}

TEST_F(RepositoryTest, TheTimeAfterASingleBackupIsAGapOnceTheBackupIsContinuous) {
  const std::string taken_at = BackUp(repository_).value().backup.list.taken_at;
  service_.Run(1);
  const Timestamp later = Clock::System().Now();
  EXPECT_EQ(Restore({.before = later}), "1");
  AddBase();
  EXPECT_THAT(Restore({.before = later}), HasSubstr("nearest earlier time is " + taken_at));
  EXPECT_EQ(Restore({.before = ParseTimestamp(taken_at).value()}), "1");
}

TEST_F(RepositoryTest, ADamagedOrMissingSegmentIsNamedWithTheLastReachableTime) {
  AddBase();
  const Timestamp reachable = AddSegment(1).until;
  const Segment middle = AddSegment(1);
  AddSegment(1);
  const auto names_time = HasSubstr("last reachable time is " + FormatTimestamp(reachable));
  Damage(middle.object());
  EXPECT_THAT(Restore(), AllOf(HasSubstr(middle.object() + " is damaged"), names_time));
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr(middle.object())));
  fs::remove(repository_.PathOf(middle.object()));
  EXPECT_THAT(Restore(), AllOf(HasSubstr("a segment is missing"), names_time));
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr("a segment is missing")));
  EXPECT_EQ(Restore({.before = reachable}), "2");
}

TEST_F(RepositoryTest, ADamagedOrMissingPartOfABaseIsNamedAndCanBeSkipped) {
  AddBase();
  AddSegment(2);
  AddBase();
  const std::string file = ObjectsIn(kFileObjects).back();
  const std::string manifest = ObjectsIn(kManifestObjects).back();
  Damage(file);
  EXPECT_THAT(Restore(), AllOf(HasSubstr(file + " is damaged"), HasSubstr("--skip=" + file)));
  EXPECT_EQ(Restore({.skipped = {file}}), "3");
  fs::remove(repository_.PathOf(file));
  EXPECT_THAT(Restore(), HasSubstr(file + " is missing"));
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr(file)));
  Damage(manifest);
  EXPECT_THAT(Restore(), HasSubstr("--skip=" + manifest));
  EXPECT_EQ(Restore({.skipped = {manifest}}), "3");
}

TEST_F(RepositoryTest, ABaseWhoseSegmentsWereNeverUploadedFollowsAGap) {
  AddBase();
  const Timestamp end = AddSegment(1).until;
  fs::remove(repository_.PathOf(AddSegment(1).object()));
  AddBase();
  EXPECT_THAT(Faults(), IsEmpty());
  EXPECT_THAT(Restore({.before = times_.at(3)}), HasSubstr("nearest earlier time is " + FormatTimestamp(end)));
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, AFullBackupReplacesTheDamagedBaseOfAChain) {
  AddBase();
  for (const std::string& file : ObjectsIn(kFileObjects)) fs::remove(repository_.PathOf(file));
  ASSERT_EQ(BackUp(repository_, {.reuses_files = false}).status(), absl::OkStatus());
  AddSegment(1);
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, ARestoreHasEveryErasureWhicheverTimeItRestores) {
  const UploadOptions options = {.erasure_register = Path("register")};
  ASSERT_EQ(store::internal::CreateRegister(Path("register")), absl::OkStatus());
  ASSERT_EQ(BackUp(repository_, options).status(), absl::OkStatus());
  const Timestamp before = Clock::System().Now();
  service_.Run(1);
  ASSERT_EQ(store::internal::AppendToRegister(Path("register"), {{"payee/a", 1}}), absl::OkStatus());
  ASSERT_EQ(BackUp(repository_, options).status(), absl::OkStatus());
  EXPECT_EQ(Restore({before, Path("merged")}), "1");
  EXPECT_EQ(ReadFile(Path("merged")), ReadFile(Path("register")));
  ASSERT_EQ(RestoreFromRepository(repository_, {before}, Path("own")).status(), absl::OkStatus());
  EXPECT_EQ(ReadFile(fs::path(Path("own")) / store::internal::kRegisterFile), ReadFile(Path("register")));
  fs::remove(repository_.PathOf(ObjectsIn(kRegisterObjects).at(0)));
  EXPECT_THAT(Restore({before, Path("merged")}), HasSubstr("it has 0 of 1 erasures"));
}

TEST_F(RepositoryTest, ALogThatLacksTheEventsOfSegmentsIsRefused) {
  AddBase();
  CopyFolder(service_.data, Path("snapshot"));
  AddSegment(1);
  CopyFolder(Path("snapshot"), service_.data);
  const absl::Status refused = BackUp(repository_).status();
  EXPECT_TRUE(IsBackupRefusal(refused));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("lacks events of the continuous backup"));
}

TEST_F(RepositoryTest, AnInterruptedUploadListsNoBackupAndIsResumed) {
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  service_.Run(1);
  int attempts = 0;
  for (; attempts < 100 && !BackUp(InterruptedAfter(1)).ok(); ++attempts) {
    ASSERT_EQ(ObjectsIn(kManifestObjects).size(), 1);
    ASSERT_THAT(Faults(), IsEmpty());
  }
  EXPECT_GT(attempts, 1);
  EXPECT_EQ(Restore(), "2");
  EXPECT_EQ(BackUp(repository_).value().copied_bytes, 0);
}

TEST_F(RepositoryTest, PruningCanBeInterruptedAnywhereAndKeepsTheBaseBeforeTheWindow) {
  for (int i = 0; i < 4; ++i) {
    AddBase();
    AddSegment(2);
  }
  const absl::Duration keep_for = absl::Hours(48);
  const PruneOptions options = {keep_for, FromAbslTime(ToAbslTime(times_.at(6)) + keep_for)};
  CopyFolder(repository_.name(), Path("unpruned"));
  const std::size_t objects = ObjectsIn("").size();
  for (int changes = 0; !Prune(InterruptedAfter(changes), options).ok(); ++changes) {
    ASSERT_THAT(Faults(), IsEmpty()) << "after " << changes << " removals";
    CopyFolder(Path("unpruned"), repository_.name());
  }
  EXPECT_EQ(ObjectsIn(kManifestObjects).size(), 2);
  EXPECT_EQ(ObjectsIn(kSegmentObjects).size(), 2);
  EXPECT_LT(ObjectsIn("").size(), objects - 4) << "files are removed too";
  EXPECT_THAT(Faults(), IsEmpty());
  EXPECT_THAT(Restore({.before = times_.at(4)}), HasSubstr("does not cover"));
  EXPECT_EQ(Restore({.before = times_.at(6)}), "6");
  EXPECT_EQ(Restore(), "9");
}

}  // namespace
}  // namespace daybook::tool::repository_test
