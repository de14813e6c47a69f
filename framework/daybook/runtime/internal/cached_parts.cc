#include "daybook/runtime/internal/cached_parts.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/field_rules.h"

namespace daybook::runtime::internal {

CachedParts::CachedParts(const PartitionOptions& options, Load load)
    : Parts(&codec::internal::RulesOf), options_(options), load_(std::move(load)) {}

void CachedParts::BeginCommand(const Request& request, Context& context) {
  Begin(context, context.partitions > 1 ? request.ops->placement() : nullptr);
  request_ = &request;
  error_ = absl::OkStatus();
  targets_.clear();
}

absl::Status CachedParts::error() const {
  const std::optional<Reject>& failed = failure();
  if (!failed || !error_.ok()) return error_;
  if (failed->reason.empty()) return absl::InternalError(failed->message);
  return WithReason(absl::Status(static_cast<absl::StatusCode>(failed->code), failed->message), failed->reason);
}

CommandId CachedParts::IdOfPart(CommandId lead, std::uint8_t index) const {
  return codec::PartCommandIdOf(lead, index);
}

CachedParts::Found CachedParts::Find(const Use& use) {
  const absl::StatusOr<CachedState*> found = FindAllowed(use);
  if (!found.ok()) {
    error_ = found.status();
    Fail("The aggregate cannot be used.");
    return {};
  }
  CachedState& cached = **found;
  if (use.command != nullptr) targets_.push_back(&cached);
  return {cached.ops->ValueOf(*cached.state), cached.revision};
}

absl::StatusOr<CachedState*> CachedParts::FindAllowed(const Use& use) const {
  const AggregateOps* const ops = request_->ops->registry->Find(use.stream.category());
  if (ops == nullptr || ops->type_tag() != use.type_tag) {
    return absl::InternalError(absl::StrCat("Decide uses the aggregate ", ToAbsl(use.stream.category()),
                                            ", whose type the service lacks; add it with App::Add"));
  }
  if (!IsValidUtf8(use.stream.text())) {
    return WithReason(absl::InvalidArgumentError("The key of an aggregate must be UTF-8."), "BAD_STREAM_KEY");
  }
  DAYBOOK_ASSIGN_OR_RETURN(CachedState* const cached, load_(*ops, use.stream));
  const CallerRights* const rights = request_->options.rights.get();
  if (rights != nullptr && use.acting == Acting::kAsCaller && options_.checks.rights) {
    AggregateUse checked = ops->UseOf(*cached->state, use.command);
    checked.key = use.stream.key();
    checked.has_events = cached->revision != Revision();
    DAYBOOK_RETURN_IF_ERROR(options_.checks.rights(*rights, checked));
  }
  // A command is allowed, because it may be the one that repeats a lost erasure.
  if (use.command == nullptr && options_.checks.load) DAYBOOK_RETURN_IF_ERROR(options_.checks.load(use.stream));
  return cached;
}

absl::Status CachedParts::Encode() {
  encoded_.resize(std::max(encoded_.size(), accepted().size()));
  for (std::size_t i = 0; i < accepted().size(); ++i) {
    const daybook::internal::Part& part = *accepted()[i];
    Encoded& out = encoded_[i];
    out.id = part.id;
    out.state = *std::ranges::find(targets_, part.stream, &CachedState::stream);
    DAYBOOK_RETURN_IF_ERROR(out.state->ops->Encode(part.events(), out.events));
  }
  return absl::OkStatus();
}

absl::Status CachedParts::Evolve() {
  for (std::size_t i = 0; i < accepted().size(); ++i) {
    CachedState& cached = *encoded_[i].state;
    const absl::Status evolved = cached.ops->Accept(accepted()[i]->events(), encoded_[i].events, *cached.state);
    if (evolved.ok()) continue;
    for (const Encoded& part : encoded()) part.state->broken = true;
    return Annotate(evolved, cached.stream.text());
  }
  return absl::OkStatus();
}

}  // namespace daybook::runtime::internal
