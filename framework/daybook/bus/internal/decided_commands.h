#ifndef DAYBOOK_BUS_INTERNAL_DECIDED_COMMANDS_H_
#define DAYBOOK_BUS_INTERNAL_DECIDED_COMMANDS_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/log_recovery.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/recovery_writer.h"

namespace daybook::bus::internal {

// Follows one partition of a command topic while events are recovered. It moves the stored input position past the
// commands that the lost run had decided, and gives an outcome to those that had led to no event.
//
// The commands of a partition are decided in their order, so:
//   1. A command whose id is in a recovered event was decided, and so were all commands before it.
//   2. A later command was unchanged, rejected or never decided. It is tried against each state that the log had after
//      the command was sent. If it changes nothing in one of them, that is its outcome. Otherwise it was never decided,
//      nor was any command after it, and they are left to the service.
//   3. A command that became a dead letter gets no outcome, so it can still be sent back.
// Outcomes and positions are written with the events that justify them, so a recovery can be interrupted at any time.
//
// Thread safety: one thread. All arguments outlive it.
class DecidedCommands {
 public:
  // `with_events`: the ids of all commands whose events will be recovered.
  DecidedCommands(const LogRecoveryOptions& options, TopicPartition partition,
                  const absl::flat_hash_set<CommandId>& with_events, RecoveryWriter& writer)
      : options_(options), partition_(std::move(partition)), with_events_(with_events), writer_(writer) {}

  // Reads the partition from the stored position, and its dead letters.
  absl::Status Open(Bus& bus);

  // Call it before the first event of a command is added to the writer. It may flush the writer.
  absl::Status Before(const EventRecord& first);
  // Call it after each append of that command was added, before the writer is flushed.
  absl::Status After(const EventRecord& last);

 private:
  using Letter = std::pair<Offset, std::string>;  // where the record lay, and its id

  absl::StatusOr<Start> FindStart(Bus& bus);
  absl::Status ReadLetters(Bus& bus);
  // nullopt: the record needs no outcome.
  std::optional<BusCommand> WithoutOutcome(const Record& record) const;
  absl::Status PassUpTo(Offset end, const EventRecord& next);
  absl::Status TryLater(Timestamp now);
  // Whether the command changes nothing now; it then has its outcome.
  absl::StatusOr<bool> Try(const BusCommand& command, Timestamp now);
  void Pass(const Record& record);

  const LogRecoveryOptions& options_;
  const TopicPartition partition_;
  const absl::flat_hash_set<CommandId>& with_events_;
  RecoveryWriter& writer_;
  std::optional<PartitionReader> reader_;
  std::set<Letter> letters_;
  absl::flat_hash_map<CommandId, Offset> offsets_;  // of the first record of each command with events
  Offset decided_to_ = Offset(-1);                  // the highest of them
  bool follows_position_ = true;                    // no records are missing between the position and the reader
  bool is_waiting_ = false;                         // the next command would change the log as it is now
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_DECIDED_COMMANDS_H_
