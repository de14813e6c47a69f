#include "daybook/runtime/internal/outcome_codec.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/store/internal/outcome_marker.h"
#include "daybook/v1/outcome.pb.h"

namespace daybook::runtime::internal {
namespace {

using Result = CommandOutcome::Result;

v1::Outcome::Result ToWire(Result result) {
  switch (result) {
    case Result::kCommitted:
      return v1::Outcome::RESULT_COMMITTED;
    case Result::kUnchanged:
      return v1::Outcome::RESULT_UNCHANGED;
    case Result::kRejected:
      return v1::Outcome::RESULT_REJECTED;
  }
  return v1::Outcome::RESULT_UNSPECIFIED;
}

std::optional<Result> FromWire(v1::Outcome::Result result) {
  switch (result) {
    case v1::Outcome::RESULT_COMMITTED:
      return Result::kCommitted;
    case v1::Outcome::RESULT_UNCHANGED:
      return Result::kUnchanged;
    case v1::Outcome::RESULT_REJECTED:
      return Result::kRejected;
    default:
      return std::nullopt;
  }
}

std::string Readable(const std::string& text) { return IsValidUtf8(text) ? text : ReplaceInvalidUtf8(text); }

void ToWire(const Reject& reject, v1::Outcome::Rejection& wire) {
  wire.set_code(static_cast<int>(reject.code));
  wire.set_reason(Readable(reject.reason));
  wire.set_message(Readable(reject.message));
  for (const Violation& violation : reject.violations) {
    v1::Outcome::Violation& to = *wire.add_violations();
    to.set_pointer(Readable(violation.pointer));
    to.set_code(Readable(violation.code));
    to.set_detail(Readable(violation.detail));
  }
}

Reject FromWire(const v1::Outcome::Rejection& wire) {
  Reject reject;
  reject.code = static_cast<Code>(wire.code());
  reject.reason = wire.reason();
  reject.message = wire.message();
  for (const v1::Outcome::Violation& violation : wire.violations()) {
    reject.violations.push_back({violation.pointer(), violation.code(), violation.detail()});
  }
  return reject;
}

// Fields in protobuf's wire format. An outcome is written for every command, and the generated class takes three times
// as long.
void AppendNumber(std::string& out, int field, std::uint64_t value) {
  if (value == 0) return;
  out.push_back(static_cast<char>(field << 3));
  AppendVarint(out, value);
}

void AppendBytes(std::string& out, int field, std::string_view value) {
  out.push_back(static_cast<char>(field << 3 | 2));
  AppendLengthPrefixed(out, value);
}

}  // namespace

void EncodeOutcome(const CommandOutcome& outcome, const Fingerprint& fingerprint, Timestamp decided_at,
                   std::string& out, std::string_view sender) {
  using Wire = v1::Outcome;
  constexpr std::size_t kNumbersBytesMax = 5 * 11 + 2 + sizeof(fingerprint) + 2 * 3;
  out.reserve(out.size() + kNumbersBytesMax + outcome.stream.text().size() + sender.size());
  AppendNumber(out, Wire::kResultFieldNumber, static_cast<std::uint64_t>(ToWire(outcome.result)));
  AppendBytes(out, Wire::kStreamFieldNumber, outcome.stream.text());
  AppendNumber(out, Wire::kRevisionFieldNumber, outcome.revision.value());
  AppendNumber(out, Wire::kPositionFieldNumber, outcome.position.value());
  AppendNumber(out, Wire::kEventCountFieldNumber, outcome.event_count);
  if (outcome.rejection.has_value()) {
    Wire::Rejection rejection;
    ToWire(*outcome.rejection, rejection);
    AppendBytes(out, Wire::kRejectionFieldNumber, codec::SerializeDeterministically(rejection));
  }
  AppendBytes(out, Wire::kFingerprintFieldNumber,
              {reinterpret_cast<const char*>(fingerprint.data()), fingerprint.size()});
  AppendNumber(out, Wire::kDecidedAtUsFieldNumber, static_cast<std::uint64_t>(decided_at.micros()));
  if (!sender.empty()) AppendBytes(out, Wire::kSenderFieldNumber, sender);
  AppendNumber(out, Wire::kExpiredFieldNumber, outcome.expired ? 1 : 0);
}

bool StoredOutcome::Matches(const StreamId& stream, const Fingerprint& other) const {
  // An outcome that was rebuilt from events has no fingerprint.
  if (fingerprint == Fingerprint() && (is_marker || outcome.stream == stream)) return true;
  const std::size_t size = is_marker ? store::internal::kMarkerFingerprintBytes : fingerprint.size();
  return std::equal(fingerprint.begin(), fingerprint.begin() + size, other.begin());
}

absl::StatusOr<StoredOutcome> DecodeOutcome(CommandId id, PartitionId partition, std::string_view bytes) {
  const auto damaged = [&](std::string_view why) {
    return absl::DataLossError(absl::StrCat("outcome of command ", id.ToString(), ": ", ToAbsl(why)));
  };
  v1::Outcome wire;
  if (absl::Status parsed = codec::ParseStrictly(bytes, wire); !parsed.ok()) return damaged(ToStd(parsed.message()));
  const std::optional<Result> result = FromWire(wire.result());
  if (!result.has_value()) return damaged("the result is unknown");
  StoredOutcome stored;
  stored.is_marker = *result == Result::kCommitted && wire.stream().empty();
  std::optional<StreamId> stream = stored.is_marker ? StreamId() : StreamId::Parse(wire.stream());
  if (!stream.has_value()) return damaged("the stream is not valid");
  const std::size_t size = stored.is_marker ? store::internal::kMarkerFingerprintBytes : stored.fingerprint.size();
  if (wire.fingerprint().size() != size) return damaged("the fingerprint has another size");
  if ((*result == Result::kRejected) != wire.has_rejection())
    return damaged("result and rejection contradict each other");
  std::copy(wire.fingerprint().begin(), wire.fingerprint().end(), stored.fingerprint.begin());
  stored.decided_at = Timestamp::FromMicros(wire.decided_at_us());
  CommandOutcome& outcome = stored.outcome;
  outcome.result = *result;
  outcome.id = id;
  outcome.stream = *std::move(stream);
  outcome.revision = Revision(wire.revision());
  outcome.position = Position(wire.position());
  outcome.partition = partition;
  outcome.event_count = wire.event_count();
  if (wire.has_rejection()) outcome.rejection = FromWire(wire.rejection());
  outcome.duplicate = true;
  outcome.expired = wire.expired();
  outcome.sender = wire.sender();
  return stored;
}

}  // namespace daybook::runtime::internal
