#ifndef DAYBOOK_FORWARDING_INTERNAL_CHANNEL_H_
#define DAYBOOK_FORWARDING_INTERNAL_CHANNEL_H_

#include <grpcpp/grpcpp.h>

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "daybook/base/internal/tls.h"

namespace daybook::forwarding {

// How this instance shows itself to the others. kInvalidArgument, naming a TLS file that cannot be used.
// Channels follow renewals of the files while the caller keeps the pointer.
absl::StatusOr<std::shared_ptr<::grpc::ChannelCredentials>> CredentialsOf(const std::optional<TlsFiles>& tls);

// Of every connection to another instance. One that does not answer a ping within seconds counts as gone.
::grpc::ChannelArguments ChannelArgumentsOfInstances();

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_CHANNEL_H_
