#include "daybook/postgres/internal/translator.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::size_t kCacheBytesMax = std::size_t{16} << 20U;
constexpr std::size_t kTranslatedBytesMax = std::size_t{32} << 20U;
// A rough size of a cached state: a fixed part, and a multiple of its wire form.
constexpr std::size_t kBytesPerState = 256;
constexpr std::size_t kParsedFactor = 4;
constexpr std::size_t kSnapshotsPerQuery = 256;
// The server executes this many rows and statements while the next ones are translated.
constexpr std::size_t kWritesPerSend = 128;

bool ControlsTransaction(std::string_view sql) {
  constexpr auto kKeywords = std::to_array({"abort", "begin", "commit", "end", "rollback", "start"});
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(ToAbsl(sql));
  return std::ranges::any_of(kKeywords, [text](const char* word) { return absl::StartsWithIgnoreCase(text, word); });
}

struct CollectedSql final : Sql {
  void Fail(std::string_view why) override { status.Update(absl::InvalidArgumentError(ToAbsl(why))); }
  void Add(Statement statement) override {
    if (ControlsTransaction(statement.sql)) {
      status = absl::FailedPreconditionError("a projection must not begin or end a transaction: remove that statement");
    }
    statements.push_back(std::move(statement));
  }

  std::vector<Statement> statements;
  absl::Status status;
};

// Runs code that decodes an event and passes it to the user. A failure parks the event, unless its type is unknown.
absl::Status Guarded(std::string_view what, absl::FunctionRef<absl::Status()> code) {
  absl::Status status;
  const absl::Status thrown = runtime::internal::GuardUserCode(what, [&] { status = code(); });
  status.Update(thrown);
  if (status.ok()) return status;
  if (!absl::IsNotFound(status)) return absl::InvalidArgumentError(status.message());
  return absl::FailedPreconditionError(absl::StrCat(status.message(), ". Start a release that knows this event"));
}

StreamId StreamOf(const store::EventView& event) { return StreamId::Parse(event.stream).value_or(StreamId()); }

bool HasPersonalFields(const google::protobuf::Descriptor& type) {
  std::set<std::string> fields;
  codec::internal::ListErasedFields(type, fields);
  return !fields.empty();
}

// Returns the event types with a property, and the old types that are upcast to them.
StringSet TypesWith(const app::internal::AggregatePart& aggregate, bool (*has)(const google::protobuf::Descriptor&)) {
  StringSet types;
  for (const app::internal::EventPart& event : aggregate.events) {
    if (has(*event.type->GetDescriptor())) types.emplace(event.type->GetTypeName());
  }
  const auto is_listed = [&](const std::string& type) { return types.contains(type); };
  for (const std::string& old : aggregate.upcasters.OldTypes()) {
    if (std::ranges::any_of(aggregate.upcasters.CurrentTypes(old), is_listed)) types.insert(old);
  }
  return types;
}

}  // namespace

StringSet ErasingTypesOf(const app::internal::AggregatePart& aggregate) {
  return TypesWith(aggregate, &codec::internal::IsErasing);
}

StringSet PersonalTypesOf(const app::internal::AggregatePart& aggregate) {
  return TypesWith(aggregate, &HasPersonalFields);
}

bool ContinuesPart(std::string_view part_envelope, const store::EventView& next) {
  EventMetadata metadata;
  if (!codec::DecodeEnvelopeInto(part_envelope, metadata).ok()) return false;
  const std::optional<CommandId> lead = codec::LeadCommandOf(metadata);
  if (!lead || !codec::DecodeEnvelopeInto(next.envelope, metadata).ok()) return false;
  return codec::LeadCommandOf(metadata).value_or(metadata.command_id) == *lead;
}

std::vector<Command> SplitIntoCommands(std::span<const store::EventView> events) {
  std::vector<Command> commands;
  for (std::size_t first = 0, end = 1; end <= events.size(); ++end) {
    const store::EventView& last = events[end - 1];
    if (end < events.size() && (last.index + 1 < last.count || ContinuesPart(last.envelope, events[end]))) continue;
    commands.push_back(events.subspan(first, end - first));
    first = end;
  }
  return commands;
}

absl::StatusOr<std::unique_ptr<Translator>> Translator::Make(const Definition& definition, std::string_view schema,
                                                             app::Engine& engine) {
  std::unique_ptr<Translator> made(new Translator(schema, engine));
  made->parking_key_ = definition.parking_key;
  for (const Definition::Input& declared : definition.inputs) {
    const auto aggregate = std::ranges::find(app::internal::EngineCore::Of(engine).aggregates(), declared.category,
                                             &app::internal::AggregatePart::category);
    if (aggregate == app::internal::EngineCore::Of(engine).aggregates().end()) {
      return absl::InvalidArgumentError(
          absl::StrCat(definition.name, " reads the aggregate ", declared.category, ": add it with App::Add"));
    }
    Input& input = made->inputs_.emplace_back();
    input.prefix = declared.category + "/";
    input.aggregate = &*aggregate;
    if (declared.make_handler != nullptr) {
      input.handler = declared.make_handler(aggregate->upcasters);
      input.erasing_types = ErasingTypesOf(*aggregate);
      input.personal_types = PersonalTypesOf(*aggregate);
    }
    if (!declared.has_table) continue;
    DAYBOOK_ASSIGN_OR_RETURN(input.table, StateTable::Make(schema, *aggregate));
  }
  return made;
}

std::vector<StateTable*> Translator::tables() const {
  std::vector<StateTable*> tables;
  for (const Input& input : inputs_) {
    if (input.table != nullptr) tables.push_back(input.table.get());
  }
  return tables;
}

bool Translator::has_own_statements() const {
  return std::ranges::any_of(inputs_, [](const Input& input) { return input.handler != nullptr; });
}

const Translator::Input* Translator::InputOf(const store::EventView& event) const {
  const auto found =
      std::ranges::find_if(inputs_, [&](const Input& one) { return event.stream.starts_with(one.prefix); });
  return found == inputs_.end() ? nullptr : &*found;
}

std::string Translator::ParkingKey(const store::EventView& event) const {
  if (!parking_key_) return std::string(event.stream);
  std::string key;
  return runtime::internal::GuardUserCode("ParkingKey", [&] { key = parking_key_(StreamOf(event)); }).ok() ? key : "";
}

void Translator::Reset() {
  states_.clear();
  changed_.clear();
  cache_bytes_ = 0;
}

absl::Status Translator::LoadStates(Connection& database, PartitionId partition, std::span<const Command> commands) {
  batch_bytes_ = 0;
  for (const Input& input : inputs_) {
    if (input.table != nullptr) DAYBOOK_RETURN_IF_ERROR(LoadStatesOf(input, database, partition, commands));
  }
  return absl::OkStatus();
}

absl::Status Translator::Translate(Connection& database, PartitionId partition, std::span<const Command> commands,
                                   Scope scope) {
  std::vector<Statement> unsent;
  HashChanges hashes;
  for (const Command& command : commands) {
    DAYBOOK_RETURN_IF_ERROR(TranslateOne(partition, command, scope, unsent, hashes));
    DAYBOOK_RETURN_IF_ERROR(CheckBatchSize(commands));
    if (changed_.size() + unsent.size() < kWritesPerSend && &command != &commands.back()) continue;
    WriteChangedStates(unsent);
    if (&command == &commands.back()) unsent.append_range(hashes_.Store(partition, hashes));
    DAYBOOK_RETURN_IF_ERROR(database.Pipeline(unsent));
    unsent.clear();
  }
  if (cache_bytes_ > kCacheBytesMax) Reset();
  return absl::OkStatus();
}

absl::Status Translator::CheckBatchSize(std::span<const Command> commands) const {
  if (commands.size() == 1 || batch_bytes_ <= kTranslatedBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError("the batch is too large");
}

Translator::State& Translator::StateOf(const Input& input, std::string_view stream) {
  std::unique_ptr<State>& state = states_[stream];
  if (state == nullptr) {
    state = std::make_unique<State>();
    state->input = &input;
    state->key = stream.substr(input.prefix.size());
    state->message.reset(input.aggregate->fold.empty->New());
  }
  return *state;
}

absl::Status Translator::LoadStatesOf(const Input& input, Connection& database, PartitionId partition,
                                      std::span<const Command> commands) {
  std::vector<std::pair<const store::EventView*, State*>> missing;  // each with its next event
  std::vector<std::string_view> keys;
  for (const Command command : commands) {
    for (const store::EventView& event : command) {
      if (InputOf(event) != &input || states_.contains(event.stream)) continue;
      State& state = StateOf(input, event.stream);
      if (event.revision == Revision(1)) continue;
      keys.push_back(state.key);
      missing.emplace_back(&event, &state);
    }
  }
  const auto load = [&](std::string_view key, Revision revision, std::string_view serialized) {
    State& state = StateOf(input, input.prefix + std::string(key));
    batch_bytes_ += serialized.size();
    if (!codec::ParseStrictly(serialized, *state.message).ok()) return state.message->Clear();  // it is replayed
    state.revision = revision;
  };
  for (std::size_t first = 0; first < keys.size(); first += kSnapshotsPerQuery) {
    const auto some = std::span(keys).subspan(first, std::min(kSnapshotsPerQuery, keys.size() - first));
    DAYBOOK_RETURN_IF_ERROR(input.table->ReadSnapshots(database, some, load));
    DAYBOOK_RETURN_IF_ERROR(CheckBatchSize(commands));
  }
  for (const auto& [event, state] : missing) {
    DAYBOOK_RETURN_IF_ERROR(ReplayUpTo(partition, *event, *state));
    DAYBOOK_RETURN_IF_ERROR(CheckBatchSize(commands));
  }
  return absl::OkStatus();
}

absl::Status Translator::TranslateOne(PartitionId partition, Command command, Scope scope, std::vector<Statement>& out,
                                      HashChanges& hashes) {
  const bool has_hashes = scope != Scope::kStateRows && has_own_statements();
  CollectedSql sql;
  for (const store::EventView& event : command) {
    const Input* const input = InputOf(event);
    if (input != nullptr && input->table != nullptr && scope != Scope::kStatements)
      DAYBOOK_RETURN_IF_ERROR(Evolve(*input, partition, event));
    if (!has_hashes) continue;
    const std::size_t earlier = sql.statements.size();
    if (input != nullptr && input->handler) DAYBOOK_RETURN_IF_ERROR(Handle(*input, partition, event, metadata_, sql));
    DAYBOOK_RETURN_IF_ERROR(sql.status);
    // An event without statements needs a hash too, because a later build may have some for it.
    const StatementHash full = HashOfStatements(std::span(sql.statements).subspan(earlier));
    hashes.Add(event, WithBlankHash(input, partition, event, full));
    if (Erases(event)) hashes.Erase(event);
  }
  if (!sql.statements.empty()) WriteChangedStates(out);
  for (Statement& statement : sql.statements) Append(std::move(statement), out);
  return absl::OkStatus();
}

absl::Status Translator::Handle(const Input& input, PartitionId partition, const store::EventView& event,
                                EventMetadata& metadata, Sql& sql) const {
  const auto partitions = static_cast<std::uint32_t>(engine_.partitions().size());
  return Guarded("the projection", [&]() -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, metadata));
    const StreamId stream = StreamOf(event);
    return input.handler({event, stream, event.revision, event.position, partition, metadata, partitions}, sql);
  });
}

StatementHash Translator::HashAsGiven(const Input* input, PartitionId partition, const store::EventView& event) const {
  CollectedSql sql;
  EventMetadata metadata;
  if (input != nullptr && input->handler) sql.status.Update(Handle(*input, partition, event, metadata, sql));
  return sql.status.ok() ? HashOfStatements(sql.statements) : kFailureHash;
}

EventHash Translator::WithBlankHash(const Input* input, PartitionId partition, const store::EventView& event,
                                    StatementHash full) const {
  if (input == nullptr || !input->personal_types.contains(event.type)) return {full, full};
  absl::StatusOr<store::internal::EventReplacement> erased;
  const absl::Status thrown = runtime::internal::GuardUserCode(
      "an upcaster", [&] { erased = app::internal::WithoutPersonalData(*input->aggregate, event); });
  if (!thrown.ok() || !erased.ok()) return {kFailureHash, full};
  if (erased->type == event.type && erased->data == event.data) return {full, full};
  store::EventView blank = event;
  blank.type = erased->type;
  blank.data = erased->data;
  return {HashAsGiven(input, partition, blank), full};
}

EventHash Translator::HashOf(PartitionId partition, const store::EventView& event) const {
  const Input* const input = InputOf(event);
  return WithBlankHash(input, partition, event, HashAsGiven(input, partition, event));
}

std::vector<Statement> Translator::HashParked(PartitionId partition, std::span<const Command> commands) const {
  if (!has_own_statements()) return {};
  HashChanges hashes;
  for (const Command command : commands) {
    // A retry leaves out the events of other aggregates.
    for (const store::EventView& event : command)
      hashes.Add(event, Reads(event) ? EventHash() : HashOf(partition, event));
  }
  return hashes_.Store(partition, hashes);
}

bool Translator::Erases(const store::EventView& event) const {
  const Input* const input = InputOf(event);
  return input != nullptr && input->erasing_types.contains(event.type);
}

absl::Status Translator::Evolve(const Input& input, PartitionId partition, const store::EventView& event) {
  State& state = StateOf(input, event.stream);
  DAYBOOK_RETURN_IF_ERROR(ReplayUpTo(partition, event, state));
  state.revision = event.revision;
  if (!std::exchange(state.is_changed, true)) changed_.push_back(&state);
  return Guarded("Evolve", [&] { return input.aggregate->fold.add(event.type, event.data, *state.message); });
}

absl::Status Translator::ReplayUpTo(PartitionId partition, const store::EventView& event, State& state) {
  if (state.revision.Next() == event.revision) return absl::OkStatus();
  if (state.revision >= event.revision) {
    state.message->Clear();
    state.revision = Revision();
  }
  store::EventStore& log = app::internal::EngineCore::Of(engine_).raw_log(partition);
  const auto earlier = log.ReadStream(StreamOf(event), state.revision.Next(), store::Direction::kForwards);
  for (; state.revision.Next() < event.revision; state.revision = state.revision.Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, earlier->Next());
    if (!found)
      return absl::DataLossError(absl::StrCat("the log lacks events of ", ToAbsl(event.stream), ": run --verify"));
    const store::EventView& next = earlier->event();
    DAYBOOK_RETURN_IF_ERROR(
        Guarded("Evolve", [&] { return state.input->aggregate->fold.add(next.type, next.data, *state.message); }));
  }
  batch_bytes_ += state.message->ByteSizeLong();
  return absl::OkStatus();
}

void Translator::WriteChangedStates(std::vector<Statement>& out) {
  for (State* const state : changed_) {
    state->input->table->AddRow(state->key, state->revision, *state->message);
    state->is_changed = false;
    cache_bytes_ -= state->bytes;
    state->bytes = kBytesPerState + kParsedFactor * (state->key.size() + state->message->ByteSizeLong());
    cache_bytes_ += state->bytes;
  }
  changed_.clear();
  for (const Input& input : inputs_) {
    if (input.table != nullptr && input.table->has_rows()) Append(input.table->TakeUpsert(), out);
  }
}

void Translator::Append(Statement statement, std::vector<Statement>& out) {
  batch_bytes_ += statement.sql.size();
  for (const Value& parameter : statement.parameters) batch_bytes_ += parameter ? parameter->size() : 0;
  out.push_back(std::move(statement));
}

}  // namespace daybook::postgres::internal
