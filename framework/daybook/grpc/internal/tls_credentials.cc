// gRPC 1.51 can renew a client's certificates only by watching files, and it uses whatever it finds there. It therefore
// watches copies in memory, which hold only what RenewedTls has accepted.
#include "daybook/grpc/internal/tls_credentials.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/grpc_versions.h"
#include "daybook/grpc/internal/server.h"

namespace daybook::rpc::internal {
namespace {

using daybook::internal::RenewedTls;
using daybook::internal::TlsRole;

constexpr unsigned kRefreshSeconds = 1;

// A file in memory that is replaced atomically. It is never closed: gRPC reads it for as long as any connection lives,
// and must not find another file under its number.
class MemoryFile {
 public:
  absl::Status Replace(const std::string& text) {
    const absl::MutexLock lock(&mu_);
    // gRPC compares whole seconds to notice a change between reading the key and reading the certificate.
    const timespec modified = {++version_, 0};
    const std::array<timespec, 2> times = {modified, modified};
    const int next = memfd_create("daybook-tls", MFD_CLOEXEC);
    const bool is_replaced = next >= 0 && write(next, text.data(), text.size()) == std::ssize(text) &&
                             futimens(next, times.data()) == 0 && access(PathOf(next).c_str(), R_OK) == 0 &&
                             (descriptor_ < 0 || dup3(next, descriptor_, O_CLOEXEC) >= 0);
    const int error = errno;
    if (is_replaced && descriptor_ < 0) descriptor_ = next;
    if (next >= 0 && next != descriptor_) close(next);
    if (is_replaced) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("TLS: cannot pass the certificates to gRPC: ", std::generic_category().message(error),
                     ". Mount /proc, allow memfd_create, and check the limit of open files"));
  }

  std::string path() const {
    const absl::MutexLock lock(&mu_);
    return PathOf(descriptor_);
  }

 private:
  static std::string PathOf(int descriptor) { return absl::StrCat("/proc/self/fd/", descriptor); }

  mutable absl::Mutex mu_;
  int descriptor_ ABSL_GUARDED_BY(mu_) = -1;
  time_t version_ ABSL_GUARDED_BY(mu_) = 0;
};

struct TlsCopy {
  MemoryFile key_and_chain;
  MemoryFile authorities;
};

TlsCopy& CopyOf(const TlsFiles& files) {
  static auto* const mu = new absl::Mutex;
  static auto* const copies = new std::map<std::array<std::string, 3>, TlsCopy>;
  const absl::MutexLock lock(mu);
  if (copies->empty()) grpc_init();  // a provider does not initialize the library
  return (*copies)[{files.certificate_chain, files.private_key, files.client_authority}];
}

absl::StatusOr<CertificateProvider> ProviderOf(const TlsFiles& files, RenewedTls& tls) {
  TlsCopy& copy = CopyOf(files);
  DAYBOOK_RETURN_IF_ERROR(tls.MirrorTo([&copy](const TlsIdentity& identity) {
    DAYBOOK_RETURN_IF_ERROR(copy.authorities.Replace(identity.client_authority));
    return copy.key_and_chain.Replace(identity.private_key + identity.certificate_chain);
  }));
  return std::make_shared<::grpc::experimental::FileWatcherCertificateProvider>(
      copy.key_and_chain.path(), copy.key_and_chain.path(),
      files.client_authority.empty() ? "" : copy.authorities.path(), kRefreshSeconds);
}

// Returns a pointer to the credentials that also owns `tls`.
template <class Credentials>
std::shared_ptr<Credentials> Owning(std::shared_ptr<RenewedTls> tls, const std::shared_ptr<Credentials>& credentials) {
  using Both = std::pair<std::shared_ptr<RenewedTls>, std::shared_ptr<Credentials>>;
  return {std::make_shared<Both>(std::move(tls), credentials), credentials.get()};
}

}  // namespace

absl::StatusOr<std::shared_ptr<::grpc::ServerCredentials>> RenewedServerCredentials(const TlsFiles& files) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto tls, RenewedTls::Open(files, TlsRole::kServer));
  DAYBOOK_ASSIGN_OR_RETURN(const CertificateProvider provider, ProviderOf(files, *tls));
  return Owning(tls, ServerCredentialsFrom(provider, files));
}

absl::StatusOr<std::shared_ptr<::grpc::ChannelCredentials>> RenewedChannelCredentials(const TlsFiles& files) {
  if (files.certificate_chain.empty()) return absl::InvalidArgumentError("TLS: this link needs a certificate file");
  DAYBOOK_ASSIGN_OR_RETURN(const auto tls, RenewedTls::Open(files, TlsRole::kClient));
  DAYBOOK_ASSIGN_OR_RETURN(const CertificateProvider provider, ProviderOf(files, *tls));
  return Owning(tls, ChannelCredentialsFrom(provider, files));
}

}  // namespace daybook::rpc::internal
