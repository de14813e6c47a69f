#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_START_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_START_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"

// Compares a data directory with the journal's topic before an instance, or an import, opens either.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const JournalPlan plan, PlanJournal(request, bus));
//   DAYBOOK_RETURN_IF_ERROR(CreateJournal(request, plan, bus));
//
// Thread safety: free functions.
namespace daybook::topics::internal {

struct JournalRequest {
  enum class For : std::uint8_t { kInstance, kImport };

  std::string topic;
  std::string data_dir;                 // empty = in memory
  std::size_t partitions = 1;           // --partitions; 1 = not given
  int replication = 3;                  // the least of a new journal
  std::size_t default_partitions = 16;  // of a new topic
  For purpose = For::kInstance;         // only an import may replace a journal that was deleted
  bool needs_one_partition = false;
  absl::Duration retention = absl::InfiniteDuration();  // of a new topic, and the least of an existing one
  bool needs_init = false;  // refuse a journal without records, unless the directory has a log

  // Demands exactly so many partitions, unless `count` is 0.
  void Require(std::size_t count) {
    if (count == 0) return;
    partitions = default_partitions = count;
    needs_one_partition = count == 1;
  }
};

struct JournalPlan {
  std::size_t partitions = 0;  // of the journal. Its topic may have more, which stay unused
  bool creates_topic = false;
  std::vector<bus::OffsetRange> ranges = {};  // by partition, if the topic exists
};

// Changes nothing. kFailedPrecondition, with a safe next step:
//   JOURNAL_LOST       the topic has lost records, or it is missing or empty although a cluster has used it
//   REPLICA_MISMATCH   the directory has data that is not from this journal
//   without a reason   the topic's settings or --partitions are wrong, or a new journal needs --init or is not
//                      replicated safely
absl::StatusOr<JournalPlan> PlanJournal(const JournalRequest& request, bus::Bus& bus);

// Creates the topic if the plan says so. Several instances may do that at the same time.
absl::Status CreateJournal(const JournalRequest& request, const JournalPlan& plan, bus::Bus& bus);

// Does what --init asks of a cluster: creates the journal, and writes the records that show it to exist, so that
// instances may join it with empty directories. Errors as PlanJournal; kFailedPrecondition: it has records already.
absl::Status InitJournal(const JournalRequest& request, bus::Bus& bus);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_START_H_
