#ifndef DAYBOOK_BUS_INTERNAL_TOPIC_WATCH_H_
#define DAYBOOK_BUS_INTERNAL_TOPIC_WATCH_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/offset_reader.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Detects changes to a running publisher's event topics: records of another publisher, expiry and deletion. It asks for
// offsets, and reads only those records that the publisher's acknowledgements do not account for.
//
// Thread safety: Check from one thread at a time, the others from any. The bus, reader and log outlive it.
class TopicWatch {
 public:
  TopicWatch(Bus& bus, OffsetReader& offsets, const std::vector<LogTopic>& topics, store::EventStore& log);

  // The publisher has compared topic number `topic` with the log, and continues at `end`.
  void Resumed(std::size_t topic, Offset end);
  // The broker has acknowledged a record of the publisher at `offset`.
  void Delivered(std::size_t topic, Offset offset);

  // Returns the offset before which every record is the publisher's, or has been compared with the log.
  Offset EndOf(std::size_t topic);

  // Errors as LogComparer::Check, and kAborted: a topic has lost records. OK also if the brokers do not respond.
  absl::Status Check();

 private:
  struct Watched {
    LogTopic topic;
    Offset end;                          // after the publisher's last record
    std::optional<Offset> unknown_from;  // where records begin that are not its own, if it has written after them
    std::size_t gaps = 0;                // how often it has done so
    Offset begin_at_check;
    Offset end_at_check;
    Offset compared_to;
  };

  absl::Status CheckTopic(std::size_t topic);
  absl::Status CompareRecords(const LogTopic& topic, Offset from);

  Bus& bus_;
  OffsetReader& offsets_;
  store::EventStore& log_;
  const std::size_t count_;
  absl::Mutex mu_;
  std::vector<Watched> watched_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_TOPIC_WATCH_H_
