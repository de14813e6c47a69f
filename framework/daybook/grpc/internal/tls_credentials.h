#ifndef DAYBOOK_GRPC_INTERNAL_TLS_CREDENTIALS_H_
#define DAYBOOK_GRPC_INTERNAL_TLS_CREDENTIALS_H_

#include <grpcpp/grpcpp.h>

#include <memory>

#include "absl/status/statusor.h"
#include "daybook/base/internal/tls.h"

namespace daybook::rpc::internal {

// The credentials follow renewals of the files while the caller keeps the pointer. Errors as RenewedTls::Open.
absl::StatusOr<std::shared_ptr<::grpc::ServerCredentials>> RenewedServerCredentials(const TlsFiles& files);

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_TLS_CREDENTIALS_H_
