#ifndef DAYBOOK_ENGINE_INTERNAL_STARTUP_SCHEMA_CHECK_H_
#define DAYBOOK_ENGINE_INTERNAL_STARTUP_SCHEMA_CHECK_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

// Compares a program's schemas with those that wrote the events of a data directory.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. The schemas file has every version that has started on the directory, and where in the logs it began.
//   2. A change is judged once, at the first start that has it. After a refusal, the file is unchanged.
//   3. A change is refused only if a stored event shows it. The log is read only to find that event.
namespace daybook::app::internal {

struct SchemaCheck {
  struct Log {
    Position end;
    std::function<std::unique_ptr<store::EventCursor>(Position from)> read;
    // Replaces `end` for a log that may be on another instance. It is called only if the schemas have changed.
    std::function<absl::StatusOr<Position>()> find_end = {};
  };

  // The log must outlive the check.
  template <class Readable>
  void AddLog(Readable& log, Position end) {
    logs.push_back({end, [&log](Position from) { return log.ReadAll(from); }});
  }

  std::string data_dir;
  std::vector<std::string> accepted = {};  // the names of changes that the operator accepts
  std::vector<Log> logs = {};              // by partition
};

// kFailedPrecondition (reason SCHEMA_INCOMPATIBLE): the program would misread stored events. Other breaks are logged.
// Nothing is checked without a directory, or if an aggregate does not list its events.
absl::Status CheckSchemas(const std::vector<AggregatePart>& aggregates, const SchemaCheck& check);

// The same for a program that is about to write. Its version is then added to the file.
absl::Status CheckAndRecordSchemas(const std::vector<AggregatePart>& aggregates, const SchemaCheck& check);

// The rest is for a program that has not seen the events yet, such as a query service or a new instance of a cluster.

// Serialized daybook.v1.SchemaVersion messages without positions, the oldest first.
using SchemaHistory = std::vector<std::string>;

// Returns the versions that have run on the directory, which may be "", and then the program's. Returns none if an
// aggregate does not list its events.
SchemaHistory SchemaHistoryOf(const std::vector<AggregatePart>& aggregates, const std::string& data_dir);

// Returns whether the directory has schemas that CheckSchemas would compare with.
bool HasStoredSchemas(const std::string& data_dir);

// Returns whether a program with these schemas has run on the directory.
bool HasRunOn(const std::vector<AggregatePart>& aggregates, const std::string& data_dir);

struct SchemaReader {
  enum class Reads : std::uint8_t { kAllTypes, kOwnTypes };

  std::vector<AggregatePart> aggregates;
  std::vector<std::string> accepted;
  Reads reads = Reads::kAllTypes;
};

// kFailedPrecondition (reason SCHEMA_INCOMPATIBLE): the reader would misread an event that one of `writers` can store.
// `source` names where they came from, as in "the topic orders.schemas".
absl::Status CheckAgainstWriters(const SchemaReader& reader, const SchemaHistory& writers, const std::string& source);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_STARTUP_SCHEMA_CHECK_H_
