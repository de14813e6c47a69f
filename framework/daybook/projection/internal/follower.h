#ifndef DAYBOOK_PROJECTION_INTERNAL_FOLLOWER_H_
#define DAYBOOK_PROJECTION_INTERNAL_FOLLOWER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"

namespace daybook::projection {

// Internal to the framework: divides a table by partition, so that an instance keeps rows only for the partitions of
// which it has a replica (internal/partial_rows.h).
//
// Thread safety: as RowFollower.
class RowScopes {
 public:
  enum class Scope : std::uint8_t {
    kLocal,    // only this partition's events change the row, and only its leader needs it
    kShared,   // every instance keeps the row; it does not depend on local rows
    kContext,  // only this partition's events use the row, but rows of both other scopes depend on it
  };

  enum class LocalRows : bool { kIncomplete, kComplete };

  virtual ~RowScopes() = default;

  // Classifies a change that an event of `partition` makes. `value` is empty for a read or a deletion.
  virtual Scope ScopeOf(PartitionId partition, std::string_view key, std::string_view value) const = 0;

  // Returns the key prefixes under which local rows must go with their replica, and whether such a row is one of them.
  virtual std::vector<std::string> PrefixesOf(PartitionId partition) const = 0;
  virtual bool IsLocalTo(PartitionId partition, std::string_view key, std::string_view value) const = 0;

  // Reports whether the table has the partition's local rows. It has none before the first report.
  virtual void OnLocalRows(PartitionId partition, LocalRows rows) = 0;

  // Returns how long shared rows may lag behind another instance's events.
  virtual absl::Duration feed_interval() const = 0;
};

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

  // Internal to the framework: null if every instance keeps all rows.
  virtual RowScopes* scopes() { return nullptr; }
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_INTERNAL_FOLLOWER_H_
