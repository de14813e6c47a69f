#ifndef DAYBOOK_APP_INTERNAL_DATA_WAIT_H_
#define DAYBOOK_APP_INTERNAL_DATA_WAIT_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/base/internal/tls.h"
#include "daybook/observe/internal/admin_endpoints.h"
#include "daybook/observe/internal/shutdown_signal.h"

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

// Calls `serve` as soon as no other process has the data, and returns what it returns. OK without a call: the process
// was asked to end while it waited. Of several processes that wait, one takes over, and the others wait for that one.
//
//   return WhenDataIsFree(build, {"/var/lib/payee", "127.0.0.1:9091"}, *shutdown, [&] { return Serve(settings); });
//
// kUnavailable: the directory cannot be read. If another process has the admin address, that is logged, and it waits
// without one.
absl::Status WhenDataIsFree(const observe::BuildInfo& build, const DataWait& wait, observe::ShutdownSignal& shutdown,
                            absl::FunctionRef<absl::Status()> serve);

// kFailedPrecondition: a process has a store in this directory open; the message names the store.
absl::Status CheckStoresAreFree(const std::string& data_dir);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_DATA_WAIT_H_
