#ifndef DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_
#define DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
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

// The data behind the console's views, of a running service or of a stopped one. Thread safety: one thread at a time.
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
  // Returns why instances of a process manager wait for a retry, by key. May be empty.
  std::function<std::map<std::string, std::string>(std::string_view category)> failures;
};

// These serve the routes in docs/operate/console.md. Each reads a bounded range, and returns a cursor if there is more.
absl::StatusOr<boost::json::object> SearchEvents(const Source& source, const http::Query& query);
absl::StatusOr<boost::json::object> FindCauses(const Source& source, const http::Query& query);
absl::StatusOr<boost::json::object> ListProcesses(const Source& source, const http::Query& query);

// Serves a request with one of them.
void Respond(const http::Request& request,
             absl::FunctionRef<absl::StatusOr<boost::json::object>(const http::Query&)> read,
             http::Responder& responder);

// Folds a process instance's events.
absl::StatusOr<v1::ProcessState> ReplayProcess(const Source& source, const StreamId& stream);
// Returns the pairs of a process manager and an aggregate that it has recently sent commands to.
absl::StatusOr<boost::json::value> RecentSenders(const Source& source);

// Returns an event's place and metadata.
boost::json::object EventJson(PartitionId partition, const store::EventView& event, const EventMetadata& metadata);
// Decodes a process instance's own state, and within it the data of a saga.
boost::json::value DecodeInstance(const Decoder& decode, std::string_view type, const std::string& bytes);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_SOURCE_H_
