#ifndef DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
#define DAYBOOK_POSTGRES_INTERNAL_WRITER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/sweep_check.h"
#include "daybook/postgres/internal/translator.h"

namespace daybook::postgres::internal {

// What the partitions of one read model share. The referenced objects outlive them.
struct ModelContext {
  std::string name;
  std::string schema;
  app::Engine& engine;
  Translator& translator;
  SweepCheck& sweeps;
  const Checkpoints& checkpoints;
  projection::internal::ExternalProgress& progress;
};

// Commits one partition's commands to a read model, and parks those that are refused.
//
// Errors are as those of Connection. kAborted also means that another writer has changed the checkpoint, and
// kFailedPrecondition that a command can be neither applied nor parked. The commands before an error stay committed.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. Each transaction compares and sets the checkpoint. So any number of processes may believe that they lead, and a
//      commit whose response was lost is never repeated.
//   2. An event never overtakes a parked event of its key.
//   3. A refused state row holds back only the events of its key. In all other cases, a command is applied or parked as
//      a whole, because the projection's statements may rely on that.
class Writer {
 public:
  Writer(const ModelContext& model, PartitionId partition) : model_(model), partition_(partition) {}

  const Checkpoint& checkpoint() const { return checkpoint_; }
  const std::vector<ParkedReference>& parked() const { return parked_; }
  bool IsParked(Position position) const;

  // Continues from a checkpoint that was read from the database.
  absl::Status Adopt(Connection& database, Checkpoint stored);
  // Notes that the tables may have gone back, so that the events up to the log's end may have been swept.
  void NoteResumed() { resumed_end_.reset(); }
  // Precondition: the commands follow the checkpoint.
  absl::Status Write(Connection& database, std::span<const Command> commands);
  // Stores the leader's error and the end of its log, unless the other processes know enough already.
  absl::Status Report(Connection& database, const absl::Status& error);
  // As ProjectionRunner::Release. It adds to `out`.
  absl::Status Release(Connection& database, projection::Unpark how, const std::optional<std::string>& key,
                       projection::Unparked& out);

 private:
  static constexpr char kWaitsForEarlier[] = "it was parked behind an earlier command; retry it after that one";

  static constexpr char kRowRefused[] = "the state's row is refused: ";  // starts the reason

  enum class Hold : std::uint8_t { kOwnEvents, kWholeCommands };
  // Why a command fails. It is empty before the first attempt.
  struct Refusal {
    std::string of_command;
    StringMap<std::string> of_rows;  // by key
  };
  // The parked events of one command that are released together.
  using Unit = std::vector<ParkedReference>;

  store::EventStore& log() const { return model_.engine.partitions()[partition_.value()]->store(); }
  // Executes `guard`, `bookkeeping` and the commands' statements. It commits only if `guard` returns a row.
  absl::Status Transact(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                        std::span<const Command> commands);
  // Like Transact, but it leaves the transaction open.
  absl::Status Execute(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                       std::span<const Command> commands, Translator::Scope scope);
  absl::Status CheckSweeps(Connection& database, std::span<const Command> commands);
  // Parks what is refused or has to wait, and applies the rest.
  absl::Status Commit(Connection& database, std::span<const Command> commands, const Refusal& refusal);
  absl::Status Park(Connection& database, Command command, const absl::Status& error);
  // Returns why the state rows of these events are refused, or "". It changes nothing.
  absl::StatusOr<std::string> TryRows(Connection& database, Command events);
  // Returns the command's events that cannot be applied. `added` has the keys that the batch has parked so far.
  std::vector<ParkedReference> HeldBack(Command command, const Refusal& refusal, const StringMap<Hold>& added) const;
  Hold HoldOf(const ParkedReference& oldest) const;
  std::uint64_t CountEvents(std::span<const Command> commands) const;
  absl::Status At(Command command, const absl::Status& error) const;
  void IndexParked();

  // These are in writer_release.cc. A parked command is identified by its first position.
  std::vector<Unit> Units() const;
  // Returns the commands and streams of the erasing events that only wait for others.
  absl::StatusOr<std::set<std::pair<Position, std::string>>> WaitingErasures() const;
  absl::Status RetryAll(Connection& database, const std::vector<Unit>& units);
  // Leaves out the units that share a key with `stuck`, and adds the keys of those that stay parked.
  absl::Status Retry(Connection& database, std::span<const Unit> units, StringSet& stuck);
  // Applies all units in one transaction, or none. If a single one is refused, it stores the reason.
  absl::Status Apply(Connection& database, std::span<const Unit> units);
  // The units are dropped if nothing is applied.
  absl::Status Unpark(Connection& database, std::span<const Unit> units, std::span<const Command> applied);
  absl::Status Explain(Connection& database, const Unit& unit, Command events, const absl::Status& error);
  // Replaces the parked events of some commands.
  absl::Status Repark(Connection& database, const std::map<Position, Unit>& commands, std::span<const Command> applied);

  const ModelContext& model_;
  const PartitionId partition_;
  Checkpoint checkpoint_;
  std::vector<ParkedReference> parked_;  // by position
  StringMap<Hold> parked_keys_;
  std::optional<Position> resumed_end_;  // the end of the log at the first write after NoteResumed
};

// Returns an error's reason and message in a form that a text column accepts.
std::string StorableText(const absl::Status& error);

// Visits the events from `first` to the end of that command.
absl::Status VisitCommand(store::EventStore& log, Position first,
                          absl::FunctionRef<void(const store::EventView&)> visit);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
