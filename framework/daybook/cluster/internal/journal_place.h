#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_PLACE_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_PLACE_H_

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/bus/internal/record.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// The input under which a replica keeps its place.
inline constexpr std::string_view kJournalInput = "daybook.journal";

// How far a replica has applied a journal. It is stored in the same write as the batch, so that a restart continues
// exactly there, and notices if the journal is another one.
//
//   batch.inputs.push_back(EncodePlace(place));
//   DAYBOOK_ASSIGN_OR_RETURN(std::optional<JournalPlace> place, FindPlace(*store));
//
// Thread safety: a value type; free functions.
struct JournalPlace {
  bus::TopicPartition journal;
  bus::ReadMark last;  // the last record of the last applied batch, or a later one that belongs to no batch
  Term term;           // behind that record
};

store::InputPosition EncodePlace(const JournalPlace& place);

// nullopt: the store is not a replica of a journal, or has applied nothing yet. kDataLoss: the row is damaged.
// kFailedPrecondition: a later release wrote it.
absl::StatusOr<std::optional<JournalPlace>> FindPlace(store::EventStore& store);
// Parses the value of the input. Errors as FindPlace.
absl::StatusOr<JournalPlace> DecodePlace(std::string_view value);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_PLACE_H_
