#ifndef DAYBOOK_BUS_INTERNAL_STATE_RECORD_H_
#define DAYBOOK_BUS_INTERNAL_STATE_RECORD_H_

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/record.h"
#include "daybook/bus/internal/state_fold.h"
#include "daybook/core/strong.h"

namespace daybook::bus::internal {

// The header in which a state says how many states its partition had at least before it. Compaction keeps offsets, so a
// lower offset shows that the topic was recreated or copied.
inline constexpr std::string_view kEarlierStatesHeader = "daybook.earlier";

// Returns 0 for a record without that header.
std::int64_t EarlierStatesOf(const Record& record);

// A state as a record of its compacted topic: as bus/internal/event_record.h, but ce_type says what the change was,
// ce_dataschema what the value is, ce_source ends in "/state", and ce_id and ce_sequence are those of the last event in
// it. A null value: the aggregate is gone. The record refers to the arguments; `headers` is replaced.
absl::StatusOr<OutgoingRecord> EncodeState(std::string_view topic, PartitionId partition, Position position,
                                           std::int64_t earlier, const StateChange& change, const StateValue& value,
                                           HeaderList& headers);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_STATE_RECORD_H_
