#ifndef DAYBOOK_POSTGRES_INTERNAL_TRANSLATOR_H_
#define DAYBOOK_POSTGRES_INTERNAL_TRANSLATOR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/definition.h"
#include "daybook/postgres/internal/state_table.h"
#include "daybook/postgres/internal/statement_hashes.h"

namespace daybook::postgres::internal {

// The events of one command, which may span several streams.
using Command = std::span<const store::EventView>;

// Precondition: the events are whole commands.
std::vector<Command> SplitIntoCommands(std::span<const store::EventView> events);
// Returns whether the event after a part belongs to the same command. An import into more partitions separates them.
bool ContinuesPart(std::string_view part_envelope, const store::EventView& next);

// Both include the old types that are upcast to such a type.
StringSet ErasingTypesOf(const app::internal::AggregatePart& aggregate);
StringSet PersonalTypesOf(const app::internal::AggregatePart& aggregate);

// Turns commands into a projection's statements. Nearby changes of a state are written once, unless one of the
// projection's own statements comes in between.
//
// Thread safety: one thread at a time; the const methods from any thread.
class Translator {
 public:
  enum class Scope : std::uint8_t { kAll, kStateRows, kStatements };

  // The engine outlives it. kInvalidArgument: an aggregate was not added, or a name cannot be used.
  static absl::StatusOr<std::unique_ptr<Translator>> Make(const Definition& definition, std::string_view schema,
                                                          app::Engine& engine);

  std::vector<StateTable*> tables() const;
  const StatementHashes& hashes() const { return hashes_; }
  bool has_own_statements() const;
  // Returns whether the event belongs to one of the projection's aggregates.
  bool Reads(const store::EventView& event) const { return InputOf(event) != nullptr; }
  // "" means that the event cannot be parked.
  std::string ParkingKey(const store::EventView& event) const;

  // Errors are as those of Connection; several commands are also refused if they need too much memory together.
  // LoadStates comes first. It may be slow, so call it before the transaction begins.
  absl::Status LoadStates(Connection& database, PartitionId partition, std::span<const Command> commands);
  // Adds the statements and their hashes to the connection's pipeline. Call Reset unless they are committed.
  absl::Status Translate(Connection& database, PartitionId partition, std::span<const Command> commands, Scope scope);
  // Returns the hashes that Translate would store for the event.
  EventHash HashOf(PartitionId partition, const store::EventView& event) const;
  // Returns the statements that store the hashes of commands that are parked. Translate replaces them.
  std::vector<Statement> HashParked(PartitionId partition, std::span<const Command> commands) const;
  // Returns whether the event erases the values that the projection's statements have taken from its stream.
  bool Erases(const store::EventView& event) const;
  // Forgets all states.
  void Reset();

 private:
  struct Input {
    std::string prefix;  // of its streams
    const app::internal::AggregatePart* aggregate = nullptr;
    std::unique_ptr<StateTable> table;  // may be null
    Handler handler;                    // may be empty
    StringSet erasing_types;            // empty without a handler
    StringSet personal_types;           // empty without a handler
  };
  struct State {
    const Input* input = nullptr;
    std::string key;
    Revision revision;
    std::unique_ptr<google::protobuf::Message> message;
    std::size_t bytes = 0;  // its share of cache_bytes_
    bool is_changed = false;
  };

  Translator(std::string_view schema, app::Engine& engine) : engine_(engine), hashes_(schema) {}

  const Input* InputOf(const store::EventView& event) const;
  State& StateOf(const Input& input, std::string_view stream);
  absl::Status LoadStatesOf(const Input& input, Connection& database, PartitionId partition,
                            std::span<const Command> commands);
  absl::Status TranslateOne(PartitionId partition, Command command, Scope scope, std::vector<Statement>& out,
                            HashChanges& hashes);
  absl::Status Handle(const Input& input, PartitionId partition, const store::EventView& event, EventMetadata& metadata,
                      Sql& sql) const;
  StatementHash HashAsGiven(const Input* input, PartitionId partition, const store::EventView& event) const;
  // Adds the hash of the event without its personal values.
  EventHash WithBlankHash(const Input* input, PartitionId partition, const store::EventView& event,
                          StatementHash full) const;
  absl::Status Evolve(const Input& input, PartitionId partition, const store::EventView& event);
  absl::Status ReplayUpTo(PartitionId partition, const store::EventView& event, State& state);
  void WriteChangedStates(std::vector<Statement>& out);
  void Append(Statement statement, std::vector<Statement>& out);
  absl::Status CheckBatchSize(std::span<const Command> commands) const;

  // Constant after Make.
  app::Engine& engine_;
  StatementHashes hashes_;
  std::vector<Input> inputs_;
  decltype(Definition::parking_key) parking_key_;

  StringMap<std::unique_ptr<State>> states_;  // by stream
  std::vector<State*> changed_;
  std::size_t cache_bytes_ = 0;
  std::size_t batch_bytes_ = 0;  // loaded and generated since LoadStates began
  EventMetadata metadata_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_TRANSLATOR_H_
