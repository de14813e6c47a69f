#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_FIRST_DAMAGE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_FIRST_DAMAGE_H_

#include <atomic>
#include <mutex>

#include "absl/status/status.h"

namespace daybook::store::internal {

// Whether a store's error means damage: kDataLoss, a missing table, or bytes that the disk cannot read.
bool IsDamage(const absl::Status& error);

// The first damage that an open store has met. Thread safety: every method from any thread.
class FirstDamage {
 public:
  // OK or kDataLoss. It takes no lock.
  absl::Status Get() const { return is_set_ ? first_ : absl::OkStatus(); }

  // Ignores errors that are not damage.
  void Record(const absl::Status& error);
  // Records `error`, and returns what the store's caller gets for it.
  absl::Status Report(const absl::Status& error);

  void TreatAsReplica() { is_replica_ = true; }
  bool is_replica() const { return is_replica_; }

 private:
  std::atomic<bool> is_replica_ = false;
  std::once_flag once_;
  std::atomic<bool> is_set_ = false;
  absl::Status first_;  // constant once it is set
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_FIRST_DAMAGE_H_
