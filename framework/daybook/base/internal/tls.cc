#include "daybook/base/internal/tls.h"

#include "daybook/base/internal/certificates.h"
#include "daybook/base/status.h"

namespace daybook {

absl::Status internal::CheckPeerCertificate(const TlsFiles& files, const std::string& address) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto tls, RenewedTls::Open(files, TlsRole::kServer));
  return CheckAsPeer(files, *tls->Current(), address);
}

}  // namespace daybook
