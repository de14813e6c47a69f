#ifndef DAYBOOK_API_INTERNAL_READS_H_
#define DAYBOOK_API_INTERNAL_READS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::app::internal {

// Reads the declared views, for REST and gRPC. Lists and histories share the types.

struct Api;
struct ViewRoute;
class Condition;
// The rows of a read model in another database; null for an embedded one.
using ExternalSnapshot = const projection::internal::ExternalRows*;

// How many changes may be missing from an answer of this view because the read model has parked them, or rows are
// withheld. 0 unless the caller accepts partial results. At most 1 for a caller who may not read every client.
std::uint64_t MissingChanges(const Api& api, const ViewPart& view, const Caller& caller);

// Returns CHANGES_PARKED if parked events may affect the caller's result, unless the caller accepts partial results.
// `admits` tests whether the result can depend on an aggregate with this state. It is asked only if rows are states.
absl::Status CheckNoneParked(const Api& api, const std::string& model, const Caller& caller,
                             absl::FunctionRef<bool(const Message& state)> admits, ExternalSnapshot external = nullptr);
// The same for a view or list. A list that would omit withheld rows gets ERASURES_MISSING.
absl::Status CheckComplete(const Api& api, const ViewPart& view, const Condition& condition, ExternalSnapshot external);

// A row's key, or the prefix of all keys of a list.
struct RowKey {
  std::string text;
  std::vector<std::pair<std::string, std::string>> parts;  // the path's variables and their values
  std::string element_id = {};                             // of a view that shows an element of a repeated field
};

// A row, or the part of it that its view shows.
struct ShownRow {
  std::unique_ptr<Message> message;  // the row, as ShownPart::Split leaves it
  std::string bytes;                 // of what the view shows
  // Its ETag, made of the revision of the aggregate that it shows: the message's field `version`. "" if it has none.
  std::string tag;
};

// The row with this key. kNotFound NOT_FOUND; ROLE_REQUIRED; CLIENT_NOT_ALLOWED; as Pipeline::CheckModel.
// kUnavailable CHANGES_PARKED: the view's path names the aggregate, and events of it are parked.
absl::StatusOr<ShownRow> ReadRow(const Api& api, const ViewRoute& route, const Caller& caller, const RowKey& key,
                                 ExternalSnapshot external = nullptr);

// Returns what a view sends of a row over gRPC.
std::string WireOf(const Api& api, const ViewRoute& route, ShownRow row);

struct PageRequest {
  RowKey prefix;
  std::size_t limit = 50;
  std::string cursor;                                        // "" = from the start
  std::vector<std::pair<std::string, std::string>> filters;  // the other parameters, with their values as text
  bool wants_total = true;                                   // if the list declares one
};
inline constexpr std::size_t kPageLimitMax = 200;

// Returns BAD_PARAMETER, naming the parameter.
absl::Status BadParameter(std::string_view name, std::string_view what);
// Returns BAD_PARAMETER unless a page can have this limit.
absl::Status CheckLimit(std::size_t limit);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_READS_H_
