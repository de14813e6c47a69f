// The naming conventions of applications.
#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_NAMES_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_NAMES_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tables/v1/plan.pb.h"

namespace tables {

// Splits snake_case or camelCase into words in lower case.
std::vector<std::string> WordsOf(const std::string& name);
// Returns whether a name has one of the words in a list that spaces separate.
bool HasWord(const std::string& name, const char* words);
// Returns whether a column has one of the types text, varchar and char.
bool IsPlainText(const v1::Column& column);
// Returns a name without an ending such as _id.
std::string StemOf(const std::string& name);
bool IsNamedLikeReference(const std::string& name);
// Small numbers are keys of nearly every table, so the values of such a column are no evidence on their own.
bool IsNamedLikeQuantity(const std::string& name);
// Returns whether a name such as parent_id refers to a row of the same kind.
bool IsNamedLikeRelative(const std::string& name);

// Returns the tables that best match a name such as page_id, which occurs in `child`.
std::vector<const v1::Table*> NamedAfter(const v1::Plan& plan, const v1::Table& child, const std::string& name);

// Returns what the singular and the plural of a word share.
std::string RootOf(const std::string& word);
// Returns the roots of the words for which NamedAfter could find a table.
std::set<std::string> RootsOfNames(const v1::Plan& plan);

// Returns whether a table holds Django's content types.
bool HoldsContentTypes(const v1::Table& table);
// Returns whether a table holds Django's permissions.
bool HoldsPermissions(const v1::Plan& plan, const v1::Table& table);
// Returns the table of content types that a column refers to, with or without a foreign key, or nullptr.
const v1::Table* ContentTypesOf(const v1::Plan& plan, const v1::Table& table, const std::string& column);
// Returns the columns whose values, joined with dots, name a row of a table of types.
std::vector<std::string> TypeNameColumns(const v1::Table& table);

// Returns the table of a type such as shop.order or LineItem, which was found in `column` (SCHEMA.TABLE.COLUMN). The
// result is "" if the plan copies that type's keys unchanged, and nullopt if the type is unknown.
std::optional<std::string> TableOfType(const v1::Plan& plan, const std::string& column, const std::string& type);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_NAMES_H_
