#include "daybook/base/internal/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"

namespace daybook::internal {
namespace {

template <auto Free>
struct Freer {
  void operator()(auto* owned) const { Free(owned); }
};
template <class T, auto Free>
using Owned = std::unique_ptr<T, Freer<Free>>;
using Certificate = Owned<X509, X509_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Bio = Owned<BIO, BIO_free>;

absl::Status Bad(const std::string& path, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("TLS: ", path, ": ", what));
}

Bio OpenPem(const std::string& pem) { return Bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))); }

// Stops at the first damaged certificate.
std::vector<Certificate> ParseCertificates(const std::string& pem) {
  const Bio bio = OpenPem(pem);
  std::string no_password;
  std::vector<Certificate> all;
  while (X509* next = PEM_read_bio_X509_AUX(bio.get(), nullptr, nullptr, no_password.data())) all.emplace_back(next);
  ERR_clear_error();
  return all;
}

// Even an empty password keeps OpenSSL from asking for one at the terminal.
Key ParseKey(const std::string& pem, std::string password) {
  Key key(PEM_read_bio_PrivateKey(OpenPem(pem).get(), nullptr, nullptr, password.data()));
  ERR_clear_error();
  return key;
}

absl::Time TimeOf(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? absl::FromTM(parts, absl::UTCTimeZone()) : absl::UnixEpoch();
}

absl::Time ExpiryOf(const Certificate& certificate) { return TimeOf(X509_get0_notAfter(certificate.get())); }

std::string Utc(absl::Time time) { return absl::FormatTime(time, absl::UTCTimeZone()); }

absl::Status CheckComplete(const std::string& path, const std::string& pem) {
  std::size_t markers = 0;
  for (std::size_t at = 0; (at = pem.find("CERTIFICATE-----", at)) != std::string::npos; ++at) ++markers;
  const absl::string_view text = absl::StripTrailingAsciiWhitespace(pem);
  const absl::string_view last_line = text.substr(text.rfind('\n') + 1);
  const bool is_cut = absl::StartsWith(last_line, "-----B");
  if (!is_cut && markers == 2 * ParseCertificates(pem).size()) return absl::OkStatus();
  return Bad(path, "has an incomplete or damaged certificate");
}

// OpenSSL refuses keys and signatures that are too weak for the system's security level.
absl::Status CheckStrength(const std::string& path, const std::vector<Certificate>& chain) {
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_method()));
  bool is_accepted = context != nullptr && SSL_CTX_use_certificate(context.get(), chain.front().get()) == 1;
  for (std::size_t i = 1; is_accepted && i < chain.size(); ++i) {
    is_accepted = SSL_CTX_ctrl(context.get(), SSL_CTRL_CHAIN_CERT, 1, chain[i].get()) == 1;
  }
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return is_accepted ? absl::OkStatus() : Bad(path, reason == nullptr ? "OpenSSL refuses it" : reason);
}

int PurposeOf(TlsRole role) { return role == TlsRole::kServer ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT; }

// Returns X509_V_OK, or why the identity's own CAs do not vouch for its certificate.
int VerifyChain(const TlsIdentity& identity, TlsRole role) {
  const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  for (const Certificate& ca : ParseCertificates(identity.client_authority)) X509_STORE_add_cert(store.get(), ca.get());
  const std::vector<Certificate> chain = ParseCertificates(identity.certificate_chain);
  STACK_OF(X509)* const untrusted = sk_X509_new_null();
  const absl::Cleanup release = [untrusted] {
    sk_X509_free(untrusted);
    ERR_clear_error();
  };
  for (const Certificate& link : chain) sk_X509_push(untrusted, link.get());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (X509_STORE_CTX_init(check.get(), store.get(), chain.front().get(), untrusted) != 1) return X509_V_ERR_OUT_OF_MEM;
  X509_STORE_CTX_set_purpose(check.get(), PurposeOf(role));
  return X509_verify_cert(check.get()) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check.get());
}

// As in gRPC, the common name counts only in a certificate without alternative names.
bool HasName(X509* certificate, const std::string& host) {
  constexpr int kNotAnIpAddress = -2;
  if (const int found = X509_check_ip_asc(certificate, host.c_str(), 0); found != kNotAnIpAddress) return found == 1;
  unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
  if (X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) >= 0) flags |= X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  return X509_check_host(certificate, host.data(), host.size() - (host.ends_with('.') ? 1 : 0), flags, nullptr) == 1;
}

}  // namespace

absl::StatusOr<std::string> ReadPemFile(const std::string& path) {
  if (path.empty()) return Bad("(no path)", "cannot be read");
  absl::StatusOr<std::string> text = ReadTextFile(path);
  if (!text.ok()) return absl::InvalidArgumentError(absl::StrCat("TLS: ", text.status().message()));
  return text;
}

absl::StatusOr<TlsIdentity> DecodeIdentity(const TlsFiles& files, TlsIdentity texts, const std::string& key_password) {
  constexpr char kNoCertificate[] = "holds no certificate in PEM form";
  if (!files.client_authority.empty() && ParseCertificates(texts.client_authority).empty()) {
    return Bad(files.client_authority, kNoCertificate);
  }
  if (files.certificate_chain.empty()) return texts;
  const std::vector<Certificate> chain = ParseCertificates(texts.certificate_chain);
  if (chain.empty()) return Bad(files.certificate_chain, kNoCertificate);
  const Key key = ParseKey(texts.private_key, key_password);
  if (key == nullptr) {
    return Bad(files.private_key, key_password.empty() ? "holds no private key in PEM form, or an encrypted one"
                                                       : "holds no private key in PEM form that the password opens");
  }
  const bool belong_together = X509_check_private_key(chain.front().get(), key.get()) == 1;
  ERR_clear_error();
  if (!belong_together) {
    return Bad(files.private_key, absl::StrCat("is not the key of the first certificate in ", files.certificate_chain));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckStrength(files.certificate_chain, chain));
  const Bio plain(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_PrivateKey(plain.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return Bad(files.private_key, "holds a key that OpenSSL cannot export");
  }
  texts.private_key.resize(BIO_ctrl_pending(plain.get()));
  BIO_read(plain.get(), texts.private_key.data(), static_cast<int>(texts.private_key.size()));
  return texts;
}

std::map<std::string, absl::Time> ExpiryByFile(const TlsFiles& files, const TlsIdentity& identity) {
  std::map<std::string, absl::Time> expiries;
  const std::vector<Certificate> chain = ParseCertificates(identity.certificate_chain);
  std::pair<bool, absl::Time> best_ca = {false, absl::InfinitePast()};
  for (const Certificate& ca : ParseCertificates(identity.client_authority)) {
    const bool is_issuer = !chain.empty() && X509_check_issued(ca.get(), chain.back().get()) == X509_V_OK;
    best_ca = std::max(best_ca, {is_issuer, ExpiryOf(ca)});
    expiries[files.client_authority] = best_ca.second;
  }
  for (const Certificate& link : chain) {
    absl::Time& earliest = expiries.try_emplace(files.certificate_chain, absl::InfiniteFuture()).first->second;
    earliest = std::min(earliest, ExpiryOf(link));
  }
  return expiries;
}

absl::Time ValidFrom(const TlsIdentity& identity) {
  const std::vector<Certificate> chain = ParseCertificates(identity.certificate_chain);
  return chain.empty() ? absl::InfinitePast() : TimeOf(X509_get0_notBefore(chain.front().get()));
}

absl::Status CheckCompleteAndValid(const TlsFiles& files, const TlsIdentity& identity, absl::Time now) {
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(files.certificate_chain, identity.certificate_chain));
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(files.client_authority, identity.client_authority));
  for (const auto& [file, expiry] : ExpiryByFile(files, identity)) {
    if (expiry <= now) return Bad(file, "expired at " + Utc(expiry));
  }
  const absl::Time start = ValidFrom(identity);
  return start <= now ? absl::OkStatus() : Bad(files.certificate_chain, "is not valid before " + Utc(start));
}

absl::Status CheckKeyUsage(const TlsFiles& files, const TlsIdentity& identity, TlsRole role) {
  const std::vector<Certificate> chain = ParseCertificates(identity.certificate_chain);
  if (chain.empty() || X509_check_purpose(chain.front().get(), PurposeOf(role), 0) == 1) return absl::OkStatus();
  return Bad(files.certificate_chain,
             absl::StrCat("its key usage does not allow ", role == TlsRole::kServer ? "serverAuth" : "clientAuth"));
}

absl::Status CheckAsPeer(const TlsFiles& files, const TlsIdentity& identity, const std::string& address) {
  std::string host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  const std::vector<Certificate> chain = ParseCertificates(identity.certificate_chain);
  if (chain.empty() || !HasName(chain.front().get(), host)) {
    return Bad(files.certificate_chain, "peers would refuse it, because it lacks the announced name " + host);
  }
  if (files.client_authority.empty()) return absl::OkStatus();
  for (const TlsRole role : {TlsRole::kServer, TlsRole::kClient}) {
    DAYBOOK_RETURN_IF_ERROR(CheckKeyUsage(files, identity, role));
    if (const int error = VerifyChain(identity, role); error != X509_V_OK) {
      return Bad(files.certificate_chain, absl::StrCat("peers that trust ", files.client_authority,
                                                       " would refuse it: ", X509_verify_cert_error_string(error)));
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::internal
