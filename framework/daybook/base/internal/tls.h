#ifndef DAYBOOK_BASE_INTERNAL_TLS_H_
#define DAYBOOK_BASE_INTERNAL_TLS_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace daybook {

// Where a server's TLS identity lies: paths of PEM files.
struct TlsFiles {
  std::string certificate_chain;  // the server's certificate first, then those that lead to its authority
  std::string private_key;        // of the first certificate; not encrypted
  std::string client_authority;   // certificates of those who may vouch for clients; "" = clients need no certificate
};

// What the files held, in PEM.
struct TlsIdentity {
  std::string certificate_chain;
  std::string private_key;
  std::string client_authority;
};

namespace internal {

// Checks that a peer with the same CAs accepts the certificate now, from a client and from a server at `address`, which
// is "host:port". kInvalidArgument names the file and the cause.
absl::Status CheckPeerCertificate(const TlsFiles& files, const std::string& address);

enum class TlsRole { kServer, kClient };

// The last usable contents of TLS files that another program renews. Every link gets its certificates from here.
//
// Thread safety: every method from any thread.
// Invariants:
//  1. All users of the same files share one object, so they accept or refuse a renewal together.
//  2. The files are replaced as a set, and only by one that is complete, valid now, and fit for each user's role.
class RenewedTls {
 public:
  // A client may leave out its certificate and key, and `client_authority` has the CAs of its servers.
  // kInvalidArgument, naming the file: it cannot be read, holds no certificate or key, or the key is not the
  // certificate's.
  static absl::StatusOr<std::shared_ptr<RenewedTls>> Open(const TlsFiles& files, TlsRole role,
                                                          const std::string& key_password = "");
  virtual ~RenewedTls() = default;

  // Returns another pointer after each renewal. The key is not encrypted.
  virtual std::shared_ptr<const TlsIdentity> Current() const = 0;

  // Also refuses renewals that would fail CheckPeerCertificate.
  virtual void RequireAcceptanceAt(const std::string& address) = 0;

  // Copies the contents to a library that cannot ask for them: now, and before each renewal, which an error postpones.
  // It replaces an earlier `copy`, and must not call this object.
  virtual absl::Status MirrorTo(std::function<absl::Status(const TlsIdentity&)> copy) = 0;
};

}  // namespace internal
}  // namespace daybook

#endif  // DAYBOOK_BASE_INTERNAL_TLS_H_
