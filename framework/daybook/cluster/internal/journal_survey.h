#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_SURVEY_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_SURVEY_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/store/event_store.h"

// What an instance without a replica can learn about a journal from the first and last records of its partitions.
//
// Thread safety: free functions. Errors as bus::Consumer and DecodeRecord; kUnavailable after `timeout`.
namespace daybook::cluster::internal {

struct JournalSurvey {
  std::size_t used_partitions = 0;       // up to the last one that has had a record
  std::size_t recorded_partitions = 0;   // the lowest number in the records' headers; 0 = only release 0.2.0 wrote them
  std::string loss;                      // a finding for JournalLost; empty = none
  std::vector<bus::OffsetRange> ranges;  // by partition
};

// `partitions` is the number that the topic has now. With a finite `retention`, expired records are no loss.
absl::StatusOr<JournalSurvey> SurveyJournal(bus::Bus& bus, const std::string& topic, std::size_t partitions,
                                            absl::Duration retention, absl::Duration timeout);

// By partition: the timelines and the identity that an import has written as the first batch. Without them,
// it is the original timeline. Once records have expired, it comes from the marker topic; kFailedPrecondition if it is
// not there. Precondition: no import is under way.
absl::StatusOr<std::vector<std::vector<store::InputPosition>>> ReadImportedHistory(bus::Bus& bus,
                                                                                   const std::string& topic,
                                                                                   std::size_t partitions,
                                                                                   absl::Duration timeout);

// An announcement on the marker topic has this header once for each partition, in their order.
inline constexpr char kHistoryHeader[] = "daybook-history";
// Returns its value.
std::string EncodeHistory(std::vector<store::InputPosition> history);
// Returns the history of a replica, like ReadImportedHistory.
absl::StatusOr<std::vector<store::InputPosition>> HistoryOf(store::EventStore& replica);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_SURVEY_H_
