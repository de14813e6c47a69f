#ifndef DAYBOOK_PROJECTION_INTERNAL_DRY_RUN_H_
#define DAYBOOK_PROJECTION_INTERNAL_DRY_RUN_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "daybook/core/strong.h"
#include "daybook/projection/projector.h"
#include "daybook/store/event_store.h"

namespace daybook::projection::internal {

// Applies the events of one stream to an empty table in memory, for each embedded read model. Returns a hash of each
// model's rows, by its name. It leaves out to-do lists, and the projections that fail.
//
// Thread safety: any thread, once the runner has started.
std::map<std::string, std::uint64_t> DryRun(const ProjectionRunner& runner, PartitionId partition,
                                            std::span<const store::EventView> events);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_DRY_RUN_H_
