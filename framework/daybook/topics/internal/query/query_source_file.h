#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SOURCE_FILE_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SOURCE_FILE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/core/strong.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/topics/internal/query/followed_history.h"
#include "daybook/topics/internal/query/query_role.h"

namespace daybook::topics::internal {

// What a query service remembers about the log that it follows, so that it can start while that log is unreachable.
// docs/internals/formats/history.md describes the file. Thread safety: a value type.
struct QuerySourceFile {
  struct Partition {
    Position complete_at;  // see RemoteEventsOptions
    RemoteHistory history;
  };

  static std::string PathIn(const std::string& data_dir) { return data_dir + "/" + store::internal::kQuerySourceFile; }
  // Returns nullopt if the file is missing or damaged. Everything in it can be discovered again.
  static std::optional<QuerySourceFile> Read(const std::string& data_dir);
  // Replaces the file atomically and durably.
  absl::Status Write(const std::string& data_dir) const;
  std::string ToString() const;

  EventsFrom events_from = EventsFrom::kTopics;
  std::vector<Partition> partitions;
};

// Returns the value of --events_from.
inline std::string EventsFromName(EventsFrom from) { return from == EventsFrom::kTopics ? "topics" : "command_side"; }

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_SOURCE_FILE_H_
