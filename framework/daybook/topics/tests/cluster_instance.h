#ifndef DAYBOOK_TOPICS_TESTS_CLUSTER_INSTANCE_H_
#define DAYBOOK_TOPICS_TESTS_CLUSTER_INSTANCE_H_

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>

#include "daybook/app/engine.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/journal_start.h"

namespace daybook::topics {

// Returns the options for an instance of the cluster "journal". Creates the journal if it is missing.
inline app::EngineOptions ClusterInstanceOptions(bus::Bus& bus, std::size_t partitions, std::size_t copies = 0) {
  internal::JournalRequest request = {.topic = "journal", .data_dir = "", .replication = 1};
  request.Require(partitions);
  EXPECT_EQ(CreateJournal(request, PlanJournal(request, bus).value(), bus), absl::OkStatus());
  cluster::InstanceOptions instance;
  instance.journal = request.topic;
  instance.drain_timeout = absl::ZeroDuration();
  instance.copies = copies;
  instance.copies_move_after = absl::ZeroDuration();
  instance.folders = {[](PartitionId) { return false; }, [](PartitionId) { return store::NewMemoryEventStore(); },
                      [](PartitionId) { return absl::OkStatus(); }};
  app::EngineOptions options;
  options.shared_log = std::make_shared<internal::ClusterLog>(bus, instance, partitions);
  return options;
}

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_CLUSTER_INSTANCE_H_
