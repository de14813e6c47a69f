#ifndef DAYBOOK_APP_INTERNAL_WRITES_H_
#define DAYBOOK_APP_INTERNAL_WRITES_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/caller.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/operation.h"
#include "daybook/app/write_head.h"
#include "daybook/core/uuid.h"

namespace daybook::app::internal {

// The one way from a request to a command, for both edges.

// What an edge has read of a write.
struct WriteRequest {
  const CommandPart* part;
  PathTemplate path;
  std::unique_ptr<Message> command;
  WriteHead head;
  std::string id = {};        // the aggregate's; "" = a new one
  std::string shown_by = {};  // the read model that the answer is taken from; "" = none
  absl::Time deadline = absl::InfiniteFuture();
  std::string ambiguous = {};  // CommandRoute::AmbiguousVariable: the aggregate must exist already
};

struct WriteReply {
  Operation operation;
  bool shown = false;    // every read model asked for has reached it
  bool created = false;  // the aggregate had no events before
};
using WriteHandler = absl::AnyInvocable<void(absl::StatusOr<WriteReply>)>;

// Executes it and waits for the read models that head.prefer asks for. `service` is NamespaceOf the service. Errors as
// runtime/command.h, and: CLIENT_NOT_ALLOWED; kAborted REVISION_CONFLICT; kNotFound NOT_FOUND where If-Match names a
// revision of nothing; kInvalidArgument BAD_PARAMETER for a new aggregate with an ambiguous key.
void ExecuteWrite(Engine& engine, const Uuid& service, const Caller& caller, WriteRequest request, WriteHandler done);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_WRITES_H_
