#ifndef DAYBOOK_TESTS_FUZZ_SIGNING_KEYS_H_
#define DAYBOOK_TESTS_FUZZ_SIGNING_KEYS_H_

#include <openssl/ec.h>
#include <openssl/evp.h>

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"

namespace daybook::fuzz {

// An issuer's new keys, with the ids "rsa" and "ec".
class SigningKeys {
 public:
  // Returns the public keys as a JSON Web Key Set.
  std::string KeySet() const {
    return absl::StrCat(R"({"keys":[{"kid":"rsa","kty":"RSA","use":"sig","alg":"RS256","n":")", Member(rsa_, "n", 256),
                        R"(","e":")", Member(rsa_, "e", 3), R"("},{"kid":"ec","kty":"EC","crv":"P-256","x":")",
                        Member(ec_, "qx", 32), R"(","y":")", Member(ec_, "qy", 32), R"("}]})");
  }

  // Returns a token, even if its parts are not JSON. It uses RS256 if the header mentions that, and otherwise ES256.
  std::string Sign(std::string_view header, std::string_view claims) const {
    const bool is_rsa = header.find("RS256") != std::string_view::npos;
    const std::string text =
        absl::WebSafeBase64Escape(ToAbsl(header)) + "." + absl::WebSafeBase64Escape(ToAbsl(claims));
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::array<unsigned char, 256> bytes = {};
    std::size_t size = bytes.size();
    DAYBOOK_CHECK(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, (is_rsa ? rsa_ : ec_).get()) == 1 &&
                      EVP_DigestSignUpdate(context.get(), text.data(), text.size()) == 1 &&
                      EVP_DigestSignFinal(context.get(), bytes.data(), &size) == 1,
                  "the token is signed");
    return text + "." +
           absl::WebSafeBase64Escape(is_rsa ? std::string(bytes.begin(), bytes.end()) : FromDer(bytes.data(), size));
  }

 private:
  using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

  static std::string BigEndian(const BIGNUM* number, int size) {
    std::string bytes(static_cast<std::size_t>(size), '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
    return bytes;
  }

  static std::string Member(const Key& key, const char* name, int size) {
    BIGNUM* number = nullptr;
    DAYBOOK_CHECK(EVP_PKEY_get_bn_param(key.get(), name, &number) == 1, name);
    const std::string bytes = BigEndian(number, size);
    BN_free(number);
    return absl::WebSafeBase64Escape(bytes);
  }

  static std::string FromDer(const unsigned char* der, std::size_t size) {
    const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> pair(
        d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)), ECDSA_SIG_free);
    return BigEndian(ECDSA_SIG_get0_r(pair.get()), 32) + BigEndian(ECDSA_SIG_get0_s(pair.get()), 32);
  }

  const Key rsa_{EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048}), EVP_PKEY_free};
  const Key ec_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
};

}  // namespace daybook::fuzz

#endif  // DAYBOOK_TESTS_FUZZ_SIGNING_KEYS_H_
