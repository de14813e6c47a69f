#ifndef DAYBOOK_HTTP_INTERNAL_TLS_CONTEXT_H_
#define DAYBOOK_HTTP_INTERNAL_TLS_CONTEXT_H_

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/tls.h"

namespace daybook::http::internal {

// Provides the context for new connections, with TLS 1.2 or later. Each renewal of the files gets a new context, so
// that a client of a removed CA cannot resume its session.
//
// Thread safety: Current from any thread.
class TlsContext {
 public:
  using Role = daybook::internal::TlsRole;

  // kInvalidArgument as RenewedTls::Open.
  static absl::StatusOr<std::unique_ptr<TlsContext>> Open(const TlsFiles& files, Role role);

  // A stream may outlive the pointer, because OpenSSL counts references to the context.
  std::shared_ptr<boost::asio::ssl::context> Current();

 private:
  TlsContext(TlsFiles files, Role role, std::shared_ptr<daybook::internal::RenewedTls> renewed);
  absl::Status Rebuild() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const TlsFiles files_;
  const Role role_;
  const std::shared_ptr<daybook::internal::RenewedTls> renewed_;

  absl::Mutex mu_;
  std::shared_ptr<const TlsIdentity> identity_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<boost::asio::ssl::context> context_ ABSL_GUARDED_BY(mu_);
};

// Returns the certificate that the other end presented in a completed handshake, in PEM, or null.
std::shared_ptr<const std::string> PeerCertificate(const SSL& connection);

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_TLS_CONTEXT_H_
