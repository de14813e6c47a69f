#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STOPS_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STOPS_H_

#include <optional>
#include <string>

#include "daybook/subscriptions/internal/dispatcher.h"
#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/v1/listener.pb.h"

namespace daybook::subscriptions::internal {

// Why a listener would miss events if it handled a batch.
struct ListenerStop {
  std::string reason;
  std::string advice;  // the cause, and the way on that loses nothing
  // An operator accepts the loss by naming these two.
  std::string parameter;
  std::string value;

  // Returns its entry in ListenerCheckpoint.accepted.
  std::string key() const { return parameter + "=" + value; }
};

// Returns the first stop that no operator has accepted. Otherwise, it updates the checkpoint's `source_types`, and
// removes the entries of `accepted` that have served their purpose. Thread safety: a free function.
std::optional<ListenerStop> FindStop(const ReceivedBatch& batch, const Dispatcher& dispatcher,
                                     v1::ListenerCheckpoint& checkpoint);

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STOPS_H_
