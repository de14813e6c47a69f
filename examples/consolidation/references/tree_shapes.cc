#include "consolidation/references/tree_shapes.h"

#include <map>
#include <numeric>
#include <vector>

#include "absl/strings/str_split.h"
#include "consolidation/references/rules.h"

namespace tables {
namespace {

std::vector<std::string> LabelsOf(const std::string& path) {
  return absl::StrSplit(path, absl::ByAnyChar("-,./;:|{}[] "), absl::SkipEmpty());
}

}  // namespace

std::size_t StepLengthOf(const std::set<std::string>& values) {
  std::size_t length = 0;
  for (const std::string& value : values) {
    if (value.find_first_not_of(kPathDigits) != std::string::npos) return 0;
    length = std::gcd(length, value.size());
  }
  return length > 1 && values.begin()->starts_with('0') ? length : 0;
}

bool FormTree(const std::set<std::string>& values) {
  std::set<std::vector<std::string>> paths;
  for (const std::string& value : values) paths.insert(LabelsOf(value));
  int children = 0, orphans = 0;
  for (const auto& path : paths) {
    if (path.size() > 1) ++(paths.contains({path.begin(), path.end() - 1}) ? children : orphans);
  }
  return children > 1 + 4 * orphans;
}

bool HasOneDepthPerLabel(const std::set<std::string>& values) {
  std::map<std::string, int> depths;
  for (const std::string& value : values) {
    int depth = 0;
    for (const std::string& label : LabelsOf(value)) {
      if (depths.emplace(label, depth).first->second != depth) return false;
      ++depth;
    }
  }
  return true;
}

}  // namespace tables
