#ifndef DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
#define DAYBOOK_POSTGRES_INTERNAL_WRITER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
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
//   3. A refused event holds back only its own key. The other parts of its command are applied.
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
  // Retries all parked events. It does not split the commands that release 0.4.0 has parked as a whole, because that
  // would close the tables to its instances.
  absl::Status RetryAtStart(Connection& database);

 private:
  static constexpr char kWaitsForEarlier[] = "it was parked behind an earlier command; retry it after that one";

  using Refusals = StringMap<std::string>;  // why a command's events fail, by key
  enum class RowOrder : std::uint8_t { kBeforeStatements, kLast };
  // The parked events of one command and one key.
  using Unit = std::vector<ParkedReference>;

  store::EventStore& log() const;
  // Executes `guard`, `bookkeeping` and the commands' statements. It commits only if `guard` returns a row.
  absl::Status Transact(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                        std::span<const Command> commands, RowOrder order);
  // Like Transact, but it leaves the transaction open.
  absl::Status Execute(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                       std::span<const Command> commands, Translator::Scope scope);
  absl::Status CheckSweeps(Connection& database, std::span<const Command> commands);
  // Fails if the open transaction has used a state table, which then lacked these rows.
  absl::Status WriteRowsLast(Connection& database, std::span<const Command> commands);
  // Parks what is refused or has to wait, and applies the rest.
  absl::Status Commit(Connection& database, std::span<const Command> commands, const Refusals& refusals);
  absl::Status Park(Connection& database, Command command, const absl::Status& error);
  // Removes from `refusals` those of `keys` that can be applied together with the keys that are not in it. It stores
  // the reasons of the others there, and changes nothing in the database.
  absl::Status TryKeys(Connection& database, Command command, std::span<const std::string> keys, Refusals& refusals);
  // Returns the command's events that cannot be applied.
  std::vector<ParkedReference> HeldBack(Command command, const Refusals& refusals) const;
  std::uint64_t CountEvents(std::span<const Command> commands) const;
  absl::Status At(Command command, const absl::Status& error) const;
  void IndexParked();

  // These are in writer_release.cc. A parked command is identified by its first position.
  std::vector<Unit> Units() const;
  // Returns the commands and streams of the parked erasing events.
  absl::StatusOr<std::set<std::pair<Position, std::string>>> ParkedErasures() const;
  absl::Status RetryAll(Connection& database, const std::vector<Unit>& units);
  // Applies one key's units up to the first that is refused, and returns their number.
  absl::StatusOr<std::size_t> Retry(Connection& database, std::span<const Unit> units);
  // Applies all units in one transaction, or none. If a single one is refused, it stores the reason.
  absl::Status Apply(Connection& database, std::span<const Unit> units);
  // The units are dropped if nothing is applied.
  absl::Status Unpark(Connection& database, std::span<const Unit> units, std::span<const Command> applied,
                      RowOrder order = RowOrder::kBeforeStatements);
  absl::Status Explain(Connection& database, const Unit& unit, Command events, const absl::Status& error);
  // Replaces the parked events of some commands.
  absl::Status Repark(Connection& database, const std::map<Position, Unit>& commands, std::span<const Command> applied,
                      RowOrder order = RowOrder::kBeforeStatements);

  const ModelContext& model_;
  const PartitionId partition_;
  Checkpoint checkpoint_;
  std::vector<ParkedReference> parked_;  // by position
  StringSet parked_keys_;
  std::optional<Position> resumed_end_;  // the end of the log at the first write after NoteResumed
};

// Returns an error's reason and message in a form that a text column accepts.
std::string StorableText(const absl::Status& error);
// Whether `stored` is the StorableText of an error with this reason.
bool HasStoredReason(std::string_view stored, std::string_view reason);

// Visits the events from `first` to the end of that command.
absl::Status VisitCommand(store::EventStore& log, Position first,
                          absl::FunctionRef<void(const store::EventView&)> visit);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_WRITER_H_
