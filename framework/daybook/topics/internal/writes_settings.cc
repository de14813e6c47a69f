#include "daybook/topics/internal/writes_settings.h"

#include <cstdint>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"

DAYBOOK_FLAG(std::string, writes_address, "Writes", "",
             "address at which the command service accepts writes that query services forward: host:port, or a port on "
             "127.0.0.1; empty = disabled, and query services reject writes with 501");
DAYBOOK_FLAG(std::string, writes_certificate_file, "Writes", "",
             "TLS at writes_address: the certificate of this process (PEM); empty = no TLS");
DAYBOOK_FLAG(std::string, writes_key_file, "Writes", "", "TLS at writes_address: the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, writes_ca_file, "Writes", "",
             "TLS at writes_address: the CA that signed the certificates of both sides (PEM)");

namespace daybook::topics::internal {

absl::StatusOr<WritesSettings> ReadWritesSettings() {
  WritesSettings settings;
  const TlsFiles tls = {FlagValue(FLAGS_writes_certificate_file), FlagValue(FLAGS_writes_key_file),
                        FlagValue(FLAGS_writes_ca_file)};
  const std::string given = FlagValue(FLAGS_writes_address);
  if (!tls.certificate_chain.empty() || !tls.private_key.empty() || !tls.client_authority.empty()) {
    if (given.empty() || tls.certificate_chain.empty() || tls.private_key.empty() || tls.client_authority.empty()) {
      return absl::InvalidArgumentError(
          "TLS for writes needs --writes_address, --writes_certificate_file, --writes_key_file and --writes_ca_file");
    }
    settings.tls = tls;
  }
  if (given.empty()) return settings;
  settings.address = given.find(':') == std::string::npos ? absl::StrCat("127.0.0.1:", given) : given;
  const std::string host = settings.host();
  std::uint32_t port = 0;
  if (host.empty() || host.find_first_of("/,") != std::string::npos ||
      !absl::SimpleAtoi(settings.address.substr(host.size() + 1), &port) ||
      port > std::numeric_limits<std::uint16_t>::max()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--writes_address must be one host:port, such as 127.0.0.1:9097, or only a port, not \"", given, "\""));
  }
  return settings;
}

void LogWrites(const WritesSettings& settings, const std::string& note) {
  Log(LogLevel::kInfo, "query services forward writes to the command service",
      {{"writes_address", settings.address},
       {"note", absl::StrCat("No process managers run in these programs.", note.empty() ? "" : " ", note)}});
  const std::string host = settings.host();
  if (settings.tls || host.starts_with("127.") || host == "localhost" || host == "[::1]") return;
  Log(LogLevel::kWarning,
      "writes_address has no TLS, so anyone who can reach it can read and change all data: set "
      "--writes_certificate_file, --writes_key_file and --writes_ca_file",
      {{"writes_address", settings.address}});
}

}  // namespace daybook::topics::internal
