#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_SAMPLE_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_SAMPLE_H_

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/stream_id.h"
#include "daybook/projection/internal/refold.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// Refolds a bounded sample of an aggregate's streams, to notice an Evolve that has changed without its kFoldVersion.
// An erased stream is compared from its last erasure on, because earlier states may come from values that are gone.
//
// Thread safety: one thread at a time.
struct FoldSample {
  // A read model that may store the aggregate's states.
  struct Rows {
    std::string model;
    std::function<absl::StatusOr<bool>(const StreamId&, const projection::internal::Refold&)> has_other_state;
  };

  // Describes the first stored state that differs; "" if none does. An error means that nothing differs in the part
  // that could be read.
  absl::StatusOr<std::string> FindDifference(const std::stop_token& stop) const;
  // The same for all streams that begin in a page of the log (ReadLogPage).
  absl::StatusOr<std::string> ComparePage(store::EventStore& log, Position after, const std::stop_token& stop) const;

  std::unique_ptr<Message> MessageOf(const runtime::internal::StateBox& state) const;
  // Tells an operator that `place` holds another state of the stream.
  std::string Describe(const StreamId& stream, const std::string& place) const;

  const AggregatePart& aggregate;
  const runtime::internal::AggregateOps& ops;
  std::vector<store::EventStore*> logs;  // unfiltered, because commands load their states from those
  std::vector<Rows> rows = {};
  std::function<bool(const StreamId&)> skips = {};  // may be empty
  bool takes_all = false;            // compare every stream, because the rows may be of another kFoldVersion
  std::function<void()> pause = {};  // is called before each stream; may be empty
};

// Returns whether the stream has an erasing event.
absl::StatusOr<bool> HasErasure(store::EventStore& log, const StreamId& stream, const codec::Upcasters& upcasters);

// Returns the names of the embedded read models that store the aggregate's states.
std::vector<std::string> ModelsFolding(const ServiceParts& parts, const std::string& category);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_SAMPLE_H_
