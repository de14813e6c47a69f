#include "daybook/cluster/internal/branch_choice.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/store/internal/split_streams.h"

namespace daybook::cluster::internal {
namespace {

absl::Status WarnOfErasure(const store::RocksEventReader& log, const std::string& stream) {
  bus::internal::ErasingTypes types;
  const auto events =
      log.ReadStream(StreamId::Parse(stream).value_or(StreamId()), Revision(1), store::Direction::kForwards);
  return store::internal::ForEachEvent(*events, [&](const store::EventView& event) {
    if (!types.Has(event.type, {})) return true;
    Log(LogLevel::kWarning, "a branch that is left out has an erasure: repeat it after the start",
        {{"stream", stream}});
    return false;
  });
}

}  // namespace

absl::StatusOr<bool> HasStream(const store::RocksEventReader& log, const StreamId& stream) {
  return log.ReadStream(stream, Revision(1), store::Direction::kForwards)->Next();
}

absl::StatusOr<BranchChoice> BranchChoice::Make(const std::vector<const store::RocksEventReader*>& logs,
                                                const std::map<std::string, std::size_t>& kept) {
  const auto read = [&](std::size_t log) { return logs[log]->ReadAll(Position(1)); };
  DAYBOOK_ASSIGN_OR_RETURN(const auto splits, store::internal::FindSplitStreams(logs.size(), read));
  BranchChoice choice;
  for (const auto& [stream, chosen] : kept) {
    const auto split = splits.find(stream);
    if (split == splits.end())
      return absl::FailedPreconditionError(
          stream + " in --keep_branches is not a split stream. Write the names as daybook verify prints them");
    if (!split->second.contains(chosen)) {
      return absl::FailedPreconditionError(store::internal::DescribeSplit(*split) +
                                           ". Name one of these partitions in the file of --keep_branches");
    }
    for (const auto& [log, events] : split->second) {
      if (log != chosen) choice.left_out_.emplace(stream, log);
    }
  }
  for (std::size_t i = 0; i < logs.size() && !choice.empty(); ++i)
    DAYBOOK_RETURN_IF_ERROR(choice.LeaveOutOutboxes(*logs[i], i));
  for (const auto& [stream, chosen] : kept) {
    if (!choice.LeavesOut(stream, chosen)) continue;
    return absl::FailedPreconditionError(stream +
                                         " must keep the same branch as its aggregate, or timers would be lost or "
                                         "repeated. Remove its line from the file of --keep_branches");
  }
  for (const auto& split : splits) {
    const auto is_kept = [&](const auto& branch) { return !choice.LeavesOut(split.first, branch.first); };
    if (std::ranges::count_if(split.second, is_kept) <= 1) continue;
    return absl::FailedPreconditionError(
        store::internal::DescribeSplit(split) +
        ". List all split streams with daybook verify. Then pass --keep_branches=FILE, with a line STREAM "
        "PARTITION for each");
  }
  for (const auto& [stream, log] : choice.left_out_) DAYBOOK_RETURN_IF_ERROR(WarnOfErasure(*logs[log], stream));
  if (!choice.empty()) {
    Log(LogLevel::kInfo, "some branches stay only in the source",
        {{"branches", static_cast<std::int64_t>(choice.left_out_.size())}});
  }
  return choice;
}

// An outbox's stream has its aggregate's key. It stays if any other stream of the log with that key does.
absl::Status BranchChoice::LeaveOutOutboxes(const store::RocksEventReader& log, std::size_t number) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::StoredRows rows, log.CountRows());
  std::set<std::string> keys;
  for (const auto& [stream, in] : left_out_) {
    if (in == number) keys.insert(stream.substr(stream.find('/') + 1));
  }
  for (const std::string& key : keys) {
    std::vector<std::string> of_outboxes;
    bool has_other = false;
    for (const store::StreamCount& one : rows.streams) {
      const StreamId stream(one.category, key);
      DAYBOOK_ASSIGN_OR_RETURN(const bool exists, HasStream(log, stream));
      if (!exists || LeavesOut(stream.text(), number)) continue;
      const std::string cursors = absl::StrCat(ToAbsl(runtime::internal::OutboxCursors::kSourcePrefix), one.category);
      if (std::ranges::count(rows.inputs, cursors, &store::InputPosition::source) > 0) {
        of_outboxes.push_back(stream.text());
      } else {
        has_other = true;
      }
    }
    if (has_other) continue;
    for (const std::string& stream : of_outboxes) left_out_.emplace(stream, number);
  }
  return absl::OkStatus();
}

}  // namespace daybook::cluster::internal
