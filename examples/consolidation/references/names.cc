#include "consolidation/references/names.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "consolidation/plan.h"
#include "consolidation/references/rules.h"

namespace tables {
namespace {

std::string BareName(const std::string& table) { return table.substr(table.find('.') + 1); }

std::string Joined(const std::vector<std::string>& words, std::size_t first = 0) {
  return absl::StrJoin(words.begin() + static_cast<std::ptrdiff_t>(first), words.end(), "");
}

bool IsFormOf(const std::string& word, const std::string& singular) {
  const auto has_endings = [&](const std::string& one, const char* many) {
    return singular.ends_with(one) && word == singular.substr(0, singular.size() - one.size()) + many;
  };
  return !singular.empty() &&
         (word == singular || has_endings("", "s") || has_endings("", "es") || has_endings("y", "ies") ||
          has_endings("person", "people") || has_endings("child", "children"));
}

// A longer match wins, then the whole name of a table, and then a table of the child's application.
std::size_t MatchOf(const std::vector<std::string>& words, const v1::Table& child, const v1::Table& parent) {
  const std::vector<std::string> own = WordsOf(BareName(child.name())), other = WordsOf(BareName(parent.name()));
  const bool is_neighbour = !own.empty() && !other.empty() && own.front() == other.front();
  for (std::size_t first = 0; first < words.size(); ++first) {
    const std::string wanted = Joined(words, first);
    for (std::size_t prefix = 0; prefix < other.size(); ++prefix) {
      const std::string model = Joined(other, prefix);
      if (!IsFormOf(model, wanted) && !IsFormOf(wanted, model)) continue;
      if (prefix > 1 && model.ends_with('s')) continue;  // a join table, such as auth_user_groups
      if (prefix > 1 && HoldsContentTypes(parent)) continue;
      return 8 * wanted.size() + (prefix == 0 ? 4 : 0) + (prefix <= 1 ? 2 : 0) + (is_neighbour ? 1 : 0);
    }
  }
  // An application's main model, such as offer_conditionaloffer.
  return other.size() == 2 && other.front() == Joined(words) && other.back().ends_with(other.front()) ? 2 : 0;
}

// Returns the tables that foreign keys with this name refer to.
std::vector<const v1::Table*> ParentsOfNamesakes(const v1::Plan& plan, const std::string& stem) {
  std::vector<const v1::Table*> parents;
  for (const v1::Table& table : plan.tables()) {
    for (const v1::Reference& reference : table.references()) {
      if (reference.columns_size() != 1 || StemOf(reference.columns(0)) != stem) continue;
      const v1::Table* const parent = FindTable(plan, reference.table());
      if (!absl::c_linear_search(parents, parent)) parents.push_back(parent);
    }
  }
  return parents;
}

std::vector<std::string> TablesOfModel(const v1::Plan& plan, const std::string& model) {
  const std::string wanted = Joined(WordsOf(model));
  std::vector<std::string> names(plan.skipped_tables().begin(), plan.skipped_tables().end());
  for (const v1::Table& table : plan.tables()) names.push_back(table.name());
  const bool is_django = absl::StrContains(model, ".");
  std::erase_if(names, [&](const std::string& name) {
    if (is_django)
      return name != model && !absl::EqualsIgnoreCase(BareName(name), absl::StrReplaceAll(model, {{".", "_"}}));
    return !IsFormOf(Joined(WordsOf(BareName(name))), wanted);
  });
  return names;
}

}  // namespace

std::vector<std::string> WordsOf(const std::string& name) {
  std::string spaced;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (i > 0 && absl::ascii_isupper(name[i]) && absl::ascii_islower(name[i - 1])) spaced += ' ';
    spaced += absl::ascii_ispunct(name[i]) ? ' ' : absl::ascii_tolower(name[i]);
  }
  return absl::StrSplit(spaced, ' ', absl::SkipEmpty());
}

bool HasWord(const std::string& name, const char* words) {
  const std::string list = absl::StrCat(" ", words, " ");
  return absl::c_any_of(WordsOf(name),
                        [&](const std::string& word) { return absl::StrContains(list, " " + word + " "); });
}

bool IsPlainText(const v1::Column& column) { return !column.as_text() && HasWord(column.sql_type(), "text character"); }

std::string StemOf(const std::string& name) {
  std::vector<std::string> words = WordsOf(name);
  std::erase_if(words, [](const std::string& word) { return HasWord(word, "id ids pk pks fk ref refs"); });
  return absl::StrJoin(words, "_");
}

bool IsNamedLikeReference(const std::string& name) {
  const std::vector<std::string> words = WordsOf(name);
  if (words.empty()) return false;
  const std::string& last = words.back();
  if (last.ends_with("paid") || last.ends_with("valid") || HasWord(last, "uuid guid grid bid")) return false;
  return last.ends_with("id") || last.ends_with("ids") || HasWord(name, "id ids pk pks fk") ||
         HasWord(last,
                 "by parent ancestry ancestors owner author assignee creator approver reviewer manager actor "
                 "sender recipient whodunnit");
}

bool IsNamedLikeQuantity(const std::string& name) {
  return HasWord(name,
                 "age amount balance cents count counter day days depth duration flag height hours index length level "
                 "limit max min minutes month n num number numchild percent points position price priority qty "
                 "quantity rank rating score seconds seq sequence size sort display state status threshold total "
                 "version views votes weight width year");
}

bool IsNamedLikeRelative(const std::string& name) {
  const std::vector<std::string> words = WordsOf(StemOf(name));
  if (words.size() == 2 && words.front() == "tn")  // django-treenode
    return HasWord(words.back(), "parent ancestors children descendants siblings");
  return words.size() == 1 && HasWord(words.front(), "parent ancestry ancestor ancestors");
}

std::vector<const v1::Table*> NamedAfter(const v1::Plan& plan, const v1::Table& child, const std::string& name) {
  const std::string stem = StemOf(name);
  if (stem.empty()) return {};
  if (IsNamedLikeRelative(name)) return {&child};
  if (BareName(child.name()) == "wagtailcore_pagelogentry" && (stem == "source" || stem == "destination"))
    return NamedAfter(plan, child, "page");
  std::vector<std::string> spellings = {stem};
  if (stem.ends_with("id")) spellings.push_back(stem.substr(0, stem.size() - 2));
  if (stem.starts_with("id")) spellings.push_back(stem.substr(2));
  std::map<std::size_t, std::vector<const v1::Table*>> by_match;
  for (const v1::Table& parent : plan.tables()) {
    if (parent.primary_key_size() != 1) continue;
    std::size_t match = parent.primary_key(0) == name && &parent != &child ? 1 : 0;
    for (const std::string& spelling : spellings) match = std::max(match, MatchOf(WordsOf(spelling), child, parent));
    // The history of a many-to-many relation is named after that of its model.
    if (match == 1 && child.name().starts_with(parent.name() + "_")) match = 2;
    if (match > 0) by_match[match].push_back(&parent);
  }
  const std::vector<const v1::Table*> namesakes = ParentsOfNamesakes(plan, stem);
  return namesakes.size() == 1 || by_match.empty() ? namesakes : by_match.rbegin()->second;
}

std::string RootOf(const std::string& word) {
  const std::string singular = absl::StrReplaceAll(word, {{"people", "person"}, {"children", "child"}});
  return singular.substr(0, singular.find_last_not_of("eisy") + 1);
}

std::set<std::string> RootsOfNames(const v1::Plan& plan) {
  std::set<std::string> roots;
  for (const v1::Table& table : plan.tables()) {
    const std::vector<std::string> words = WordsOf(BareName(table.name()));
    for (std::size_t first = 0; first < words.size(); ++first)
      roots.insert({RootOf(words[first]), RootOf(Joined(words, first))});
    for (const v1::Reference& reference : table.references()) roots.insert(RootOf(StemOf(reference.columns(0))));
  }
  return roots;
}

bool HoldsContentTypes(const v1::Table& table) {
  const auto names_object = [&](const v1::Column& column) {
    return IsNamedLikeReference(column.name()) && !Lists(table.primary_key(), column.name());
  };
  return FindColumn(table, "app_label") != nullptr && FindColumn(table, "model") != nullptr &&
         absl::c_none_of(table.columns(), names_object);
}

bool HoldsPermissions(const v1::Plan& plan, const v1::Table& table) {
  const v1::Reference* const type = ForeignKeyOf(table, "content_type_id");
  return type != nullptr && FindColumn(table, "codename") != nullptr &&
         HoldsContentTypes(*FindTable(plan, type->table()));
}

const v1::Table* ContentTypesOf(const v1::Plan& plan, const v1::Table& table, const std::string& column) {
  const v1::Table* types = nullptr;
  if (const v1::Reference* reference = ForeignKeyOf(table, column)) {
    types = FindTable(plan, reference->table());
  } else if (IsNumber(*FindColumn(table, column)) && StemOf(column).ends_with("content_type") &&
             !Lists(table.ignored_references(), column)) {
    types = FindTable(plan, table.name().substr(0, table.name().find('.')) + ".django_content_type");
  }
  return types != nullptr && HoldsContentTypes(*types) ? types : nullptr;
}

std::vector<std::string> TypeNameColumns(const v1::Table& table) {
  if (HoldsContentTypes(table)) return {"app_label", "model"};
  const auto text = std::ranges::find(table.columns(), v1::TEXT, &v1::Column::type);
  return {text == table.columns().end() ? table.primary_key(0) : text->name()};
}

std::optional<std::string> TableOfType(const v1::Plan& plan, const std::string& column, const std::string& type) {
  for (const std::string& wanted : {absl::StrCat(column, ":", type), type}) {
    for (const v1::TypeName& known : plan.types()) {
      if (known.name() == wanted || "public." + known.name() == wanted) return known.table();
    }
  }
  const std::map<std::string, std::string> built_in = {{"admin.logentry", "django.admin_log"},
                                                       {"contenttypes.contenttype", "django.content_type"},
                                                       {"flatpages.flatpage", "django.flatpage"},
                                                       {"redirects.redirect", "django.redirect"},
                                                       {"sites.site", "django.site"}};
  // Other namespaces can change the table's name, so they are not dropped.
  const std::string model =
      built_in.contains(type) ? built_in.at(type) : absl::StrReplaceAll(type, {{"App\\Models\\", ""}});
  std::vector<std::string> names = TablesOfModel(plan, model);
  if (names.size() > 1) {
    const std::string schema = column.substr(0, column.find('.') + 1);
    std::erase_if(names, [&](const std::string& name) { return !name.starts_with(schema); });
  }
  const v1::Table* const table = names.size() == 1 ? FindTable(plan, names.front()) : nullptr;
  if (table != nullptr && table->primary_key_size() == 1) return table->name();
  std::optional<std::string> matched;
  for (const v1::TypeName& known : plan.types()) {
    if (!known.name().ends_with('*')) continue;
    const std::string start = known.name().substr(0, known.name().size() - 1);
    const std::string placed = absl::StrCat(column, ":", type);
    if (type.starts_with(start) ||
        (start.find(':') != std::string::npos && (placed.starts_with(start) || placed.starts_with("public." + start))))
      matched = known.table();
  }
  return matched;
}

}  // namespace tables
