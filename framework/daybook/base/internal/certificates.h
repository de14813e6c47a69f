#ifndef DAYBOOK_BASE_INTERNAL_CERTIFICATES_H_
#define DAYBOOK_BASE_INTERNAL_CERTIFICATES_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/internal/tls.h"

// Checks the contents of TLS files. Parts without a path are skipped. Errors are kInvalidArgument, and name the file.
namespace daybook::internal {

absl::StatusOr<std::string> ReadPemFile(const std::string& path);

// Checks that OpenSSL can load `texts`. In the result, `private_key` holds only the key, decrypted.
absl::StatusOr<TlsIdentity> DecodeIdentity(const TlsFiles& files, TlsIdentity texts, const std::string& key_password);

// A chain expires with its first link to expire. A CA file expires with the chain's issuer, or else with its last CA to
// expire, because bundles often keep CAs that nobody uses.
std::map<std::string, absl::Time> ExpiryByFile(const TlsFiles& files, const TlsIdentity& identity);
absl::Time ValidFrom(const TlsIdentity& identity);

absl::Status CheckCompleteAndValid(const TlsFiles& files, const TlsIdentity& identity, absl::Time now);
absl::Status CheckKeyUsage(const TlsFiles& files, const TlsIdentity& identity, TlsRole role);

// Checks that a peer with the same CAs accepts the certificate, from a client and from a server at "host:port".
absl::Status CheckAsPeer(const TlsFiles& files, const TlsIdentity& identity, const std::string& address);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_CERTIFICATES_H_
