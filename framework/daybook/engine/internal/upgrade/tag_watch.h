#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_WATCH_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_WATCH_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/engine/internal/log_readers.h"
#include "daybook/engine/internal/upgrade/check_progress.h"
#include "daybook/engine/internal/upgrade/pacer.h"
#include "daybook/engine/internal/upgrade/tag_check.h"

namespace daybook::app::internal {

// Runs a TagCheck on each replica of this process, and repairs all of them after a difference. While tags are known to
// be missing, it makes all look-ups fail. A sweep removes only the tags that this program gives an erased event, so it
// also holds back each erasure until no older tag of its replica is surplus.
//
// Thread safety: one thread for RepairOnDemand, and one for the other methods. The arguments of the constructor
// outlive it.
class TagWatch {
 public:
  // Create it before the first command. `note_repair` gets the difference that causes a repair.
  TagWatch(Engine& engine, const runtime::internal::OpsRegistry& registry, CheckProgress& progress,
           std::function<void(const std::string&)> note_repair);

  // The steps of a new build's check. Call them again after an error.
  absl::Status CheckSample(Pacer& pacer);
  absl::Status CheckMissing(Pacer& pacer);
  absl::Status CheckSurplus(Pacer& pacer);

  // Repairs the tags whenever a look-up has met a surplus one, or an erasure waits. It returns after a stop. Such tags
  // can also arrive after the check: from a leader of another release, or with a replica that moves here.
  void RepairOnDemand(const std::stop_token& stop);

 private:
  enum class Wrong : std::uint8_t { kMissing, kSurplus };

  // No tag that leads to an event up to `end` is surplus in this replica.
  struct Cleared {
    std::weak_ptr<store::EventStore> replica;  // empty unless the log can move
    Position end;
  };

  std::vector<TagCheck> Checks() const;
  std::shared_ptr<store::EventStore> MovableReplicaOf(PartitionId partition) const;
  absl::Status RepairSurplus(Pacer& pacer) ABSL_LOCKS_EXCLUDED(cleared_mu_);
  // A LogReader::Progress, which any thread may call.
  absl::Status CheckErasure(const ErasingEvent& event) ABSL_LOCKS_EXCLUDED(cleared_mu_);
  // Does nothing if `difference` is empty.
  absl::Status Repair(Wrong wrong, const std::string& difference, const std::stop_token& stop)
      ABSL_LOCKS_EXCLUDED(repair_mu_);

  Engine& engine_;
  const runtime::internal::OpsRegistry& registry_;
  CheckProgress& progress_;
  const std::function<void(const std::string&)> note_repair_;
  const bool has_tags_;  // some aggregate has a TagsOf
  std::atomic<bool> is_repairing_ = false;
  std::atomic<bool> is_searching_ = false;  // RepairOnDemand is at work
  absl::Mutex repair_mu_;
  absl::Mutex cleared_mu_;
  std::map<PartitionId, Cleared> cleared_ ABSL_GUARDED_BY(cleared_mu_);
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_WATCH_H_
