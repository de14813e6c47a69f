#include "daybook/base/internal/seal.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <memory>

#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"

namespace daybook::internal {
namespace {

constexpr std::size_t kGcmNonceBytes = 12;
constexpr std::size_t kGcmTagBytes = 16;

// Encrypts `text` in place and sets `tag`, or decrypts it and checks `tag`.
bool RunGcm(bool encrypts, std::string_view secret, std::string_view nonce, std::string_view context, std::string& text,
            std::string& tag) {
  const auto bytes = [](std::string_view view) { return reinterpret_cast<const unsigned char*>(view.data()); };
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              &EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owner.get();
  const std::string key = Sha256(secret);
  auto* const out = reinterpret_cast<unsigned char*>(text.data());
  int size = 0;
  return cipher != nullptr &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, bytes(key), bytes(nonce), encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, nullptr, &size, bytes(context), static_cast<int>(context.size())) == 1 &&
         EVP_CipherUpdate(cipher, out, &size, out, static_cast<int>(text.size())) == 1 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kGcmTagBytes, tag.data()) == 1) &&
         EVP_CipherFinal_ex(cipher, out, &size) == 1 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kGcmTagBytes, tag.data()) == 1);
}

}  // namespace

std::string RandomBytes(std::size_t size) {
  std::string random(size, '\0');
  const int filled = RAND_bytes(reinterpret_cast<unsigned char*>(random.data()), static_cast<int>(size));
  DAYBOOK_CHECK(filled == 1, "OpenSSL provides random bytes");
  return random;
}

std::string Seal(std::string_view secret, std::string_view context, std::string_view text) {
  const std::string nonce = RandomBytes(kGcmNonceBytes);
  std::string encrypted(text);
  std::string tag(kGcmTagBytes, '\0');
  const bool done = RunGcm(true, secret, nonce, context, encrypted, tag);
  DAYBOOK_CHECK(done, "OpenSSL provides AES-256-GCM");
  return nonce + tag + encrypted;
}

std::optional<std::string> Unseal(std::string_view secret, std::string_view context, std::string_view sealed) {
  if (sealed.size() < kGcmNonceBytes + kGcmTagBytes) return std::nullopt;
  std::string tag(sealed.substr(kGcmNonceBytes, kGcmTagBytes));
  std::string text(sealed.substr(kGcmNonceBytes + kGcmTagBytes));
  if (!RunGcm(false, secret, sealed.substr(0, kGcmNonceBytes), context, text, tag)) return std::nullopt;
  return text;
}

}  // namespace daybook::internal
