#ifndef DAYBOOK_TOPICS_INTERNAL_WRITES_SETTINGS_H_
#define DAYBOOK_TOPICS_INTERNAL_WRITES_SETTINGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/base/tls.h"

namespace daybook::topics::internal {

// The connection over which query services pass writes on to the command service.
struct WritesSettings {
  std::string address;  // of the command service, "host:port"; "" = there is no such connection
  std::optional<TlsFiles> tls;

  std::string host() const { return address.substr(0, address.rfind(':')); }
};

// Reads --writes_address and its TLS files. kInvalidArgument names the setting.
absl::StatusOr<WritesSettings> ReadWritesSettings();

// Tells operators what such writes do not cause, and warns if the connection is not protected.
void LogWrites(const WritesSettings& settings, const std::string& note);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_WRITES_SETTINGS_H_
