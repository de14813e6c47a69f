#ifndef DAYBOOK_FORWARDING_INTERNAL_REMOTE_EVENT_STORE_H_
#define DAYBOOK_FORWARDING_INTERNAL_REMOTE_EVENT_STORE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/store/event_store.h"

namespace daybook::forwarding {

// The instance from which a partition can be read.
struct ReplicaLocation {
  std::function<std::string()> address;       // "" = nobody knows
  std::function<void()> is_wrong = nullptr;   // is called if that instance does not respond, or has no replica
  absl::Status if_silent = absl::OkStatus();  // the error in that case; OK = LINK_BROKEN
};

// Reads single streams and outcomes from another instance's replica. It refuses writes, and reads of the whole log.
//
//   RemoteEventStore remote(links, PartitionId(3), {.address = [] { return "10.0.0.2:7000"; }});
//   DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, remote.Head(stream));
//
// Thread safety: as EventStore. Each call waits for an answer, for a second at most. Errors, besides the store's:
//   kUnavailable, LINK_BROKEN         no instance with a replica responds
//   kUnavailable, PLACEMENT_DIFFERS   that instance assigns the stream to another partition
//   kFailedPrecondition               the call needs a local replica
class RemoteEventStore final : public store::EventStore {
 public:
  RemoteEventStore(std::shared_ptr<CommandLinks> links, PartitionId partition, ReplicaLocation place)
      : asked_(std::make_shared<const Asked>(Asked{std::move(links), partition, std::move(place)})) {}

  std::unique_ptr<store::EventCursor> ReadStream(const StreamId& stream, Revision from,
                                                 store::Direction direction) override;
  absl::StatusOr<store::StreamHead> Head(const StreamId& stream) override;
  absl::StatusOr<std::optional<store::SnapshotRow>> FindSnapshot(const StreamId& stream) override;
  absl::StatusOr<std::optional<store::OutcomeRow>> FindOutcome(CommandId id, Timestamp not_before) override;
  // None that is known here.
  Position DurableWatermark() const override { return {}; }
  absl::Status health() const override { return absl::OkStatus(); }

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override;
  absl::Status WriteSnapshots(const std::vector<store::SnapshotRow>& snapshots) override;
  absl::StatusOr<WriterEpoch> ClaimEpoch() override;
  std::unique_ptr<store::EventCursor> ReadAll(Position from) override;
  std::unique_ptr<store::Subscription> Subscribe(Position from) override;
  absl::StatusOr<std::vector<store::DeadlineRow>> DueDeadlines(Timestamp until, std::size_t limit) override;
  absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) override;
  absl::Status CheckTags() const override;

 private:
  class Cursor;
  // Cursors have it, too.
  struct Asked {
    absl::Status Read(const v1::ReadRequest& question, v1::ReadAnswer& answer) const;
    absl::Status NeedsReplica() const;

    std::shared_ptr<CommandLinks> links;
    PartitionId partition;
    ReplicaLocation place;
  };

  const std::shared_ptr<const Asked> asked_;
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_REMOTE_EVENT_STORE_H_
