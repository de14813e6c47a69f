#include "daybook/app/internal/writes.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/conditions.h"
#include "daybook/app/internal/ownership.h"
#include "daybook/app/key_reuse.h"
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
    return WithReason(absl::NotFoundError("No resource has this id."), "NOT_FOUND");
  }
  if (now == Revision()) return Conflict("If-Match requires an existing resource, but this one does not exist.");
  return Conflict(absl::StrCat("The ETag is now ", history.TagOf(stream, now),
                               ", which does not meet the request's If-Match or If-None-Match."));
}

absl::Status AmbiguousKey(const std::string& variable) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat(
                        "Parameter ", variable, ": it must not contain a /, which separates the parts of a key.")),
                    "BAD_PARAMETER");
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
  const auto stream_of = [service, part = request.part](CommandId id) {
    return StreamId(part->category, NameBasedUuid(service, id.ToString()).ToString());
  };
  const bool creates = request.id.empty();
  if (creates) {
    if (options.id == CommandId()) options.id = CommandId(UuidSource::System().New(Clock::System().Now()));
    request.id = stream_of(options.id).key();
  }
  const auto found = std::make_shared<Revision>();
  StreamId stream;
  if (conditions.if_match || conditions.if_none_match || !request.ambiguous.empty()) {
    stream = StreamId(request.part->category, request.id);
    options.admits = [valid = engine.history().WithoutLostTags(conditions, stream), found,
                      may_create = request.ambiguous.empty()](Revision now) {
      *found = now;
      return valid.AllowRevision(now) && (may_create || now != Revision());
    };
  }
  const bool names_revision = conditions.if_match && !conditions.if_match->anything;
  auto decided = [&engine, stream = std::move(stream), found, names_revision, prefer = request.head.prefer,
                  shown_by = request.shown_by, ambiguous = request.ambiguous,
                  done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
    if (ReasonOf(outcome.status()) == "REVISION_MISMATCH") {
      if (!ambiguous.empty() && *found == Revision()) return done(AmbiguousKey(ambiguous));
      return done(ExplainConflict(engine.history(), stream, *found, names_revision));
    }
    if (!outcome.ok()) return done(std::move(outcome).status());
    WriteReply reply;
    reply.created = outcome->event_count > 0 && outcome->revision == Revision(outcome->event_count);
    reply.operation.outcome = *std::move(outcome);
    AnswerWhenShown(engine, std::move(reply), prefer, shown_by, std::move(done));
  };
  Commander& commander = engine.commander(request.part->category);
  StateGuard guard = GuardOf(caller.writable, *request.command);
  if (!creates) {
    return request.part->execute(commander, request.id, *request.command, std::move(options), std::move(guard),
                                 std::move(decided));
  }
  auto execute = [&commander, part = request.part, command = std::shared_ptr<Message>(std::move(request.command)),
                  guard = std::move(guard)](const StreamId& target, runtime::CommandOptions attempt,
                                            runtime::OutcomeHandler answer) {
    part->execute(commander, target.key(), *command, std::move(attempt), guard, std::move(answer));
  };
  ExecuteCreate(engine.partition(), std::move(options), stream_of, std::move(execute), std::move(decided));
}

}  // namespace daybook::app::internal
