#ifndef DAYBOOK_STORE_INTERNAL_HISTORY_FILE_H_
#define DAYBOOK_STORE_INTERNAL_HISTORY_FILE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

// What a data directory records about its logs, outside their folders. It reveals a log that was rolled back, replaced
// or deleted. A cluster's instances do not write it: the journal is their reference.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const WriterEpoch epoch, log->ClaimEpoch());
//   DAYBOOK_RETURN_IF_ERROR(ResumeHistory(data_dir, {{log.get(), epoch}}));
//   …   // write, and stop writing
//   DAYBOOK_RETURN_IF_ERROR(RecordLogEnds(data_dir, {{log.get(), epoch}}));
//
// Thread safety: one thread, in a process that has the directory to itself.
namespace daybook::store::internal {

struct HistoryFile {
  struct Log {
    LogMark end;        // at the last start or clean shutdown
    WriterEpoch epoch;  // of the last start. It reveals an older copy after a crash, when `end` is out of date
  };

  std::vector<Log> logs;         // by partition; empty if no service has recorded them
  TimelineId timeline = 0;       // the current one
  bool starts_timeline = false;  // acknowledged events may be lost: the next start forks the timeline
  std::uint64_t identity = 0;    // LogIdentity::id of the logs
  bool is_damaged = false;       // the other fields then have their defaults
};

// A directory without the file gives the default. kFailedPrecondition: of a newer format.
absl::StatusOr<HistoryFile> ReadHistoryFile(const std::string& directory);
// Replaces the file atomically. It is durable when this returns.
absl::Status WriteHistoryFile(const std::string& directory, const HistoryFile& file);

// What CompareHistory needs to know about a log.
struct LogState {
  // Fills in the last three fields from an EventStore or a RocksEventReader.
  template <class Log>
  absl::Status Read(Log& log, const HistoryFile& file, std::size_t partition) {
    DAYBOOK_ASSIGN_OR_RETURN(identity, ReadIdentity(log));
    DAYBOOK_ASSIGN_OR_RETURN(timelines, ReadTimelines(log));
    if (file.starts_timeline || partition >= file.logs.size()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(lineage, LineageOf(log, file.logs[partition].end));
    return absl::OkStatus();
  }

  std::string name;     // for messages
  absl::Status status;  // kNotFound if the log is missing. With any error, the other fields are unknown
  Position end;
  WriterEpoch epoch;  // of its last run
  LogIdentity identity;
  Timelines timelines;
  Lineage lineage = Lineage::kContinues;  // at the end that the file has recorded
};

// A reason why the logs may lack acknowledged events.
struct HistoryFinding {
  enum class Kind : std::uint8_t {
    kForkPending,   // an operator has accepted a loss, or the file is damaged and cannot exclude one
    kLostEvents,    // a log is missing, or does not continue the last run
    kOtherHistory,  // a log has another identity or timeline
  };

  Kind kind;
  std::string text;
};

// Compares the logs, by partition, with the file. With any finding, their next writer must fork the timeline.
// A damaged log gives no finding. It reads nothing.
std::vector<HistoryFinding> CompareHistory(const HistoryFile& file, const std::vector<LogState>& logs);

// A log, and the epoch that this start has claimed in it.
struct ClaimedLog {
  EventStore* store = nullptr;
  WriterEpoch epoch;
};

// Gives the logs an identity if they have none, forks their timeline if the file asks for it or shows that one has lost
// events, and records their ends. Call it before the first new event, once the logs are known to hold everything that
// their other copies have. kFailedPrecondition: the logs belong to different services.
absl::Status ResumeHistory(const std::string& directory, const std::vector<ClaimedLog>& logs);

// For a program that must compare its logs with other copies before ResumeHistory. Returns whether the file shows that
// they continue those of the last run. A loss is recorded in the file, because later starts claim new epochs.
absl::StatusOr<bool> ContinuesLastRun(const std::string& directory, const std::vector<ClaimedLog>& logs);
// Makes the next ResumeHistory fork the timeline.
absl::Status RequestTimeline(const std::string& directory);

absl::Status RecordLogEnds(const std::string& directory, const std::vector<ClaimedLog>& logs);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_HISTORY_FILE_H_
