#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_MODEL_FEEDS_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_MODEL_FEEDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/peers/note_store.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::erasure::internal {

// Lets a new read model see earlier erasures as if they had been swept. With --copies, its feed can move from an
// unswept replica to a swept one. It would then store a value, and miss that value in the event that removes it.
//
// Thread safety: Open first; everything else from any thread.
// Invariants:
//   1. A model's *origin* is the end of a partition when the model began to read it. It is stored before the model gets
//      an event.
//   2. The model never gets a value that an erasure up to its origin removes. Later erasures wait for the model.
//   3. An online rebuild has an origin of its own. That is not stored, because an interrupted rebuild starts over.
class ModelFeeds {
 public:
  // All arguments outlive it.
  ModelFeeds(const Rules& rules, ErasureList& list, NoteStore& notes) : rules_(rules), list_(list), notes_(notes) {}

  // Filters the feeds of these read models. Call it before they start from their marks. It must outlive them.
  absl::Status Open(const std::vector<std::string>& models, const std::vector<store::internal::ModelMark>& marks)
      ABSL_LOCKS_EXCLUDED(mu_);

  // Precondition: Open had the model, and the end of the partition is known.
  absl::StatusOr<Position> OriginOf(const std::string& model, std::uint32_t partition) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  class Feed;
  using Origins = std::map<std::string, std::optional<Position>>;  // by model; nullopt until a new one begins

  Position EndOf(std::uint32_t partition) const;

  const Rules& rules_;
  ErasureList& list_;
  NoteStore& notes_;

  absl::Mutex mu_;
  std::vector<Origins> origins_ ABSL_GUARDED_BY(mu_);  // by partition
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_MODEL_FEEDS_H_
