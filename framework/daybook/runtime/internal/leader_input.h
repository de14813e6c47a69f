#ifndef DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_
#define DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_

#include <cstdint>
#include <vector>

#include "daybook/core/strong.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/internal/input_progress.h"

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

  // Appends position(), and any rows that must be stored in the same batch.
  virtual void AppendRows(std::vector<store::InputPosition>& rows) { rows.push_back(position()); }

  PartitionId partition() const { return partition_; }
  std::uint64_t term() const { return term_; }

 private:
  const PartitionId partition_;
  const std::uint64_t term_;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_LEADER_INPUT_H_
