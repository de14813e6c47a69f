#ifndef DAYBOOK_BENCH_SCENARIOS_SCENARIOS_H_
#define DAYBOOK_BENCH_SCENARIOS_SCENARIOS_H_

#include <string>

#include "absl/time/time.h"
#include "harness/report.h"

namespace daybook::bench {

struct Settings {
  std::string directory;                       // scratch, on the disk that is measured; emptied by the caller
  absl::Duration duration = absl::Seconds(2);  // of one measurement
  int rounds = 3;                              // pairs of measurements
};

// Each adds its rows to the report and says on standard error what it does meanwhile.
void BenchAppend(const Settings& settings, Report& report);    // one synced append beside write + fdatasync
void BenchCommands(const Settings& settings, Report& report);  // commands/s beside the bare writer and the raw log
void BenchCold(const Settings& settings, Report& report);      // new and evicted aggregates beside cached ones
void BenchBatches(const Settings& settings, Report& report);   // commands/s in batches beside single requests
void BenchReplay(const Settings& settings, Report& report);    // events/s beside a scan of the same log
void BenchPage(const Settings& settings, Report& report);      // client/beneficiaries beside bare Beast
void BenchGateway(const Settings& settings, Report& report);   // records/s beside parsing them
// Catch-up beside Replay, delivery latency, and commands/s with idle subscribers.
void BenchSubscriptions(const Settings& settings, Report& report);
// The duration of a sweep beside a copy of the log, and the latency of commands meanwhile. It needs 8 GB of disk.
void BenchErasure(const Settings& settings, Report& report);

// A new directory below settings.directory.
std::string NewDirectory(const Settings& settings);

}  // namespace daybook::bench

#endif  // DAYBOOK_BENCH_SCENARIOS_SCENARIOS_H_
