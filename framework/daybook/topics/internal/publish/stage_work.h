#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_WORK_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_WORK_H_

#include <string>
#include <vector>

#include "daybook/bus/internal/bus.h"
#include "daybook/runtime/internal/leader_work.h"
#include "daybook/topics/internal/publish/consuming.h"
#include "daybook/topics/internal/publish/publishing.h"

// The progress of the topic stages, for a cluster. The stage and the bus outlive each result.
// Thread safety: free functions.
namespace daybook::topics::internal {

// Its probe reaches the leader of every topic partition. Only an attempt can reveal a missing right to write.
runtime::internal::LeaderWork PublishingWork(const Publishing& publishing, const std::vector<bus::EventRoute>& routes,
                                             bus::Bus& bus);

// One consumer reads for all partitions, so they stall together. Unreachable topics count as pending work.
runtime::internal::LeaderWork ConsumingWork(const Consuming& consuming, const std::vector<std::string>& topics,
                                            bus::Bus& bus);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_WORK_H_
