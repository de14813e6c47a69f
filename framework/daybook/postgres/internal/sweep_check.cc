#include "daybook/postgres/internal/sweep_check.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::postgres::internal {
namespace {

constexpr char kBlanksTable[] = "daybook_blanks";

}  // namespace

SweepCheck::SweepCheck(const Definition& definition, const std::vector<app::internal::AggregatePart>& aggregates) {
  for (const app::internal::AggregatePart& aggregate : aggregates) {
    const auto input = std::ranges::find(definition.inputs, aggregate.category, &Definition::Input::category);
    Types types = {&aggregate.upcasters, ErasingTypesOf(aggregate), {}};
    if (input == definition.inputs.end() || types.erasing.empty()) continue;
    // The erasing event clears a state, whatever came before it.
    if (input->make_handler != nullptr) types.personal = PersonalTypesOf(aggregate);
    is_needed_ = is_needed_ || !types.personal.empty();
    types_[aggregate.category] = std::move(types);
  }
}

absl::Status SweepCheck::Prepare(Connection& database, const Schema& schema) {
  finding_.clear();
  const bool exists = schema.Has(kBlanksTable);
  const bool is_allowed = exists ? schema.CanRead(kBlanksTable) : schema.may_create;
  table_ = is_needed_ && is_allowed ? schema.quoted + "." + kBlanksTable : "";
  if (table_.empty() || exists) return absl::OkStatus();
  return database.Script(
      "CREATE TABLE " + table_ +
      " (partition integer, last bigint, positions bigint[] NOT NULL, PRIMARY KEY (partition, last))");
}

const SweepCheck::Types* SweepCheck::TypesOf(const store::EventView& event) const {
  const auto found = types_.find(event.stream.substr(0, event.stream.find('/')));
  return found == types_.end() ? nullptr : &found->second;
}

bool SweepCheck::Erases(const store::EventView& event) const {
  const Types* const types = TypesOf(event);
  return types != nullptr && types->erasing.contains(event.type);
}

SweepCheck::Values SweepCheck::ValuesIn(const store::EventView& event) const {
  const Types* const types = TypesOf(event);
  if (types == nullptr || !types->personal.contains(event.type)) return Values::kNotPersonal;
  absl::StatusOr<std::vector<codec::Upcasters::Part>> parts;
  const absl::Status thrown =
      runtime::internal::GuardUserCode("an upcaster", [&] { parts = types->upcasters->Apply(event.type, event.data); });
  if (!thrown.ok() || !parts.ok()) return Values::kPresent;  // no sweep can rewrite it
  const auto has_values = [](const auto& part) { return codec::internal::HasPersonalValues(part.type, part.data); };
  return std::ranges::any_of(*parts, has_values) ? Values::kPresent : Values::kBlank;
}

void SweepCheck::Note(PartitionId partition, std::span<const Command> commands, std::vector<Statement>& out) const {
  if (table_.empty()) return;
  std::vector<std::uint64_t> blanks;
  for (const Command command : commands) {
    for (const store::EventView& event : command) {
      if (ValuesIn(event) == Values::kBlank) blanks.push_back(event.position.value());
    }
  }
  if (blanks.empty()) return;
  out.push_back({"INSERT INTO " + table_ + " VALUES ($1, $2, $3) ON CONFLICT DO NOTHING",
                 ValuesOf(partition.value(), blanks.back(), blanks)});
}

absl::StatusOr<std::vector<std::uint64_t>> SweepCheck::BlanksUpTo(store::EventStore& log,
                                                                  const store::EventView& erasing) const {
  std::vector<std::uint64_t> blanks;
  const StreamId stream = StreamId::Parse(erasing.stream).value_or(StreamId());
  for (const auto events = log.ReadStream(stream, erasing.revision, store::Direction::kBackwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
    if (!found) return blanks;
    const store::EventView& event = events->event();
    const bool is_earlier = event.revision < erasing.revision;
    const Values values = ValuesIn(event);
    if (is_earlier && values == Values::kPresent) return std::vector<std::uint64_t>();
    if (values == Values::kBlank) blanks.push_back(event.position.value());
    if (is_earlier && Erases(event)) return blanks;
  }
}

absl::Status SweepCheck::Check(Connection& database, store::EventStore& log, const Checkpoint& checkpoint,
                               const store::EventView& event) {
  if (!is_needed_ || !Erases(event)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::uint64_t> blanks, BlanksUpTo(log, event));
  if (blanks.size() < 2) return absl::OkStatus();  // one event stores the value, and another names it again
  std::erase_if(blanks, [&](std::uint64_t position) { return position > checkpoint.mark.position.value(); });
  if (blanks.empty()) return absl::OkStatus();
  if (!table_.empty()) {
    const std::string select = "SELECT FROM unnest($2::bigint[]) AS blank WHERE (SELECT blank = ANY (positions) FROM " +
                               table_ + " WHERE partition = $1 AND last >= blank ORDER BY last LIMIT 1) IS NOT TRUE";
    DAYBOOK_ASSIGN_OR_RETURN(const Result swept, database.Query(select, checkpoint.partition.value(), blanks));
    if (swept.rows() == 0) return absl::OkStatus();
  }
  finding_ =
      absl::StrCat("the tables are older than a sweep of ", ToAbsl(event.stream), ", and may keep erased values");
  return absl::AbortedError(finding_);
}

}  // namespace daybook::postgres::internal
