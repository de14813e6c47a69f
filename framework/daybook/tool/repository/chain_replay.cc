#include "daybook/tool/repository/chain_replay.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/batch_encoding.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/tool/data_source.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::ChainCommit;

namespace {

absl::StatusOr<ChainCommit> NextCommit(std::string_view& commits) {
  const std::optional<ChainCommit> commit = store::internal::ConsumeCommit(commits);
  if (!commit) return absl::DataLossError("a commit is incomplete");
  return *commit;
}

// The logs of a base, open for appends under the epoch that they have.
class ReplayedLogs {
 public:
  absl::Status Open(const fs::path& directory, const std::vector<BackedUpLog>& folders) {
    for (const BackedUpLog& folder : folders) {
      Log log;
      store::RocksEventStoreOptions options;
      {
        DAYBOOK_ASSIGN_OR_RETURN(const auto reader, OpenLog(directory / folder.folder));
        log.epoch = reader->epoch();
        options.partition = reader->partition();
      }
      options.path = directory / folder.folder;
      options.outcome_retention = daybook::internal::kRetentionMax;  // only the service knows its setting
      options.durability = store::Durability::kUnsynced;
      options.block_cache_bytes /= folders.size();
      options.stream_directory_bytes_max /= folders.size();
      DAYBOOK_ASSIGN_OR_RETURN(log.store, store::OpenRocksEventStore(options));
      log.path = options.path;
      logs_[options.partition] = std::move(log);
    }
    return absl::OkStatus();
  }

  // The store refuses a batch unless its first position and its revisions continue the log.
  absl::Status Append(std::string_view commits, Timestamp until) {
    while (!commits.empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(const ChainCommit commit, NextCommit(commits));
      if (commit.time > until) break;
      const auto log = logs_.find(commit.partition);
      if (log == logs_.end()) return absl::DataLossError("a commit belongs to a partition that the base lacks");
      DAYBOOK_ASSIGN_OR_RETURN(store::Batch batch, store::internal::DecodeBatch(commit.batch));
      batch.epoch = log->second.epoch;
      DAYBOOK_RETURN_IF_ERROR(log->second.store->Append(batch).status());
    }
    return absl::OkStatus();
  }

  // Closing syncs a log, but reports no error, so each is read again.
  absl::Status Close() {
    for (auto& [partition, log] : logs_) {
      const Position end = log.store->DurableWatermark();
      log.store.reset();
      DAYBOOK_ASSIGN_OR_RETURN(const auto reader, OpenLog(log.path));
      if (reader->end() != end) return absl::DataLossError(log.path + " lacks the restored events: check its disk");
    }
    return absl::OkStatus();
  }

 private:
  struct Log {
    std::string path;
    std::unique_ptr<store::EventStore> store;
    WriterEpoch epoch;
  };

  std::map<PartitionId, Log> logs_;
};

}  // namespace

absl::Status ReplaySegments(const Repository& repository, const Listing& listing, const RestorePlan& plan,
                            const fs::path& directory, const fs::path& room) {
  if (plan.segments.empty() || !plan.base->list.chain) return absl::OkStatus();
  store::internal::ChainPlace reached = *plan.base->list.chain;
  ReplayedLogs logs;
  DAYBOOK_RETURN_IF_ERROR(logs.Open(directory, plan.base->list.logs));
  std::vector<std::string> objects;
  for (const Segment& segment : plan.segments) objects.push_back(segment.object());
  const auto replay = [&](std::size_t i, const absl::StatusOr<fs::path>& file) -> absl::Status {
    const Segment& segment = plan.segments[i];
    const absl::StatusOr<std::string> commits = segment.Read(repository, file);
    if (!commits.ok()) return WithLastReachable(commits.status(), reached.time);
    const absl::Status appended =
        logs.Append(std::string_view(*commits).substr(reached.offset - segment.begin), plan.until);
    reached = {segment.chain, segment.end, segment.until};
    return Annotate(appended, absl::StrCat("cannot replay ", repository.PathOf(objects[i])));
  };
  DAYBOOK_RETURN_IF_ERROR(repository.ForEach(objects, listing, replay, room));
  return logs.Close();
}

absl::StatusOr<std::map<PartitionId, store::internal::LogMark>> LastMarksIn(std::string_view commits) {
  std::map<PartitionId, store::internal::LogMark> marks;
  while (!commits.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const ChainCommit commit, NextCommit(commits));
    DAYBOOK_ASSIGN_OR_RETURN(const store::Batch batch, store::internal::DecodeBatch(commit.batch));
    if (batch.appends.empty() || batch.appends.back().events.empty()) continue;
    std::uint64_t events = 0;
    for (const store::StreamAppend& append : batch.appends) events += append.events.size();
    const store::StreamAppend& last = batch.appends.back();
    const store::EventView event = {.stream = last.stream.text(),
                                    .revision = last.expected.revision().Plus(last.events.size()),
                                    .position = batch.first_position.Plus(events - 1),
                                    .envelope = last.events.back().envelope};
    marks[commit.partition] = {event.position, store::internal::TipOf(event)};
  }
  return marks;
}

}  // namespace daybook::tool
