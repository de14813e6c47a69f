#include "daybook/forwarding/internal/wire.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {
namespace {

using runtime::CommandOptions;
using runtime::PassedOn;
using store::ExpectedRevision;
using Kind = ExpectedRevision::Kind;

v1::ForwardedCommand::Expected ToWire(Kind kind) {
  switch (kind) {
    case Kind::kAny:
      return v1::ForwardedCommand::EXPECTED_ANY;
    case Kind::kNoStream:
      return v1::ForwardedCommand::EXPECTED_NO_STREAM;
    case Kind::kExists:
      return v1::ForwardedCommand::EXPECTED_EXISTS;
    case Kind::kExactly:
      return v1::ForwardedCommand::EXPECTED_REVISION;
  }
  return v1::ForwardedCommand::EXPECTED_ANY;
}

std::optional<ExpectedRevision> ExpectedFrom(const v1::ForwardedCommand& wire) {
  switch (wire.expected()) {
    case v1::ForwardedCommand::EXPECTED_ANY:
      return ExpectedRevision::Any();
    case v1::ForwardedCommand::EXPECTED_NO_STREAM:
      return ExpectedRevision::NoStream();
    case v1::ForwardedCommand::EXPECTED_EXISTS:
      return ExpectedRevision::Exists();
    case v1::ForwardedCommand::EXPECTED_REVISION:
      return ExpectedRevision::Exactly(Revision(wire.expected_revision()));
    default:
      return std::nullopt;
  }
}

absl::Status Unreadable(std::string_view field) {
  return absl::InvalidArgumentError(
      absl::StrCat("a command from another instance has a field ", ToAbsl(field), " that this release cannot read"));
}

// Senders retry a command that was refused with COMMAND_SERVICE_AWAY.
std::string ReasonToSend(const absl::Status& error) {
  const std::string reason = ReasonOf(error);
  return reason == "INSTANCE_ISOLATED" ? "COMMAND_SERVICE_AWAY" : reason;
}

void ToWire(const runtime::CallerRights* rights, v1::ForwardedCommand& wire) {
  wire.set_is_unrestricted(rights == nullptr || rights->writes_all);
  if (rights == nullptr) return wire.mutable_caller()->set_has_all_roles(true);
  v1::ForwardedCommand::Rights& clients = *wire.mutable_rights();
  for (const std::string& client : rights->writable) clients.add_writable(client);
  for (const std::string& client : rights->readable) clients.add_readable(client);
  clients.set_reads_all(rights->reads_all);
  v1::ForwardedCommand::Caller& caller = *wire.mutable_caller();
  caller.set_name(rights->name);
  for (const std::string& role : rights->roles) caller.add_roles(role);
  caller.set_has_all_roles(rights->has_all_roles);
}

std::shared_ptr<const runtime::CallerRights> RightsFrom(const v1::ForwardedCommand& wire) {
  if (wire.is_unrestricted() && wire.caller().has_all_roles()) return nullptr;
  auto rights = std::make_shared<runtime::CallerRights>();
  rights->writable.assign(wire.rights().writable().begin(), wire.rights().writable().end());
  rights->readable.assign(wire.rights().readable().begin(), wire.rights().readable().end());
  rights->reads_all = wire.rights().reads_all();
  rights->writes_all = wire.is_unrestricted();
  rights->name = wire.caller().name();
  rights->roles.assign(wire.caller().roles().begin(), wire.caller().roles().end());
  rights->has_all_roles = wire.caller().has_all_roles();
  return rights;
}

}  // namespace

void ToWire(const runtime::CommandMessage& command, absl::Time now, v1::ForwardedCommand& wire) {
  const CommandOptions& options = command.options;
  const std::string_view id = options.id.uuid().raw();
  wire.set_stream(command.stream.text());
  wire.set_type(command.type);
  wire.set_payload(command.payload);
  wire.set_id(id.data(), id.size());
  wire.set_fingerprint(options.fingerprint);
  wire.set_expected(ToWire(options.expected.kind()));
  wire.set_expected_revision(options.expected.revision().value());
  if (options.deadline != absl::InfiniteFuture()) {
    wire.set_time_left_us(absl::ToInt64Microseconds(options.deadline - now));
  }
  wire.set_actor(options.actor);
  wire.set_correlation_id(options.correlation_id);
  wire.set_causation_id(options.causation_id);
  wire.set_traceparent(options.traceparent);
  if (options.source_time) wire.set_source_time_us(options.source_time->micros());
  wire.set_source_change(options.source_change);
  wire.set_background(options.background);
  wire.set_only_look_up(options.passed_on == PassedOn::kToLookUp);
  ToWire(options.rights.get(), wire);
}

absl::StatusOr<runtime::CommandMessage> FromWire(const v1::ForwardedCommand& wire, absl::Time now) {
  std::optional<StreamId> stream = StreamId::Parse(wire.stream());
  if (!stream) return Unreadable("stream");
  const std::optional<Uuid> id = Uuid::FromBytes(wire.id());
  if (!id) return Unreadable("id");
  const std::optional<ExpectedRevision> expected = ExpectedFrom(wire);
  if (!expected) return Unreadable("expected");
  runtime::CommandMessage command;
  command.stream = *std::move(stream);
  command.type = wire.type();
  command.payload = wire.payload();
  CommandOptions& options = command.options;
  options.id = CommandId(*id);
  options.fingerprint = wire.fingerprint();
  options.expected = *expected;
  if (wire.has_time_left_us()) options.deadline = now + absl::Microseconds(wire.time_left_us());
  options.actor = wire.actor();
  options.correlation_id = wire.correlation_id();
  options.causation_id = wire.causation_id();
  options.traceparent = wire.traceparent();
  if (wire.has_source_time_us()) options.source_time = Timestamp::FromMicros(wire.source_time_us());
  options.source_change = wire.source_change();
  options.background = wire.background();
  options.rights = RightsFrom(wire);
  options.passed_on = wire.only_look_up() ? PassedOn::kToLookUp : PassedOn::kToDecide;
  return command;
}

void ToWire(const absl::StatusOr<runtime::CommandOutcome>& outcome, v1::ForwardedAnswer& wire) {
  if (outcome.ok()) {
    wire.set_outcome(runtime::SerializeOutcome(*outcome));
    wire.set_partition(outcome->partition.value());
    wire.set_duplicate(outcome->duplicate);
    return;
  }
  v1::ForwardedAnswer::Error& error = *wire.mutable_error();
  const std::string message(outcome.status().message());
  error.set_code(static_cast<int>(outcome.status().code()));
  error.set_message(IsValidUtf8(message) ? message : ReplaceInvalidUtf8(message));
  error.set_reason(ReasonToSend(outcome.status()));
  error.set_retry_after_us(absl::ToInt64Microseconds(RetryAfterOf(outcome.status()).value_or(absl::ZeroDuration())));
}

absl::StatusOr<runtime::CommandOutcome> FromWire(const v1::ForwardedAnswer& wire, CommandId id) {
  if (wire.has_error()) {
    const v1::ForwardedAnswer::Error& error = wire.error();
    const auto code = static_cast<absl::StatusCode>(error.code());
    absl::Status status(code == absl::StatusCode::kOk ? absl::StatusCode::kUnknown : code, error.message());
    if (!error.reason().empty()) status = WithReason(std::move(status), error.reason());
    if (error.retry_after_us() > 0) {
      status = WithRetryAfter(std::move(status), absl::Microseconds(error.retry_after_us()));
    }
    return status;
  }
  absl::StatusOr<runtime::CommandOutcome> outcome =
      runtime::ParseOutcome(id, PartitionId(wire.partition()), wire.outcome());
  if (outcome.ok()) outcome->duplicate = wire.duplicate();
  return outcome;
}

}  // namespace daybook::forwarding
