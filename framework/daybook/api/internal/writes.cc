#include "daybook/api/internal/writes.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/field_mask.pb.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/pipeline_access.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/base/reason.h"
#include "daybook/codec/internal/update_mask.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {

namespace {

absl::Status AmbiguousKey(const std::string& variable) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat(
                        "Parameter ", variable, ": it must not contain a /, which separates the parts of a key.")),
                    "BAD_PARAMETER");
}

// Executes the command, with the route's own guard after the caller's.
void ExecutePart(const CommandPart& part, const CommandRoute* route, Engine& engine, std::string_view id,
                 Message& command, runtime::CommandOptions&& options, StateGuard guard,
                 runtime::OutcomeHandler&& decided) {
  if (route != nullptr && route->part->guard) {
    absl::StatusOr<StateGuard> own = route->part->guard(engine, id);
    if (!own.ok()) return decided(own.status());
    guard = [first = std::move(guard), second = *std::move(own)](const Message& state) {
      const absl::Status allowed = first ? first(state) : absl::OkStatus();
      return allowed.ok() ? second(state) : allowed;
    };
  }
  part.execute(EngineCore::Of(engine).command_handler(part.category), id, command, std::move(options), std::move(guard),
               std::move(decided));
}

// A create may be attempted with several keys, so each attempt gets a copy of the command.
PipelineAccess::Submit SubmitCopies(WriteRequest& request, StateGuard guard) {
  return
      [&part = *request.part, route = request.route,
       command = std::shared_ptr<const Message>(std::move(request.command)), guard = std::move(guard)](
          Engine& engine, std::string_view id, runtime::CommandOptions&& options, runtime::OutcomeHandler&& decided) {
        const std::unique_ptr<Message> copy(command->New());
        copy->CopyFrom(*command);
        ExecutePart(part, route, engine, id, *copy, std::move(options), guard, std::move(decided));
      };
}

Write WriteOfRequest(const Pipeline& pipeline, WriteRequest& request) {
  if (const std::optional<SentRequest>& sent = request.sent) {
    return pipeline.WriteOf(std::move(request.head), sent->verb, sent->path, sent->content);
  }
  // The fingerprint covers the command, not its spelling, because a retry may use the other protocol.
  std::string content;
  codec::AppendDeterministically(*request.command, content);
  const std::string resource = request.head.resource;
  return pipeline.WriteOf(std::move(request.head), request.command->GetDescriptor()->full_name(), resource, content);
}

// Replaces an empty mask and "*" with paths (AIP-134). The fields that select the resource are never updated. A change
// then has one mask, and so one fingerprint, in every protocol.
void CompleteUpdateMask(const CommandPart& part, Message& command) {
  const google::protobuf::FieldDescriptor* const mask = PatchMaskOf(part);
  if (mask == nullptr) return;
  std::vector<std::string> paths = codec::internal::MaskedPaths(command, *mask);
  if (paths.size() == 1 && paths.front() == "*") {
    paths.clear();
    const google::protobuf::Descriptor& type = *command.GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i) {
      if (type.field(i) != mask) paths.emplace_back(type.field(i)->name());
    }
    std::ranges::sort(paths);
  }
  const PathTemplate route(part.path.empty() ? "/{id}" : part.path);
  for (const std::string& variable : route.variables()) {
    if (command.GetDescriptor()->FindFieldByName(variable) != nullptr) std::erase(paths, variable);
  }
  static_cast<google::protobuf::FieldMask*>(command.GetReflection()->MutableMessage(&command, mask))
      ->mutable_paths()
      ->Assign(paths.begin(), paths.end());
}

}  // namespace

const google::protobuf::FieldDescriptor* PatchMaskOf(const CommandPart& part) {
  const bool is_embedded_call = part.path.empty();
  if (part.method != http::Method::kPatch && !is_embedded_call) return nullptr;
  return codec::internal::UpdateMaskOf(*part.type->GetDescriptor());
}

void ExecuteWrite(const Pipeline& pipeline, const Caller& caller, WriteRequest&& request, WriteHandler done) {
  if (request.route != nullptr && !request.route->path.uuid_variables().empty()) {
    request.id = request.route->path.Canonical("id", std::move(request.id));
    if (!request.sent) CanonicaliseVariables(request.route->path, *request.command);
  }
  if (!request.sent) CompleteUpdateMask(*request.part, *request.command);
  absl::StatusOr<StateGuard> guard =
      PipelineAccess(pipeline).GuardOf(caller, request.part->category, *request.command, request.id);
  if (!guard.ok()) return done(guard.status());
  Write write = WriteOfRequest(pipeline, request);
  if (request.route != nullptr) write.not_found = request.route->not_found;
  write.options.deadline = std::min(write.options.deadline, request.deadline);
  write.options.rights = RightsOf(caller);
  write.creates = request.id.empty();
  write.id = std::move(request.id);
  write.response_model = std::move(request.shown_by);
  if (!request.ambiguous.empty()) {
    write.options.admits = [](Revision now) { return now != Revision(); };
    done = [variable = request.ambiguous, done = std::move(done)](absl::StatusOr<WriteResult> result) mutable {
      if (ReasonOf(result.status()) == "REVISION_MISMATCH") return done(AmbiguousKey(variable));
      done(std::move(result));
    };
  }
  const CommandPart& part = *request.part;
  const auto submit_once = [&](Engine& engine, std::string_view id, runtime::CommandOptions&& options,
                               runtime::OutcomeHandler&& decided) {
    ExecutePart(part, request.route, engine, id, *request.command, std::move(options), *std::move(guard),
                std::move(decided));
  };
  PipelineAccess::Submit submit = std::ref(submit_once);
  if (write.creates) submit = SubmitCopies(request, *std::move(guard));
  PipelineAccess(pipeline).ExecuteWith(part.category, std::move(submit), std::move(write), std::move(done));
}

}  // namespace daybook::app::internal
