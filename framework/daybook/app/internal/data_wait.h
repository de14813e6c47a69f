#ifndef DAYBOOK_APP_INTERNAL_DATA_WAIT_H_
#define DAYBOOK_APP_INTERNAL_DATA_WAIT_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "daybook/base/internal/tls.h"
#include "daybook/observe/internal/admin_endpoints.h"
#include "daybook/observe/program.h"

namespace daybook::app {

// How a process waits for its predecessor to end, so that it can be started earlier.
//
// Thread safety: a value type.
struct DataWait {
  std::string data_dir;       // "" = does not wait: the start fails if another process has the data
  std::string admin_address;  // says "not ready", with the reason, while it waits; "" = nowhere
  // kFailedPrecondition as long as another process has the data. Empty = CheckStoresAreFree.
  std::function<absl::Status(const std::string& data_dir)> check;
  std::optional<TlsFiles> admin_tls = {};  // of admin_address; nullopt = in the clear
};

// kFailedPrecondition: a process has a store in this directory open; the message names the store.
absl::Status CheckStoresAreFree(const std::string& data_dir);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_DATA_WAIT_H_
