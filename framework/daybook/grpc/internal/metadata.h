#ifndef DAYBOOK_GRPC_INTERNAL_METADATA_H_
#define DAYBOOK_GRPC_INTERNAL_METADATA_H_

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>
#include <grpcpp/server_context.h>

#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "daybook/base/internal/client_certificate.h"
#include "daybook/base/strings.h"

namespace daybook::rpc::internal {

// Returns all values of a metadata key in any case, or of ClientCertificateHeader(). They live as long as the call.
inline std::vector<std::string_view> MetadataValues(const ::grpc::ServerContextBase& context, std::string_view key) {
  std::vector<std::string_view> values;
  if (daybook::internal::IsClientCertificateHeader(key)) {
    if (const auto peer = context.auth_context()) {
      for (const ::grpc::string_ref& pem : peer->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME))
        values.emplace_back(pem.data(), pem.size());
    }
    return values;
  }
  const std::string lower = absl::AsciiStrToLower(ToAbsl(key));
  for (auto [at, end] = context.client_metadata().equal_range(lower); at != end; ++at)
    values.emplace_back(at->second.data(), at->second.size());
  return values;
}

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_METADATA_H_
