#include "daybook/grpc/internal/server.h"

#include <grpc/grpc.h>
#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/support/server_interceptor.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <chrono>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/grpc/internal/call_limits.h"
#include "daybook/grpc/internal/call_queue.h"
#include "daybook/grpc/internal/grpc_versions.h"
#include "daybook/grpc/internal/health_descriptor.h"
#include "daybook/grpc/internal/health_service.h"
#include "daybook/grpc/internal/listener.h"
#include "daybook/grpc/internal/served_methods.h"
#include "daybook/grpc/internal/tls_credentials.h"

namespace daybook::rpc {
namespace {

// Before main, and after generated code, whose initializers have a higher priority.
[[maybe_unused]] const bool kAddedHealthDescriptor = internal::AddHealthDescriptor();

// What the library keeps for the whole process, set before the first server is built.
void PrepareLibrary() {
  static std::once_flag once;
  std::call_once(once, [] {
    // Held for ever: when the last server or channel goes, the library's own shutdown sometimes waits ten seconds.
    grpc_init();
    internal::ForwardLibraryLog();
  });
}

// Returns the port.
absl::StatusOr<std::uint16_t> CheckOptions(const ServerOptions& options) {
  const std::size_t colon = options.address.rfind(':');
  std::uint16_t port = 0;
  const char* const end = options.address.data() + options.address.size();
  const char* const begin = colon == std::string::npos ? end : options.address.data() + colon + 1;
  const auto [parsed, failed] = std::from_chars(begin, end, port);
  if (colon == 0 || failed != std::errc() || parsed != end) {
    return absl::InvalidArgumentError(
        absl::StrCat("gRPC address \"", options.address, "\": expected HOST:PORT, e.g. 127.0.0.1:9090"));
  }
  constexpr std::size_t kMax = std::numeric_limits<int>::max();
  for (const std::size_t bytes : {options.request_bytes_max, options.response_bytes_max, options.metadata_bytes_max}) {
    if (bytes < 1024 || bytes > kMax) return absl::InvalidArgumentError("gRPC limits must be 1 KiB to 2 GiB - 1");
  }
  if (options.connections_max < 1 || options.io_threads < 1) {
    return absl::InvalidArgumentError("a gRPC server needs at least one connection and one thread");
  }
  return port;
}

absl::StatusOr<std::shared_ptr<::grpc::ServerCredentials>> MakeCredentials(const std::optional<TlsFiles>& tls) {
  if (!tls) return ::grpc::InsecureServerCredentials();
  return internal::RenewedServerCredentials(*tls);
}

// Being linked, the reflection library adds itself to every server of the process; this takes it out of one.
class WithoutReflection final : public ::grpc::ServerBuilderOption {
 public:
  void UpdateArguments(::grpc::ChannelArguments*) override {}
  void UpdatePlugins(std::vector<std::unique_ptr<::grpc::ServerBuilderPlugin>>* plugins) override {
    std::erase_if(*plugins, [](const auto& plugin) {
      return dynamic_cast<::grpc::reflection::ProtoServerReflectionPlugin*>(plugin.get()) != nullptr;
    });
  }
};

using Metadata = std::multimap<::grpc::string_ref, ::grpc::string_ref>;

// Tells of every call's end, and makes the call a step of its trace. gRPC's own codes are Abseil's, number by number.
class AnswerTeller final : public ::grpc::experimental::Interceptor {
 public:
  AnswerTeller(const std::function<void(const Answered&)>& tell, const char* method)
      : tell_(tell), method_(method), began_(MonotonicNow()) {}

  void Intercept(::grpc::experimental::InterceptorBatchMethods* batch) override {
    using Hook = ::grpc::experimental::InterceptionHookPoints;
    if (IsTracing() && batch->QueryInterceptionHookPoint(Hook::POST_RECV_INITIAL_METADATA)) {
      BeginSpan(*batch->GetRecvInitialMetadata());
    }
    if (batch->QueryInterceptionHookPoint(Hook::PRE_SEND_STATUS)) {
      const auto code = static_cast<absl::StatusCode>(batch->GetSendStatus().error_code());
      tell_({method_, code, MonotonicNow() - began_});
      EndSpan(code);
    }
    batch->Proceed();
  }

 private:
  // The method then finds its own step under the caller's key.
  void BeginSpan(Metadata& metadata) {
    const auto callers = metadata.find("traceparent");
    const std::string_view caller = callers == metadata.end()
                                        ? std::string_view()
                                        : std::string_view(callers->second.data(), callers->second.size());
    span_ = RequestSpan(caller, method_ + 1, Clock::System().Now());  // without the first slash
    if (!span_) return;
    metadata.erase("traceparent");
    metadata.emplace("traceparent", span_->context);
    if (span_->parent.empty()) metadata.erase("tracestate");  // it belongs to another trace
    std::vector<std::string_view> states;
    for (auto [at, end] = metadata.equal_range("tracestate"); at != end; ++at) {
      states.emplace_back(at->second.data(), at->second.size());
    }
    daybook::internal::NoteTraceState(span_->context, states);
  }

  void EndSpan(absl::StatusCode code) {
    if (!span_) return;
    Span ended = *span_;  // the metadata still refers to this one
    ended.attributes = {{"rpc.response.status_code", absl::StatusCodeToString(code)}};
    const bool is_servers_fault = code == absl::StatusCode::kInternal || code == absl::StatusCode::kUnavailable ||
                                  code == absl::StatusCode::kDataLoss || code == absl::StatusCode::kUnknown;
    if (is_servers_fault) ended.error = absl::StatusCodeToString(code);
    daybook::EndSpan(std::move(ended));
  }

  const std::function<void(const Answered&)>& tell_;
  const char* const method_;  // the registered method's
  const absl::Duration began_;
  std::optional<Span> span_;
};

class AnswerTellers final : public ::grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  explicit AnswerTellers(const std::function<void(const Answered&)>& tell) : tell_(tell) {}
  ::grpc::experimental::Interceptor* CreateServerInterceptor(::grpc::experimental::ServerRpcInfo* call) override {
    return new AnswerTeller(tell_, call->method());
  }

 private:
  const std::function<void(const Answered&)>& tell_;
};

void AddInterceptors(const internal::ServedMethods& methods, const std::function<void(const Answered&)>& tell,
                     ::grpc::ServerBuilder& builder) {
  std::vector<std::unique_ptr<::grpc::experimental::ServerInterceptorFactoryInterface>> interceptors;
  interceptors.push_back(methods.NewInterceptors());
  if (tell) interceptors.push_back(std::make_unique<AnswerTellers>(tell));
  builder.experimental().SetInterceptorCreators(std::move(interceptors));
}

// Bounds what gRPC holds before a method sees it, such as unfinished requests, and the threads of synchronous methods.
void SetQuota(const ServerOptions& options, ::grpc::ServerBuilder& builder) {
  constexpr std::size_t kBytesPerThread = 32 << 20;
  constexpr std::size_t kThreadsMin = 16;
  constexpr std::size_t kBytesPerStream = 8 << 10;
  constexpr std::size_t kStreamsMin = 1024;
  daybook::internal::Budget& budget = daybook::internal::Budget::OfProcess();
  ::grpc::ResourceQuota quota("daybook");
  if (options.audience == Audience::kPeers) {
    quota.Resize(options.memory_bytes_max);
  } else {
    quota.SetMaxThreads(static_cast<int>(std::max(budget.limits().memory_bytes / kBytesPerThread, kThreadsMin)));
    const std::size_t call_bytes_max = std::min(options.memory_bytes_max, budget.request_bytes().limit());
    // The server refuses a connection's calls before this. It bounds those that gRPC reads ahead, or refuses itself.
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS,
                               static_cast<int>(std::max(call_bytes_max / kBytesPerStream, kStreamsMin)));
    // gRPC cancels arbitrary calls at its quota, so the server's own limit comes first.
    quota.Resize(2 * call_bytes_max);
  }
  builder.SetResourceQuota(quota);
}

void ApplyLimits(const ServerOptions& options, ::grpc::ServerBuilder& builder) {
  builder.SetMaxReceiveMessageSize(static_cast<int>(options.request_bytes_max));
  builder.SetMaxSendMessageSize(static_cast<int>(options.response_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, static_cast<int>(options.metadata_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             static_cast<int>(absl::ToInt64Milliseconds(options.pings_at_most_every)));
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);  // see decompression.h
  // Recent versions would cancel a burst of more than 1,000 calls, although the limits have room for it.
  constexpr int kPendingCallsMax = 1 << 16;
  builder.AddChannelArgument("grpc.server.max_pending_requests", kPendingCallsMax);
  builder.AddChannelArgument("grpc.server.max_pending_requests_hard_limit", kPendingCallsMax);
  SetQuota(options, builder);
  // Only the reflection service is synchronous: two threads are plenty.
  builder.SetSyncServerOption(::grpc::ServerBuilder::NUM_CQS, 1);
  builder.SetSyncServerOption(::grpc::ServerBuilder::MIN_POLLERS, 1);
  builder.SetSyncServerOption(::grpc::ServerBuilder::MAX_POLLERS, 2);
}

}  // namespace

struct Server::Impl {
  Impl(ServerOptions given, std::set<std::string> services)
      : options(std::move(given)), health_service(std::move(services)) {}

  const ServerOptions options;
  internal::CallLimits limits{options, daybook::internal::Budget::OfProcess()};
  internal::HealthService health_service;
  std::shared_ptr<::grpc::ServerCredentials> credentials;
  std::optional<internal::CallQueue> queue;
  std::optional<internal::ServedMethods> methods;
  std::unique_ptr<::grpc::Server> server;
  internal::Listener listener{limits};

  std::atomic<bool> draining = false;
  std::optional<daybook::internal::PeriodicTask> health;

  bool Ready() const;
  absl::Status Serve(const std::vector<ServiceEntry>& services);
};

bool Server::Impl::Ready() const {
  if (!options.ready) return true;
  try {
    return options.ready();
  } catch (...) {
    return false;
  }
}

absl::Status Server::Impl::Serve(const std::vector<ServiceEntry>& services) {
  ::grpc::ServerBuilder builder;
  ApplyLimits(options, builder);
  if (options.reflection == Reflection::kOff) builder.SetOption(std::make_unique<WithoutReflection>());
  methods.emplace(limits, queue.emplace(builder.AddCompletionQueue()));
  for (const ServiceEntry& entry : services) DAYBOOK_RETURN_IF_ERROR(methods->Add(entry, builder));
  DAYBOOK_RETURN_IF_ERROR(methods->Add({"grpc.health.v1.Health", &health_service}, builder));
  AddInterceptors(*methods, options.on_answered, builder);
  auto acceptor = builder.experimental().AddExternalConnectionAcceptor(
      ::grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, credentials);
  server = builder.BuildAndStart();
  if (server == nullptr) {
    return absl::FailedPreconditionError("the gRPC server cannot start. Check that no service is added twice");
  }
  health_service.SetServing(Ready());
  methods->Start();
  queue->Start(options.io_threads);
  listener.Start(std::move(acceptor));
  health.emplace(options.ready_poll, [this] { health_service.SetServing(Ready()); });
  return absl::OkStatus();
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(ServerOptions options, std::vector<ServiceEntry> services) {
  std::set<std::string> names;
  for (const ServiceEntry& entry : services) {
    options.response_bytes_max = std::max(options.response_bytes_max, entry.response_bytes_max);
    names.insert(entry.name);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint16_t port, CheckOptions(options));
  PrepareLibrary();
  auto impl = std::make_unique<Impl>(std::move(options), std::move(names));
  DAYBOOK_ASSIGN_OR_RETURN(impl->credentials, MakeCredentials(impl->options.tls));
  const std::string& address = impl->options.address;
  if (const absl::Status bound = impl->listener.Bind(address.substr(0, address.rfind(':')), port); !bound.ok()) {
    const std::string message = absl::StrCat("gRPC address ", address, ": cannot listen there (", bound.message(),
                                             "); is another process using it?");
    return daybook::internal::WithListenAddress(absl::FailedPreconditionError(message), address);
  }
  DAYBOOK_RETURN_IF_ERROR(impl->Serve(services));
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Server::~Server() {
  if (const absl::Status drained = Drain(absl::ZeroDuration()); !drained.ok()) {
    Log(LogLevel::kWarning, "the gRPC server stopped while calls were in flight", {{"status", drained.ToString()}});
  }
}

std::uint16_t Server::port() const { return impl_->listener.port(); }

std::string Server::address() const {
  return absl::StrCat(impl_->options.address.substr(0, impl_->options.address.rfind(':')), ":", port());
}

absl::Status Server::Drain(absl::Duration limit) {
  if (impl_->draining.exchange(true)) return absl::OkStatus();
  impl_->health.reset();
  impl_->health_service.SetServing(false);
  impl_->listener.Stop();
  const absl::Duration start = MonotonicNow();
  const auto deadline = absl::ToChronoTime(ToAbslTime(Clock::System().Now()) + limit);
  impl_->server->Shutdown(deadline);
  impl_->queue->Stop();
  if (limit == absl::ZeroDuration() || MonotonicNow() - start < limit) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat("gRPC server ", address(), ": calls in flight were cancelled"));
}

}  // namespace daybook::rpc
