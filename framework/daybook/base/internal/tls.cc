#include "daybook/base/internal/tls.h"

#include "daybook/base/internal/certificates.h"
#include "daybook/base/status.h"

namespace daybook {

absl::StatusOr<TlsIdentity> ReadTls(const TlsFiles& files) {
  TlsIdentity identity;
  DAYBOOK_ASSIGN_OR_RETURN(identity.certificate_chain, internal::ReadPemFile(files.certificate_chain));
  DAYBOOK_ASSIGN_OR_RETURN(identity.private_key, internal::ReadPemFile(files.private_key));
  if (!files.client_authority.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(identity.client_authority, internal::ReadPemFile(files.client_authority));
  }
  DAYBOOK_RETURN_IF_ERROR(internal::DecodeIdentity(files, identity, "").status());
  return identity;
}

absl::Status internal::CheckPeerCertificate(const TlsFiles& files, const std::string& address) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto tls, RenewedTls::Open(files, TlsRole::kServer));
  return CheckAsPeer(files, *tls->Current(), address);
}

}  // namespace daybook
