#ifndef DAYBOOK_OBSERVE_INTERNAL_RUN_PROGRAM_H_
#define DAYBOOK_OBSERVE_INTERNAL_RUN_PROGRAM_H_

#include <concepts>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/config.h"
#include "daybook/base/quick_mutexes.h"
#include "daybook/base/status.h"
#include "daybook/observe/internal/long_start.h"
#include "daybook/observe/internal/private_files.h"
#include "daybook/observe/internal/program_settings.h"
#include "daybook/observe/program.h"

namespace daybook::observe {

// The main of a program: settings from command line, environment and file (base/config.h), then what it does with them.
// Besides its own it has those of program_settings.h.
//
//   int main(int argc, char** argv) {
//     return daybook::observe::RunProgram(argc, argv, {.program = "demo", .about = "…", .env_prefix = "DEMO"},
//                                         ReadSettings, daybook::observe::ServeUntilShutdown<Process, Settings>);
//   }
//
// `read` gives an absl::StatusOr of the settings, and `run` takes them and gives an absl::Status. Returns the exit
// code: 0; 2 if the settings cannot be used (what is on the command line and not a flag included); 1 if `run` failed.
// Why is on standard error, after the program's name. What the program creates is for its user alone, and the directory
// that the settings call data_dir is checked (private_files.h).
// Thread safety: once, before other threads.
template <class Read, class Run>
  requires std::invocable<const Read&>
int RunProgram(int argc, char** argv, const ConfigOptions& about, const Read& read, const Run& run) {
  const auto fail = [&about](const absl::Status& why, int code) {
    SayWhyItEnds(about, why);
    return code;
  };
  const std::vector<std::string> arguments = ParseConfigOrExit(argc, argv, about);
  if (!arguments.empty())
    return fail(absl::InvalidArgumentError("\"" + arguments.front() + "\" is not a setting: --help lists them"), 2);
  if (const absl::Status applied = ApplyProgramSettings(); !applied.ok()) return fail(applied, 2);
  const auto settings = read();
  if (!settings.ok()) return fail(settings.status(), 2);
  UseQuickMutexes();
  KeepNewFilesPrivate();
  if constexpr (requires { WarnIfOthersCanRead(settings->data_dir); }) {
    WarnIfOthersCanRead(settings->data_dir);
  } else if (const std::optional<std::string> directory = SettingText("data_dir")) {
    WarnIfOthersCanRead(*directory);
  }
  const absl::Status done = run(*settings);
  return done.ok() ? 0 : fail(done, 1);
}

// The same for functions whose names are not enough: RunProgram<Settings>(argc, argv, about, Read, Run).
template <class Settings>
int RunProgram(int argc, char** argv, const ConfigOptions& about, absl::StatusOr<Settings> (*read)(),
               absl::Status (*run)(const Settings&)) {
  return RunProgram(
      argc, argv, about, [read] { return read(); }, [run](const Settings& settings) { return run(settings); });
}

// Starts a `Process`, whose Start(settings) gives an absl::StatusOr of a pointer to it, and stops it in order after the
// first SIGTERM or SIGINT. Errors: as Start, and as ShutdownSignal::Install.
template <class Process, class Settings>
absl::Status ServeUntilShutdown(const Settings& settings) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto shutdown, ShutdownSignal::Install());
  std::optional<LongStart> start(*shutdown);
  DAYBOOK_ASSIGN_OR_RETURN(const auto process, Process::Start(settings));
  start.reset();
  shutdown->Wait();
  shutdown->Linger(ShutdownDelay());
  process->Stop();
  return absl::OkStatus();
}

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_RUN_PROGRAM_H_
