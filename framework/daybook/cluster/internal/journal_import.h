#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_IMPORT_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_IMPORT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::cluster {

struct ImportOptions {
  std::string journal;  // the topic
  // In which partition a stream is.
  std::function<absl::StatusOr<PartitionId>(const StreamId& stream)> partition_of;
  std::vector<std::string> tagged;  // the categories whose events have tags
  std::vector<std::string> spread;  // those of them without PlacementOf
  absl::Duration outcome_retention = absl::Hours(168);
  absl::Duration catch_up_timeout = absl::Hours(1);  // to read what the journal holds
  const Clock* clock = &Clock::System();
  // Set if the logs may lack acknowledged events, as a backup does. The journal then starts a new timeline, later than
  // this one and than those of the logs, so that the ETags and tokens of lost changes are refused.
  std::optional<std::uint64_t> fork_after = std::nullopt;
  // Called before a split. Returns the categories of the running process managers, without the outboxes, or an error
  // if one of them has pending inputs. Without it, a log with process managers cannot be split.
  std::function<absl::StatusOr<std::vector<std::string>>()> idle_processes = nullptr;
  // For each stream that has events in several logs, the log whose branch is imported.
  std::map<std::string, std::size_t> kept_branches = {};
  // Whether each partition has such an aggregate, so that a split does not separate it from the commands that use it.
  std::function<bool(std::string_view stream)> is_pinned = nullptr;
};

struct ImportReport {
  std::uint64_t events = 0;
  std::uint64_t outcomes = 0;
};

// Copies the logs of a service that ran alone into an empty journal, so that several instances can continue.
// `open_replicas` is called once the logs are known to fit a journal of so many partitions. It can create the topic,
// and returns an empty store for each partition, which is then this instance's replica.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto log, store::RocksEventReader::Open("/var/lib/payees/events/0"));
//   DAYBOOK_ASSIGN_OR_RETURN(const ImportReport done, ImportLogs(options, bus, {log.get()}, 16, open_replicas));
//
// Events keep everything but their positions, and those too if each log becomes one partition. Process managers need
// that, or a multiple of the old number of partitions. Repeated commands get their first outcome, with another
// position.
// Deadlines, inputs and timelines are kept. Snapshots are left out. At the end, the journal is compared with the logs.
//
// If it is interrupted, call it again with the same logs and replicas, or with empty ones: it continues. Until it has
// ended, no instance begins to work on the journal.
//
// Thread safety: a free function. Errors:
//   kFailedPrecondition  the journal has other records; or the logs hold what a cluster cannot take over. The message
//                        says what to do.
//   kDataLoss            a log is damaged
//   kUnavailable         no broker answers
absl::StatusOr<ImportReport> ImportLogs(
    const ImportOptions& options, bus::Bus& bus, const std::vector<const store::RocksEventReader*>& logs,
    std::size_t partitions, absl::FunctionRef<absl::StatusOr<std::vector<store::EventStore*>>()> open_replicas);

// Writes the first record of each partition of an empty journal, which is then like that of a finished import without
// events. If it is interrupted, the instances begin the other partitions themselves. Errors as ImportLogs.
absl::Status BeginEmptyJournal(const std::string& journal, std::size_t partitions, bus::Bus& bus);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_IMPORT_H_
