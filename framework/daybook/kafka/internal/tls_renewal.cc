// librdkafka loads certificates once, and does not expose its SSL_CTX. Replacing a client would abort transactions and
// rebalance groups. OpenSSL, however, reports each new SSL_CTX to the owners of "ex data". That gives us the context,
// in which we set the current certificates at the start of each handshake. librdkafka's verification is unchanged.
#include "daybook/kafka/internal/tls_renewal.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <new>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/log.h"
#include "daybook/kafka/internal/handles.h"

namespace daybook::bus::internal {
namespace {

using SharedTls = std::shared_ptr<daybook::internal::RenewedTls>;
using BioHandle = std::unique_ptr<BIO, DestroyBy<BIO_free>>;
using CertificateHandle = std::unique_ptr<X509, DestroyBy<X509_free>>;

// The files for the next context that this thread creates.
thread_local const SharedTls* tls_of_next_context = nullptr;

int TlsDataIndex();

BioHandle BioOf(const std::string& pem) { return BioHandle(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))); }

std::vector<CertificateHandle> CertificatesOf(const std::string& pem) {
  const BioHandle bio = BioOf(pem);
  std::string no_password;
  std::vector<CertificateHandle> all;
  while (X509* next = PEM_read_bio_X509_AUX(bio.get(), nullptr, nullptr, no_password.data())) all.emplace_back(next);
  return all;
}

// This replaces the context's CA store, so the connection does not trust a removed CA.
bool SetAuthorities(const TlsIdentity& identity, SSL* connection) {
  if (identity.client_authority.empty()) return true;
  const std::unique_ptr<X509_STORE, DestroyBy<X509_STORE_free>> store(X509_STORE_new());
  if (store == nullptr) return false;
  for (const auto& authority : CertificatesOf(identity.client_authority))
    X509_STORE_add_cert(store.get(), authority.get());
  return SSL_ctrl(connection, SSL_CTRL_SET_VERIFY_CERT_STORE, 1, store.get()) == 1 &&
         SSL_ctrl(connection, SSL_CTRL_SET_CHAIN_CERT_STORE, 1, store.get()) == 1;
}

bool SetCertificate(const TlsIdentity& identity, SSL* connection) {
  const std::vector<CertificateHandle> chain = CertificatesOf(identity.certificate_chain);
  if (chain.empty()) return true;
  const std::unique_ptr<EVP_PKEY, DestroyBy<EVP_PKEY_free>> key(
      PEM_read_bio_PrivateKey(BioOf(identity.private_key).get(), nullptr, nullptr, nullptr));
  SSL_certs_clear(connection);  // the previous key may be of another type
  bool is_set =
      SSL_use_certificate(connection, chain.front().get()) == 1 && SSL_use_PrivateKey(connection, key.get()) == 1;
  for (std::size_t i = 1; is_set && i < chain.size(); ++i) {
    is_set = SSL_ctrl(connection, SSL_CTRL_CHAIN_CERT, 1, chain[i].get()) == 1;
  }
  return is_set;
}

void OnTlsProgress(const SSL* progressing, int step, int) noexcept {
  if (step != SSL_CB_HANDSHAKE_START) return;
  SSL* const connection = const_cast<SSL*>(progressing);
  const auto& tls = *static_cast<SharedTls*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), TlsDataIndex()));
  const std::shared_ptr<const TlsIdentity> identity = tls->Current();
  if (!SetAuthorities(*identity, connection) || !SetCertificate(*identity, connection)) {
    Log(LogLevel::kError, "OpenSSL refuses the current certificates for Kafka, so this connection fails. Replace them");
    SSL_set_verify(connection, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 0; });
  }
  ERR_clear_error();
}

void OnNewTlsContext(void* context, void*, CRYPTO_EX_DATA* data, int index, long, void*) noexcept {
  if (tls_of_next_context == nullptr) return;
  auto* const tls = new (std::nothrow) SharedTls(*tls_of_next_context);
  if (tls == nullptr || CRYPTO_set_ex_data(data, index, tls) != 1) {
    delete tls;
    return;
  }
  SSL_CTX_set_info_callback(static_cast<SSL_CTX*>(context), OnTlsProgress);
  tls_of_next_context = nullptr;
}

void OnFreeTlsContext(void*, void* tls, CRYPTO_EX_DATA*, int, long, void*) noexcept {
  delete static_cast<SharedTls*>(tls);
}

int TlsDataIndex() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, OnNewTlsContext, nullptr, OnFreeTlsContext);
  return index;
}

}  // namespace

rd_kafka_t* CreateWithRenewedTls(const SharedTls& tls, absl::FunctionRef<rd_kafka_t*()> create) {
  if (tls == nullptr) return create();
  TlsDataIndex();  // registers the callbacks
  tls_of_next_context = &tls;
  rd_kafka_t* const client = create();
  if (std::exchange(tls_of_next_context, nullptr) != nullptr && client != nullptr) {
    Log(LogLevel::kWarning,
        "this librdkafka has its own copy of OpenSSL, so renewed Kafka certificates need a restart. Use one that "
        "links the shared library");
  }
  return client;
}

}  // namespace daybook::bus::internal
