#include "daybook/engine/internal/upgrade/fold_record.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::app::internal {

FoldRecord FoldRecord::Read(const std::string& data_dir) {
  const std::string text = daybook::internal::ReadTextFile(data_dir + "/" + store::internal::kFoldsFile).value_or("");
  FoldRecord record;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    if (line == "unversioned") record.is_unversioned = true;
    if (words.size() == 2 && words[0] == "sampled") record.sampled_by = words[1];
    if (words.size() == 3 && words[0] == "corrected") record.corrected_by[words[2]] = words[1];
    if (words.size() == 2 && words[0] == "begun") record.begun_by = words[1];
    if (std::uint64_t position = 0; words.size() == 3 && words[0] == "at" && absl::SimpleAtoi(words[1], &position))
      record.progress[words[2]] = position;
  }
  return record;
}

absl::Status FoldRecord::Write(const std::string& data_dir) const {
  std::string text = is_unversioned ? "unversioned\n" : "";
  for (const auto& [category, program] : corrected_by)
    absl::StrAppend(&text, "corrected ", program, " ", category, "\n");
  if (!progress.empty()) absl::StrAppend(&text, "begun ", begun_by, "\n");
  for (const auto& [pass, position] : progress) absl::StrAppend(&text, "at ", position, " ", pass, "\n");
  return daybook::internal::ReplaceFile(data_dir + "/" + store::internal::kFoldsFile,
                                        absl::StrCat(text, "sampled ", sampled_by, "\n"));
}

bool HasVersionMark(const std::string& data_dir) {
  const auto models = daybook::internal::ReadTextFile(data_dir + "/" + store::internal::kObsoleteModelsFile);
  return models.value_or("").find(kVersionMark) != std::string::npos;
}

std::uint64_t FoldRecord::CorrectionOf(const std::string& category) const {
  const auto found = corrected_by.find(category);
  return found == corrected_by.end() ? 0 : Hash64(found->second);
}

}  // namespace daybook::app::internal
