// A new build meets the row sample of the previous one.
#include "daybook/engine/internal/upgrade/row_sample.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <latch>
#include <stdexcept>
#include <string>
#include <string_view>

#include "absl/synchronization/notification.h"
#include "daybook/erasure/tests/patients.h"

namespace daybook::erasure::row_sample_test {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kRebuilt[] = "this start has rebuilt the read model patients.v1";

bool IsReplayThread() {
  std::array<char, 16> name = {};
  return pthread_getname_np(pthread_self(), name.data(), name.size()) == 0 &&
         std::string_view(name.data()) == "late-checks";
}

// The variables stand for the code of a release.
struct Discharges : Patients {
  static inline std::string label;
  static inline bool throws = false;
  static inline bool lists_erased = false;
  static inline absl::Notification* replay_gate = nullptr;

  using Patients::On;
  static void On(const Recorded<pb::Forgotten>& recorded, ViewWriter& out) {
    Patients::On(recorded, out);
    if (lists_erased) out.Put("erased", pb::PatientRow());
  }
  static void On(const Recorded<pb::Discharged>& recorded, ViewWriter& out) {
    if (replay_gate != nullptr && IsReplayThread()) replay_gate->WaitForNotification();
    if (throws) throw std::runtime_error("a bug");
    out.Update<pb::PatientRow>(recorded.stream.key(), [](pb::PatientRow& row) { row.set_name(label); });
  }
};

class RowSampleTest : public PatientsTest {
 protected:
  void SetUp() override {
    Discharges::throws = false;
    Discharges::lists_erased = false;
    Discharges::replay_gate = nullptr;
    Release("old");
    ASSERT_TRUE(Admit("ann", kName));
  }

  void Release(const std::string& label) {
    Stop();
    Discharges::label = label;
    if (std::filesystem::exists(settings().data_dir))
      std::ofstream(settings().data_dir + "/folds") << "sampled other\n";
    ASSERT_EQ(TryStart(PatientApp<Patient, Discharges>()), absl::OkStatus());
  }
  void Repeat(int times, const Patient::Command& command) {
    std::latch done(times);
    for (int i = 0; i < times; ++i) {
      engine().executor<Patient>().Execute("ann", command, {}, [&done](const auto& outcome) {
        EXPECT_EQ(outcome.status(), absl::OkStatus());
        done.count_down();
      });
    }
    done.wait();
  }
  void TakeSample() {
    ASSERT_EQ(engine().models().CatchUp(engine().LogEnds(), absl::Minutes(1)), absl::OkStatus());
    ASSERT_EQ(app::internal::RenewRowSample(engine(), {}), absl::OkStatus());
  }
  std::string Notes() const { return Admin("GET", "/readyz?verbose").body; }
};

TEST_F(RowSampleTest, ALargeLogNeverServesTheRowsOfAChangedProjection) {
  Repeat(10'100, pb::Discharge());
  TakeSample();
  Stop();
  absl::Notification gate;
  Discharges::replay_gate = &gate;
  Release("new");
  EXPECT_TRUE(testing::Eventually([&] {
    const std::string body = Api("GET", "/patients/ann").body;
    EXPECT_THAT(body, Not(HasSubstr("\"old\"")));
    return body.contains("\"old\"") || body.contains("\"new\"");
  }));
  EXPECT_THAT(Notes(), HasSubstr(kRebuilt));
  gate.Notify();
  Release("new");
  EXPECT_THAT(Notes(), Not(HasSubstr(kRebuilt))) << "the sample describes the new build";
  Stop();
}

TEST_F(RowSampleTest, ItGetsARareTypeAndKeepsIt) {
  std::size_t known_types = 0;
  Repeat(35, pb::Discharge());
  TakeSample();
  Repeat(1, pb::Forget());
  for (int i = 0; i < 2; ++i) Repeat(10'000, pb::Discharge());
  ASSERT_EQ(engine().models().CatchUp(engine().LogEnds(), absl::Minutes(1)), absl::OkStatus());
  ASSERT_EQ(app::internal::ExtendRowSample(engine(), known_types), absl::OkStatus());
  TakeSample();  // its runs of 32 events start at the positions 1 and 40, so they miss position 37
  Stop();
  Discharges::lists_erased = true;
  Release("old");
  EXPECT_THAT(Notes(), HasSubstr("as the row sample shows"));
}

TEST_F(RowSampleTest, ItHasNoPersonalValuesAndOutlastsAnErasure) {
  Repeat(1, pb::Discharge());
  TakeSample();
  ASSERT_THAT(Traces("Discharged"), ::testing::Contains(HasSubstr("row-sample")));
  Forget("ann");
  SweepNow();
  EXPECT_THAT(Traces(), IsEmpty());
  Release("old");
  EXPECT_THAT(Notes(), Not(HasSubstr(kRebuilt)));
}

TEST_F(RowSampleTest, ACorrectedExceptionCausesNoRebuild) {
  Stop();
  Discharges::throws = true;
  Release("old");
  Repeat(1, pb::Discharge());
  ASSERT_EQ(app::internal::RenewRowSample(engine(), {}), absl::OkStatus());
  Stop();
  Discharges::throws = false;
  Release("old");
  EXPECT_TRUE(testing::Eventually([&] { return Api("GET", "/patients/ann").body.contains("\"old\""); }));
  EXPECT_THAT(Notes(), Not(HasSubstr(kRebuilt)));
}

}  // namespace
}  // namespace daybook::erasure::row_sample_test
