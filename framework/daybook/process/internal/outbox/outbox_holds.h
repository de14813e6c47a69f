#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HOLDS_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HOLDS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "daybook/process/internal/outbox/outbox_reader.h"
#include "daybook/process/internal/outbox/outbox_setup.h"

namespace daybook::process::internal {

// A lane's aggregates with unfinished events that its cursors may have passed.
//
// Thread safety: the runner's thread only.
// Invariant: an aggregate is listed from its first failure until it has caught up, and its resumed work is closed.
class OutboxHolds {
 public:
  OutboxHolds(OutboxSetup& setup, PartitionId partition, const HeldEvents& stored);
  ~OutboxHolds();

  // Call it after Open for the work that came with the change.
  void Apply(const OutboxReader::HoldChange& change);
  // These take resumed work.
  void Open(const OutboxWork& work);
  void Close(const OutboxWork& work);

  bool Lists(const std::string& key) const { return aggregates_.contains(key); }
  // Returns whether the aggregate has events that On has yet to handle.
  bool IsBehind(const std::string& key) const;
  // For OutboxProgress::held.
  std::set<Position> Positions() const;

 private:
  struct Hold {
    Position first;
    bool is_behind = false;
    std::size_t open_work = 0;
    std::uint32_t attempts = 0;
    HeldWork::Handle shown;
  };

  OutboxSetup& setup_;
  const PartitionId partition_;
  std::map<std::string, Hold> aggregates_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HOLDS_H_
