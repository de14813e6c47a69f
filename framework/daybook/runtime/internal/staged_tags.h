#ifndef DAYBOOK_RUNTIME_INTERNAL_STAGED_TAGS_H_
#define DAYBOOK_RUNTIME_INTERNAL_STAGED_TAGS_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/core/context.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// The events with tags that a command finds: those of the log, and those that were decided before it and are not
// durable yet.
//
// Thread safety: one thread.
// Invariant: a tag that was staged is found until the store has it.
class StagedTags final : public TaggedEvents {
 public:
  StagedTags(const PartitionOptions& options, store::EventStore& store) : options_(options), store_(store) {}

  // What was staged up to this chunk is in the store now.
  void Forget(std::uint64_t durable_chunk);
  void Clear();

  // Adds the tags of an event that is staged in `chunk`. Positions rise from call to call.
  void Stage(const store::EventData& event, const StreamId& stream, Position position, Timestamp now,
             std::uint64_t chunk);

  // Begins the decision of a command. `aggregates` say what the types of stored events are read as.
  void BeginCommand(const OpsRegistry& aggregates) {
    aggregates_ = &aggregates;
    error_ = absl::OkStatus();
  }
  std::optional<TaggedEvent> Last(std::string_view tag) const override;
  // Not OK: Last could not be answered since BeginCommand, and the decision does not count.
  const absl::Status& error() const { return error_; }

 private:
  struct Staged {
    TaggedEvent event;
    std::uint64_t chunk = 0;
  };

  absl::StatusOr<std::optional<TaggedEvent>> FindStored(std::string_view tag) const;
  // Replaces the type and data of `tagged` with those of `message`, from which it removes erased values.
  void Show(google::protobuf::Message& message, TaggedEvent& tagged) const;

  const PartitionOptions& options_;
  store::EventStore& store_;
  const OpsRegistry* aggregates_ = nullptr;
  StringMap<Staged> staged_;
  std::deque<std::pair<std::uint64_t, std::string>> order_;  // chunk and tag, oldest first
  mutable absl::Status error_;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_STAGED_TAGS_H_
