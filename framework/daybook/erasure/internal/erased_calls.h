#ifndef DAYBOOK_ERASURE_INTERNAL_ERASED_CALLS_H_
#define DAYBOOK_ERASURE_INTERNAL_ERASED_CALLS_H_

#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"

// Recognises the calls that would carry an erased value, for process managers that are not sagas. It compares values,
// because one instance may serve several people. Thread safety: free functions, and const.
namespace daybook::erasure::internal {

// Returns the texts in the personal fields of the events before an erasing event. It skips unreadable events.
absl::StatusOr<std::set<std::string>> ErasedTexts(store::EventStore& log, const Rules& rules,
                                                  const ErasureNote& erasure);

struct ErasedCalls {
  // Returns whether the call was recorded before the boundary, and a personal field of it contains an erased text.
  absl::StatusOr<bool> Has(store::EventStore& log, const StreamId& instance, std::string_view call_id) const;

  std::set<std::string> texts;
  Revision boundary;  // of the instance's stream
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_ERASED_CALLS_H_
