#ifndef DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_GUARD_H_
#define DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_GUARD_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/capture/internal/connector_watch.h"
#include "daybook/store/key_value.h"

namespace daybook::capture::internal {

// Pauses capture while a source's connector has a setting that can change values or lose changes, unless an operator
// has accepted it. Capture also waits for the connector's first check.
//
// Thread safety: one thread at a time. The store outlives it.
// Invariants:
//   1. From a setting that changes values until its acceptance or EndSuspicion, unread records are suspect, also after
//      a restart.
class ConnectorGuard {
 public:
  static absl::StatusOr<ConnectorGuard> Open(store::KeyValue& rows, store::TableId table);

  // `acceptances` are the values of --accept_connector_settings. Fails only if the store does.
  absl::Status Note(const ConnectorReport& report, const std::vector<std::string>& acceptances);
  // Call it once all records from before the connector's correction have been read.
  absl::Status EndSuspicion() { return Store(kSuspectKey, "", suspect_); }

  // Returns why no record may be read, with the next step; "" if they may.
  const std::string& pause() const { return pause_; }
  // Returns the settings that may have changed the unread records; "" if there are none.
  std::string suspect() const { return suspect_.value_or(""); }

 private:
  static constexpr std::string_view kAcceptedKey = "accepted";
  static constexpr std::string_view kSuspectKey = "suspect";

  ConnectorGuard(store::KeyValue& rows, store::TableId table) : rows_(&rows), table_(table) {}
  absl::Status Store(std::string_view key, const std::string& value, std::optional<std::string>& cached);

  store::KeyValue* rows_;
  store::TableId table_;
  std::optional<std::string> accepted_;  // the fingerprints of settings, each followed by a space
  std::optional<std::string> suspect_;
  std::string pause_;
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_CONNECTOR_GUARD_H_
