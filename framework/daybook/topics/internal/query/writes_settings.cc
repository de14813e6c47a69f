#include "daybook/topics/internal/query/writes_settings.h"

#include <cstddef>
#include <cstdint>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/config.h"

DAYBOOK_FLAG(std::string, writes_address, "Writes", "",
             "where the command side serves query services: host:port, or a port on 127.0.0.1. A query service takes a "
             "comma-separated list of instances; empty = disabled, and query services reject writes with 501");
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
  std::vector<std::string> addresses = absl::StrSplit(given, ',');
  for (std::string& address : addresses) {
    absl::StripAsciiWhitespace(&address);
    if (address.find(':') == std::string::npos) address.insert(0, "127.0.0.1:");
    const std::size_t colon = address.rfind(':');
    std::uint32_t port = 0;
    if (colon == 0 || address.find_first_of("/ ") != std::string::npos ||
        !absl::SimpleAtoi(address.substr(colon + 1), &port) || port > std::numeric_limits<std::uint16_t>::max()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--writes_address must be host:port, such as 127.0.0.1:9097, only a port, or a comma-separated "
                       "list of these, not \"",
                       given, "\""));
    }
  }
  settings.address = absl::StrJoin(addresses, ",");
  return settings;
}

}  // namespace daybook::topics::internal
