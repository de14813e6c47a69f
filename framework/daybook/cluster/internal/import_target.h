#ifndef DAYBOOK_CLUSTER_INTERNAL_IMPORT_TARGET_H_
#define DAYBOOK_CLUSTER_INTERNAL_IMPORT_TARGET_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/outcome.pb.h"

namespace daybook::cluster::internal {

// One partition of a journal into which a data directory is copied, and the replica of that partition in this process.
//
// It is given everything that belongs into the partition, in the same order each time. What the replica has already is
// compared, and the rest is written. So an interrupted import continues where it was, and one that has ended can be
// checked.
//
// Thread safety: one thread at a time. Bus, producer, store and clock outlive it.
class ImportTarget {
 public:
  enum class Pass {
    kWrite,
    kCheck,  // what is missing is an error
  };
  struct Options {
    bus::TopicPartition journal;
    absl::Duration outcome_retention;
    absl::Duration catch_up_timeout;
    const Clock* clock;
    std::size_t partitions;  // of the whole journal
  };

  // Reads what the journal holds. kFailedPrecondition: instances have written to it. Otherwise as Follower::Open.
  static absl::StatusOr<std::unique_ptr<ImportTarget>> Open(const Options& options, bus::Bus& bus,
                                                            bus::Producer& producer, store::EventStore& copy);

  // Writes straight to an empty store, without a journal.
  static std::unique_ptr<ImportTarget> OpenDirect(const Options& options, store::EventStore& copy);

  // Whether an import into this partition has ended.
  bool is_finished() const;
  // Keeps instances out until Finish.
  absl::Status Begin();
  // Lets instances begin.
  absl::Status Finish();
  // Like Finish, for a partition that gets no import. kFailedPrecondition: it has records.
  absl::Status BeginEmpty();

  // Starts to give it everything.
  void Restart(Pass pass);
  // `tags`: those of which this is the last event.
  absl::Status Add(const store::EventView& event, std::vector<std::string> tags);
  // Commits what it was given so far.
  absl::Status Write();
  // Ends the events. All other rows follow.
  absl::Status EndEvents();
  absl::Status Add(CommandId id, v1::Outcome outcome);
  absl::Status Add(const store::DeadlineRow& row);
  absl::Status Add(const store::InputPosition& input);
  // Returns once the journal holds all of it, and the replica is equal to the journal.
  absl::Status End();

 private:
  ImportTarget(const Options& options, bus::Producer* producer, store::EventStore& copy,
               std::unique_ptr<Follower> follower);

  absl::Status BeginTerm(bus::Generation generation);
  absl::Status Explain(const absl::Status& written) const;
  absl::Status Compare(const store::EventView& event, const std::vector<std::string>& tags);
  void AddMarker(const store::EventView& last);
  absl::StatusOr<bool> Has(const store::DeadlineRow& row);
  // Makes room for a row of `bytes` in the batch. In a check, the row is missing: `what` names it.
  absl::Status Need(std::size_t bytes, std::string_view what);
  absl::Status Differs(std::string_view what) const;

  const Options options_;
  bus::Producer* const producer_;  // null without a journal, like follower_
  store::EventStore& copy_;
  const std::unique_ptr<Follower> follower_;
  std::unique_ptr<JournalCommitPoint> commit_point_;

  // Of the present pass.
  Pass pass_ = Pass::kWrite;
  Position had_;     // how far the replica went when it began
  Position passed_;  // of the last event that was given
  std::unique_ptr<store::EventCursor> cursor_;
  std::optional<std::vector<store::DeadlineRow>> deadlines_;  // of the replica, once they are needed
  store::Batch batch_;
  std::size_t bytes_ = 0;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_IMPORT_TARGET_H_
