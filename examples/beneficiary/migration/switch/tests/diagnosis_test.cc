#include "beneficiary/migration/switch/diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace beneficiary::switching::diagnosis_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kBehind[] = "follows: FALLEN_BEHIND: has been behind for 30 s: 9 events wait";

// Of processes at "p0", "p1", … that are not ready for these reasons.
Trouble TroubleOf(const std::vector<std::string>& reasons) {
  std::vector<daybook::app::ProcessReport> reports;
  for (const std::string& why : reasons) {
    reports.push_back({absl::StrCat("p", reports.size()), true, false, why, "", absl::ZeroDuration()});
  }
  return Diagnose({"service", "program"}, reports, absl::Seconds(30)).value_or(Trouble());
}

TEST(DiagnosisTest, TheNextStepIsAboutTheCause) {
  EXPECT_THAT(TroubleOf({"follows: CONNECTOR_SILENT: no sign of life; gateway: BROKERS_AWAY: no broker"}).next_step,
              StartsWith("Check the Kafka brokers"));
  EXPECT_THAT(TroubleOf({absl::StrCat(kBehind, "; partition: PARTITION_POISONED: No space left")}).next_step,
              StartsWith("Repair its disk"));
}

TEST(DiagnosisTest, AConflictOfHistoriesPointsToTheCommandThatTheProcessNames) {
  for (const char* const reason : {"TOPIC_OF_ANOTHER_LOG", "TOPIC_AHEAD_OF_LOG", "HISTORY_CONFLICT"}) {
    const Trouble trouble =
        TroubleOf({absl::StrCat("commands: has not read the commands to their end yet; events: ", reason,
                                ": they differ. Run this; or that; ", kBehind)});
    EXPECT_EQ(trouble.why, absl::StrCat("the service is not ready (events: ", reason, ": they differ)"));
    EXPECT_THAT(trouble.next_step, StartsWith("Follow the instructions at http://p0/readyz?verbose"));
    EXPECT_THAT(trouble.next_step, HasSubstr("Keep the data"));
  }
}

TEST(DiagnosisTest, AnUnknownReasonCountsBeforeADelay) {
  for (const std::string check : {"events: NEW_REASON: the topic is at 7", "events: the topic may not be written",
                                  "first_load: FIRST_LOAD: p9 is not ready: events: NO_ROUTE: no topic"}) {
    for (const Trouble& trouble : {TroubleOf({absl::StrCat(check, "; ", kBehind)}),
                                   TroubleOf({absl::StrCat(kBehind, "; ", check)}), TroubleOf({check, kBehind})}) {
      EXPECT_EQ(trouble.why, absl::StrCat("the service is not ready (", check, ")"));
      EXPECT_EQ(trouble.next_step, "See what http://p0/readyz?verbose says.");
    }
  }
}

TEST(DiagnosisTest, ItAdvisesWaitingIfEveryReasonPassesByItself) {
  const Trouble trouble =
      TroubleOf({"data_dir: another process has /data; starting: the process is starting",
                 absl::StrCat(kBehind,
                              "; gateway: has not read every topic to its end yet; read_models: list.v1 is at "
                              "3 of 9; search.v1 is at 4 of 9")});
  EXPECT_EQ(trouble.why, absl::StrCat("the service is not ready (", kBehind, ")"));
  EXPECT_THAT(trouble.next_step, StartsWith("Wait"));
}

TEST(DiagnosisTest, AResponseWithoutAReasonIsUnknown) {
  EXPECT_EQ(TroubleOf({""}).next_step, "See what http://p0/readyz?verbose says.");
}

}  // namespace
}  // namespace beneficiary::switching::diagnosis_test
