#include "daybook/postgres/internal/fold_record.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/build_id.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/statement_hashes.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::postgres::internal {
namespace {

using Entries = FoldRecord::Entries;

constexpr char kCommentStart[] = "Daybook read model ";
constexpr char kOutdated[] = "outdated";
constexpr char kOutdatedBy[] = "outdated by";
constexpr char kOtherStatements[] = "statements";
constexpr char kSampleDone[] = "done";

std::string OwnBuild() { return "build " + app::BuildId(); }
std::string OwnSample() { return "sample " + app::BuildId(); }

std::string OwnProgress(PartitionId partition) {
  return absl::StrCat("compared ", app::BuildId(), " ", partition.value());
}

std::string Lookup(const Entries& entries, const std::string& name) {
  const auto found = entries.find(name);
  return found == entries.end() ? "" : found->second;
}

// Returns the entries whose names start with these words, by the rest of their names.
Entries Under(const Entries& entries, const std::string& words) {
  const std::string prefix = words + " ";
  Entries found;
  for (auto next = entries.lower_bound(prefix); next != entries.end() && next->first.starts_with(prefix); ++next) {
    found.emplace(next->first.substr(prefix.size()), next->second);
  }
  return found;
}

void DescribeType(const google::protobuf::EnumDescriptor& type, Entries& out) {
  for (int i = 0; i < type.value_count(); ++i) {
    out.emplace(absl::StrCat("member ", type.full_name(), " ", type.value(i)->number()), type.value(i)->name());
  }
}

void DescribeType(const google::protobuf::Descriptor& type, Entries& out) {
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor& field = *type.field(i);
    const std::string place = absl::StrCat(type.full_name(), " ", field.number());
    std::string form = absl::StrCat(field.name(), " ", field.type_name());
    if (field.is_repeated()) form += field.is_map() ? " map" : " repeated";
    if (field.has_presence()) form += " optional";
    if (!out.emplace("member " + place, form).second) return;  // the type is recursive, or was used before
    const auto add = [&](const auto* inner) {
      if (inner == nullptr) return;
      out["type " + place] = inner->full_name();
      DescribeType(*inner, out);
    };
    add(field.message_type());
    add(field.enum_type());
  }
}

Entries DescribeTables(const FoldRecord::Tables& tables) {
  Entries entries;
  for (const StateTable* const table : tables) {
    const app::internal::AggregatePart& aggregate = table->aggregate();
    const google::protobuf::Descriptor& state = *aggregate.fold.empty->GetDescriptor();
    entries["fold " + aggregate.category] = absl::StrCat(aggregate.fold_version);
    entries["splits " + aggregate.category] =
        absl::StrCat(absl::Hex(runtime::internal::StateFingerprint(0, 0, aggregate.upcasters)));
    entries["state " + aggregate.category] = state.full_name();
    DescribeType(state, entries);
  }
  return entries;
}

// Finds a field or enum value whose name, number or type has changed. No row contains the names of the types.
class MemberComparison {
 public:
  MemberComparison(const Entries& stored, const Entries& own) : stored_(stored), own_(own) {}

  // Returns "" if there is none.
  std::string FindChange(const std::string& old_type, const std::string& type) {
    if (!seen_.emplace(old_type, type).second) return "";
    const auto name_of = [](std::string_view form) { return form.substr(0, form.find(' ')); };
    const Entries old_members = Under(stored_, "member " + old_type);
    for (const auto& [number, form] : Under(own_, "member " + type)) {
      for (const auto& [old_number, old_form] : old_members) {
        if (number == old_number ? form == old_form : name_of(form) != name_of(old_form)) continue;
        return absl::StrCat("the rows were written with `", old_form, " = ", old_number, "`, but ", type, " has `",
                            form, " = ", number, "`");
      }
      std::string inner = FindChange(Lookup(stored_, absl::StrCat("type ", old_type, " ", number)),
                                     Lookup(own_, absl::StrCat("type ", type, " ", number)));
      if (!inner.empty()) return inner;
    }
    return "";
  }

 private:
  const Entries& stored_;
  const Entries& own_;
  std::set<std::pair<std::string, std::string>> seen_;
};

std::optional<Difference> CompareEntries(const Entries& stored, const Entries& own) {
  using Kind = Difference::Kind;
  for (const auto& [category, type] : Under(stored, "state")) {
    if (!own.contains("state " + category)) return Difference{Kind::kColumns, "this program has no table " + category};
  }
  for (const auto& [category, type] : Under(own, "state")) {
    const std::string old_type = Lookup(stored, "state " + category);
    if (old_type.empty()) return Difference{Kind::kColumns, "this program adds the table " + category};
    const std::string change = MemberComparison(stored, own).FindChange(old_type, type);
    if (!change.empty()) return Difference{Kind::kColumns, change};
  }
  for (const auto& [category, version] : Under(own, "fold")) {
    if (const std::string old = Lookup(stored, "fold " + category); old != version) {
      return Difference{Kind::kFold, absl::StrCat("the rows of ", category, " have fold version ", old,
                                                  ", but this program has ", version)};
    }
    if (Lookup(stored, "splits " + category) != Lookup(own, "splits " + category)) {
      return Difference{Kind::kFold, "this program splits or drops other event types of " + category};
    }
  }
  if (Lookup(stored, OwnBuild()) == kOutdated) {
    return Difference{Kind::kFold, Lookup(stored, kOutdatedBy) == kOtherStatements
                                       ? "the rows belong to a program with other statements"
                                       : "the rows belong to a program with another fold, but the same fold version"};
  }
  if (!stored.contains("wrong")) return std::nullopt;
  return Difference{.kind = Kind::kFold,
                    .why = "the rows differ from what this program makes of the events of " + stored.at("wrong"),
                    .is_urgent = true};
}

bool HasChangedSchemaSql(const Schema& schema, const Definition& definition) {
  return schema.comment.starts_with(kCommentStart) && schema.comment != CommentOf(definition);
}

bool HasOnlyStateTables(const Schema& schema, const Definition& definition) {
  return std::ranges::all_of(schema.tables, [&](const std::string& table) {
    const auto input = std::ranges::find(definition.inputs, table, &Definition::Input::category);
    return input == definition.inputs.end() ? table.starts_with("daybook_") : input->has_table;
  });
}

void OutdateOtherBuilds(const Entries& stored, Entries& out) {
  for (const auto& [build, standing] : Under(stored, "build")) out["build " + build] = kOutdated;
  out[OwnBuild()] = "";
}

}  // namespace

absl::StatusOr<FoldRecord> FoldRecord::Read(Connection& database, const Schema& schema) {
  FoldRecord record;
  record.table_ = schema.quoted + "." + Quote(kTable);
  record.exists_ = schema.CanRead(kTable);
  if (!record.exists_) return record;
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query("SELECT name, value FROM " + record.table_));
  for (int row = 0; row < rows.rows(); ++row) record.entries_.emplace(rows.text(row, 0), rows.text(row, 1));
  return record;
}

bool FoldRecord::has_changed() const { return entries_.contains("changed"); }

bool FoldRecord::was_rebuilt() const { return has_changed() || !Under(entries_, "rebuilt").empty(); }

absl::StatusOr<std::optional<Difference>> FoldRecord::Compare(Connection& database, const Tables& tables) const {
  using enum Difference::Kind;
  if (auto known = exists_ ? CompareEntries(entries_, DescribeTables(tables)) : std::nullopt) return known;
  std::optional<Difference> removed;
  for (const StateTable* const table : tables) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string changed, exists_ ? std::string() : table->FindChangedColumn(database));
    if (!changed.empty()) return std::optional(Difference{.kind = kColumns, .why = changed, .is_urgent = true});
    DAYBOOK_ASSIGN_OR_RETURN(const StateTable::Layout layout, table->ReadLayout(database));
    if (!layout.misfit.empty()) continue;  // Migrate reports it
    const std::string& category = table->aggregate().category;
    for (const Column& column : layout.unwritten) {
      if (!entries_.contains(
              absl::StrCat("member ", Lookup(entries_, "state " + category), " ", column.field->number())))
        continue;  // its field is new
      const std::string why = absl::StrCat("the column ", column.name, " of ", category, " was dropped");
      return std::optional(Difference{.kind = kColumns, .why = why, .is_urgent = true});
    }
    if (layout.retired.empty()) continue;
    removed = {
        .kind = kColumns,
        .why = absl::StrCat("this program has no field for the column ", layout.retired.front(), " of ", category),
        .concerns_readers = false};
  }
  return removed;
}

std::optional<Difference> FoldRecord::FindUncomparable(const Schema& schema, const Definition& definition) const {
  const bool has_statements =
      std::ranges::any_of(definition.inputs, [](const auto& input) { return input.make_handler != nullptr; });
  const bool has_hashes = StatementHashes::ExistIn(schema);
  // Releases up to 0.5.0 recorded neither hashes nor kSchema, and their statements may have filled any other table.
  const bool may_have_had_statements = has_hashes || (!entries_.contains("schema") && !definition.schema_sql.empty() &&
                                                      !HasOnlyStateTables(schema, definition));
  if (has_statements ? has_hashes : !may_have_had_statements) return std::nullopt;
  return Difference{.kind = Difference::Kind::kFold,
                    .why = has_hashes ? "the tables were written with statements, but this program has none"
                                      : "the tables have no record of the statements that wrote them",
                    .is_urgent = !exists_,  // a claim needs the record
                    .concerns_readers = false};
}

absl::Status FoldRecord::Store(Connection& database, const Entries& entries) {
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const auto& [name, value] : entries) {
    if (entries_.contains(name) && entries_[name] == value) continue;
    entries_[name] = value;
    names.push_back(name);
    values.push_back(value);
  }
  if (names.empty()) return absl::OkStatus();
  const std::string upsert =
      "INSERT INTO " + table_ +
      " SELECT unnest($1::text[]), unnest($2::text[]) ON CONFLICT (name) DO UPDATE SET value = excluded.value";
  return database.Query(upsert, names, values).status();
}

absl::Status FoldRecord::Join(Connection& database, const Schema& schema, const Tables& tables) {
  if (!exists_) {
    if (!schema.may_create || schema.Has(kTable)) {
      return absl::FailedPreconditionError(
          "a changed program could not be noticed: grant the rights to create, read and write the table " + table_);
    }
    DAYBOOK_RETURN_IF_ERROR(
        database.Script("CREATE TABLE " + table_ + " (name text PRIMARY KEY, value text NOT NULL)"));
    exists_ = true;
  }
  return Store(database, DescribeTables(tables));
}

absl::Status FoldRecord::CheckSchemaSql(const Schema& schema, const Definition& definition) const {
  const std::string recorded = Lookup(entries_, "schema");  // only a schema's owner can write its comment
  if (!HasChangedSchemaSql(schema, definition) && (recorded.empty() || recorded == CommentOf(definition)))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "its tables were created with another kSchema, which runs only once. Undo the change, or give the read model a "
      "new name");
}

absl::Status FoldRecord::AddWriter(Connection& database, const Definition& definition) {
  return Store(database, {{OwnBuild(), ""}, {"schema", CommentOf(definition)}});
}

absl::Status FoldRecord::Inherit(Connection& database, const FoldRecord& old, Difference::Kind cause) {
  Entries kept = old.entries_;
  std::erase_if(kept, [](const auto& entry) {
    return !entry.first.starts_with("build ") && !entry.first.starts_with("rebuilt ") && entry.first != kOutdatedBy;
  });
  if (Lookup(kept, OwnBuild()) == kOutdated) OutdateOtherBuilds(old.entries_, kept);
  if (old.has_changed() || cause != Difference::Kind::kErasure) kept["changed"] = "";
  return Store(database, kept);
}

absl::Status FoldRecord::MarkWrong(Connection& database, Wrong what, const std::string& category,
                                   const std::string& program) {
  Entries changes = {{"rebuilt " + program, ""}, {"wrong", category}};
  changes[kOutdatedBy] = what == Wrong::kStatements ? kOtherStatements : "fold";
  OutdateOtherBuilds(entries_, changes);
  return Store(database, changes);
}

bool FoldRecord::WasMarkedBy(const std::string& program) const { return entries_.contains("rebuilt " + program); }

absl::Status FoldRecord::NoteEmpty(Connection& database, const Entries& corrections) {
  Entries changes = {{OwnSample(), kSampleDone}};
  for (const auto& [category, program] : corrections) changes["rebuilt " + program] = "";
  return exists_ ? Store(database, changes) : absl::OkStatus();
}

absl::Status FoldRecord::NoteRequestedRebuild(Connection& database) {
  return exists_ ? Store(database, {{"rebuilt request", ""}}) : absl::OkStatus();
}

absl::StatusOr<bool> FoldRecord::BeginSample(Connection& database) const {
  if (!exists_ || Lookup(entries_, OwnSample()) == kSampleDone) return false;
  const std::string insert = "INSERT INTO " + table_ + " VALUES ($1, '') ON CONFLICT DO NOTHING";
  DAYBOOK_RETURN_IF_ERROR(database.Query(insert, OwnSample()).status());
  return true;
}

absl::Status FoldRecord::FinishSample(Connection& database) const {
  return database.Query("UPDATE " + table_ + " SET value = $2 WHERE name = $1", OwnSample(), std::string(kSampleDone))
      .status();
}

Position FoldRecord::ComparedUpTo(PartitionId partition) const {
  std::uint64_t position = 0;
  return Position(absl::SimpleAtoi(Lookup(entries_, OwnProgress(partition)), &position) ? position : 0);
}

absl::Status FoldRecord::NoteCompared(Connection& database, PartitionId partition, Position old, Position next) const {
  const std::string name = OwnProgress(partition);
  if (old == Position())
    return database.Query("INSERT INTO " + table_ + " VALUES ($1, $2) ON CONFLICT DO NOTHING", name, next.value())
        .status();
  const std::string update = "UPDATE " + table_ + " SET value = $3 WHERE name = $1 AND value = $2";
  return database.Query(update, name, old.value(), next.value()).status();
}

absl::StatusOr<std::string> FoldRecord::Claim(Connection& database) const {
  const std::string upsert =
      "INSERT INTO " + table_ +
      " AS stored VALUES ('claim', $1) ON CONFLICT (name) DO UPDATE SET value = stored.value RETURNING value";
  DAYBOOK_ASSIGN_OR_RETURN(const Result claim, database.Query(upsert, Checkpoints::NewStamp()));
  return std::string(claim.text(0, 0));
}

absl::Status FoldRecord::RejectClaim(Connection& database) const {
  return exists_ ? database.Query("DELETE FROM " + table_ + " WHERE name = 'claim'").status() : absl::OkStatus();
}

absl::StatusOr<FoldRecord::News> FoldRecord::Poll(Connection& database) const {
  if (!exists_) return News();
  const std::string select = "SELECT name, value FROM " + table_ + " WHERE name IN ('claim', 'wrong', $1)";
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select, OwnSample()));
  Entries found;
  for (int row = 0; row < rows.rows(); ++row) found.emplace(rows.text(row, 0), rows.text(row, 1));
  return News{found.contains("claim"), found.contains("wrong"), Lookup(found, OwnSample()) != kSampleDone};
}

std::string CommentOf(const Definition& definition) {
  std::string sql = definition.schema_sql;
  std::erase_if(sql, [](unsigned char letter) { return absl::ascii_isspace(letter); });
  return absl::StrCat(kCommentStart, definition.name, ", kSchema ", absl::Hex(Hash64(sql)));
}

absl::StatusOr<RebuildMethod> PlanRebuild(Connection& database, const Schema& schema, const Definition& definition,
                                          const Difference& difference) {
  // kSchema may have put rows into any other table.
  if (difference.kind == Difference::Kind::kFold && !HasChangedSchemaSql(schema, definition) &&
      HasOnlyStateTables(schema, definition)) {
    return RebuildMethod::kTruncate;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::string dependents, schema.Dependents(database));
  if (dependents.empty()) return RebuildMethod::kRecreate;
  if (difference.kind != Difference::Kind::kErasure) {
    return absl::FailedPreconditionError("a rebuild would drop the views or foreign keys of " + dependents +
                                         ", so save their definitions first");
  }
  Log(LogLevel::kError,
      "a rebuild that removes erased values drops dependent views and foreign keys: create them again",
      {{"projection", definition.name}, {"dependents", dependents}});
  return RebuildMethod::kRecreate;
}

}  // namespace daybook::postgres::internal
