// Every difference between the gRPC versions that Daybook builds with. No other file tests gRPC's version.
#ifndef DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_
#define DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_

#include <grpc/support/log.h>
#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>

#include "daybook/base/internal/tls.h"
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

// gRPC exports this function, but installs no header for it. Nothing else tells a server how a call is compressed.
// NOLINTNEXTLINE(readability-identifier-naming)
grpc_compression_algorithm grpc_call_test_only_get_compression_algorithm(grpc_call* call);

namespace daybook::rpc::internal {

inline bool IsCompressed(grpc_call* call) {
  return grpc_call_test_only_get_compression_algorithm(call) != GRPC_COMPRESS_NONE;
}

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

using CertificateProvider = std::shared_ptr<::grpc::experimental::CertificateProviderInterface>;

// Recent versions deprecate these calls, but Debian's lack their replacements.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

inline std::shared_ptr<::grpc::ServerCredentials> ServerCredentialsFrom(const CertificateProvider& provider,
                                                                        const TlsFiles& files) {
  ::grpc::experimental::TlsServerCredentialsOptions options(provider);
  options.watch_identity_key_cert_pairs();
  if (!files.client_authority.empty()) {
    options.watch_root_certs();
    options.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  }
  return ::grpc::experimental::TlsServerCredentials(options);
}

// By default, gRPC verifies the server's chain and name.
inline std::shared_ptr<::grpc::ChannelCredentials> ChannelCredentialsFrom(const CertificateProvider& provider,
                                                                          const TlsFiles& files) {
  ::grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(provider);
  options.watch_identity_key_cert_pairs();
  if (!files.client_authority.empty()) options.watch_root_certs();
  return ::grpc::experimental::TlsCredentials(options);
}

#pragma GCC diagnostic pop

}  // namespace daybook::rpc::internal

#undef DAYBOOK_GRPC_LOGS_THROUGH_ABSEIL

#endif  // DAYBOOK_GRPC_INTERNAL_GRPC_VERSIONS_H_
