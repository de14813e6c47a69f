#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <optional>
#include <string>

#include "daybook/app/embedded.h"
#include "daybook/base/reason.h"
#include "daybook/erasure/tests/patients.h"

namespace daybook::erasure {
namespace {

using EmbeddedSweepTest = PatientsTest;

TEST_F(EmbeddedSweepTest, SweepsTheFilesAndWithholdsWhatARestoreBringsBack) {
  options().interval = absl::Milliseconds(100);
  Start();
  ASSERT_TRUE(Admit("7", std::string(kName)));
  Stop();
  std::filesystem::copy(PathOf("data"), PathOf("restored"), std::filesystem::copy_options::recursive);
  App app = PatientApp();
  app.With(Sweep(options()));

  std::atomic<bool> is_swept = false;
  const auto sink = [&](const LogRecord& record) {
    if (record.message == "erased data was removed from the files") is_swept = true;
  };
  auto patients = app.Embed({.data_dir = PathOf("data"), .log = sink}).value();
  ASSERT_TRUE(patients->Execute<Patient>("7", pb::Forget()).ok());
  EXPECT_TRUE(testing::Eventually([&] { return is_swept.load(); }));
  patients.reset();
  EXPECT_THAT(Traces(), ::testing::IsEmpty());

  patients = app.Embed({.data_dir = PathOf("restored")}).value();
  const auto row = patients->Get<Patients, pb::PatientRow>({"7"}, {.wait = absl::Minutes(1)});
  EXPECT_EQ(ReasonOf(row.status()), "ERASURES_MISSING");
}

using QuietSnapshotSweepTest = PatientsTest;

TEST_F(QuietSnapshotSweepTest, NeitherAQueuedSnapshotNorOneAtTheStopBringsValuesBack) {
  const auto quiet_patients = [] {
    App app({.name = "patients", .about = "Patients.", .version = "1"});
    app.Add<Patient>({.snapshots = runtime::SnapshotPolicy::WhenQuiet(1)});
    app.Command<Patient, pb::Admit>(http::Method::kPut, "/patients/{id}");
    app.Command<Patient, pb::Forget>(http::Method::kDelete, "/patients/{id}");
    return app;
  };
  const StreamId stream(Patient::kCategory, "7");
  Start(quiet_patients());
  ASSERT_TRUE(Admit("7", std::string(kName)));
  Start(quiet_patients());
  const std::optional<store::SnapshotRow> queued = engine().store().FindSnapshot(stream).value();
  ASSERT_TRUE(queued.has_value());
  ASSERT_THAT(queued->state, ::testing::HasSubstr(kName));

  Forget("7");
  SweepNow();
  ASSERT_EQ(engine().store().WriteSnapshots({*queued}), absl::OkStatus());
  Start(quiet_patients());

  const std::optional<store::SnapshotRow> stored = engine().store().FindSnapshot(stream).value();
  EXPECT_TRUE(!stored || stored->revision == Revision(2));
  Stop();
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
}

TEST_F(EmbeddedSweepTest, ASweepThatReadsFlagsIsRefused) {
  EXPECT_THAT(PatientApp().With(Sweep()).Embed({.data_dir = PathOf("data")}).status().ToString(),
              ::testing::HasSubstr("reads --erasure_sweep"));
}

}  // namespace
}  // namespace daybook::erasure
