// Restores from a repository with gaps, damage and interrupted operations. tests/system/backups has the follower.
#include "daybook/tool/repository/repository.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/prune.h"
#include "daybook/tool/repository/restore.h"
#include "daybook/tool/repository/upload.h"
#include "daybook/tool/tests/repository_fixture.h"

namespace daybook::tool::repository_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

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
