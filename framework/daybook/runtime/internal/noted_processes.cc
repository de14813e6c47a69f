#include "daybook/runtime/internal/noted_processes.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/internal/input_progress.h"

namespace daybook::runtime {
namespace {

// As if it was an input: its position is the categories, with blanks between them.
constexpr char kNote[] = "daybook.processes";

class Note final : public InputProgress {
 public:
  explicit Note(std::string categories) : categories_(std::move(categories)) {}
  void Decided(std::uint64_t) override {}
  store::InputPosition position() override { return {kNote, categories_}; }

 private:
  const std::string categories_;
};

void NoteIn(const std::vector<std::string>& categories, Partition& partition) {
  const auto failed = [](const absl::Status& error) {
    Log(LogLevel::kWarning, "the log does not say which process managers it has", {{"error", error.ToString()}});
  };
  const absl::StatusOr<std::vector<std::string>> noted = NotedProcesses(partition.store());
  if (!noted.ok()) return failed(noted.status());
  std::set<std::string> all(noted->begin(), noted->end());
  all.insert(categories.begin(), categories.end());
  if (all.size() == noted->size()) return;
  partition.StoreInput(std::make_shared<Note>(absl::StrJoin(all, " ")),
                       [failed](const absl::StatusOr<CommandOutcome>& stored) {
                         if (!stored.ok()) failed(stored.status());
                       });
}

}  // namespace

absl::StatusOr<std::vector<std::string>> NotedProcesses(store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> note, store.FindInputPosition(kNote));
  return std::vector<std::string>(absl::StrSplit(note.value_or(""), ' ', absl::SkipEmpty()));
}

void NoteProcesses(const std::vector<std::string>& categories, Partition& partition) {
  for (Partition* const part : partition.parts()) NoteIn(categories, *part);
}

absl::StatusOr<std::set<std::string>> RequiredProcesses(store::EventStore& log) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> note, log.FindInputPosition(kRequiredProcesses));
  return std::set<std::string>(absl::StrSplit(note.value_or(""), ' ', absl::SkipEmpty()));
}

}  // namespace daybook::runtime
