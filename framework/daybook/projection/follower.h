#ifndef DAYBOOK_PROJECTION_FOLLOWER_H_
#define DAYBOOK_PROJECTION_FOLLOWER_H_

#include <string>
#include <string_view>

#include "daybook/core/log_place.h"

namespace daybook::projection {

// Observes the rows of a read model as soon as events are applied to them. The rows are stored in batches, up to two
// seconds later. A row that is created and deleted in between is never stored, which makes work queues cheap.
//
// Thread safety: it is called on the projection's threads, by one at a time. Calls must return quickly.
class RowFollower {
 public:
  virtual ~RowFollower() = default;

  // Returns whether a row with this key is only ever inserted, never overwritten.
  virtual bool IsPutOnce(std::string_view key) const = 0;

  // Reports a row's new value, or nullptr if it was deleted. The rows of a batch arrive in any order, each once.
  virtual void OnRow(std::string_view key, const std::string* value) = 0;

  // Reports that the rows passed to OnRow reflect the log up to `place`.
  virtual void OnShown(const LogPlace& place) = 0;

  // Reports that the stored read model reflects the log up to `place`.
  virtual void OnStored(const LogPlace& place) = 0;

  // Returns whether the follower is blocked until OnStored. If so, pending rows are stored within a few milliseconds.
  virtual bool IsWaiting() const { return false; }
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_FOLLOWER_H_
