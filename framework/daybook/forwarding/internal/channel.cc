#include "daybook/forwarding/internal/channel.h"

#include "daybook/grpc/internal/server.h"

namespace daybook::forwarding {
namespace {

// A new leader is usually noticed earlier.
constexpr int kPingEveryMs = 2000;
constexpr int kReconnectMaxMs = 500;
// An instance may come back with another IP address. The name is resolved again only after a connection has failed.
constexpr int kConnectTimeoutMs = 5000;
constexpr int kResolveAgainMs = 1000;

}  // namespace

absl::StatusOr<std::shared_ptr<::grpc::ChannelCredentials>> CredentialsOf(const std::optional<TlsFiles>& tls) {
  if (!tls) return ::grpc::InsecureChannelCredentials();
  return rpc::internal::RenewedChannelCredentials(*tls);
}

::grpc::ChannelArguments ChannelArgumentsOfInstances() {
  ::grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kPingEveryMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingEveryMs);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectMaxMs / 10);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kReconnectMaxMs);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kConnectTimeoutMs);  // despite its name
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, kResolveAgainMs);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetMaxSendMessageSize(-1);
  return arguments;
}

}  // namespace daybook::forwarding
