#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_RECORD_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_RECORD_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"

namespace daybook::app::internal {

// The file in which a data directory records how far a build has been compared with it. Thread safety: a value type.
struct FoldRecord {
  // A missing or damaged file gives an empty record, so the comparison is repeated.
  static FoldRecord Read(const std::string& data_dir);
  absl::Status Write(const std::string& data_dir) const;

  // Returns the argument of AggregateOps::CorrectFold.
  std::uint64_t CorrectionOf(const std::string& category) const;

  bool is_unversioned = false;  // a release that ignored kFoldVersion has written rows, which are not compared yet
  std::string sampled_by;       // the program that has finished the comparison
  std::map<std::string, std::string> corrected_by;     // by category, the last program that has found a difference
  std::string begun_by = {};                           // the program that `progress` belongs to
  std::map<std::string, std::uint64_t> progress = {};  // the positions of its passes, by their names
};

// The key of corrected_by that stands for the tags of all aggregates.
inline constexpr char kTagsEntry[] = "~tags";

// Each start lists this name among the obsolete models. Release 0.4.0 removes it when it starts.
inline constexpr char kVersionMark[] = "~folds";
bool HasVersionMark(const std::string& data_dir);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_RECORD_H_
