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
#include <sstream>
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
#include "daybook/tool/backup_command.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/check.h"
#include "daybook/tool/repository/prune.h"
#include "daybook/tool/repository/recorded_times.h"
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

  absl::StatusOr<Listing> List(const std::string& folder) override { return objects_->List(folder); }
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

// Runs like the system's clock, plus `step`.
class SteppedClock final : public Clock {
 public:
  Timestamp Now() const override { return FromAbslTime(ToAbslTime(Clock::System().Now()) + step + skipped); }
  absl::Duration Monotonic() const override { return MonotonicNow() + skipped; }

  absl::Duration step;
  absl::Duration skipped;  // time that has passed on both clocks
};

class RepositoryTest : public ::testing::Test {
 protected:
  RepositoryTest() {
    service_.Run(1);
    StartChain();
  }

  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  void StartChain() { buffer_ = std::make_shared<CommitBuffer>(clock_); }

  absl::StatusOr<Backup> BackUp(const Repository& into, UploadOptions options = {}) const {
    options.service = service_.data;
    DAYBOOK_ASSIGN_OR_RETURN(const auto upload, Upload::Prepare(into, options));
    return upload->Finish();
  }
  // Returns the time of the base.
  Timestamp AddBase(const std::string& supersede = "") {
    const store::internal::ChainPlace place = buffer_->End();
    std::ofstream(fs::path(service_.data) / store::internal::kChainPlaceFile) << place.ToString();
    EXPECT_EQ(BackUp(repository_, {.supersede = supersede, .starts_chain = true}).status(), absl::OkStatus());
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

  // Sets the clock, and adds a span with one event. Returns the time of its end.
  Timestamp AddSpanAt(absl::Duration step) {
    clock_.step = step;
    AddBase();
    return AddSegment(1).until;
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
  // Continues with a copy of the service, which has its own process. A second call returns to the original.
  void SwitchMachine() {
    if (!fs::exists(Path("other"))) CopyFolder(service_.data, Path("other"));
    fs::rename(service_.data, Path("swapped"));
    fs::rename(Path("other"), service_.data);
    fs::rename(Path("swapped"), Path("other"));
    std::swap(buffer_, other_buffer_);
    if (buffer_ == nullptr) StartChain();
  }
  std::string SpanName() const { return buffer_->End().chain.substr(0, buffer_->End().chain.find('.')); }
  std::string BaseRefusal() {
    std::ofstream(fs::path(service_.data) / store::internal::kChainPlaceFile) << buffer_->End().ToString();
    const absl::Status status = BackUp(repository_, {.starts_chain = true}).status();
    return IsBackupRefusal(status) ? std::string(status.message()) : "no refusal: " + status.ToString();
  }
  // Adds a base from a new process for each day, counted from today. Returns how many backups the last one keeps.
  std::size_t KeptOf(const std::vector<int>& days, absl::Duration keep_for) {
    for (const int day : days) {
      clock_.step = absl::Hours(24 * day);
      StartChain();
      AddBase();
    }
    note_ = Prune(repository_, keep_for, buffer_->End()).value().note;
    return ObjectsIn(kManifestObjects).size();
  }
  Repository InterruptedAfter(int changes) const {
    return {repository_.name(), std::make_shared<InterruptedObjects>(repository_.name(), changes)};
  }

  const testing::TemporaryDirectory directory_;
  const StoredService service_ = {Path("data")};
  const Repository repository_ = Repository::Open(Path("repository"), Repository::IfEmpty::kCreate).value();
  SteppedClock clock_;
  std::shared_ptr<CommitBuffer> buffer_;
  std::shared_ptr<CommitBuffer> other_buffer_;
  std::string note_;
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
  EXPECT_THAT(std::string(refused.message()), AllOf(HasSubstr("does not continue span"), HasSubstr("promote")));
}

TEST_F(RepositoryTest, AForkIsNeitherRestoredNorContinuedUntilTheOperatorChooses) {
  AddBase();
  const Timestamp shared = AddSegment(1).until;
  const std::string production = SpanName();
  SwitchMachine();
  service_.Run(3);  // so the lengths alone reveal nothing
  AddBase();
  const Timestamp in_copy = AddSegment(1).until;
  const std::string copy = SpanName();
  SwitchMachine();
  AddSegment(1);
  const auto offers_both = AllOf(HasSubstr("--span=" + production), HasSubstr("--span=" + copy));
  EXPECT_THAT(Restore(), offers_both);
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("--span="));
  EXPECT_EQ(Restore({.span = production}), "3");
  EXPECT_EQ(Restore({.span = copy}), "6");

  EXPECT_THAT(BaseRefusal(), HasSubstr("does not continue span " + copy));
  EXPECT_THAT(Restore(), offers_both);
  AddBase(copy);
  AddSegment(1);
  AddBase();
  EXPECT_EQ(Restore(), "4");
  EXPECT_EQ(Restore({.before = shared}), "2");
  EXPECT_EQ(Restore({.before = in_copy}), "2");
  SwitchMachine();
  AddSegment(5);
  EXPECT_THAT(BaseRefusal(), HasSubstr("--supersede=" + production));
  EXPECT_EQ(Restore(), "4");
}

TEST_F(RepositoryTest, AnIdleServiceContestsACopyThatHasContinuedItsLog) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  const std::string copy = SpanName();
  SwitchMachine();
  const std::string advised = AdvisedName(BaseRefusal());
  EXPECT_THAT(Restore(), HasSubstr("--span=" + copy));
  AddBase(advised);
  EXPECT_EQ(Restore(), "1");
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  EXPECT_EQ(Restore(), "1");
}

TEST_F(RepositoryTest, ARefusedServiceThatStartedAfterItsCopyPreventsASilentRestore) {
  AddBase();
  const Timestamp early = AddSegment(1).until;
  const std::string shared = SpanName();
  SwitchMachine();
  AddBase();
  const Timestamp in_copy = AddSegment(3).until;
  const std::string copy = SpanName();
  SwitchMachine();
  StartChain();
  service_.Run(1);
  for (int i = 0; i < 2; ++i) EXPECT_THAT(BaseRefusal(), HasSubstr("does not continue span " + copy));
  EXPECT_EQ(ObjectsIn("conflicts/").size(), 1);
  EXPECT_EQ(ObjectsIn("receipts/conflicts/").size(), 1);  // a follower lists only the receipts
  EXPECT_THAT(Restore(), AllOf(HasSubstr("--span=" + shared), HasSubstr("--span=" + copy)));
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("two histories"));
  EXPECT_EQ(Restore({.before = early}), "2");
  EXPECT_EQ(Restore({.span = shared}), "2");
  EXPECT_EQ(Restore({.span = copy}), "5");
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, TheServiceSettlesTheConflictOfARefusedCopyOnce) {
  AddBase();
  SwitchMachine();
  SwitchMachine();
  AddSegment(1);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  AddBase();
  AddSegment(1);
  EXPECT_THAT(Restore(), HasSubstr("two histories"));
  EXPECT_EQ(Restore({.span = SpanName()}), "3");
  AddBase(AdvisedName(Restore()));
  SwitchMachine();
  for (const int events : {0, 1, 5}) {
    service_.Run(events);
    StartChain();
    EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
    EXPECT_EQ(Restore(), "3");
  }
}

TEST_F(RepositoryTest, ASettledConflictHidesNoLaterOne) {
  for (const std::string events : {"2", "3"}) {
    fs::remove_all(Path("other"));
    SwitchMachine();
    service_.Run(5);
    ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
    SwitchMachine();
    service_.Run(1);
    const std::string advised = AdvisedName(std::string(BackUp(repository_).status().message()));
    EXPECT_THAT(Restore(), HasSubstr("two histories"));
    ASSERT_EQ(BackUp(repository_, {.supersede = advised}).status(), absl::OkStatus());
    EXPECT_EQ(Restore(), events);
  }
}

TEST_F(RepositoryTest, AWrongChoiceCanBeReversed) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  for (const std::string events : {"1", "2", "1"}) {
    SwitchMachine();
    AddBase(AdvisedName(BaseRefusal()));
    SwitchMachine();
    EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
    EXPECT_EQ(Restore(), events);
    SwitchMachine();
  }
}

TEST_F(RepositoryTest, PruningWaitsForTheSettlementAndDoesNotUndoIt) {
  const absl::Duration keep_for = absl::Hours(24);
  KeptOf({-9}, keep_for);
  SwitchMachine();
  service_.Run(1);
  KeptOf({-8}, keep_for);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  EXPECT_EQ(KeptOf({-7, -6, -5}, keep_for), 5);
  EXPECT_THAT(note_, HasSubstr("two histories"));
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_LE(KeptOf({-4, -3, -2, -1, 0}, keep_for), 3);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made")) << "although it has all events of the service";
  EXPECT_EQ(Restore(), "1");
}

TEST_F(RepositoryTest, AServiceThatIsRestoredByChoiceEndsTheConflict) {
  AddBase();
  const std::string shared = SpanName();
  SwitchMachine();
  AddBase();
  const Timestamp in_copy = AddSegment(3).until;
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  ASSERT_EQ(Restore({.span = shared}), "1");
  CopyFolder(Path("restored"), service_.data);
  service_.Run(1);
  const std::string refusal(BackUp(repository_).status().message());
  const std::string rest = refusal.substr(refusal.rfind('=') + 1);
  ASSERT_EQ(BackUp(repository_, {.accept_timeline = rest.substr(0, rest.find('.'))}).status(), absl::OkStatus());
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("abandoned"));
  EXPECT_EQ(Restore(), "2");
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("two histories"));
}

TEST_F(RepositoryTest, ADamagedConflictCountsAsOpen) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  Damage(ObjectsIn("conflicts/").at(0));
  EXPECT_THAT(Restore(), HasSubstr("damaged"));
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, AReplicaLeavesAConflictOnlyIfItHasOtherEvents) {
  const StoredService ahead = {Path("ahead"), 1, true};
  const StoredService behind = {Path("behind"), 1, true};
  const auto back_up = [&](const StoredService& replica, const std::string& supersede) {
    std::ostringstream out;
    std::vector<std::string> arguments = {replica.data, repository_.name()};
    if (!supersede.empty()) arguments.push_back("--supersede=" + supersede);
    return std::string(BackupCommand().run(arguments, out).message());
  };
  ahead.Run(1);
  CopyFolder(ahead.data, behind.data);
  ahead.Run(1);
  ASSERT_EQ(back_up(ahead, ""), "");
  EXPECT_THAT(back_up(behind, ""), HasSubstr("lacks events"));
  EXPECT_EQ(Restore(), "2");
  behind.Run(2);
  const std::string advised = AdvisedName(back_up(behind, ""));
  EXPECT_THAT(Restore(), HasSubstr("two histories"));
  ASSERT_EQ(back_up(behind, advised), "");
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, AnIdleCopyDoesNotDisplaceTheService) {
  AddBase();
  SwitchMachine();
  AddBase();
  SwitchMachine();
  AddSegment(1);
  EXPECT_EQ(Restore(), "2");
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  StartChain();
  AddBase();
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made")) << "although it is older than the new process";
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, AServiceSupersedesTheSingleBackupsOfItsCopy) {
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  SwitchMachine();
  service_.Run(5);
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  SwitchMachine();
  service_.Run(1);
  const std::string advised = AdvisedName(std::string(BackUp(repository_).status().message()));
  SwitchMachine();
  EXPECT_THAT(BackUp(repository_).value().warning, HasSubstr("two histories"));
  SwitchMachine();
  ASSERT_EQ(BackUp(repository_, {.supersede = advised}).status(), absl::OkStatus());
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, AfterACorrectedClockStepOnlyTheWrongTimesAreRefused) {
  const absl::Duration right = -absl::Hours(48);
  clock_.step = right;
  StartChain();
  for (const absl::Duration step : {absl::Hours(2), -absl::Hours(2)}) {
    AddBase();
    const Timestamp earlier = AddSegment(1).until;
    const std::uint64_t events = times_.rbegin()->first;
    clock_.step = right + step;
    AddBase();
    const Timestamp wrong = AddSegment(1).until;
    const std::string misdated = SpanName();
    clock_.step = right;
    const Timestamp gap = clock_.Now();
    AddBase();
    const Timestamp later = AddSegment(1).until;
    EXPECT_EQ(Restore({.before = earlier}), absl::StrCat(events));
    EXPECT_EQ(Restore({.before = later}), absl::StrCat(events + 2));
    EXPECT_THAT(Restore({.before = gap}), HasSubstr("clock was stepped"));
    EXPECT_THAT(Restore({.before = wrong}), AllOf(HasSubstr("clock was set"), HasSubstr("--span=" + misdated)));
    EXPECT_EQ(Restore({.before = wrong, .span = misdated}), absl::StrCat(events + 1));
  }
  EXPECT_EQ(Restore(), "7");
}

TEST_F(RepositoryTest, OnlyTheTimesOfAClockThatWasBehindForAWhileAreRefused) {
  const Timestamp earlier = AddSpanAt(absl::ZeroDuration());
  AddSpanAt(-absl::Seconds(40));
  const std::string misdated = SpanName();
  clock_.skipped = absl::Seconds(45);  // the span now overlaps the earlier one, and ends after it
  const Timestamp wrong = AddSegment(1).until;
  const Timestamp later = AddSpanAt(absl::ZeroDuration());
  EXPECT_THAT(Restore({.before = wrong}), AllOf(HasSubstr("clock was set forward"), HasSubstr("--span=" + misdated)));
  EXPECT_EQ(Restore({.before = wrong, .span = misdated}), "4");
  EXPECT_EQ(Restore({.before = earlier}), "2");
  EXPECT_EQ(Restore({.before = later}), "5");
  EXPECT_THAT(Restore({.before = FromAbslTime(ToAbslTime(wrong) + absl::Seconds(1))}),
              HasSubstr("nearest earlier time is " + FormatTimestamp(earlier)));
}

TEST_F(RepositoryTest, ATimeThatAClockShowedWhileItWasAheadIsRestoredFromTheCorrectedSpan) {
  AddSpanAt(absl::ZeroDuration());
  AddSpanAt(absl::Seconds(10));
  clock_.skipped = absl::Seconds(20);
  AddSegment(1);
  const Timestamp both = AddSpanAt(absl::ZeroDuration());
  EXPECT_EQ(Restore({.before = both}), "5");
}

TEST_F(RepositoryTest, OnlyTheTimesOfAClockThatWasBehindFromTheStartAreRefused) {
  const Timestamp earlier = AddSpanAt(absl::ZeroDuration());
  clock_.step = -absl::Hours(1);
  StartChain();
  const Timestamp wrong = AddSpanAt(clock_.step);
  const Timestamp later = AddSpanAt(absl::ZeroDuration());
  EXPECT_THAT(Restore({.before = wrong}), HasSubstr("clock was set forward"));
  EXPECT_EQ(Restore({.before = earlier}), "2");
  EXPECT_EQ(Restore({.before = later}), "4");
}

TEST_F(RepositoryTest, AStepForwardCountsBeforeItsChainHasABase) {
  clock_.step = -absl::Hours(1);
  StartChain();
  const Timestamp wrong = AddSpanAt(clock_.step);
  clock_.step = absl::ZeroDuration();
  AddSegment(1);
  EXPECT_THAT(Restore({.before = wrong}), HasSubstr("clock was set forward"));
}

TEST_F(RepositoryTest, AStepIntoTheFutureLeavesTheEarlierTimesRestorable) {
  const Timestamp earlier = AddSpanAt(absl::ZeroDuration());
  const Timestamp wrong = AddSpanAt(absl::Hours(1));
  EXPECT_EQ(Restore({.before = earlier}), "2");
  EXPECT_THAT(Restore({.before = wrong}), HasSubstr("ahead of this machine's"));
}

TEST_F(RepositoryTest, AfterASingleStepBackATimeThatBothSpansCoverIsRefused) {
  const Timestamp both = AddSpanAt(absl::ZeroDuration());
  AddSpanAt(-absl::Seconds(40));
  clock_.skipped = absl::Seconds(45);
  AddSegment(1);
  EXPECT_THAT(Restore({.before = FromAbslTime(ToAbslTime(both) - absl::Microseconds(1))}), HasSubstr("cover it"));
}

TEST_F(RepositoryTest, AClockThatIsSetBackBetweenTwoProcessesMakesTheirTimesDoubtful) {
  AddBase();
  const Timestamp first = AddSegment(1).until;
  clock_.step = -absl::Hours(1);
  StartChain();
  AddBase();
  const Timestamp second = AddSegment(1).until;
  for (const Timestamp time : {first, second}) EXPECT_THAT(Restore({.before = time}), HasSubstr("clock was set back"));
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, TheStalledTimesOfAnEarlierReleaseAreRefused) {
  const Timestamp begin = FromAbslTime(ToAbslTime(clock_.Now()) - absl::Hours(5));
  const auto after = [&](absl::Duration time) { return FromAbslTime(ToAbslTime(begin) + time); };
  Catalog catalog;
  catalog.backups.push_back({"backups/a.json", {.chain = store::internal::ChainPlace{"old", 0, begin}}});
  catalog.segments["old"] = {{"old", 0, 100, after(absl::Seconds(4))},
                             {"old", 100, 200, after(absl::Hours(1))},
                             {"old", 200, 300, after(absl::Hours(1) + absl::Microseconds(1))}};
  const std::vector<Span> spans = catalog.Spans();
  EXPECT_EQ(DoubtAbout(catalog, spans, spans[0], after(absl::Seconds(2))), "");
  EXPECT_THAT(DoubtAbout(catalog, spans, spans[0], after(absl::Minutes(1))), HasSubstr("clock was set back"));
}

TEST_F(RepositoryTest, PruningCountsRegularPauses) {
  EXPECT_EQ(KeptOf({-40, -30, -20, -10, 0}, absl::Hours(15 * 24)), 3);
  EXPECT_EQ(note_, "");
}

TEST_F(RepositoryTest, PruningDoesNotCountAJumpOfTheClockEvenIfItRecurs) {
  EXPECT_EQ(KeptOf({-4, -3, -2, 400}, absl::Hours(7 * 24)), 4);
  EXPECT_THAT(note_, HasSubstr("clock may have jumped"));
  EXPECT_EQ(KeptOf({-1, 400}, absl::Hours(7 * 24)), 6);
}

TEST_F(RepositoryTest, ABackupFromTheFutureExpiresToo) {
  EXPECT_EQ(KeptOf({400, -5, -4, -3, -2, -1, 0}, absl::Hours(36)), 3);
}

TEST_F(RepositoryTest, ARetentionThatIsAmbiguousOrTooShortIsRefusedBeforeAnythingChanges) {
  for (const std::string text : {"6m", "1.5m", "2000m", "23h", "500ms", "6M", "1y"}) {
    std::ostringstream out;
    const absl::Status status = BackupCommand().run({service_.data, repository_.name(), "--keep_for=" + text}, out);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
  }
  EXPECT_THAT(ObjectsIn(kManifestObjects), IsEmpty());
}

TEST_F(RepositoryTest, TheLossOfTheNewestSegmentOrManifestIsNoticed) {
  AddBase();
  const Timestamp reachable = AddSegment(1).until;
  const std::string segment = AddSegment(1).object();
  ASSERT_EQ(repository_.PutReceipt(segment).status(), absl::OkStatus());
  fs::remove(repository_.PathOf(segment));
  EXPECT_THAT(Restore(), HasSubstr("last reachable time is " + FormatTimestamp(reachable)));
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr(segment)));
  EXPECT_EQ(Restore({.before = reachable}), "2");

  StartChain();
  AddBase();
  EXPECT_EQ(Restore(), "3");
  const std::string manifest = ObjectsIn(kManifestObjects).back();
  fs::remove(repository_.PathOf(manifest));
  EXPECT_THAT(Restore({.skipped = {segment}}), HasSubstr("--skip=" + manifest));
  EXPECT_EQ(Restore({.skipped = {segment, manifest}}), "2");
}

TEST_F(RepositoryTest, AnInterruptedUploadListsNoBackupAndIsResumed) {
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  service_.Run(1);
  int attempts = 0;
  for (; attempts < 100 && ObjectsIn(kManifestObjects).size() == 1; ++attempts) {
    ASSERT_FALSE(BackUp(InterruptedAfter(1)).ok());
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
  const store::internal::ChainPlace present = {buffer_->End().chain, 0,
                                               FromAbslTime(ToAbslTime(times_.at(6)) + keep_for)};
  for (const std::string& segment : ObjectsIn(kSegmentObjects)) ASSERT_TRUE(repository_.PutReceipt(segment).ok());
  CopyFolder(repository_.name(), Path("unpruned"));
  const std::size_t objects = ObjectsIn("").size();
  for (int changes = 0; !Prune(InterruptedAfter(changes), keep_for, present).ok(); ++changes) {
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
