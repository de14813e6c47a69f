#include "daybook/app/internal/writes.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/conditions.h"
#include "daybook/app/internal/ownership.h"
#include "daybook/app/read_model_status.h"
#include "daybook/base/reason.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/message_codec.h"

namespace daybook::app::internal {

namespace {

absl::Status Conflict(std::string_view why) {
  return WithReason(absl::AbortedError(std::string(why)), "REVISION_CONFLICT");
}

// In place of "the revision did not hold": what the caller can do about it. `now`: what the command found.
absl::Status ExplainConflict(const History& history, const StreamId& stream, Revision now, bool names_revision) {
  if (now == Revision() && names_revision) {
    return WithReason(absl::NotFoundError("There is nothing under this id."), "NOT_FOUND");
  }
  if (now == Revision()) return Conflict("If-Match needs something that exists, but there is nothing yet.");
  return Conflict(absl::StrCat("The ETag is now ", history.TagOf(stream, now),
                               ", which does not meet the request's If-Match or If-None-Match."));
}

void AnswerWhenShown(Engine& engine, WriteReply reply, const Prefer& prefer, const std::string& shown_by,
                     WriteHandler done) {
  const runtime::CommandOutcome& outcome = reply.operation.outcome;
  if (outcome.rejection) return done(std::move(reply));
  const std::vector<std::string> all = NamesForCallers(engine.models());
  const LogPlaces place = {outcome.place()};
  if (!prefer.wait) {
    reply.operation.pending = engine.models().Pending(all, place);
    return done(std::move(reply));
  }
  // Unknown names mean all read models, which include those that were meant.
  const bool known = std::all_of(prefer.models.begin(), prefer.models.end(), [&](const std::string& name) {
    return std::find(all.begin(), all.end(), engine.models().ServedVersion(name)) != all.end();
  });
  std::vector<std::string> awaited = known && !prefer.models.empty() ? prefer.models : all;
  // Whatever else is asked for, the answer must not be older than the write.
  if (!shown_by.empty() && std::find(awaited.begin(), awaited.end(), shown_by) == awaited.end()) {
    awaited.push_back(shown_by);
  }
  engine.models().WhenReached(
      std::move(awaited), place, *prefer.wait,
      [&engine, all, place, reply = std::move(reply), done = std::move(done)](const absl::Status& reached) mutable {
        reply.shown = reached.ok();
        reply.operation.pending = engine.models().Pending(all, place);
        done(std::move(reply));
      });
}

}  // namespace

void ExecuteWrite(Engine& engine, const Uuid& service, const Caller& caller, WriteRequest request, WriteHandler done) {
  const Preconditions& conditions = request.head.conditions;
  if (const std::optional<std::string> why = conditions.WhyNever()) return done(Conflict(*why));
  // Of the command, not of its spelling: a retry may come through the other edge.
  std::string content;
  codec::AppendDeterministically(*request.command, content);
  runtime::CommandOptions options =
      OptionsOf(service, request.head, request.command->GetTypeName(), request.head.resource, content);
  options.deadline = request.deadline;
  if (request.id.empty()) {
    // The same key creates the same aggregate.
    if (options.id == CommandId()) options.id = CommandId(UuidSource::System().New(Clock::System().Now()));
    request.id = NameBasedUuid(service, options.id.ToString()).ToString();
  }
  const auto found = std::make_shared<Revision>();
  StreamId stream;
  if (conditions.if_match || conditions.if_none_match) {
    stream = StreamId(request.part->category, request.id);
    options.admits = [valid = engine.history().WithoutLostTags(conditions, stream), found](Revision now) {
      *found = now;
      return valid.AllowRevision(now);
    };
  }
  const bool names_revision = conditions.if_match && !conditions.if_match->anything;
  auto decided = [&engine, stream = std::move(stream), found, names_revision, prefer = request.head.prefer,
                  shown_by = request.shown_by,
                  done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
    if (ReasonOf(outcome.status()) == "REVISION_MISMATCH") {
      return done(ExplainConflict(engine.history(), stream, *found, names_revision));
    }
    if (!outcome.ok()) return done(std::move(outcome).status());
    WriteReply reply;
    reply.created = outcome->event_count > 0 && outcome->revision == Revision(outcome->event_count);
    reply.operation.outcome = *std::move(outcome);
    AnswerWhenShown(engine, std::move(reply), prefer, shown_by, std::move(done));
  };
  request.part->execute(engine.commander(request.part->category), request.id, *request.command, std::move(options),
                        GuardOf(caller.writable, *request.command), std::move(decided));
}

}  // namespace daybook::app::internal
