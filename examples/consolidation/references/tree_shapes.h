// Recognises the paths of a tree by a column's values.
#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_TREE_SHAPES_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_TREE_SHAPES_H_

#include <cstddef>
#include <set>
#include <string>

namespace tables {

// Returns the length of a step if the values are materialized paths such as 0001 and 00010002, and otherwise 0.
std::size_t StepLengthOf(const std::set<std::string>& values);
// Returns whether nearly all lists extend another value by one label.
bool FormTree(const std::set<std::string>& values);
// A key has one depth, whereas positions repeat, as in 1.2.1.
bool HasOneDepthPerLabel(const std::set<std::string>& values);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_TREE_SHAPES_H_
