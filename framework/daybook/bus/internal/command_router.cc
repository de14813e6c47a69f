#include "daybook/bus/internal/command_router.h"

#include <google/protobuf/descriptor.h>

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/shape.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/source_owner.h"
#include "daybook/runtime/internal/command_source.h"
#include "daybook/v1/command_source.pb.h"

namespace daybook::bus {
namespace {

using google::protobuf::FieldDescriptor;

constexpr std::uint64_t kLengthDelimited = 2;  // the wire type of a message

std::string KeyOf(std::string_view category, std::string_view type) {
  return absl::StrCat(ToAbsl(category), " ", ToAbsl(type));
}

// nullptr: the command is not told where it comes from.
const FieldDescriptor* SourceFieldOf(std::string_view type) {
  const auto* message = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(std::string(type));
  return message == nullptr ? nullptr : runtime::SourceFieldOf(*message);
}

v1::CommandSource SourceOf(const BusCommand& command, const runtime::CommandOptions& options) {
  v1::CommandSource source;
  if (options.source_time) source.set_time_us(options.source_time->micros());
  source.set_owner(std::string(SourceOwnerOf(command)));
  return source;
}

}  // namespace

void CommandRouter::AddType(std::string_view category, std::string_view type, Handler handler) {
  if (const FieldDescriptor* const field = SourceFieldOf(type); field != nullptr) {
    handler = [field, inner = std::move(handler)](const BusCommand& command, runtime::CommandOptions&& options,
                                                  const GuardOf& guard_of, runtime::OutcomeHandler&& done) {
      BusCommand told;
      told.stream = command.stream;
      told.payload = command.payload;  // and the field behind the others
      AppendVarint(told.payload, static_cast<std::uint64_t>(field->number()) << 3U | kLengthDelimited);
      AppendLengthPrefixed(told.payload, SourceOf(command, options).SerializeAsString());
      return inner(told, std::move(options), guard_of, std::move(done));
    };
  }
  categories_.emplace(category);
  handlers_.insert_or_assign(KeyOf(category, type), std::move(handler));
}

absl::Status CommandRouter::Execute(const BusCommand& command, runtime::CommandOptions options,
                                    runtime::OutcomeHandler done) const {
  return ExecuteGuarded(command, std::move(options), nullptr, std::move(done));
}

absl::Status CommandRouter::ExecuteGuarded(const BusCommand& command, runtime::CommandOptions options,
                                           const GuardOf& guard_of, runtime::OutcomeHandler done) const {
  const auto found = handlers_.find(KeyOf(command.stream.category(), command.type));
  if (found == handlers_.end()) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat("no aggregate accepts a ", TypeNameOrShape(command.type),
                                                              " for a ", ToAbsl(command.stream.category()))),
                      "UNKNOWN_COMMAND_TYPE");
  }
  const absl::Status taken = found->second(command, std::move(options), guard_of, std::move(done));
  if (taken.ok()) return taken;
  return WithReason(
      absl::InvalidArgumentError(absl::StrCat("its payload is not a ", command.type, ": ", taken.message())),
      "UNREADABLE_COMMAND");
}

}  // namespace daybook::bus
