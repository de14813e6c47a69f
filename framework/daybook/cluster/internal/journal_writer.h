#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WRITER_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WRITER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/producer.h"
#include "daybook/bus/internal/record.h"

namespace daybook::cluster::internal {

// Every record has this header: the journal's number of partitions, in decimal digits. Release 0.2.0 ignores headers.
inline constexpr std::string_view kPartitionsHeader = "daybook.partitions";

// Writes records to one partition of the journal, and waits until the brokers have them.
//
// Thread safety: Write from one thread at a time, Cancel from any. The producer outlives it.
class JournalWriter {
 public:
  // `partitions`: of the whole journal; 0 = unknown.
  JournalWriter(bus::Producer& producer, bus::TopicPartition journal, std::size_t partitions = 0)
      : producer_(producer), journal_(std::move(journal)) {
    if (partitions != 0) headers_.Add(kPartitionsHeader, std::to_string(partitions));
  }

  // Returns where the records are, in their order. After an error, some may be in the journal, and others may still get
  // there. While no broker answers, it waits.
  absl::StatusOr<std::vector<bus::Delivery>> Write(const std::vector<std::string>& values);

  // Ends a Write that waits, and refuses later ones, with kCancelled.
  void Cancel();
  absl::Status cancelled() const;

 private:
  // Shared with the producer's handlers, which may be called after Cancel.
  struct Answers {
    mutable absl::Mutex mu;
    std::size_t open ABSL_GUARDED_BY(mu) = 0;
    absl::Status error ABSL_GUARDED_BY(mu);  // the first one
    std::vector<bus::Delivery> places ABSL_GUARDED_BY(mu);
    bool is_cancelled ABSL_GUARDED_BY(mu) = false;
  };

  // Sends all, or returns the error of the first that the producer does not take.
  absl::Status Send(const std::vector<std::string>& values);

  bus::Producer& producer_;
  const bus::TopicPartition journal_;
  bus::HeaderList headers_;  // used by Write only
  const std::shared_ptr<Answers> answers_ = std::make_shared<Answers>();
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WRITER_H_
