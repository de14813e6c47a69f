#ifndef DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_
#define DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_

#include <cstdint>
#include <string_view>

#include "daybook/core/strong.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/input_progress.h"

namespace daybook::runtime::internal {

// An input that the leader of one partition reads during one term. Its commands and its position are refused at once
// in any other term, because the earlier commands that they depend on may have been lost with that term.
//
// Thread safety: like InputProgress.
class LeaderInput : public InputProgress {
 public:
  // `term` is the value of Partition::term.
  LeaderInput(PartitionId partition, std::uint64_t term) : partition_(partition), term_(term) {}

  // These return null for any other kind of input.
  static const LeaderInput* Of(const InputProgress* progress) { return dynamic_cast<const LeaderInput*>(progress); }
  static const LeaderInput* Of(const CommandOptions& options) {
    return options.input ? Of(options.input->progress.get()) : nullptr;
  }

  PartitionId partition() const { return partition_; }
  std::uint64_t term() const { return term_; }

 private:
  const PartitionId partition_;
  const std::uint64_t term_;
};

// The input of an outbox is the partition's own log. The calls and the timers of all events up to these positions are
// finished, or stored with its process manager. Thread safety: a value type.
struct OutboxCursors {
  static constexpr std::string_view kSourcePrefix = "daybook.outbox/";  // followed by the outbox's category

  // kDataLoss: the text is not two numbers.
  static absl::StatusOr<OutboxCursors> Parse(std::string_view text);
  // Also kNotFound: the outbox has never run on this log.
  static absl::StatusOr<OutboxCursors> Read(store::EventStore& log, std::string_view category);
  store::InputPosition ToInput(std::string_view category) const;

  Position oldest() const { return calls < timers ? calls : timers; }
  friend bool operator==(const OutboxCursors&, const OutboxCursors&) = default;

  Position calls;
  Position timers;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_
