#include "daybook/admin/internal/partition_metrics.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "daybook/store/event_store.h"

namespace daybook::app {

void ExposePartition(runtime::Partition& partition, observe::Metrics& metrics, const observe::Labels& labels) {
  using Stats = runtime::PartitionStats;
  const auto expose = [&](std::string_view name, std::string_view help, const observe::Labels& all,
                          std::uint64_t Stats::* field) {
    metrics.AddCallback(name, help, all, [&partition, field] { return static_cast<double>(partition.stats().*field); });
  };
  const auto commands = [&](std::string_view result, std::uint64_t Stats::* field) {
    observe::Labels all = labels;
    all.emplace_back("result", result);
    expose("commands", "Commands since the start, by result", all, field);
  };
  commands("committed", &Stats::commands_committed);
  commands("unchanged", &Stats::commands_unchanged);
  commands("rejected", &Stats::commands_rejected);
  commands("duplicate", &Stats::commands_duplicate);
  commands("failed", &Stats::commands_failed);
  expose("partition_events", "Events written since the start", labels, &Stats::events);
  expose("partition_batches", "Synced batches since the start", labels, &Stats::batches);
  expose("partition_queue_commands", "Queued commands", labels, &Stats::queue_commands);
  expose("partition_cache_bytes", "Memory used by cached aggregate states", labels, &Stats::cache_bytes);
  expose("partition_states_loaded", "Aggregate states read from the log since the start", labels,
         &Stats::states_loaded);
  expose("partition_snapshots_written", "Snapshots written since the start", labels, &Stats::snapshots_written);
  metrics.AddCallback("store_durable_position", "The last durable position of the log", labels,
                      [&partition] { return static_cast<double>(partition.store().DurableWatermark().value()); });
  metrics.AddCallback("partition_stopped", "1 if no commands are accepted, or a commit hangs", labels,
                      [&partition] { return partition.health().ok() ? 0.0 : 1.0; });
  metrics.AddCallback("store_healthy", "1, or 0 while writes are refused", labels,
                      [&partition] { return partition.store().health().ok() ? 1.0 : 0.0; });
}

}  // namespace daybook::app
