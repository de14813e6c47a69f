// Every difference between the gRPC versions that Daybook builds with. No other file tests gRPC's version.
#ifndef DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_
#define DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_

#include <grpc/support/log.h>
#include <grpcpp/grpcpp.h>

#include <string>

#include "daybook/base/log.h"
#include "daybook/base/strings.h"

#if defined(GRPC_CPP_VERSION_MAJOR) && GRPC_CPP_VERSION_MAJOR * 1000 + GRPC_CPP_VERSION_MINOR >= 1065
#define DAYBOOK_GRPC_LOGS_THROUGH_ABSEIL
#include "absl/base/log_severity.h"
#include "absl/log/globals.h"
#include "absl/log/internal/globals.h"
#include "absl/log/log_entry.h"
#include "absl/log/log_sink.h"
#include "absl/log/log_sink_registry.h"
#endif

namespace daybook::rpc::internal {

#ifdef DAYBOOK_GRPC_LOGS_THROUGH_ABSEIL

class LibraryLogSink final : public absl::LogSink {
 public:
  void Send(const absl::LogEntry& entry) override {
    const LogLevel level = entry.log_severity() >= absl::LogSeverity::kError     ? LogLevel::kError
                           : entry.log_severity() == absl::LogSeverity::kWarning ? LogLevel::kWarning
                                                                                 : LogLevel::kDebug;
    Log(level, ToStd(entry.text_message()), {{"library", std::string("grpc")}});
  }
};

// Sends gRPC's messages to Daybook's log. Call it once. gRPC shares Abseil's log with the whole program, so a program
// that has initialized that log keeps it as it is.
inline void ForwardLibraryLog() {
  if (absl::log_internal::IsInitialized()) return;
  absl::AddLogSink(new LibraryLogSink());
  absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
  absl::log_internal::SetInitialized();  // absl::InitializeLog would make the program's own later call fatal
}

#else

// Sends gRPC's messages to Daybook's log. Call it once.
inline void ForwardLibraryLog() {
  gpr_set_log_function([](gpr_log_func_args* args) noexcept {
    const LogLevel level = args->severity == GPR_LOG_SEVERITY_ERROR  ? LogLevel::kError
                           : args->severity == GPR_LOG_SEVERITY_INFO ? LogLevel::kInfo
                                                                     : LogLevel::kDebug;
    Log(level, args->message, {{"library", std::string("grpc")}});
  });
}

#endif

}  // namespace daybook::rpc::internal

#undef DAYBOOK_GRPC_LOGS_THROUGH_ABSEIL

#endif  // DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_
