#ifndef DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_
#define DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/recorded.h"
#include "daybook/http/query.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace daybook::process {
struct ProcessFailure;
}  // namespace daybook::process

// The data behind the console's views, of a running service or of a stopped one.
// Thread safety: a running service's source from any thread, and any other from one thread at a time.
namespace daybook::console::internal {

// One partition's events.
struct PartitionLog {
  std::function<Position()> end;
  std::function<std::unique_ptr<store::EventCursor>(Position)> read_all;
  std::function<std::unique_ptr<store::EventCursor>(const StreamId&, Revision, store::Direction)> read_stream;

  template <class Log, class End>
  static PartitionLog Of(Log& log, End end_of) {
    return {std::bind_front(end_of, &log), std::bind_front(&Log::ReadAll, &log),
            std::bind_front(&Log::ReadStream, &log)};
  }
};

using Decoder = std::function<boost::json::value(std::string_view type, std::string_view bytes)>;  // null if unknown

class KeyCache;
std::shared_ptr<KeyCache> NewKeyCache();

struct Source {
  using Parts = std::vector<codec::Upcasters::Part>;

  std::map<PartitionId, PartitionLog> logs;
  bool is_partial = false;    // some partitions are only on other instances
  v1::SchemaVersion program;  // names the event types and the processes' states
  Decoder decode;
  // Returns today's form of an event that has an upcaster. It is empty without the service's code.
  std::function<absl::StatusOr<Parts>(const store::EventView&)> upcast;
  std::map<std::string, projection::ReadModel> todo_lists;  // by process manager
  std::function<absl::StatusOr<v1::ProcessState>(const StreamId&)> load_process;
  // ProcessRunner::FailuresFrom. It is empty for a stopped service.
  std::function<std::vector<process::ProcessFailure>(std::string_view, std::string_view, std::size_t)> failures;
  // Selects the process instances of some partitions, for a leader's part of a response. Empty: all of them.
  std::function<bool(const StreamId&)> selects;
  std::shared_ptr<KeyCache> key_cache = NewKeyCache();  // copies of a source share it

  bool Covers(const StreamId& process) const { return !selects || selects(process); }
};

// The actor of the retries that operators request.
inline constexpr std::string_view kConsoleActor = "daybook.console";

// These serve the routes in docs/operate/console.md. Each reads a bounded range, and returns a cursor if there is more.
absl::StatusOr<boost::json::object> SearchEvents(const Source& source, const http::Query& query);
absl::StatusOr<boost::json::object> FindCauses(const Source& source, const http::Query& query);
absl::StatusOr<boost::json::object> ListProcesses(const Source& source, const http::Query& query);
// Joins the pages that ListProcesses has returned for one query, from sources that select different instances.
absl::StatusOr<boost::json::object> MergeProcessPages(std::vector<boost::json::object> pages, const http::Query& query);

// Serves a request with one of them.
void Respond(const http::Request& request,
             absl::FunctionRef<absl::StatusOr<boost::json::object>(const http::Query&)> read,
             http::Responder& responder);

// Folds a process instance's events.
absl::StatusOr<v1::ProcessState> ReplayProcess(const Source& source, const StreamId& stream);
// Returns the deadline at which a saga makes its next attempt; null if it does not wait for one.
const v1::SetDeadline* FindBackoff(const v1::ProcessState& state);
// Visits each saga that waits for its next attempt once, until `visit` returns an error.
absl::Status ForEachBackoff(const Source& source, const std::string& category,
                            absl::FunctionRef<absl::Status(const StreamId&, const v1::SetDeadline&)> visit);
// Counts, by name, the failed calls that instances retry with their own deadlines. It reads only the instances that are
// due next, so these are lower bounds.
absl::StatusOr<std::map<std::string, std::uint64_t>> CountOwnRetries(const Source& source, const std::string& category);
// Counts a process manager's stored work, up to 10,000 of each kind, by the name of its metric. `stuck` has the keys of
// the instances that only the runner knows to be stuck.
absl::StatusOr<std::map<std::string, std::uint64_t>> CountWork(const Source& source, const std::string& category,
                                                               std::set<std::string> stuck);
// Returns the pairs of a process manager and an aggregate that it has recently sent commands to.
absl::StatusOr<boost::json::value> RecentSenders(const Source& source);

// Returns an event's place and metadata.
boost::json::object EventJson(PartitionId partition, const store::EventView& event, const EventMetadata& metadata);
// Decodes a process instance's own state, and within it the data of a saga.
boost::json::value DecodeInstance(const Decoder& decode, std::string_view type, const std::string& bytes);
// Replaces the bytes in `shown`, which is the JSON of a ProcessAdvanced, with the messages whose types are known.
void DecodeStep(const Source& source, const store::EventView& event, boost::json::object& shown);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_
