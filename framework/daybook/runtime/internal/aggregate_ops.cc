#include "daybook/runtime/internal/aggregate_ops.h"

#include <google/protobuf/descriptor.h>

#include <exception>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/size_limit.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/runtime/internal/command_source.h"

namespace daybook::runtime::internal {
namespace {

constexpr std::size_t kEventsPerCommandMax = 65535;  // what a store takes in one append
// Mapping each event twice would slow all commands down. A public event is rarely this much larger than its sources.
constexpr std::size_t kPublicGrowthMax = 16;

absl::Status CheckPublishedSize(std::string_view what, std::string_view name, std::size_t bytes) {
  if (bytes <= daybook::internal::kMessageBytesMax) return absl::OkStatus();
  return WithReason(
      absl::InvalidArgumentError(absl::StrCat(ToAbsl(what), ToAbsl(name), " would have ", bytes,
                                              " bytes, but the limit is ", daybook::internal::kMessageBytesMax,
                                              ". Nothing was stored. Send less data, or a reference to it")),
      "EVENT_TOO_LARGE");
}

// The command without what it was told of its source.
void AppendCommand(const google::protobuf::Message& command, std::string& out) {
  const google::protobuf::FieldDescriptor* const source = SourceFieldOf(*command.GetDescriptor());
  if (source == nullptr || !command.GetReflection()->HasField(command, source)) {
    return codec::AppendDeterministically(command, out);
  }
  const std::unique_ptr<google::protobuf::Message> sent(command.New());
  sent->CopyFrom(command);
  sent->GetReflection()->ClearField(sent.get(), source);
  codec::AppendDeterministically(*sent, out);
}

}  // namespace

const AggregateOps& OpsRegistry::Register(std::unique_ptr<AggregateOps> ops) {
  ops->registry = this;
  std::string category(ops->category());
  absl::MutexLock lock(&mu_);
  return *ops_.try_emplace(std::move(category), std::move(ops)).first->second;
}

const AggregateOps* OpsRegistry::Find(std::string_view category) const {
  absl::MutexLock lock(&mu_);
  const auto found = ops_.find(category);
  return found == ops_.end() ? nullptr : found->second.get();
}

absl::Status FoldError(const absl::Status& error, std::string_view place) {
  absl::Status placed = Annotate(error, place);
  if (!absl::IsNotFound(placed)) return placed;
  return WithReason(absl::DataLossError(placed.message()), "UNKNOWN_EVENT_TYPE");
}

// After a rollback, a rule that compares types would take a later release's claim for a released value.
absl::Status UnknownTaggedType(std::string_view type) {
  return absl::NotFoundError(
      absl::StrCat("unknown event type ", ToAbsl(type), "; run the release that wrote it, or add an upcaster"));
}

absl::Status GuardUserCode(std::string_view what, absl::FunctionRef<void()> code) {
  try {
    code();
    return absl::OkStatus();
  } catch (const std::exception& e) {
    return absl::InternalError(absl::StrCat(ToAbsl(what), " threw: ", e.what()));
  } catch (...) {
    return absl::InternalError(absl::StrCat(ToAbsl(what), " threw something that is not a std::exception"));
  }
}

absl::Status CheckEventLimits(std::size_t events, std::string_view category) {
  if (events <= kEventsPerCommandMax) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("a command of ", ToAbsl(category), " decided on ", events,
                                          " events; at most ", kEventsPerCommandMax, " can be stored together"));
}

absl::Status CheckEvent(const google::protobuf::Message& message, std::string_view data) {
  if (data.size() > store::kEventBytesMax) {
    return absl::InternalError(absl::StrCat("an event ", message.GetDescriptor()->full_name(), " of ", data.size(),
                                            " bytes; at most ", store::kEventBytesMax, " can be stored"));
  }
  absl::Status strings = codec::CheckSerializedStrings(*message.GetDescriptor(), data);
  if (!strings.ok()) return absl::InternalError(absl::StrCat("an event cannot be stored: ", strings.message()));
  return absl::OkStatus();
}

// The messages do not have the tags, which may be personal data.
absl::Status CheckTagLimits(const std::vector<std::string>& tags) {
  const auto bad = [](const std::string& what) { return WithReason(absl::InvalidArgumentError(what), "BAD_TAG"); };
  if (tags.size() > store::kEventTagsMax) {
    return bad(
        absl::StrCat("an event has ", tags.size(), " indexed values (tags); the limit is ", store::kEventTagsMax));
  }
  for (const std::string& tag : tags) {
    if (!tag.empty() && tag.size() <= store::kTagBytesMax) continue;
    return bad(
        absl::StrCat("an indexed value (a tag) has ", tag.size(), " bytes; it must have 1 to ", store::kTagBytesMax));
  }
  return absl::OkStatus();
}

Fingerprint FingerprintOf(const StreamId& stream, std::string_view given, const google::protobuf::Message& command,
                          std::size_t& bytes) {
  constexpr std::size_t kKeptBytesMax = 64 * 1024;
  thread_local std::string content;  // keeps its memory: every command comes through here
  content.clear();
  AppendLengthPrefixed(content, stream.text());
  AppendLengthPrefixed(content, given);
  if (given.empty()) {
    AppendLengthPrefixed(content, command.GetDescriptor()->full_name());
    const std::size_t before = content.size();
    AppendCommand(command, content);
    bytes = content.size() - before;
  } else {
    bytes = command.ByteSizeLong();
  }
  const Fingerprint fingerprint = Hash128(content);
  if (content.capacity() > kKeptBytesMax) std::string().swap(content);
  return fingerprint;
}

absl::Status AggregateOps::Accept(const void* events, const std::vector<store::EventData>& encoded,
                                  StateBox& state) const {
  if (!published) return Evolve(events, state);
  for (const store::EventData& event : encoded) {
    DAYBOOK_RETURN_IF_ERROR(CheckPublishedSize("the event ", event.type, event.data.size()));
  }
  if (!published->has_states && !published->public_bytes) return Evolve(events, state);
  const google::protobuf::Message& message = UseOf(state, nullptr).state;
  const std::size_t before = published->has_states ? message.ByteSizeLong() : 0;
  DAYBOOK_RETURN_IF_ERROR(Evolve(events, state));
  const std::size_t after = message.ByteSizeLong();
  // A state that is already too large may shrink, as by an erasure.
  if (published->has_states && after > before) {
    DAYBOOK_RETURN_IF_ERROR(CheckPublishedSize("the published state of this ", category(), after));
  }
  if (!published->public_bytes) return absl::OkStatus();
  for (const store::EventData& event : encoded) {
    if ((event.data.size() + after) * kPublicGrowthMax <= daybook::internal::kMessageBytesMax) continue;
    std::size_t bytes = 0;
    DAYBOOK_RETURN_IF_ERROR(GuardUserCode("PublicEventOf", [&] {
      bytes = published->public_bytes(event, &event == &encoded.back() ? &message : nullptr);
    }));
    DAYBOOK_RETURN_IF_ERROR(CheckPublishedSize("the public event of ", event.type, bytes));
  }
  return absl::OkStatus();
}

void AggregateOps::CorrectFold(std::uint64_t correction) const {
  correction_ = correction;
  ++registry->corrections;
}

std::uint64_t StateFingerprint(std::uint64_t schema, std::uint64_t fold_version, const codec::Upcasters& upcasters) {
  std::string content;
  AppendBigEndian64(content, schema);
  AppendBigEndian64(content, fold_version);
  for (const std::string& old : upcasters.OldTypes()) {
    if (!upcasters.IsSplit(old)) continue;
    absl::StrAppend(&content, " ", old);
    for (const std::string& current : upcasters.CurrentTypes(old)) absl::StrAppend(&content, ",", current);
  }
  return Hash64(content);
}

}  // namespace daybook::runtime::internal
