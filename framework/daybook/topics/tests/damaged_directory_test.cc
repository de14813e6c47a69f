// Gives the same damaged data directories to a start, to both kinds of verification, and to an import.
#include <gtest/gtest.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <ostream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/host/internal/verify.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/verify_command.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/replica_folders.h"

namespace daybook::topics::damaged_directory_test {
namespace {

namespace fs = std::filesystem;
using runtime::Account;

constexpr std::size_t kPartitions = 2;

struct Revisions {
  static constexpr std::string_view kName = "revisions.v1";
  template <class Event>
  static void On(const Recorded<Event>& recorded, ViewWriter& out) {
    out.Put(recorded.stream.key(), absl::StrCat(recorded.revision.value()));
  }
};

App MakeApp() {
  App app({.name = "accounts", .about = "Accounts.", .version = "1"});
  app.Add<Account>();
  app.Project<Revisions, Account>();
  return app;
}

// Starts the service, executes the command in every partition, and stops.
void RunService(const fs::path& data, const Account::Command& command) {
  const auto engine = MakeApp().Open({.data_dir = data, .partitions = kPartitions}).value();
  for (int i = 0; i < 8; ++i) {
    ASSERT_TRUE(engine->executor<Account>().ExecuteAndWait(absl::StrCat(i), command, {}).ok());
  }
  ASSERT_TRUE(engine->models().CatchUp(engine->LogEnds(), absl::Minutes(1)).ok());
}

void Replace(const fs::path& folder, const fs::path& with) {
  fs::remove_all(folder);
  fs::copy(with, folder, fs::copy_options::recursive);
}

void LoseHistory(const fs::path& data) { fs::remove(data / "history"); }
void CutHistory(const fs::path& data) { fs::resize_file(data / "history", 30); }
void UpgradeHistory(const fs::path& data) { std::ofstream(data / "history") << "daybook history 2\nend\n"; }
void RequestFork(const fs::path& data) { ASSERT_TRUE(store::internal::RequestTimeline(data).ok()); }
void LoseModels(const fs::path& data) { fs::remove_all(data / "read-models"); }
void DamageModels(const fs::path& data) { fs::remove(data / "read-models/CURRENT"); }
void RollBackLogs(const fs::path& data) { Replace(data / "events", data / "../older/events"); }
void LoseOneLog(const fs::path& data) { fs::remove_all(data / "events/1-of-2"); }
void DamageOneLog(const fs::path& data) { fs::remove(data / "events/1-of-2/CURRENT"); }
void DuplicateOneLog(const fs::path& data) { Replace(data / "events/1-of-2", data / "events/0-of-2"); }

void TakeFromOtherService(const fs::path& data, const std::string& folder) {
  RunService(data / "../other", runtime::Open());
  Replace(data / folder, data / "../other" / folder);
}
void TakeForeignLogs(const fs::path& data) { TakeFromOtherService(data, "events"); }
void TakeOneForeignLog(const fs::path& data) { TakeFromOtherService(data, "events/1-of-2"); }

// Leaves the history file as a crash does: it lacks the events of the last run.
void RunAndCrash(const fs::path& data) {
  Replace(data / "../older", data);
  ASSERT_TRUE(MakeApp().Open({.data_dir = data, .partitions = kPartitions}).ok());
  fs::copy(data / "history", data / "../history");
  RunService(data, runtime::Deposit(1));
  fs::rename(data / "../history", data / "history");
}

// Both copies were restored from one backup, so only their timelines differ.
void TakeLogsOfOtherRestore(const fs::path& data) {
  RequestFork(data);
  RunAndCrash(data);
  RunService(data / "../older", runtime::Deposit(2));
  RollBackLogs(data);
}

std::string Start(const fs::path& data) {
  const auto engine = MakeApp().Open({.data_dir = data, .partitions = kPartitions});
  if (!engine.ok() || !(*engine)->conflict().ok()) return "refuses";
  return absl::StrCat("forks ", (*engine)->history().timeline() >> 32U);
}

std::string VerifyWithService(const fs::path& data) {
  const absl::StatusOr<app::VerifyReport> report = app::Verify(MakeApp(), data);
  return report.ok() && report->findings.empty() ? "passes" : "fails";
}

std::string VerifyWithTool(const fs::path& data) {
  std::ostringstream out;
  return tool::VerifyCommand().run({data.string()}, out).ok() ? "passes" : "fails";
}

std::string Import(const fs::path& data) {
  app::Settings settings;
  settings.data_dir = data.parent_path() / "imported";
  const auto bus = bus::NewMemoryBus();
  if (!ImportIntoCluster({data, "journal", kPartitions, 1}, MakeApp(), settings, *bus).ok()) return "refuses";
  const auto log =
      OpenReplicaStore({settings.data_dir, kPartitions, settings.outcome_retention}, PartitionId(0)).value();
  return absl::StrCat("forks ", store::internal::ReadTimelines(*log).value().current() >> 32U);
}

struct Damage {
  std::string name;
  std::vector<void (*)(const fs::path&)> steps;
  std::string start;  // "forks N" counts all forks since the directory was created
  std::string verify;
  std::string import;

  friend std::ostream& operator<<(std::ostream& out, const Damage& damage) { return out << damage.name; }
};

std::vector<Damage> Damages() {
  return {
      {"None", {}, "forks 0", "passes", "forks 0"},
      {"Crash", {RunAndCrash}, "forks 0", "passes", "forks 0"},
      {"LostHistory", {LoseHistory}, "forks 0", "passes", "forks 0"},
      {"CutHistory", {CutHistory}, "forks 1", "passes", "forks 1"},
      {"NewerHistory", {UpgradeHistory}, "refuses", "fails", "refuses"},
      {"DamagedModels", {DamageModels}, "refuses", "fails", "forks 0"},
      {"LogsBehindModels", {RollBackLogs, LoseHistory}, "refuses", "fails", "refuses"},
      {"LogsBehindHistory", {RollBackLogs, LoseModels}, "forks 1", "fails", "refuses"},
      {"PromotedLogs", {RollBackLogs, LoseModels, RequestFork}, "forks 1", "passes", "forks 1"},
      {"OlderLogsAfterCrash", {RunAndCrash, RollBackLogs, LoseModels}, "forks 1", "fails", "refuses"},
      {"LogsOfOtherRestore", {TakeLogsOfOtherRestore, LoseModels}, "forks 2", "fails", "refuses"},
      {"ForeignLogs", {TakeForeignLogs, LoseModels}, "forks 1", "fails", "refuses"},
      {"OneForeignLog", {TakeOneForeignLog, LoseModels, RequestFork}, "refuses", "fails", "refuses"},
      {"OneLostLog", {LoseOneLog, LoseModels, LoseHistory}, "refuses", "fails", "refuses"},
      {"OneDamagedLog", {DamageOneLog}, "refuses", "fails", "refuses"},
      {"OneLogTwice", {DuplicateOneLog, LoseModels, LoseHistory}, "refuses", "fails", "refuses"},
  };
}

class DamagedDirectoryTest : public ::testing::TestWithParam<Damage> {};

TEST_P(DamagedDirectoryTest, StartVerifyAndImportAgree) {
  const testing::TemporaryDirectory directory;
  const fs::path root = directory.path();
  RunService(root / "data", runtime::Open());
  Replace(root / "older", root / "data");
  RunService(root / "data", runtime::Deposit(1));
  for (const auto step : GetParam().steps) step(root / "data");
  const auto copy = [&] {
    Replace(root / "copy", root / "data");
    return root / "copy";
  };
  EXPECT_EQ(Start(copy()), GetParam().start);
  EXPECT_EQ(VerifyWithService(copy()), GetParam().verify);
  EXPECT_EQ(VerifyWithTool(copy()), GetParam().verify);
  EXPECT_EQ(Import(copy()), GetParam().import);
}

INSTANTIATE_TEST_SUITE_P(Damages, DamagedDirectoryTest, ::testing::ValuesIn(Damages()),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace daybook::topics::damaged_directory_test
