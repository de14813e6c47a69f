#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WATCH_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WATCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/hosted_partition.h"

namespace daybook::cluster::internal {

// Checks periodically that the journal still has all its records and the settings that keep them. A consumer at the end
// of a topic notices neither an expiry nor, reliably, a deletion. It also writes the marker topic (journal_checks.h).
//
// Thread safety: every method from any thread. The bus outlives it.
class JournalWatch {
 public:
  struct Options {
    std::string topic;
    absl::Duration interval;
    int replication = 0;                                  // the least that the topic should have
    absl::Duration retention = absl::InfiniteDuration();  // likewise; if it is finite, an expiry is no loss
    // Both are called on the watch's thread, `on_loss` at most once. A loss is final.
    std::function<std::vector<PartitionState>()> replicas;
    std::function<void(const std::string& finding)> on_loss;
  };
  struct Findings {
    std::string loss;                   // for JournalLost; empty = none
    absl::Status topic;                 // OK, or what an operator must correct before it does harm
    std::size_t unused_partitions = 0;  // added to the topic after the journal began
    absl::Status retention = {};        // OK, or how to apply the retention to the topic
    bool is_replica_expired = false;    // a replica has stopped, because records expired before it had read them
  };
  struct Contact {
    bool is_reached = true;    // the brokers of all partitions responded to the last check
    std::uint64_t checks = 0;  // how often they have
  };

  // Where a partition ended at some time.
  struct SeenEnd {
    bus::Offset end;
    absl::Duration at = -absl::InfiniteDuration();  // on the monotonic clock
  };

  // Errors as bus::Bus::NewConsumer.
  static absl::StatusOr<std::unique_ptr<JournalWatch>> Start(Options options, bus::Bus& bus);

  Findings findings() const ABSL_LOCKS_EXCLUDED(mu_);
  Contact contact() const ABSL_LOCKS_EXCLUDED(mu_);
  SeenEnd last_end(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);
  // From now on, the marker topic tells new instances that this one is at `address`. `history` has the values of
  // kHistoryHeader.
  void Announce(std::string address, std::vector<std::string> history) ABSL_LOCKS_EXCLUDED(mu_);
  // Does not wait for a check that is under way; the destructor does.
  void RequestStop() { thread_.request_stop(); }

 private:
  JournalWatch(Options options, bus::Bus& bus, std::unique_ptr<bus::Consumer> consumer);

  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  // An error means that the brokers did not answer, which proves nothing.
  absl::StatusOr<Findings> Check(const std::vector<PartitionState>& replicas, const std::stop_token& stop);
  absl::Status CheckOffsets(std::size_t partitions, const std::vector<PartitionState>& replicas,
                            const std::stop_token& stop, Findings& found);
  void Publish(Findings found) ABSL_LOCKS_EXCLUDED(mu_);
  void TendMarker();
  absl::Status WriteMarker();

  const Options options_;
  bus::Bus& bus_;

  // Used by the thread only.
  const std::unique_ptr<bus::Consumer> consumer_;
  std::vector<bus::Offset> ends_;  // by partition: how far the journal is known to have reached
  int suspicions_ = 0;             // consecutive checks that found a loss
  bool has_expired_ = false;       // no lagging broker reports that, so it needs no confirmation
  absl::Duration marker_at_;       // when to write it next; infinite once it is written without an address
  std::string address_;            // for the marker; empty = none
  absl::Status marker_refusal_;    // OK again once the marker is written

  mutable absl::Mutex mu_;
  Findings findings_ ABSL_GUARDED_BY(mu_);
  Contact contact_ ABSL_GUARDED_BY(mu_);
  std::map<std::size_t, SeenEnd> last_ends_ ABSL_GUARDED_BY(mu_);  // by partition
  std::string new_address_ ABSL_GUARDED_BY(mu_);                   // until the thread takes it
  std::vector<std::string> history_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_WATCH_H_
