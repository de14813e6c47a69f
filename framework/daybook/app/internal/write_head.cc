#include "daybook/app/internal/write_head.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::app {

namespace {

absl::Status Bad(std::string_view reason, std::string_view what) {
  return WithReason(absl::InvalidArgumentError(ToAbsl(what)), reason);
}

absl::Status ReadCondition(Admission::Values values, std::string_view name, std::string_view reason,
                           std::optional<EntityTags>& tags, std::string& text) {
  const std::vector<std::string_view> headers = values(name);
  if (headers.empty()) return absl::OkStatus();
  absl::StatusOr<EntityTags> parsed = EntityTags::Parse(headers);
  if (!parsed.ok()) return Bad(reason, absl::StrCat(ToAbsl(name), ": ", parsed.status().message(), "."));
  tags = *std::move(parsed);
  text = absl::StrJoin(headers, ", ", [](std::string* out, std::string_view header) { out->append(header); });
  return absl::OkStatus();
}

std::string TraceparentIn(Admission::Values values) {
  const std::vector<std::string_view> found = values("traceparent");
  if (found.empty()) return "";
  daybook::internal::NoteTraceState(found.front(), values("tracestate"));
  return daybook::internal::ReadTraceparent(found.front());
}

}  // namespace

absl::StatusOr<WriteHead> ReadWriteHead(Admission::Values values, const WriteRules& rules, std::string caller,
                                        std::string resource) {
  WriteHead head = {.caller = std::move(caller), .resource = std::move(resource)};
  const std::vector<std::string_view> keys = values("Idempotency-Key");
  if (keys.empty() && rules.needs_key) {
    return Bad("IDEMPOTENCY_KEY_REQUIRED",
               "A POST needs the header Idempotency-Key: 1 to 128 printable ASCII characters.");
  }
  if (!keys.empty()) {
    if (const absl::Status checked = CheckIdempotencyKey(keys.front()); !checked.ok()) {
      return WithReason(checked, "IDEMPOTENCY_KEY_MALFORMED");
    }
    head.idempotency_key = std::string(keys.front());
  }
  if (const std::vector<std::string_view> preferences = values("Prefer"); !preferences.empty()) {
    absl::StatusOr<Prefer> prefer = Prefer::Parse(preferences);
    if (!prefer.ok()) return WithReason(std::move(prefer).status(), "PREFER_MALFORMED");
    head.prefer = *std::move(prefer);
  }
  if (rules.needs_if_match && values("If-Match").empty()) {
    return WithReason(
        absl::FailedPreconditionError("A PATCH needs the header If-Match with the ETag of what it changes."),
        "IF_MATCH_REQUIRED");
  }
  DAYBOOK_RETURN_IF_ERROR(
      ReadCondition(values, "If-Match", "IF_MATCH_MALFORMED", head.conditions.if_match, head.condition_text));
  std::string none_match;
  DAYBOOK_RETURN_IF_ERROR(
      ReadCondition(values, "If-None-Match", "IF_NONE_MATCH_MALFORMED", head.conditions.if_none_match, none_match));
  if (!none_match.empty()) absl::StrAppend(&head.condition_text, "\nIf-None-Match: ", none_match);
  head.traceparent = TraceparentIn(values);
  return head;
}

runtime::CommandOptions OptionsOf(const Uuid& service, const WriteHead& head, std::string_view verb,
                                  std::string_view path, std::string_view canonical_content) {
  runtime::CommandOptions options;
  if (!head.idempotency_key.empty()) {
    options.id = CommandIdOfKey(service, head.caller, head.resource, head.idempotency_key);
    options.fingerprint = RequestFingerprint(verb, path, head.condition_text, canonical_content);
  }
  options.actor = head.caller;
  options.traceparent = head.traceparent;
  return options;
}

}  // namespace daybook::app
