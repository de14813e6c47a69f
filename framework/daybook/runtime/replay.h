#ifndef DAYBOOK_RUNTIME_REPLAY_H_
#define DAYBOOK_RUNTIME_REPLAY_H_

#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/core/aggregate.h"
#include "daybook/runtime/internal/replayer.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// An aggregate's revision and state after its last event.
template <Aggregate A>
struct Replayed {
  Revision revision;
  typename A::State state;
};

// Folds a log into the states of all aggregates of type A, by key. It uses no snapshots, and skips other categories.
// Use it for a report that needs every state once, or to check that new code can read the events of a backup.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto log, store::RocksEventReader::Open(path));
//   DAYBOOK_ASSIGN_OR_RETURN(const auto payees, Replay<Payee>(*log->ReadAll(Position(1))));
//   for (const auto& [key, payee] : payees) std::cout << key << ' ' << payee.state.name() << '\n';
//
// An aggregate stays in one partition, so replay each log separately. kInvalidArgument: `events` skips a position.
//
// An error about an event names its position and stream. kDataLoss: the log is damaged, a stream lacks a revision, or a
// type is unknown (reason UNKNOWN_EVENT_TYPE). kInternal: Evolve threw. Upcasters must pass EventCodec::CheckUpcasters.
// It holds all states and 64 decoded events in memory.
template <Aggregate A>
absl::StatusOr<StringMap<Replayed<A>>> Replay(store::EventCursor& events, codec::Upcasters upcasters = {}) {
  DAYBOOK_RETURN_IF_ERROR(codec::EventCodec<typename A::Event>::CheckUpcasters(upcasters));
  StringMap<Replayed<A>> aggregates;
  DAYBOOK_RETURN_IF_ERROR((internal::Replayer<A, Replayed<A>>(std::move(upcasters), aggregates).Run(events)));
  return aggregates;
}

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_REPLAY_H_
