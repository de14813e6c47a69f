#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SETTINGS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SETTINGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_split.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/tls.h"

namespace daybook::topics::internal {

// The connection over which query services pass writes on to the command service.
struct WritesSettings {
  std::string address;  // "host:port", or several with commas in a query service; "" = there is no connection
  std::optional<TlsFiles> tls;
  PeerSecret secret = {};

  std::vector<std::string> addresses() const { return absl::StrSplit(address, ',', absl::SkipEmpty()); }
  std::string host() const { return address.substr(0, address.rfind(':')); }
};

// Reads --writes_address and its TLS files. kInvalidArgument names the setting.
absl::StatusOr<WritesSettings> ReadWritesSettings();

// Gives the connection its secret. Fails like app::ProtectPeerPort.
absl::Status ProtectWrites(const app::EdgeSettings& edges, WritesSettings& settings);

// Logs the address.
void LogWrites(const WritesSettings& settings);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SETTINGS_H_
