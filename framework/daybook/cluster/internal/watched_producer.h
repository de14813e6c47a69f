#ifndef DAYBOOK_CLUSTER_INTERNAL_WATCHED_PRODUCER_H_
#define DAYBOOK_CLUSTER_INTERNAL_WATCHED_PRODUCER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/producer.h"

namespace daybook::cluster::internal {

// The journal's producer, which notices when the brokers do not accept a partition's records. A record stays in flight
// after its term has ended, so its delivery also shows that the fault is over.
//
// Thread safety: as bus::Producer.
class WatchedProducer final : public bus::Producer {
 public:
  explicit WatchedProducer(std::unique_ptr<bus::Producer> inner) : inner_(std::move(inner)) {}

  // Returns an error if a partition's record has waited for longer than `patience`, or was refused recently.
  absl::Status CheckDeliveries(absl::Duration patience) const;

  // Makes senders wait for this long from now, but for two seconds at most. That does not count as a late delivery.
  void Pause(absl::Duration time);

  std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override;
  absl::Status WaitForRoom(std::size_t bytes, absl::Duration timeout) override {
    return inner_->WaitForRoom(bytes, timeout);
  }
  absl::Status Flush(absl::Duration timeout) override { return inner_->Flush(timeout); }
  std::size_t in_flight() const override { return inner_->in_flight(); }
  absl::Status health() const override { return inner_->health(); }

 private:
  struct Deliveries {
    std::size_t in_flight = 0;
    absl::Duration progress_at;  // of the last response, or of the first record after a pause
    absl::Status last;
  };

  void WaitWhilePaused() const;
  void NoteSent(bus::BusPartition partition);
  void NoteResult(bus::BusPartition partition, const absl::Status& result);

  mutable absl::Mutex mu_;
  absl::Duration paused_until_ ABSL_GUARDED_BY(mu_);
  std::map<bus::BusPartition, Deliveries> partitions_ ABSL_GUARDED_BY(mu_);
  const std::unique_ptr<bus::Producer> inner_;  // last, because its destructor calls the handlers
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_WATCHED_PRODUCER_H_
