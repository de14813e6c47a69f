#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_VALUES_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_VALUES_H_

#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Takes a scalar and its path within a cell, and returns its replacement. README.md defines paths.
using ScalarVisitor = absl::FunctionRef<std::string(const std::string& path, const std::string& scalar)>;

// Replaces the scalars in a cell, also within arrays, JSON, YAML and rich text, and preserves everything else. Returns
// nullopt if a JSON column is nested too deeply. `roots` are the plan's RootsOfNames.
std::optional<std::string> RewriteScalars(const v1::Column& column, const std::string& cell,
                                          const std::set<std::string>& roots, ScalarVisitor visit);

// Returns "order" if a path ends in /text:order or /file:order, and otherwise "".
std::string MentionedWord(const std::string& path);
// Returns whether a path leads to a number in prose that only a mark sets apart, as in #7 and [support-7].
bool IsUnnamedMention(const std::string& path);

// Replaces the integers in a text such as "7", "1,2" or "/001/005/", and keeps their padding. Returns nullopt for any
// other text.
std::optional<std::string> RewriteIntegers(const std::string& text,
                                           absl::FunctionRef<std::string(const std::string&)> replace);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_VALUES_H_
