#include "consolidation/references/questions.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "consolidation/plan.h"
#include "consolidation/references/copies.h"
#include "consolidation/references/names.h"
#include "consolidation/references/rules.h"
#include "consolidation/references/sample.h"
#include "consolidation/references/tree_shapes.h"
#include "consolidation/references/values.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

using Candidates = std::vector<const v1::Table*>;

constexpr char kTypeWords[] = "type kind class model table ct ctype contenttype";
// The types that are carried as text, and that cannot hold keys.
constexpr char kKeylessTypeWords[] =
    "bit boolean box char cidr circle date datemultirange double geography geometry halfvec inet interval line lseg "
    "macaddr macaddr8 money path point polygon real time timestamp tsmultirange tsquery tstzmultirange tsvector vector";
constexpr char kUnreadPath[] = "/:rest";
constexpr std::size_t kQuantityValuesMin = 3;
constexpr double kCoincidenceMax = 1e-4;
constexpr std::size_t kCandidatesShown = 4;

bool CanHoldKeys(const v1::Column& column) {
  const std::string& type = column.sql_type();
  return IsNumber(column) ||
         (column.type() == v1::TEXT &&
          HasWord(type, "text character citext json jsonb hstore ltree uuid smallint integer bigint numeric"));
}

// Returns whether a column could hold keys in a form that no path reaches, such as XML, a range or a composite type.
bool HasOpaqueType(const v1::Column& column) {
  if (column.type() == v1::FLOAT) return IsNamedLikeReference(column.name());
  return HasWord(column.sql_type(), "xml int4range int8range numrange") ||
         (column.as_text() && !CanHoldKeys(column) && !HasWord(column.sql_type(), kKeylessTypeWords));
}

const v1::Column& KeyOf(const v1::Table& table) { return *FindColumn(table, table.primary_key(0)); }

bool CanGetNewKeys(const v1::Table* table) { return IsNumber(KeyOf(*table)) && KeyOf(*table).numbering() != v1::KEEP; }

// Such a name can end like a table's, as num_orders and sort_order do.
bool IsCountOrOrder(const std::string& name) {
  return HasWord(name, "n num number count max min total") || (HasWord(name, "order") && HasWord(name, "sort display"));
}

std::string CandidateNames(const Candidates& tables) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < tables.size() && i < kCandidatesShown; ++i) names.push_back(tables[i]->name());
  return absl::StrJoin(names, ", ") + (tables.size() > names.size() ? " and others" : "");
}

// Returns the words that the two columns of a pair share: "to" for to_content_type_id and to_object_id.
std::string PairStem(const std::string& column) {
  std::vector<std::string> words = WordsOf(StemOf(column));
  std::erase_if(words, [](const std::string& word) {
    return HasWord(word, kTypeWords) || HasWord(word, "content object obj name");
  });
  return absl::StrJoin(words, "_");
}

// Returns the last name in a path that says what it holds: "page" for /page/id and /value:page/value:item.
std::string NameInPath(const std::string& column, const std::string& path) {
  std::string name = column;
  for (const auto part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    const std::string step(part.substr(part.find(':') + 1));
    if (!StemOf(step).empty() && part != "value:item" && !absl::StartsWith(part, ":")) name = step;
  }
  return name;
}

// Finds the questions about one table.
class Examiner {
 public:
  Examiner(const v1::Plan& plan, const v1::Table& table, Sampler& sampler, std::vector<Question>& found)
      : plan_(plan), table_(table), sampler_(sampler), found_(found) {}

  void Run() {
    settled_.insert(table_.ignored_references().begin(), table_.ignored_references().end());
    if (table_.has_tree()) settled_.insert(table_.tree().column());
    for (const v1::Column& column : table_.columns()) {
      const bool is_foreign = absl::c_any_of(table_.references(), [&](const v1::Reference& reference) {
        return Lists(reference.columns(), column.name());
      });
      const bool is_open = !is_foreign && !IsRenumbered(column) && !IsOwnKey(column) && CanHoldKeys(column);
      if (is_open && !settled_.contains(column.name())) samples_[column.name()] = sampler_.Read(table_, column);
      if (!is_foreign) ExamineEncoding(column);
      if (!is_open) settled_.insert(column.name());
    }
    for (const v1::LooseReference& reference : table_.loose_references()) {
      settled_.insert(reference.column() + reference.path());
      if (!reference.type_column().empty()) ExamineTypes(reference.type_column(), reference.column());
    }
    ExamineHistory();
    ExamineNestedSet();
    for (const auto& [column, sample] : samples_) ExaminePaths(column, sample.short_values);
    std::vector<std::string> unpaired;
    for (const v1::Column& column : table_.columns()) {
      if (IsTypeColumn(column) && !ExaminePair(column.name())) unpaired.push_back(column.name());
    }
    for (const std::string& type_column : unpaired) ExamineUnpaired(type_column);
    for (const auto& [column, sample] : samples_) {
      ExamineRows(column, sample);
      if (sample.has_unread_paths) {
        Ask({"references", column + kUnreadPath, "",
             "it has too many paths, or too deep ones, to examine all. Declare its keys, and choose none for the rest",
             Question::kLikely});
      }
      for (const auto& [path, seen] : sample.paths) {
        if (!settled_.contains(column + path)) ExamineScalars(*FindColumn(table_, column), path, seen);
      }
      ExamineMixed(column, sample.paths.at(""));
    }
  }

 private:
  // The question's subject is relative to the table.
  void Ask(Question question) {
    if (!settled_.insert(question.subject).second) return;
    const auto sample = samples_.find(question.subject);
    if (sample != samples_.end() && sample->second.paths.at("").empty() && !question.proposal.starts_with("row"))
      question.evidence = std::min(question.evidence, Question::kLikely);
    if (question.setting == "trees" && is_history_)
      question = {"trees", question.subject, "none", "it holds former positions in a tree", Question::kLikely};
    if (const auto origin = origins_.find(question.subject); origin != origins_.end()) question.origin = origin->second;
    question.subject = table_.name() + "." + question.subject;
    found_.push_back(std::move(question));
  }

  void ExamineEncoding(const v1::Column& column) {
    if (HasRule(table_, column.name(), "")) return;
    const bool is_session = column.name() == "session_data" && FindColumn(table_, "session_key") != nullptr;
    if (!is_session && !HasOpaqueType(column) && !sampler_.IsEncoded(table_, column)) return;
    // The answer must not also decide the paths that could be read.
    const bool has_paths = samples_.contains(column.name()) && samples_.at(column.name()).paths.size() > 1;
    Ask({"references", column.name() + (has_paths ? kUnreadPath : ""), "",
         "it has values that cannot be examined or translated. Skip the table or the column, or choose none",
         Question::kLikely});
  }

  // One answer decides all columns that the original also has.
  void ExamineHistory() {
    const std::optional<History> history = HistoryIn(plan_, table_);
    is_history_ = history && !sampler_.HasSequence(table_, history->column);
    if (!history || !is_history_ || HasRule(table_, history->column, "")) return;
    settled_.erase(history->column);  // within a composite key, it looks like the table's own
    const v1::Table* const original = history->original;
    if (original == nullptr) {
      return Ask({"references", history->column, "", "choose history:TABLE if it holds versions of that table's rows",
                  Question::kLikely});
    }
    const Question::Evidence evidence = CanGetNewKeys(original) ? Question::kRecognized : Question::kLikely;
    Ask({"references", history->column, "history:" + original->name(), "it holds versions of that table's rows",
         evidence});
    for (const auto& [column, sample] : samples_) {
      const v1::Table* const owner = OwnerOf(plan_, *original, column);
      if (owner == nullptr) continue;
      for (const auto& [path, seen] : sample.paths) {
        origins_[column + path] = absl::StrCat(owner->name(), ".", column, path);
        const bool is_key = path.empty() && (ForeignKeyOf(*owner, column) || Lists(owner->primary_key(), column));
        if (is_key || HasRule(*owner, column, path) || Lists(owner->ignored_references(), column))
          origins_[column + path] = table_.name() + "." + history->column;
      }
    }
  }

  Field FieldOfType(const std::string& type_column, const std::string& type, const RowPath& path) {
    const auto [table, is_new] = type_tables_.try_emplace({type_column, type});
    if (is_new) table->second = ParentOfType(type_column, type);
    // An unknown type has its own question.
    return table->second == nullptr ? Field{Field::kPlain} : FieldOf(plan_, *table->second, path);
  }

  // Returns what each undecided path means, if the column holds serialized rows. Among the types of `type_column`, the
  // one that needs most care counts.
  std::map<std::string, Field> FieldsIn(const std::string& column, const std::string& type_column) {
    std::map<std::string, std::set<std::string>> types;
    std::set<std::string> all_types;
    if (!type_column.empty()) {
      types = sampler_.TypesByPath(table_, type_column, *FindColumn(table_, column));
      all_types = sampler_.Types(table_, type_column, column);
    }
    std::map<std::string, Field> fields;
    for (const auto& [path, seen] : samples_.at(column).paths) {
      if (path.empty() || settled_.contains(column + path)) continue;
      const RowPath parts(path);
      if (!parts.type.empty()) types[path] = {parts.type};
      const bool has_types = types.contains(path);
      std::optional<Field> chosen;
      for (const std::string& type : has_types ? types.at(path) : all_types) {
        Field next = FieldOfType(type_column, type, parts);
        if (!has_types && next.origin.empty() && next.parent == nullptr) continue;  // the value may be another type's
        if (!chosen || next.kind > chosen->kind) chosen = std::move(next);
      }
      fields[path] = chosen.value_or(Field());
    }
    return fields;
  }

  // Returns the rule that a column needs if it holds serialized rows, and otherwise "".
  std::string RowRuleFor(const std::string& column, const std::map<std::string, Field>& fields) const {
    std::set<std::string> names, known;
    bool names_types = false, has_keys = false;
    for (const auto& [path, field] : fields) {
      const RowPath parts(path);
      names_types |= !parts.type.empty();
      if (!parts.type.empty() || samples_.at(column).paths.at(path).integers.empty()) continue;
      has_keys |= field.parent != nullptr;
      names.insert(parts.field);
      if (field.parent != nullptr || !field.origin.empty()) known.insert(parts.field);
    }
    // Other documents can also have a few members that are named like columns.
    const bool is_row = known.contains("id") || known.contains("pk") || HasWord(column, "changes changed diff");
    if (has_keys && is_row && 3 * known.size() >= 2 * names.size()) return "row@" + row_type_;
    return names_types ? "row" : "";
  }

  void ExamineRows(const std::string& column, const ColumnSample& sample) {
    if (sample.paths.size() == 1) return;
    const auto rule = absl::c_find_if(table_.loose_references(), [&](const v1::LooseReference& reference) {
      return reference.column() == column && reference.path() == kSerializedRows;
    });
    const bool is_decided = rule != table_.loose_references().end();
    std::map<std::string, Field> fields = FieldsIn(column, is_decided ? rule->type_column() : row_type_);
    if (!is_decided) {
      const std::string proposal = settled_.contains(column) ? "" : RowRuleFor(column, fields);
      if (proposal.empty()) return;
      if (proposal == "row") fields = FieldsIn(column, "");
      const bool is_harmful = absl::c_any_of(fields, [](const auto& entry) {
        return entry.second.parent != nullptr && CanGetNewKeys(entry.second.parent);
      });
      Ask({"references", column, proposal, "it holds serialized rows",
           is_harmful ? Question::kRecognized : Question::kLikely});
    }
    for (const auto& [path, field] : fields) {
      const std::string subject = column + path;
      if (const RowPath parts(path); !parts.type.empty()) AskAboutType(table_.name() + "." + column, parts.type, "");
      if (field.kind == Field::kUnknown) {
        origins_.emplace(subject, field.origin);
      } else if (table_.name().ends_with(".wagtailcore_revision") && subject == "content/path") {
        AskAboutPaths(subject, {});
      } else if (field.kind == Field::kUntranslatable && !sample.paths.at(path).integers.empty()) {
        Ask({"references", subject, "",
             "it copies " + field.origin + ", which cannot be translated here. Choose none, or skip the table",
             Question::kLikely});
      } else {
        settled_.insert(subject);
      }
    }
  }

  bool IsOwnKey(const v1::Column& column) const {
    if (!IsNumber(column) || !Lists(table_.primary_key(), column.name())) return false;
    if (table_.primary_key_size() == 1 && sampler_.HasSequence(table_, column.name())) return true;
    const Candidates named = NamedAfter(plan_, table_, column.name());
    return StemOf(column.name()).empty() || (named.empty() && table_.primary_key_size() == 1) ||
           (absl::c_linear_search(named, &table_) && !HasWord(column.name(), "parent ancestor"));
  }

  const v1::Column* IntegerNamed(const char* words) const {
    for (const v1::Column& column : table_.columns()) {
      if (column.type() == v1::INTEGER && HasWord(column.name(), words) && !HasWord(column.name(), "depth level") &&
          !Refers(table_, column.name()))
        return &column;
    }
    return nullptr;
  }

  void ExamineNestedSet() {
    const v1::Column* const left = IntegerNamed("lft left nleft");
    const v1::Column* const right = IntegerNamed("rght rgt right nright");
    if (left == nullptr || right == nullptr || IsNamedLikeReference(left->name())) return;
    settled_.insert(right->name());
    if (table_.has_tree()) settled_.insert(left->name());
    const v1::Column* const tree = IntegerNamed("tree");
    if (tree != nullptr && settled_.insert(left->name()).second) {
      if (sampler_.HasOneRowWith(table_, left->name(), 1)) {
        Ask({"trees", tree->name(), "",
             "it numbers a nested set with a single root. Choose numbers. If the application needs a single root, you "
             "must then move one root below the other, as verify explains"});
      }
      Ask({"trees", tree->name(), "numbers", "it numbers the trees of a nested set"});
    }
    Ask({"trees", left->name(), "",
         "a nested set without tree numbers cannot be merged. Skip the table, or choose none if a reference separates "
         "its trees or you will rebuild them",
         HasWord(left->name(), "lft") ? Question::kRecognized : Question::kLikely});
  }

  void ExaminePaths(const std::string& column, const std::set<std::string>& values) {
    if (FindColumn(table_, column)->type() != v1::TEXT) return;
    const bool is_treebeard = column == "path" && FindColumn(table_, "numchild") != nullptr;
    const std::size_t length = values.empty() && is_treebeard ? 4 : StepLengthOf(values);
    const auto has_parent = [&](const std::string& path) {
      return values.contains(path.substr(0, path.size() - length));
    };
    if (length > 0 && (HasWord(column, "path") || absl::c_any_of(values, has_parent))) {
      // Wagtail shows only the pages and collections below the first root.
      const bool is_wagtail = absl::StrContains(table_.name(), ".wagtailcore_");
      const auto is_root = [&](const std::string& path) { return path.size() == length; };
      if (!is_wagtail && values.size() > 1 && absl::c_count_if(values, is_root) == 1) {
        Ask({"trees", column, "",
             absl::StrCat("its paths have a single root. Choose branches:", length,
                          " if the application needs that, and otherwise roots:", length)});
      }
      const char* const rule = is_wagtail ? "branches:" : "roots:";
      Ask({"trees", column, absl::StrCat(rule, length), "it holds the materialized paths of a tree"});
    } else if (is_treebeard) {
      Ask({"trees", column, "", "its paths have an unknown form. Give the length of a step, or skip the table"});
    }
  }

  bool IsContentType(const std::string& column) const {
    const v1::Reference* const reference = ForeignKeyOf(table_, column);
    if (reference != nullptr) return HoldsContentTypes(*FindTable(plan_, reference->table()));
    return IsNumber(*FindColumn(table_, column)) && StemOf(column).ends_with("content_type");
  }

  bool NamesTables(const std::string& column) const {
    if (!samples_.contains(column) || HoldsContentTypes(table_)) return false;
    std::size_t tried = 0, known = 0;
    for (const std::string& value : samples_.at(column).short_values) {
      if (tried > 2 * known + kCandidatesShown) break;
      ++tried;
      if (TableOfType(plan_, table_.name() + "." + column, value)) ++known;
    }
    return known > 0 && 2 * known >= tried;
  }

  bool CouldNameClasses(const std::string& column) const {
    const auto is_class = [](const std::string& value) {
      return absl::ascii_isupper(value.front()) && absl::c_any_of(value, absl::ascii_islower);
    };
    return FindColumn(table_, column)->type() == v1::TEXT &&
           (!samples_.contains(column) || absl::c_all_of(samples_.at(column).short_values, is_class));
  }

  bool IsTypeColumn(const v1::Column& column) const {
    return IsContentType(column.name()) || HasWord(column.name(), kTypeWords) ||
           (column.type() == v1::TEXT && NamesTables(column.name()));
  }

  // Returns whether a key column is named like this type column, or already uses it.
  bool ExaminePair(const std::string& type_column) {
    const bool is_certain = IsContentType(type_column) || NamesTables(type_column);
    bool is_paired = false;
    for (const v1::Column& column : table_.columns()) {
      const std::string& name = column.name();
      if (name == type_column || StemOf(name).empty() || PairStem(name) != PairStem(type_column)) continue;
      if (!IsNamedLikeReference(name) || IsContentType(name) || ForeignKeyOf(table_, name) != nullptr) continue;
      if (!is_certain && !CouldNameClasses(type_column) && !NamedAfter(plan_, table_, name).empty()) {
        alternatives_[name] = type_column;  // such as account_id and account_type
        continue;
      }
      is_paired = true;
      AskPair(name, type_column, is_certain ? Question::kRecognized : Question::kLikely);
    }
    if (is_paired && row_type_.empty()) row_type_ = type_column;
    return is_paired;
  }

  // A type column can also name the row's own subclass, which is no evidence of a reference.
  bool HasKeysOfTypes(const std::string& column, const std::string& type_column) {
    const std::set<std::int64_t>& keys = samples_.at(column).paths.at("").integers;
    std::size_t present = 0;
    for (const std::string& type : sampler_.Types(table_, type_column, column)) {
      const v1::Table* const parent = ParentOfType(type_column, type);
      if (parent == nullptr || parent == &table_) continue;
      const v1::Reference* const base = ForeignKeyOf(*parent, parent->primary_key(0));
      if (base == nullptr || base->table() != table_.name()) present += sampler_.CountKeys(*parent, keys);
    }
    return 2 * present > keys.size();
  }

  const v1::Table* ParentOfType(const std::string& type_column, const std::string& type) const {
    return FindTable(plan_, TableOfType(plan_, table_.name() + "." + type_column, type).value_or(""));
  }

  // Any column with integers can belong to a type column that has no namesake.
  void ExamineUnpaired(const std::string& type_column) {
    if (!IsContentType(type_column) && !NamesTables(type_column)) return;
    const auto uses_it = [&](const v1::LooseReference& reference) { return reference.type_column() == type_column; };
    if (absl::c_any_of(table_.loose_references(), uses_it)) return;
    std::vector<std::string> named, others;
    for (const auto& [name, sample] : samples_) {
      const Scalars& seen = sample.paths.at("");
      if (name == type_column || settled_.contains(name)) continue;
      if (FindColumn(table_, name)->sql_type() == "uuid" && !IsNamedLikeReference(name)) continue;
      const bool is_named = (name != "id" && IsNamedLikeReference(name)) || HasWord(name, "ref key");
      if (seen.empty() ? !is_named && !IsNumber(*FindColumn(table_, name)) : seen.singles == 0) continue;
      if (!is_named && (!seen.empty() && !seen.are_integers())) continue;
      if (!NamedAfter(plan_, table_, name).empty()) {
        alternatives_[name] = type_column;
      } else if (is_named || !IsNamedLikeQuantity(name) || HasWord(name, "number")) {
        (is_named ? named : others).push_back(name);
      }
    }
    const std::vector<std::string>& names = named.empty() ? others : named;
    if (names.size() == 1 && HasKeysOfTypes(names.front(), type_column))
      AskPair(names.front(), type_column, Question::kRecognized);
    for (const std::string& name : names)
      Ask({"references", name, "", "choose @" + type_column + " if that column names its table", Question::kLikely});
  }

  // A log of changes has keys only in some rows, such as ('Queue', '1') but not ('Status', 'Open').
  void ExamineMixed(const std::string& column, const Scalars& seen) {
    if (settled_.contains(column) || seen.singles == 0 || seen.others == 0) return;
    for (const v1::Column& labels : table_.columns()) {
      if (labels.name() == column || labels.type() != v1::TEXT || labels.as_text()) continue;
      for (const std::string& label : sampler_.LabelsOfIntegers(table_, labels.name(), column)) {
        if (!IsNamedLikeReference(label) && absl::c_none_of(NamedAfter(plan_, table_, label), CanGetNewKeys)) continue;
        return Ask({"references", column, "",
                    absl::StrCat("it has numbers where ", labels.name(), " is ", label, ". Choose @", labels.name(),
                                 " if that column names their table"),
                    Question::kLikely});
      }
    }
  }

  void AskPair(const std::string& column, const std::string& type_column, Question::Evidence evidence) {
    if (settled_.contains(column)) return;
    const Scalars& seen = samples_.at(column).paths.at("");
    if (evidence != Question::kRecognized && !seen.empty() && seen.singles == 0) return;
    if (IsContentType(type_column) && ContentTypesOf(plan_, table_, type_column) == nullptr) {
      Ask({"references", column, "",
           "it is a generic foreign key. Carry the content types, and translate " + type_column});
      return;
    }
    const auto can_change = [&](const std::string& type) {
      const v1::Table* const parent = ParentOfType(type_column, type);
      return parent == nullptr || CanGetNewKeys(parent);
    };
    const bool is_harmful = absl::c_any_of(sampler_.Types(table_, type_column, column), can_change);
    Ask({"references", column, "@" + type_column, "that column seems to name the table of each key",
         is_harmful ? evidence : Question::kLikely});
    if (evidence == Question::kRecognized) ExamineTypes(type_column, column);
  }

  void ExamineTypes(const std::string& type_column, const std::string& column) {
    const std::string place = table_.name() + "." + type_column;
    const bool is_code = IsNumber(*FindColumn(table_, type_column)) && ForeignKeyOf(table_, type_column) == nullptr &&
                         ContentTypesOf(plan_, table_, type_column) == nullptr;
    if (!IsContentType(type_column)) settled_.insert(type_column);
    for (const std::string& type : sampler_.Types(table_, type_column, column))
      AskAboutType(place, type, is_code ? place + ":" : "");
  }

  void AskAboutType(const std::string& place, const std::string& type, const std::string& prefix) {
    const auto is_same = [&](const Question& asked) { return asked.subject == prefix + type; };
    if (!asked_types_.insert(prefix + type).second) return;
    if (TableOfType(plan_, place, type) || absl::c_any_of(found_, is_same)) return;
    const Candidates named = NamedAfter(plan_, table_, type);
    found_.push_back({"types", prefix + type, named.size() == 1 ? named.front()->name() : "",
                      place + " has this type, and no planned table has its name"});
  }

  // A UUID changes only if its row becomes the same as another.
  void ExamineUuid(const std::string& column) {
    Candidates named = NamedAfter(plan_, table_, column);
    std::erase_if(named, [&](const v1::Table* parent) {
      return KeyOf(*parent).sql_type() != "uuid" || (parent == &table_ && Lists(table_.primary_key(), column));
    });
    if (!named.empty()) AskNamed(column, named, {}, Question::kLikely);
  }

  void AskAboutPaths(const std::string& subject, const Scalars& seen) {
    if (table_.name().ends_with(".wagtailcore_revision") && subject == "content/path")
      return Ask({"references", subject, "none", "Wagtail ignores the path in a revision", Question::kLikely});
    const bool has_keys = samples_.contains(subject) && HasOneDepthPerLabel(samples_.at(subject).short_values) &&
                          absl::c_linear_search(sampler_.TablesWith(seen.integers), &table_);
    Ask({"references", subject, has_keys ? table_.name() : "",
         "it holds paths. Only paths of keys can be translated, so skip the table if they are positions",
         Question::kLikely});
  }

  void AskNamed(const std::string& subject, const Candidates& named, const Scalars& seen, Question::Evidence evidence) {
    const std::string unless = alternatives_.contains(subject) ? ", unless it is @" + alternatives_.at(subject) : "";
    // A column such as "order" is too often something else, and so is text that has no values yet.
    const bool is_bare =
        evidence != Question::kRecognized && samples_.contains(subject) && !IsNamedLikeReference(subject);
    const bool is_unseen_text = samples_.contains(subject) && seen.empty() && IsNumber(KeyOf(*named.front())) &&
                                HasWord(FindColumn(table_, subject)->sql_type(), "text character");
    if (named.size() == 1 && !is_bare && !is_unseen_text &&
        (seen.integers.empty() || sampler_.CountKeys(*named.front(), seen.integers) > 0))
      return Ask({"references", subject, named.front()->name(), "its name suggests that table" + unless, evidence});
    Ask({"references", subject, "", "its name suggests " + CandidateNames(named) + unless, Question::kLikely});
  }

  // A link can lead to another site, and a number in prose can be a year or a page, so they get no proposal. A file
  // keeps its name, because the merge does not rename files.
  void ExamineMention(const std::string& subject, const std::string& step, const Scalars& seen) {
    Candidates named = NamedAfter(plan_, table_, step.substr(step.find(':') + 1));
    std::erase_if(named, [&](const v1::Table* parent) {
      return !CanGetNewKeys(parent) || sampler_.CountKeys(*parent, seen.integers) == 0;
    });
    if (named.empty()) return;
    const std::string keys = " to have keys of " + CandidateNames(named);
    if (step.starts_with("file:")) {
      return Ask({"references", subject, "none",
                  "its file names seem" + keys + ". Choose that table only if you rename the files",
                  Question::kLikely});
    }
    Ask({"references", subject, "", (step.starts_with("url:") ? "its links seem" : "its text seems") + keys,
         Question::kLikely});
  }

  // Nothing names the numbers in a text such as 12_7. Oscar's are a product, its stock record, and a checksum.
  void ExaminePart(const std::string& subject, const Scalars& seen) {
    const std::map<std::string, std::string> oscar = {{"line_reference/part:1", "product_id"},
                                                      {"line_reference/part:2", "stockrecord_id"}};
    const v1::Reference* const own = oscar.contains(subject) ? ForeignKeyOf(table_, oscar.at(subject)) : nullptr;
    if (own == nullptr) return ExamineValues(subject, seen, Question::kValuesOnly);
    Ask({"references", subject, own->table(), "Oscar repeats " + oscar.at(subject) + " there", Question::kLikely});
  }

  void ExamineScalars(const v1::Column& column, const std::string& path, const Scalars& seen) {
    if (column.sql_type().starts_with("uuid")) return ExamineUuid(column.name());
    const std::string subject = column.name() + path;
    const std::string name = NameInPath(column.name(), path);
    const std::string last = path.empty() ? name : path.substr(path.rfind('/') + 1);
    if (IsUnnamedMention(path)) return ExamineValues(subject, seen, Question::kValuesOnly);
    if (last.starts_with("url:") || !MentionedWord(path).empty()) return ExamineMention(subject, last, seen);
    if (last.starts_with("part:")) return ExaminePart(subject, seen);
    const bool has_numbers = HasWord(column.sql_type(), "smallint integer bigint numeric");
    if (column.sql_type().ends_with("ltree") ||
        (seen.are_integers() && !IsNumber(column) && HasWord(name, "path mpath lineage hierarchy")))
      return AskAboutPaths(subject, seen);

    const bool is_named = IsNamedLikeReference(last.substr(0, last.find(':'))) || IsNamedLikeReference(name);
    const bool has_integers = seen.are_integers() || (is_named && seen.singles > 0);
    const bool can_get_integers =
        path.empty() ? has_numbers || (is_named && samples_.at(subject).paths.size() == 1) : seen.has_null;
    if (!(seen.empty() ? can_get_integers : has_integers)) return;
    if (!is_named && IsNumber(column) && seen.lists > 0) return;
    if (!is_named && IsCountOrOrder(name)) return ExamineQuantity(subject, seen);
    if (!row_type_.empty() && (path == "/pk" || path == "/id"))
      return Ask({"references", subject, "@" + row_type_, "it looks like the key of a serialized row"});

    Candidates named = NamedAfter(plan_, table_, name);
    std::erase_if(named, [](const v1::Table* parent) { return !IsNumber(KeyOf(*parent)); });
    if (!path.empty() && name != column.name() && IsNamedLikeRelative(name)) named.clear();  // of an unknown row
    if (!is_named && (column.type() == v1::DECIMAL || seen.lists > 0) && !name.ends_with('s')) named.clear();
    const bool is_collection = path.empty() ? samples_.at(subject).has_arrays
                                            : absl::StrContains(last, ":") && last != ":value" &&
                                                  !(last.starts_with("type:") && named.empty());
    const bool is_likely = is_named || is_collection;
    if (absl::c_any_of(named, CanGetNewKeys)) {
      AskNamed(subject, named, seen, is_likely ? Question::kRecognized : Question::kLikely);
    } else if (named.empty() && path.empty() && !has_numbers && FormTree(samples_.at(subject).short_values)) {
      AskAboutPaths(subject, seen);
    } else if (named.empty() && (has_numbers || !seen.empty()) && (is_named || !IsNamedLikeQuantity(name))) {
      ExamineValues(subject, seen, is_likely ? Question::kLikely : Question::kValuesOnly);
    } else if (named.empty()) {
      ExamineQuantity(subject, seen);
    }
  }

  // Values can outweigh a name if the keys are too sparse to be hit by chance.
  void ExamineQuantity(const std::string& subject, const Scalars& seen) {
    std::set<std::int64_t> values = seen.integers;
    std::erase_if(values, [](std::int64_t value) { return value < 1; });
    if (values.size() < kQuantityValuesMin || std::cmp_equal(*values.rbegin(), values.size())) return;
    Candidates holders = sampler_.TablesWith(values);
    std::erase_if(holders, [&](const v1::Table* table) {
      return !CanGetNewKeys(table) || sampler_.CountKeys(*table, values) < values.size() ||
             std::pow(sampler_.KeyDensity(*table, *values.rbegin()), values.size()) > kCoincidenceMax;
    });
    if (holders.empty()) return;
    Ask({"references", subject, "", "all its values are keys of " + CandidateNames(holders), Question::kValuesOnly});
  }

  void ExamineValues(const std::string& subject, const Scalars& seen, Question::Evidence evidence) {
    Candidates holders = sampler_.TablesWith(seen.integers);
    std::erase_if(holders, [](const v1::Table* table) { return !CanGetNewKeys(table); });
    if (evidence == Question::kValuesOnly && holders.empty()) return;
    const std::string tables =
        holders.size() > kCandidatesShown ? absl::StrCat(holders.size(), " tables") : CandidateNames(holders);
    Ask({"references", subject, "",
         holders.empty() ? "it could hold keys, but no table matches" : "its values are keys of " + tables, evidence});
  }

  const v1::Plan& plan_;
  const v1::Table& table_;
  Sampler& sampler_;
  std::vector<Question>& found_;
  std::map<std::string, ColumnSample> samples_;
  std::set<std::string> settled_;  // the columns and paths that need no further question
  std::string row_type_;           // the type column of the table's first pair
  std::set<std::string> asked_types_;
  std::map<std::pair<std::string, std::string>, const v1::Table*> type_tables_;  // by column and type
  bool is_history_ = false;
  std::map<std::string, std::string> origins_;       // by subject
  std::map<std::string, std::string> alternatives_;  // the type columns that other columns could belong to
};

}  // namespace

std::string Question::Text() const {
  return absl::StrCat("--", setting, "=", subject, "=", proposal.empty() ? "?" : proposal, " (", reason, ")");
}

absl::StatusOr<std::vector<Question>> FindQuestions(postgres::Connection* source, const v1::Plan& plan, Extent extent) {
  Sampler sampler(source, plan, extent);
  std::vector<Question> found;
  for (const v1::Table& table : plan.tables()) {
    Examiner(plan, table, sampler, found).Run();
    DAYBOOK_RETURN_IF_ERROR(daybook::Annotate(sampler.status(), "sampling " + table.name()));
  }
  std::set<std::string> subjects;
  for (const Question& question : found) subjects.insert(question.subject);
  std::erase_if(found, [&](const Question& question) {
    return question.origin != question.subject && subjects.contains(question.origin);
  });
  return found;
}

absl::StatusOr<std::string> AskQuestions(postgres::Connection& source, const Selection& given, v1::Plan& plan) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto questions, FindQuestions(&source, plan, Extent::kSample));
  const std::map<std::string, std::vector<std::string>> before = {{"references", given.references},
                                                                  {"trees", given.trees},
                                                                  {"types", given.types},
                                                                  {"merge_equal", given.merge_equal}};
  auto after = before;
  std::string text;
  for (const v1::Table& table : plan.tables()) {
    // Every installation of a Django project creates the same content types and permissions, under keys of its own.
    if (table.merge_equal() || (!HoldsContentTypes(table) && !HoldsPermissions(plan, table))) continue;
    absl::StrAppend(&text, "Django creates the rows of ", table.name(),
                    " in every database, so it needs --merge_equal.\n");
    after["merge_equal"].push_back(table.name());
  }
  if (!questions.empty()) {
    absl::StrAppend(&text, "Open questions: ", questions.size(),
                    ". These look like undeclared references, and --into is refused until you decide each. Choose a "
                    "table, @TYPE_COLUMN, or none to copy the values unchanged:\n");
  }
  for (const Question& question : questions) {
    plan.add_open_questions(question.Text());
    absl::StrAppend(&text, "  ", question.Text(), "\n");
    if (!question.proposal.empty()) after[question.setting].push_back(question.subject + "=" + question.proposal);
  }
  if (after != before)
    text += "To accept the proposals, run plan again with these lists, and add your other answers to them:\n";
  for (const auto& [setting, entries] : after) {
    if (entries == before.at(setting)) continue;
    absl::StrAppend(&text, "  --", setting, "='", absl::StrReplaceAll(absl::StrJoin(entries, ","), {{"'", "'\\''"}}),
                    "'\n");
  }
  return text;
}

absl::Status CheckAnswered(const v1::Plan& plan) {
  if (!plan.open_questions().empty()) {
    return absl::FailedPreconditionError(
        "the plan has open questions, so merged rows could refer to the wrong rows. Run plan again, and decide each: " +
        absl::StrJoin(plan.open_questions(), "; "));
  }
  if (plan.version() >= kPlanVersionWithQuestions) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto questions, FindQuestions(nullptr, plan, Extent::kSample));
  std::vector<std::string> subjects;
  for (const Question& question : questions) subjects.push_back(question.subject);
  daybook::Log(daybook::LogLevel::kWarning,
               "this plan was not checked for undeclared references, which are copied unchanged. Run verify to find "
               "them, and plan to translate them",
               {{"likely", absl::StrJoin(subjects, ", ")}});
  return absl::OkStatus();
}

}  // namespace tables
