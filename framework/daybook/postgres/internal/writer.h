#ifndef DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
#define DAYBOOK_POSTGRES_INTERNAL_WRITER_H_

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
#include "daybook/postgres/internal/translator.h"

namespace daybook::postgres::internal {

// What the partitions of one read model share. The referenced objects outlive them.
struct ModelContext {
  std::string name;
  std::string schema;
  app::Engine& engine;
  Translator& translator;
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
//   2. A command is applied or parked as a whole, and never overtakes a parked command that shares a key with it.
class Writer {
 public:
  Writer(const ModelContext& model, PartitionId partition) : model_(model), partition_(partition) {}

  const Checkpoint& checkpoint() const { return checkpoint_; }
  const std::vector<ParkedReference>& parked() const { return parked_; }
  bool IsParked(Position position) const;

  // Continues from a checkpoint that was read from the database.
  absl::Status Adopt(Connection& database, Checkpoint stored);
  // Precondition: the commands follow the checkpoint.
  absl::Status Write(Connection& database, std::span<const Command> commands);
  // Stores the leader's error and the end of its log, unless the other processes know enough already.
  absl::Status Report(Connection& database, const absl::Status& error);
  // As ProjectionRunner::Release. It adds to `out`.
  absl::Status Release(Connection& database, projection::Unpark how, const std::optional<std::string>& key,
                       projection::Unparked& out);

 private:
  static constexpr char kWaitsForEarlier[] = "it was parked behind an earlier command; retry it after that one";

  store::EventStore& log() const { return model_.engine.partitions()[partition_.value()]->store(); }
  // Executes `guard`, `bookkeeping` and the commands' statements. It commits only if `guard` returns a row.
  absl::Status Transact(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                        std::span<const Command> commands);
  // Parks the commands if `refusal` is an error. Otherwise applies those whose keys are not parked.
  absl::Status Commit(Connection& database, std::span<const Command> commands, const absl::Status& refusal);
  std::vector<ParkedReference> ReferencesOf(Command command, const std::string& why) const;
  std::uint64_t CountEvents(std::span<const Command> commands) const;
  absl::Status At(Command command, const absl::Status& error) const;
  void IndexParked();

  // These are in writer_release.cc. A parked command is identified by its first position.
  absl::StatusOr<std::vector<Position>> CommandsToDrop(projection::Unpark how, const std::set<std::string>& keys) const;
  // Returns the erasing commands that only wait for others.
  absl::StatusOr<std::set<Position>> ErasingCommands() const;
  // Returns the key's commands, up to the first that waits for a command without this key.
  std::vector<Position> ReadyCommands(const std::string& key) const;
  // kInvalidArgument: one was refused again, and stays parked with all later ones.
  absl::Status Retry(Connection& database, std::span<const Position> commands);
  absl::Status Unpark(Connection& database, std::span<const Position> removed, std::span<const Command> applied);
  absl::Status Explain(Connection& database, Position command, const std::string& why);

  const ModelContext& model_;
  const PartitionId partition_;
  Checkpoint checkpoint_;
  std::vector<ParkedReference> parked_;  // by position
  StringSet parked_keys_;
};

// Returns an error's reason and message in a form that a text column accepts.
std::string StorableText(const absl::Status& error);

// Visits the events from `first` to the end of that command.
absl::Status VisitCommand(store::EventStore& log, Position first,
                          absl::FunctionRef<void(const store::EventView&)> visit);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
