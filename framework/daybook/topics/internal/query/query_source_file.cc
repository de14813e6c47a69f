#include "daybook/topics/internal/query/query_source_file.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"

namespace daybook::topics::internal {

std::optional<QuerySourceFile> QuerySourceFile::Read(const std::string& data_dir) {
  const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(PathIn(data_dir));
  if (absl::IsNotFound(text.status())) return std::nullopt;
  QuerySourceFile file;
  const std::vector<std::string> lines = absl::StrSplit(text.value_or(""), '\n');
  for (const std::string& line : lines) {
    if (line == "events-from command_side") file.events_from = EventsFrom::kCommandSide;
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 4));
    std::uint64_t complete_at = 0;
    std::uint64_t id = 0;
    std::uint64_t id_after = 0;
    if (words.size() != 5 || !absl::SimpleAtoi(words[1], &complete_at) || !absl::SimpleAtoi(words[2], &id) ||
        !absl::SimpleAtoi(words[3], &id_after)) {
      continue;
    }
    auto timelines = store::internal::Timelines::Parse(words[4]);
    if (timelines.ok())
      file.partitions.push_back({Position(complete_at), {*std::move(timelines), {id, Position(id_after)}}});
  }
  if (!file.partitions.empty() && file.ToString() == *text) return file;
  Log(LogLevel::kWarning, "the description of the followed log is unreadable, and will be rewritten",
      {{"path", PathIn(data_dir)}});
  return std::nullopt;
}

std::string QuerySourceFile::ToString() const {
  std::string text = absl::StrCat("daybook query-source 1\nevents-from ", EventsFromName(events_from), "\n");
  for (const auto& [complete_at, history] : partitions) {
    absl::StrAppend(&text, "partition ", complete_at.value(), " ", history.identity.id, " ",
                    history.identity.after.value(), " ", history.timelines.ToString(), "\n");
  }
  return text + "end\n";
}

absl::Status QuerySourceFile::Write(const std::string& data_dir) const {
  return daybook::internal::ReplaceFile(PathIn(data_dir), ToString());
}

}  // namespace daybook::topics::internal
