#ifndef DAYBOOK_OBSERVE_INTERNAL_PROGRAM_SETTINGS_H_
#define DAYBOOK_OBSERVE_INTERNAL_PROGRAM_SETTINGS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace daybook::observe {

// Where traces go, and how many: the settings trace_endpoint and trace_share. Every program that RunProgram
// (run_program.h) runs has them, and log_level.
struct TraceSettings {
  std::string address;  // host:port; "" = nowhere
  std::string path;
  bool is_secured = false;  // by TLS
  double share = 1;         // of the traces that begin in this process
};

// kInvalidArgument: a setting that makes no sense; the message names it.
absl::StatusOr<TraceSettings> ReadTraceSettings();

// Returns the setting shutdown_delay: how long a program keeps serving after SIGTERM.
absl::Duration ShutdownDelay();

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_PROGRAM_SETTINGS_H_
