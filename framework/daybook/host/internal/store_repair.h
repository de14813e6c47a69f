#ifndef DAYBOOK_HOST_INTERNAL_STORE_REPAIR_H_
#define DAYBOOK_HOST_INTERNAL_STORE_REPAIR_H_

#include "absl/status/status.h"
#include "daybook/app/host.h"

namespace daybook::app::internal {

// An extension that can repair the stores after the engine has failed to open them.
//
// Thread safety: it is called on the thread that starts the host, once the stores are closed again.
class StoreRepair {
 public:
  virtual ~StoreRepair() = default;
  // Returns the error with which the start ends. Reason RESTART_NEEDED: the next start will find sound stores.
  virtual absl::Status Repair(const absl::Status& failure, Host& host) = 0;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_HOST_INTERNAL_STORE_REPAIR_H_
