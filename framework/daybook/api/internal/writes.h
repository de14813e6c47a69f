#ifndef DAYBOOK_API_INTERNAL_WRITES_H_
#define DAYBOOK_API_INTERNAL_WRITES_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/app/pipeline.h"

namespace daybook::app::internal {

struct CommandRoute;

// What the fingerprint of an App::From request covers. The command would not do, because its conversion can change
// with any release, and a retry must still match.
struct SentRequest {
  std::string verb;
  std::string path;
  std::string content;
};

// A request to a declared command route, over REST or gRPC.
struct WriteRequest {
  const CommandPart* part;
  std::unique_ptr<Message> command;
  WriteHead head;
  std::string id = {};        // the aggregate's; "" = a new one
  std::string shown_by = {};  // the read model that the answer is taken from; "" = none
  absl::Time deadline = absl::InfiniteFuture();
  std::string ambiguous = {};           // CommandRoute::AmbiguousVariable: the aggregate must exist already
  const CommandRoute* route = nullptr;  // null for an embedded call of a command without a route
  std::optional<SentRequest> sent = {};
};

// Returns the command's field `update_mask` if Daybook fills it: in a PATCH, and in a call of an embedded app.
const google::protobuf::FieldDescriptor* PatchMaskOf(const CommandPart& part);

// Fails like Pipeline::Execute, or with BAD_PARAMETER for a new aggregate with an ambiguous key.
void ExecuteWrite(const Pipeline& pipeline, const Caller& caller, WriteRequest&& request, WriteHandler done);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_WRITES_H_
