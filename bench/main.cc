#include <cstdio>
#include <filesystem>
#include <regex>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/strings/str_cat.h"
#include "harness/report.h"
#include "scenarios/scenarios.h"

ABSL_FLAG(std::string, filter, "", "run only the scenarios whose name matches this regular expression");
ABSL_FLAG(std::string, json, "", "also write the rows as JSON to this file");
ABSL_FLAG(std::string, directory, "build/bench-data", "scratch directory on the disk to measure; removed at the end");
ABSL_FLAG(absl::Duration, duration, absl::Seconds(2), "duration of each measurement");
ABSL_FLAG(int, rounds, 3, "pairs of measurements per row");

namespace daybook::bench {

std::string NewDirectory(const Settings& settings) {
  static int next = 0;
  const std::string path = absl::StrCat(settings.directory, "/", next++);
  std::filesystem::create_directories(path);
  return path;
}

namespace {

struct Scenario {
  const char* name;
  const char* what;
  void (*run)(const Settings&, Report&);
};

constexpr Scenario kScenarios[] = {
    {"append", "one synced append versus write and fdatasync", BenchAppend},
    {"commands", "commands/s versus a bare writer and a raw log", BenchCommands},
    {"cold", "CPU time of commands on new and evicted aggregates versus cached ones", BenchCold},
    {"batches", "commands/s in batches over HTTP versus one command per request", BenchBatches},
    {"replay", "events/s replaying the whole log versus a raw scan", BenchReplay},
    {"page", "client/beneficiaries of 50 over HTTP versus bare Beast", BenchPage},
    {"gateway", "records/s through the gateway versus parsing only", BenchGateway},
    {"subscriptions", "catch-up versus Replay, delivery latency, and the cost of idle subscribers", BenchSubscriptions},
    {"erasure", "a sweep of a large log versus a copy, and the latency of commands meanwhile", BenchErasure},
};

int Run() {
  Settings settings;
  settings.directory = absl::GetFlag(FLAGS_directory);
  settings.duration = absl::GetFlag(FLAGS_duration);
  settings.rounds = absl::GetFlag(FLAGS_rounds);
  const std::regex filter(absl::GetFlag(FLAGS_filter));
  Report report;
  for (const Scenario& scenario : kScenarios) {
    if (!std::regex_search(scenario.name, filter)) continue;
    std::fprintf(stderr, "%s: %s …\n", scenario.name, scenario.what);
    std::filesystem::remove_all(settings.directory);
    scenario.run(settings, report);
  }
  std::filesystem::remove_all(settings.directory);
  if (report.rows().empty()) {
    std::fprintf(stderr, "no scenario matches --filter=%s\n", absl::GetFlag(FLAGS_filter).c_str());
    return 2;
  }
  std::fputs(report.ToTable().c_str(), stdout);
  if (const std::string json = absl::GetFlag(FLAGS_json); !json.empty()) {
    if (const absl::Status written = report.WriteJson(json); !written.ok()) {
      std::fprintf(stderr, "%s\n", written.ToString().c_str());
      return 1;
    }
  }
  return 0;
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage("Measures Daybook against its baselines in paired runs and prints the ratios.");
  absl::ParseCommandLine(argc, argv);
  return daybook::bench::Run();
}
