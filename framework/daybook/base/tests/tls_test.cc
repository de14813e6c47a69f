#include "daybook/base/internal/tls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/testing/internal/test_certificates.h"

namespace daybook {
namespace {

using ::testing::HasSubstr;

class TlsTest : public ::testing::Test {
 protected:
  TlsTest() { certificates_.Issue("server"); }
  std::string Error(const std::string& chain, const std::string& key, const std::string& clients = "") {
    const auto read = internal::RenewedTls::Open({Path(chain), Path(key), Path(clients)}, internal::TlsRole::kServer);
    EXPECT_EQ(read.status().code(), absl::StatusCode::kInvalidArgument);
    return std::string(read.status().message());
  }
  std::string Path(const std::string& file) { return file.empty() ? "" : certificates_.Path(file); }

  testing::TestCertificates certificates_;
};

TEST_F(TlsTest, WhatBelongsTogetherIsRead) {
  const TlsFiles files = {Path("server.pem"), Path("server.key"), Path("ca.pem")};
  const auto read = internal::RenewedTls::Open(files, internal::TlsRole::kServer).value()->Current();
  EXPECT_EQ(read->certificate_chain, certificates_.Text("server.pem"));
  EXPECT_EQ(read->private_key, certificates_.Text("server.key"));
  EXPECT_EQ(read->client_authority, certificates_.Text("ca.pem"));
}

TEST_F(TlsTest, AFileThatIsMissingOrOfAnotherKindIsNamed) {
  EXPECT_THAT(Error("", "server.key"), HasSubstr("needs both a certificate file and a key file"));
  EXPECT_THAT(Error("nowhere.pem", "server.key"), HasSubstr("nowhere.pem: cannot be read"));
  EXPECT_THAT(Error("server.pem", "nowhere.key"), HasSubstr("nowhere.key: cannot be read"));
  EXPECT_THAT(Error("server.key", "server.key"), HasSubstr("server.key: holds no certificate"));
  EXPECT_THAT(Error("server.pem", "server.pem"), HasSubstr("server.pem: holds no private key"));
  EXPECT_THAT(Error("server.pem", "server.key", "server.key"), HasSubstr("server.key: holds no certificate"));
}

TEST_F(TlsTest, AKeyOfAnotherCertificateIsRefused) {
  EXPECT_THAT(Error("server.pem", "ca.key"), HasSubstr("is not the key of the first certificate in"));
}

TEST_F(TlsTest, APeerCertificateNeedsItsNameAndATrustedIssuer) {
  TlsFiles files = {Path("server.pem"), Path("server.key"), Path("ca.pem")};
  const auto check = [&](const char* address) { return internal::CheckPeerCertificate(files, address).ToString(); };
  EXPECT_EQ(check("127.0.0.1:1"), "OK");
  EXPECT_EQ(check("localhost:1"), "OK");
  EXPECT_THAT(check("[::1]:1"), HasSubstr("lacks the announced name ::1"));
  EXPECT_THAT(check("server:1"), HasSubstr("lacks the announced name server"));
  const testing::TestCertificates strangers;
  files.client_authority = strangers.Path("ca.pem");
  EXPECT_THAT(check("localhost:1"), HasSubstr("would refuse it"));
}

TEST_F(TlsTest, AnEncryptedKeyNeedsItsPassword) {
  const std::string encrypt = "openssl pkey -aes256 -passout pass:right -in " + Path("server.key");
  ASSERT_EQ(std::system((encrypt + " -out " + Path("locked.key")).c_str()), 0);
  const auto open = [&](const char* password) {
    return internal::RenewedTls::Open({Path("server.pem"), Path("locked.key"), ""}, internal::TlsRole::kClient,
                                      password);
  };
  EXPECT_EQ(open("right").value()->Current()->private_key, certificates_.Text("server.key"));
  EXPECT_THAT(open("wrong").status().ToString(), HasSubstr("that the password opens"));
  EXPECT_THAT(Error("server.pem", "locked.key"), HasSubstr("or an encrypted one"));
}

}  // namespace
}  // namespace daybook
