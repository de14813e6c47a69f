#include "daybook/auth/internal/key_set.h"

#include <Poco/JWT/Signer.h>
#include <Poco/JWT/Token.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "daybook/auth/internal/json_members.h"

namespace daybook::auth::internal {
namespace {

constexpr int kRsaBitsMin = 2048;

// The library reads PEM, but not JSON Web Keys.
struct PemKey {
  std::string pem;  // "" if the key is unusable
  std::size_t signature_bytes = 0;
  std::set<std::string> algorithms = {};
};

PemKey ToPem(const char* type, OSSL_PARAM* parameters) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* made = nullptr;
  const bool is_made = context != nullptr && EVP_PKEY_fromdata_init(context.get()) == 1 &&
                       EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters) == 1;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(made, EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
  if (!is_made || PEM_write_bio_PUBKEY(out.get(), key.get()) != 1) return {};
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &data));
  return {std::string(data, size), static_cast<std::size_t>(EVP_PKEY_get_size(key.get()))};
}

std::vector<unsigned char> NativeInteger(const boost::json::object& jwk, const char* member) {
  const std::string big_endian = FromBase64Url(TextOf(jwk, member));
  if (std::endian::native == std::endian::big) return {big_endian.begin(), big_endian.end()};
  return {big_endian.rbegin(), big_endian.rend()};
}

PemKey ReadRsaKey(const boost::json::object& jwk) {
  std::vector<unsigned char> modulus = NativeInteger(jwk, "n");
  std::vector<unsigned char> exponent = NativeInteger(jwk, "e");
  if (modulus.empty() || exponent.empty()) return {};
  std::array parameters = {OSSL_PARAM_construct_BN(OSSL_PKEY_PARAM_RSA_N, modulus.data(), modulus.size()),
                           OSSL_PARAM_construct_BN(OSSL_PKEY_PARAM_RSA_E, exponent.data(), exponent.size()),
                           OSSL_PARAM_construct_end()};
  PemKey key = ToPem("RSA", parameters.data());
  if (key.signature_bytes * 8 >= kRsaBitsMin) key.algorithms = {"RS256", "RS384", "RS512"};
  return key;
}

PemKey ReadEcKey(const boost::json::object& jwk) {
  const std::map<std::string, std::string> algorithms = {{"P-256", "ES256"}, {"P-384", "ES384"}, {"P-521", "ES512"}};
  std::string curve = TextOf(jwk, "crv");
  if (!algorithms.contains(curve)) return {};
  std::string point = "\x04" + FromBase64Url(TextOf(jwk, "x")) + FromBase64Url(TextOf(jwk, "y"));  // uncompressed
  std::array parameters = {OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, curve.data(), 0),
                           OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()),
                           OSSL_PARAM_construct_end()};
  return {ToPem("EC", parameters.data()).pem, point.size() - 1, {algorithms.at(curve)}};
}

}  // namespace

struct KeySet::Key {
  // Returns null if the key cannot verify tokens.
  static std::shared_ptr<const Key> Read(const boost::json::object& jwk) {
    if (jwk.contains("use") && TextOf(jwk, "use") != "sig") return nullptr;
    const bool is_rsa = TextOf(jwk, "kty") == "RSA";
    PemKey read = is_rsa ? ReadRsaKey(jwk) : ReadEcKey(jwk);
    if (jwk.contains("alg")) std::erase_if(read.algorithms, [&](const auto& one) { return one != TextOf(jwk, "alg"); });
    if (read.pem.empty() || read.algorithms.empty()) return nullptr;
    const auto key = std::make_shared<Key>();
    key->id = TextOf(jwk, "kid");
    key->signature_bytes = read.signature_bytes;
    key->signer.setAlgorithms(read.algorithms);
    std::istringstream pem(read.pem);
    if (is_rsa) {
      key->signer.setRSAKey(new Poco::Crypto::RSAKey(&pem));
    } else {
      key->signer.setECKey(new Poco::Crypto::ECKey(&pem));
    }
    return key;
  }

  bool HasSigned(const std::string& token) const {
    if (FromBase64Url(token.substr(token.rfind('.') + 1)).size() != signature_bytes) return false;
    try {
      Poco::JWT::Token parsed;
      return signer.tryVerify(token, parsed);
    } catch (const std::exception&) {
      return false;
    }
  }

  std::string id;
  std::size_t signature_bytes = 0;
  Poco::JWT::Signer signer;
};

absl::StatusOr<KeySet> KeySet::Parse(const std::string& text) {
  const std::optional<boost::json::object> document = ParseObject(text);
  const boost::json::value* const listed = document ? document->if_contains("keys") : nullptr;
  if (listed == nullptr || !listed->is_array())
    return absl::InvalidArgumentError(R"(expected a JSON Web Key Set, such as {"keys":[{"kty":"RSA", ...}]})");
  const absl::Cleanup forget_errors = [] { ERR_clear_error(); };
  KeySet set;
  try {
    for (const boost::json::value& jwk : listed->get_array()) {
      if (auto key = jwk.is_object() ? Key::Read(jwk.get_object()) : nullptr) set.keys_.push_back(std::move(key));
    }
  } catch (const Poco::Exception& error) {
    return absl::InvalidArgumentError("a key cannot be loaded: " + error.displayText());
  }
  return set;
}

KeySet::Verdict KeySet::Verify(const std::string& token, const std::string& key_id,
                               const std::string& algorithm) const {
  // TLS connections on this thread would take OpenSSL's queued errors for their own.
  const absl::Cleanup forget_errors = [] { ERR_clear_error(); };
  Verdict verdict = Verdict::kUnknownKey;
  for (const std::shared_ptr<const Key>& key : keys_) {
    if (!key_id.empty() && !key->id.empty() && key->id != key_id) continue;
    const bool fits = key->signer.getAlgorithms().contains(algorithm);
    if (fits && key->HasSigned(token)) return Verdict::kValid;
    verdict = std::max(verdict, fits ? Verdict::kWrongSignature : Verdict::kWrongAlgorithm);
  }
  return verdict;
}

}  // namespace daybook::auth::internal
