// The subcommand `verify`. It compares one snapshot of each source with one of the destination, a batch at a time.
#include <algorithm>
#include <map>
#include <ostream>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "consolidation/apply/apply.h"
#include "consolidation/apply/batch.h"
#include "consolidation/apply/destination.h"
#include "consolidation/apply/duplicates.h"
#include "consolidation/apply/equal_rows.h"
#include "consolidation/apply/loose.h"
#include "consolidation/apply/nested_sets.h"
#include "consolidation/apply/overrides.h"
#include "consolidation/apply/shared_files.h"
#include "consolidation/apply/trees.h"
#include "consolidation/coverage.h"
#include "consolidation/plan.h"
#include "consolidation/references/questions.h"
#include "consolidation/scan.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr char kSnapshotSql[] = "SET row_security = off; BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT";

constexpr char kReorderedSql[] = R"(
SELECT count(*) FROM (
  SELECT new < lag(new) OVER (ORDER BY old) AS descends FROM (
    SELECT split_part(name, '"', -2)::numeric AS old, split_part(target, '"', 2)::numeric AS new
    FROM daybook_tables.keys WHERE name > $1 AND name < $2 AND state <> 's' AND target <> '[]') pairs) steps
WHERE descends)";

// Returns the bounds of the names that a source's rows have by this key.
Values NameBounds(const std::string& source, const Table& table, const Columns& key) {
  std::string prefix = NameOf(source, table, key, {});
  prefix.pop_back();
  return {prefix + ",", prefix + "-"};
}

Columns AlteredColumns(const Change& change, const Values& actual) {
  const Table& table = *change.table;
  Values expected = table.Pick(table.all, change.values);
  const Values found = table.Pick(table.all, actual);
  Columns altered = table.all;
  std::erase_if(altered, [&](std::size_t index) {
    const bool lacks_parent = std::ranges::any_of(change.links, [&](const Link& link) {
      return !link.parent->second.exists() && std::ranges::count(link.reference->columns, index) > 0;
    });
    if (change.mapping().state == Mapping::kSameAs && std::ranges::count(table.serials, index) > 0) return true;
    if (IsSharedRoot(change) && index == ChildCountColumn(table)) return true;
    return !lacks_parent && expected[index] == found[index];
  });
  return altered;
}

// PostgreSQL sorts the members of a jsonb object, so translated keys can change their order.
absl::Status NormalizeJson(Connection& database, Change& change, const Values& actual) {
  for (const auto& [index, parents] : change.loose_parents) {
    const std::string& type = change.table->columns[index].base_type;
    if (!type.starts_with("jsonb") || change.values[index] == actual[index]) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto normal, database.Query("SELECT $1::" + type, {change.values[index]}));
    change.values[index] = normal.value(0, 0);
  }
  return absl::OkStatus();
}

constexpr int kMentionsShown = 20;

// Returns why a row's references cannot be right, even if its values are the expected ones; otherwise "".
std::string TranslationProblem(Change& change) {
  if (change.mapping().state == Mapping::kSameAs)
    return change.tree == nullptr ? "" : "a decision took it out of its tree";
  if (change.waits()) return change.wait.detail.empty() ? "its type has not arrived" : change.wait.detail;
  if (change.tree != nullptr && change.tree->second.target.empty()) return "its tree has not moved";
  for (const auto& [key, link] : change.loose_links) {
    if (link.lacks_number()) return "its reference to " + Describe(link.row->first) + " is not translated";
  }
  return WantedKey(change) == change.mapping().target ? "" : "its key has not followed its parent";
}

class Verifier {
 public:
  Verifier(Destination& destination, std::ostream& out) : destination_(destination), out_(out) {}

  absl::Status Check(std::map<std::string, Connection>& sources) {
    for (const std::string& name : destination_.sources) {
      if (!sources.contains(name)) out_ << "The source " << name << " is not in --from, and is not verified.\n";
    }
    DAYBOOK_RETURN_IF_ERROR(CheckCatalogs(sources));
    DAYBOOK_ASSIGN_OR_RETURN(permissions_, SharedPermissions::Read(destination_.database, destination_.schema));
    DAYBOOK_ASSIGN_OR_RETURN(const auto files, FindSharedFiles(destination_.database, destination_.schema));
    for (const Duplicate& duplicate : files) ReportDuplicate(duplicate);
    for (const auto& [name, table] : destination_.schema) {
      owned_ = 0;
      DAYBOOK_ASSIGN_OR_RETURN(rebuilt_, CheckRebuiltSet(destination_.database, table));
      for (auto& [source, database] : sources) {
        DAYBOOK_RETURN_IF_ERROR(
            daybook::Annotate(CheckTable(source, database, table), absl::StrCat(source, " ", name)));
      }
      DAYBOOK_ASSIGN_OR_RETURN(const auto all, destination_.database.Query("SELECT count(*) FROM " + table.sql));
      DAYBOOK_RETURN_IF_ERROR(daybook::Annotate(CheckRules(sources, table), name));
      const std::int64_t others = all.number(0, 0) - owned_;
      if (others < 0)
        Report("missing", Json(Values{name}),
               absl::StrCat(": source rows that share a row without a decision: ", -others));
      out_ << name << ": " << owned_ << " from these sources, " << std::max<std::int64_t>(others, 0)
           << " from elsewhere\n";
    }
    if (counts_["mentioned"] > 0) out_ << "Numbers in text that name absent rows: " << counts_["mentioned"] << ".\n";
    if (counts_["kept"] > 0) out_ << "Deleted rows that a decision keeps: " << counts_["kept"] << ".\n";
    out_ << kUnchecked << "Rows compared: " << compared_ << ". Altered: " << counts_["altered"]
         << ". Missing: " << counts_["missing"] << ". Surplus: " << counts_["surplus"] << "." << std::endl;
    return Outcome();
  }

 private:
  absl::Status Outcome() {
    if (counts_["unplanned"] > 0) {
      return absl::DataLossError(
          "the sources have tables, columns or foreign keys that the plan lacks. Run plan again to carry or skip them, "
          "and restart the service with it");
    }
    if (counts_["undecided"] > 0) {
      return absl::DataLossError(
          "likely references are copied unchanged, and can point to the wrong rows. Run plan again with an answer for "
          "each undecided line, and restart the service with it");
    }
    if (differences_ == 0 && counts_["broken"] > 0) {
      return absl::DataLossError(
          "the positions in a tree contradict its parents. Stop the service at the end of the merge, let the "
          "application rebuild the table's trees in the destination, and run verify again");
    }
    if (differences_ == 0 && counts_["overridden"] > 0)
      return absl::DataLossError("some decisions contradict the sources. Follow the advice in each overridden line");
    if (differences_ == 0 && !waivers_.empty()) {
      return absl::DataLossError(absl::StrCat(
          "the destination repeats what each source has once, which can break the application. Correct the rows of "
          "each duplicated line. Or run plan with those of these entries that the application allows, and restart the "
          "service with it: --unique=",
          absl::StrJoin(waivers_, ",")));
    }
    if (differences_ == 0) return absl::OkStatus();
    std::string advice =
        "the destination differs from the sources. First check that --from gives each name its own database. Then let "
        "the destination catch up, and run daybook-tables collisions";
    if (differences_ > counts_["surplus"])
      advice += ". To restore altered and missing rows, restart with --reapply=" + destination_.token;
    if (counts_["surplus"] > 0)
      advice +=
          ". Reapplying does not remove surplus rows. If they remain, delete them from the destination, children "
          "first, by the key after \"which is\"";
    return absl::DataLossError(advice);
  }

  absl::Status CheckRules(std::map<std::string, Connection>& sources, const Table& table) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::int64_t miscounted, CountBrokenTrees(destination_.database, table));
    if (const std::int64_t broken = std::max(miscounted, rebuilt_.broken_trees); broken > 0) {
      ++counts_["broken"];
      out_ << "broken: " << table.name << ": trees that the application must rebuild: " << broken << "\n";
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto duplicates, FindDuplicates(destination_.database, sources, table));
    for (const Duplicate& duplicate : duplicates) ReportDuplicate(duplicate);
    return absl::OkStatus();
  }

  void ReportDuplicate(const Duplicate& duplicate) {
    if (!duplicated_.insert(duplicate.subject).second) return;
    const bool fails = duplicate.is_recognized || destination_.plan.version() >= kPlanVersionWithQuestions;
    out_ << (fails ? "duplicated: " : "not verified: ") << duplicate.text << "\n";
    if (fails) waivers_.push_back(duplicate.subject + "=none");
  }

  void CheckOverrides(const Change& change) {
    std::string problem = permissions_.ProblemOf(change);
    if (const Columns outdated = OutdatedOverrides(change); problem.empty() && !outdated.empty()) {
      problem = absl::StrCat("its source may have changed ", change.table->List(outdated),
                             " since the decision. Set the new value, or confirm the decided one, with resolve --set "
                             "--force");
    }
    if (problem.empty()) return;
    const char* const kind = destination_.plan.version() >= kPlanVersionWithQuestions ? "overridden" : "not verified";
    ++counts_[kind];
    out_ << kind << ": " << Describe(change.name()) << ", which is " << Describe(change.address()) << ": " << problem
         << "\n";
  }

  // Only a reader can tell a deleted row's key from another number, so this only informs.
  void NoteReplacedProse(const Change& change) {
    for (const auto& [key, link] : change.loose_links) {
      if (!link.is_prose || link.row->second.exists() || link.target().empty() ||
          ++counts_["mentioned"] > kMentionsShown)
        continue;
      out_ << "mentioned: the text of " << Describe(change.name()) << " names the absent " << Describe(link.row->first)
           << ", which became " << link.target().front().value_or("")
           << ". If that is no key, restore the text with resolve --set --force\n";
    }
  }

  absl::Status CheckCatalogs(std::map<std::string, Connection>& sources) {
    for (auto& [source, database] : sources) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto omissions, FindOmissions(database, destination_.plan));
      for (const Omission& omission : omissions) {
        out_ << (omission.is_error ? "unplanned: " : "not verified: ") << source << " has " << omission.what << "\n";
        if (omission.is_error) ++counts_["unplanned"];
      }
    }
    std::set<std::string> reported;
    for (auto& [source, database] : sources) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto questions, FindQuestions(&database, destination_.plan, Extent::kAllRows));
      for (const Question& question : questions) {
        const std::string kind = MustBeDecided(question) ? "undecided" : "not verified";
        if (!reported.insert(kind + question.subject).second) continue;
        ++counts_[kind];
        out_ << kind << ": " << question.subject << " in " << source << ". Decide with plan " << question.Text()
             << "\n";
      }
    }
    return absl::OkStatus();
  }

  // A guess must not fail a correct installation whose plan asked no questions.
  bool MustBeDecided(const Question& question) const {
    if (destination_.plan.version() >= kPlanVersionWithQuestions) return true;
    // A proposal is TABLE or history:TABLE.
    const auto parent = destination_.schema.find(question.proposal.substr(question.proposal.find(':') + 1));
    const bool keeps_keys = parent != destination_.schema.end() && parent->second.key_origin->serials.empty();
    return question.evidence == Question::kRecognized && !keeps_keys;
  }

  // Written keys cannot change, so this only informs.
  absl::Status CheckOrder(const std::string& source, const Table& table) {
    for (const std::size_t index : table.serials) {
      if (table.columns[index].source.numbering() == v1::COMPACT) continue;
      DAYBOOK_ASSIGN_OR_RETURN(const auto count,
                               destination_.database.Query(kReorderedSql, NameBounds(source, table, {index})));
      if (count.number(0, 0) == 0) continue;
      out_ << "reordered: " << source << " " << table.name << " sorts differently by " << table.columns[index].sql
           << " in the destination. Keys out of order: " << count.text(0, 0) << "\n";
    }
    return absl::OkStatus();
  }

  absl::Status CheckTable(const std::string& source, Connection& database, const Table& table) {
    mapped_ = 0;
    DAYBOOK_RETURN_IF_ERROR(Scan(database, absl::StrCat("SELECT ", table.List(table.all), " FROM ", table.sql), {},
                                 static_cast<int>(table.all.size()),
                                 [&](std::vector<Values> rows) { return Compare(source, table, std::move(rows)); }));
    DAYBOOK_RETURN_IF_ERROR(CheckOrder(source, table));
    const Values range = NameBounds(source, table, table.key);
    const std::string written = " FROM daybook_tables.keys WHERE name > $1 AND name < $2 AND state = 'w'";
    DAYBOOK_ASSIGN_OR_RETURN(const auto count, destination_.database.Query("SELECT count(*)" + written, range));
    if (count.number(0, 0) == mapped_) return absl::OkStatus();
    return Scan(destination_.database, "SELECT name, target" + written, range, 2,
                [&](std::vector<Values> mappings) { return FindSurplus(database, table, mappings); });
  }

  absl::Status Compare(const std::string& source, const Table& table, std::vector<Values> rows) {
    Batch batch{destination_.database, destination_.schema};
    for (Values& cells : rows) batch.Add({.table = &table, .source = source, .cells = std::move(cells)});
    DAYBOOK_RETURN_IF_ERROR(batch.LoadKeys());
    Changes mapped;
    for (Change& change : batch.changes) {
      if (change.mapping().exists()) {
        mapped.emplace_back(&change)->Translate();
      } else {
        Report("missing", change.name(), "");
      }
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto actual, ReadRows(destination_.database, table, table.all, ValuesOf(mapped)));
    for (std::size_t i = 0; i < mapped.size(); ++i) {
      Change& change = *mapped[i];
      if (actual[i].empty()) Report("missing", change.name(), ", which was " + Describe(change.address()));
      const bool is_own = change.mapping().state == Mapping::kWritten;
      if (is_own) ++mapped_;
      if (actual[i].empty()) continue;
      if (is_own) ++owned_;
      CheckOverrides(change);
      NoteReplacedProse(change);
      if (const std::string problem = TranslationProblem(change); !problem.empty()) {
        Report("altered", change.name(), absl::StrCat(", which is ", Describe(change.address()), ": ", problem));
        continue;
      }
      DAYBOOK_RETURN_IF_ERROR(NormalizeJson(destination_.database, change, actual[i]));
      Columns altered = AlteredColumns(change, actual[i]);
      std::erase_if(altered, [&](std::size_t index) { return std::ranges::count(rebuilt_.positions, index) > 0; });
      if (altered.empty()) continue;
      if (!is_own) {
        DAYBOOK_ASSIGN_OR_RETURN(const bool is_by_rule, IsMergedByRule(destination_.database, change));
        if (!is_by_rule) continue;
      }
      Report("altered", change.name(),
             absl::StrCat(", which is ", Describe(change.address()), ", in ", table.List(altered)));
    }
    compared_ += rows.size();
    if (daybook::MonotonicNow() - reported_at_ > absl::Seconds(2)) {
      daybook::Log(daybook::LogLevel::kInfo, "verifying",
                   {{"source", source}, {"table", table.name}, {"rows", static_cast<std::int64_t>(compared_)}});
      reported_at_ = daybook::MonotonicNow();
    }
    return absl::OkStatus();
  }

  absl::Status FindSurplus(Connection& source, const Table& table, const std::vector<Values>& mappings) {
    std::deque<Values> keys;
    std::vector<const Values*> old_keys, new_keys;
    for (const Values& mapping : mappings) {
      old_keys.push_back(&keys.emplace_back(table.RowWithKey(KeyIn(*mapping[0]))));
      new_keys.push_back(&keys.emplace_back(table.RowWithKey(ParseValues(*mapping[1]))));
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto originals, ReadRows(source, table, table.key, old_keys));
    DAYBOOK_ASSIGN_OR_RETURN(const auto copies, ReadRows(destination_.database, table, table.key, new_keys));
    for (std::size_t i = 0; i < mappings.size(); ++i) {
      if (!originals[i].empty() || copies[i].empty()) continue;
      ++owned_;
      const std::string address = AddressOf(table, copies[i]);
      DAYBOOK_ASSIGN_OR_RETURN(
          const auto shared,
          destination_.database.Query("SELECT name FROM daybook_tables.keys WHERE owner = $1", {address}));
      if (shared.size() == 0) Report("surplus", *mappings[i][0], ", which is " + Describe(address));
      if (shared.size() == 0 || counts_["kept"]++ >= daybook::FlagValue(FLAGS_limit)) continue;
      out_ << "kept: " << Describe(*mappings[i][0]) << ", which is " << Describe(address)
           << ", is deleted in its source, but " << Describe(shared.text(0, 0)) << " is the same row. " << kKeptAdvice
           << "\n";
    }
    return absl::OkStatus();
  }

  void Report(const std::string& kind, const std::string& name, const std::string& detail) {
    ++counts_[kind];
    const int limit = daybook::FlagValue(FLAGS_limit);
    if (differences_ < limit) out_ << kind << ": " << Describe(name) << detail << "\n";
    if (differences_++ == limit) out_ << "Further differences are only counted. Raise --limit to list them.\n";
  }

  Destination& destination_;
  std::ostream& out_;
  std::map<std::string, std::int64_t> counts_;
  std::vector<std::string> waivers_;  // the entries of --unique that would accept the duplicates
  std::set<std::string> duplicated_;
  SharedPermissions permissions_;
  RebuiltSet rebuilt_;  // of the current table
  std::int64_t differences_ = 0;
  std::size_t compared_ = 0;
  std::int64_t mapped_ = 0;  // the rows of the current source and table that the key map marks as written
  std::int64_t owned_ = 0;   // the rows of the current table that came from the sources
  absl::Duration reported_at_ = daybook::MonotonicNow();
};

// A URI can contain commas too, so only a comma before NAME= starts another source.
absl::StatusOr<std::map<std::string, std::string>> ParseSources(const std::string& from) {
  std::map<std::string, std::string> uris;
  std::string* current = nullptr;
  for (const auto part : absl::StrSplit(from, ',')) {
    const std::size_t end = part.find_first_of("=:/?@");
    if (end != std::string::npos && part[end] == '=') {
      const auto [entry, is_new] = uris.emplace(absl::StripAsciiWhitespace(part.substr(0, end)), part.substr(end + 1));
      current = is_new ? &entry->second : nullptr;
    } else if (current != nullptr) {
      absl::StrAppend(current, ",", part);
    }
    if (current == nullptr)
      return absl::InvalidArgumentError(
          "--from must name each source once, as in --from=uk=postgresql://…,eu=postgresql://…");
  }
  return uris;
}

}  // namespace
}  // namespace tables::apply

absl::Status tables::Verify(const std::vector<std::string>& arguments, const std::string& from, std::ostream& out) {
  if (!arguments.empty()) return absl::InvalidArgumentError("usage: verify --into=URI --from=NAME=URI[,NAME=URI…]");
  DAYBOOK_ASSIGN_OR_RETURN(const auto uris, apply::ParseSources(from));
  DAYBOOK_ASSIGN_OR_RETURN(auto destination, apply::Destination::Open());
  std::map<std::string, postgres::Connection> sources;
  for (const auto& [name, uri] : uris) {
    if (!destination.sources.contains(name)) {
      return absl::InvalidArgumentError("--from names an unknown source. The destination's sources are: " +
                                        absl::StrJoin(destination.sources, ", "));
    }
    auto source = postgres::Connection::Open(uri);
    if (!source.ok()) return daybook::Annotate(source.status(), "--from");
    DAYBOOK_RETURN_IF_ERROR(source->Execute(apply::kSnapshotSql));
    sources.emplace(name, *std::move(source));
  }
  DAYBOOK_RETURN_IF_ERROR(destination.database.Execute(apply::kSnapshotSql));
  return apply::Verifier(destination, out).Check(sources);
}
