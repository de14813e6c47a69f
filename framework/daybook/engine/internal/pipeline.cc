#include "daybook/app/pipeline.h"

#include <algorithm>
#include <atomic>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/app/internal/creation.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/internal/model_check.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app {
namespace {

absl::Status PipelineError(absl::StatusCode code, std::string_view reason, const auto&... message) {
  return WithReason(absl::Status(code, absl::StrCat(message...)), reason);
}

// The caller may have meant a new request, so success would be wrong.
absl::Status KeyExpired() {
  return WithReason(absl::AlreadyExistsError(
                        "A request with this Idempotency-Key was executed, and its outcome has expired. It was not "
                        "executed again. Read the resource to see its effect, and give a new request a new key."),
                    "IDEMPOTENCY_KEY_EXPIRED");
}

}  // namespace

struct Pipeline::Impl : ApiContext {
  Impl(const ApiContext& context, PipelineOptions given) : ApiContext(context), options(std::move(given)) {
    DAYBOOK_CHECK(history != nullptr, "the context has a history");
    for (const std::string& name : models.Names()) caught_up[name] = false;
    if (models.ServedNames().size() == caught_up.size()) constant_names = NamesForCallers(models);
  }

  absl::Status Conflict(const StreamId& stream, Revision found, const Preconditions& conditions,
                        const absl::Status& not_found) const {
    if (found != Revision()) {
      return PipelineError(absl::StatusCode::kAborted, "REVISION_CONFLICT", "The ETag is now ",
                           history->TagOf(stream, found),
                           ", which does not meet the request's If-Match or If-None-Match.");
    }
    if (!not_found.ok()) return not_found;
    if (conditions.if_match && !conditions.if_match->anything) {
      return PipelineError(absl::StatusCode::kNotFound, "NOT_FOUND", "No resource has this id.");
    }
    return WithReason(absl::AbortedError("If-Match requires an existing resource, but this one does not exist."),
                      "REVISION_CONFLICT");
  }

  // Makes the command depend on the write's conditions, and returns a handler that explains their failure. It reports
  // the revision that the command was checked against, because a later read could find another one.
  static runtime::OutcomeHandler Require(std::shared_ptr<const Impl> self, StreamId stream, Write& write,
                                         runtime::OutcomeHandler done) {
    const auto refused = std::make_shared<std::optional<Revision>>();
    absl::StatusOr<Preconditions> resolved = self->history->ResolveTags(write.conditions, stream);
    absl::Status unresolved = resolved.status();  // a duplicate still gets its stored outcome
    write.options.admits = [valid = std::move(resolved), refused, own = std::move(write.options.admits)](Revision now) {
      refused->reset();
      if (own && !own(now)) return false;
      if (!valid.ok() || !valid->AllowRevision(now)) *refused = now;
      return !refused->has_value();
    };
    return [self = std::move(self), stream = std::move(stream), conditions = std::move(write.conditions), refused,
            unresolved = std::move(unresolved), not_found = std::move(write.not_found),
            done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
      if (ReasonOf(outcome.status()) != "REVISION_MISMATCH" || !*refused) return done(std::move(outcome));
      done(unresolved.ok() ? self->Conflict(stream, **refused, conditions, not_found) : unresolved);
    };
  }

  WriteResult ResultOf(runtime::CommandOutcome&& outcome) const {
    const LogPlace place = outcome.place();
    WriteResult result = {{std::move(outcome), {}}, history->TokenOf(options.service, place).Encode()};
    if (!result.outcome.rejection && !caught_up.empty()) {  // it has a key for each read model
      const LogPlaces places = {place};
      result.pending =
          constant_names ? models.Pending(*constant_names, places) : models.Pending(NamesForCallers(models), places);
    }
    return result;
  }

  const PipelineOptions options;
  const Uuid name_space = NamespaceOf(options.service);
  // The keys are constant. A flag stays valid after a switch, because only a version that has caught up can be served.
  mutable std::map<std::string, std::atomic<bool>, std::less<>> caught_up;
  // What NamesForCallers returns, unless a read model has another version to switch to.
  std::optional<std::vector<std::string>> constant_names;
};

Pipeline::Pipeline(const ApiContext& context, PipelineOptions options)
    : impl_(std::make_shared<Impl>(context, std::move(options))) {}

http::Handler Pipeline::Admit(CallerHandler handler) const {
  return Admitting(impl_->admission, impl_->options.service, std::move(handler));
}

absl::Status Pipeline::Denied() const { return internal::Denied(); }

absl::StatusOr<internal::StateGuard> Pipeline::GuardOf(const Caller& caller, std::string_view category,
                                                       const internal::Message& command, std::string_view key) const {
  DAYBOOK_RETURN_IF_ERROR(CheckWritable());
  return internal::EngineCore::Of(*impl_->engine).access().GuardOf(caller, category, key, command);
}

absl::StatusOr<Write> Pipeline::ParseWrite(const Caller& caller, const http::Request& request) const {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckMayWrite(caller));
  const http::Method method = request.method();
  const WriteRules rules = {.needs_key = method == http::Method::kPost,
                            .needs_if_match = method == http::Method::kPatch};
  const auto values = [&](std::string_view name) { return request.HeaderAll(name); };
  DAYBOOK_ASSIGN_OR_RETURN(WriteHead head, ReadWriteHead(values, rules, caller.name, std::string(request.path())));
  const std::string target = absl::StrCat(head.resource, "?", ToAbsl(request.raw_query()));
  Write write = WriteOf(std::move(head), http::MethodName(method), target, request.body());
  write.options.rights = RightsOf(caller);
  return write;
}

Write Pipeline::WriteOf(WriteHead head, std::string_view verb, std::string_view path, std::string_view content) const {
  Write write = {.options = OptionsOf(impl_->name_space, head, verb, path, content)};
  write.options.deadline = ToAbslTime(Clock::System().Now()) + kCommandWait;
  // The id is derived from the caller's name.
  if (!head.idempotency_key.empty() && impl_->engine != nullptr) write.options.private_id = write.options.id;
  write.conditions = std::move(head.conditions);
  write.prefer = std::move(head.prefer);
  return write;
}

absl::Status Pipeline::CheckWritable() const {
  if (impl_->engine != nullptr) return absl::OkStatus();
  return PipelineError(absl::StatusCode::kUnimplemented, "NOT_SERVED_HERE",
                       "This process only serves queries. Send writes and operation lookups to the command service, or "
                       "start both with --writes_address.");
}

void Pipeline::ExecuteWith(std::string_view category, Submit submit, Write write, WriteHandler done) const {
  if (impl_->engine == nullptr) return done(CheckWritable());
  if (const std::optional<std::string> why = write.conditions.WhyNever()) {
    return done(WithReason(absl::AbortedError(*why), "REVISION_CONFLICT"));
  }
  std::vector<std::string> awaited = write.prefer.models;
  if (write.prefer.wait) {
    if (!CheckModelNames(awaited).ok()) write.prefer.models.clear();  // Preference-Applied must not name them
    if (write.prefer.models.empty()) awaited = NamesForCallers(impl_->models);
    if (!write.response_model.empty() && std::count(awaited.begin(), awaited.end(), write.response_model) == 0) {
      awaited.push_back(std::move(write.response_model));
    }
  }
  runtime::OutcomeHandler decided = [impl = impl_, awaited = std::move(awaited), prefer = std::move(write.prefer),
                                     done =
                                         std::move(done)](absl::StatusOr<runtime::CommandOutcome>&& outcome) mutable {
    if (!outcome.ok()) return done(outcome.status());
    if (outcome->expired) return done(KeyExpired());
    if (outcome->rejection || !prefer.wait) return done(impl->ResultOf(*std::move(outcome)));
    LogPlaces places = {outcome->place()};
    auto respond = [impl, prefer, stored = *std::move(outcome),
                    done = std::move(done)](const absl::Status& reached) mutable {
      WriteResult result = impl->ResultOf(std::move(stored));
      result.applied = std::move(prefer);
      result.visible = reached.ok();
      done(std::move(result));
    };
    impl->models.WhenReached(std::move(awaited), std::move(places), *prefer.wait, std::move(respond));
  };
  const auto stream_of = [name_space = impl_->name_space, category](CommandId id) {
    return StreamId(category, NameBasedUuid(name_space, id.ToString()).ToString());
  };
  if (write.creates && write.options.id == CommandId()) {
    write.options.id = CommandId(UuidSource::System().New(Clock::System().Now()));
  }
  if (write.conditions.if_match || write.conditions.if_none_match) {
    StreamId stream = write.creates ? stream_of(write.options.id) : StreamId(category, write.id);
    decided = Impl::Require(impl_, std::move(stream), write, std::move(decided));
  }
  Engine& engine = *impl_->engine;
  if (!write.creates) return submit(engine, write.id, std::move(write.options), std::move(decided));
  StreamId stream = stream_of(write.options.id);
  auto attempt = [&engine, submit = std::move(submit), key = std::string(stream.key())](
                     runtime::CommandOptions options, runtime::OutcomeHandler handler) {
    submit(engine, key, std::move(options), std::move(handler));
  };
  internal::ExecuteCreate(engine.partition(), std::move(stream), std::move(write.options), std::move(attempt),
                          std::move(decided));
}

Answer Pipeline::ResponseTo(const absl::StatusOr<WriteResult>& result, absl::FunctionRef<http::Response()> accepted) {
  if (!result.ok()) return ProblemOfStatus(result.status());
  const std::optional<Reject>& rejection = result->outcome.rejection;
  http::Response response = rejection ? http::ToResponse(http::ProblemOf(*rejection)) : accepted();
  response.AddHeader("Consistency-Token", result->token);
  if (result->applied.wait) response.AddHeader("Preference-Applied", result->applied.Applied());
  return response;
}

absl::StatusOr<WriteResult> Pipeline::FindOperation(const Caller& caller, std::string_view id) const {
  DAYBOOK_RETURN_IF_ERROR(CheckWritable());
  const auto unknown = [] {
    return PipelineError(absl::StatusCode::kNotFound, "OPERATION_NOT_FOUND",
                         "There is no such operation. It was never accepted, or its outcome has expired. In a "
                         "cluster, send the write's Consistency-Token, because this replica may be behind.");
  };
  const auto hidden = [] {
    return WithReason(absl::PermissionDeniedError("The caller did not send this operation, or it does not exist."),
                      "CLIENT_NOT_ALLOWED");
  };
  const std::optional<OperationId> parsed = OperationId::Parse(id);
  if (!parsed) return unknown();
  Engine& engine = *impl_->engine;
  absl::StatusOr<runtime::CommandOutcome> outcome = engine.FindOutcome(parsed->partition, parsed->command_id);
  if (!outcome.ok() && !absl::IsNotFound(outcome.status())) return outcome.status();
  const bool is_restricted = internal::EngineCore::Of(engine).access().RestrictsOutcomes(caller);
  if (!outcome.ok()) return is_restricted ? hidden() : unknown();
  if (is_restricted) {
    const auto load = [&] {
      return internal::EngineCore::Of(engine).command_handler(outcome->stream.category()).Load(outcome->stream.key());
    };
    const absl::Status allowed = internal::EngineCore::Of(engine).access().CheckOutcome(caller, *outcome, load);
    if (!allowed.ok()) return absl::IsPermissionDenied(allowed) ? hidden() : allowed;
  }
  return impl_->ResultOf(*std::move(outcome));
}

void Pipeline::FindOperation(const Caller& caller, std::string_view id, const std::vector<std::string_view>& tokens,
                             absl::Duration timeout, WriteHandler done) const {
  absl::StatusOr<WriteResult> found = FindOperation(caller, id);
  const bool missed = absl::IsNotFound(found.status()) || absl::IsPermissionDenied(found.status());
  if (!missed || tokens.empty() || !impl_->engine->is_shared()) return done(std::move(found));
  const std::vector<std::string> models = NamesForCallers(impl_->models);
  if (models.empty()) return done(std::move(found));
  const absl::StatusOr<LogPlaces> places = PlacesOf(tokens);
  if (!places.ok()) return done(places.status());
  // The replica has the outcome once any read model has reached the write.
  WhenFresh(models.front(), *places, timeout,
            [self = *this, caller, id = std::string(id), done = std::move(done)](const absl::Status& fresh) mutable {
              done(fresh.ok() ? self.FindOperation(caller, id) : fresh);
            });
}

http::Handler Pipeline::ReadHandler(std::string_view model,
                                    std::function<Answer(const Caller&, const http::Request&)> read) const {
  return Admit([self = *this, model = std::string(model), read = std::move(read)](
                   const Caller& caller, http::Request request, http::Responder responder) {
    const absl::StatusOr<LogPlaces> places = self.PlacesOf(request.HeaderAll("Consistency-Token"));
    if (!places.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(places.status()));
    if (places->empty()) return SendAnswer(responder, request.path(), read(caller, request));
    self.WhenFresh(model, *places, kTokenWait,
                   [read, caller, request = std::move(request),
                    responder = std::move(responder)](const absl::Status& fresh) mutable {
                     SendAnswer(responder, request.path(), fresh.ok() ? read(caller, request) : ProblemOfStatus(fresh));
                   });
  });
}

absl::StatusOr<LogPlaces> Pipeline::PlacesOf(const std::vector<std::string_view>& tokens) const {
  return impl_->history->PlacesOf(impl_->options.service, impl_->models.partitions(), tokens);
}

void Pipeline::WhenFresh(std::string_view model, const LogPlaces& places, absl::Duration timeout,
                         absl::AnyInvocable<void(absl::Status)> done) const {
  if (places.empty()) return done(absl::OkStatus());
  impl_->models.WhenReached(
      {std::string(model)}, places, timeout,
      [self = *this, name = std::string(model), done = std::move(done)](const absl::Status& reached) mutable {
        if (reached.ok() || ReasonOf(reached) == "CHANGES_PARKED") return done(reached);
        if (absl::Status usable = self.CheckCaughtUp(name); !usable.ok()) return done(std::move(usable));
        done(PipelineError(absl::StatusCode::kUnavailable, "NOT_YET_SHOWN", "The read model ", name,
                           " has not caught up with the consistency token. Try again."));
      });
}

absl::Status Pipeline::CheckModel(std::string_view model) const {
  if (impl_->engine != nullptr) {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckNotWithheld(*impl_->engine, impl_->models, model));
  }
  return CheckCaughtUp(model);
}

absl::Status Pipeline::CheckRow(std::string_view model, const StreamId& stream) const {
  absl::Status whole = CheckModel(model);
  if (impl_->engine == nullptr) return whole;
  internal::ModelGates& gates = internal::EngineCore::Of(*impl_->engine).gates();
  if (!gates.MayServeRows(whole)) return whole;
  return gates.CheckRow(model, stream);
}

absl::Status Pipeline::CheckCaughtUp(std::string_view model) const {
  if (impl_->engine != nullptr) {
    DAYBOOK_RETURN_IF_ERROR(internal::EngineCore::Of(*impl_->engine).gates().CheckAvailable(model));
  }
  const auto flag = impl_->caught_up.find(model);
  const bool has_flag = flag != impl_->caught_up.end();  // a version that was removed has none
  if (has_flag && flag->second.load(std::memory_order_relaxed) && !impl_->models.AnyStopped()) return absl::OkStatus();
  const std::string served = impl_->models.ServedVersion(model);
  const auto gate = has_flag ? flag : impl_->caught_up.find(served);
  DAYBOOK_CHECK(gate != impl_->caught_up.end(), "the service has such a read model");
  return internal::CheckServedModel(impl_->models, served, gate->second);
}

absl::Status Pipeline::CheckModelNames(const std::vector<std::string>& names) const {
  for (const std::string& name : names) {
    const std::vector<std::string> known = NamesForCallers(impl_->models);
    if (std::count(known.begin(), known.end(), impl_->models.ServedVersion(name)) > 0) continue;
    return PipelineError(absl::StatusCode::kInvalidArgument, "UNKNOWN_READ_MODEL", "There is no read model \"", name,
                         "\"; there are: ", absl::StrJoin(known, ", "), ".");
  }
  return absl::OkStatus();
}

absl::Status Pipeline::CheckParked(std::string_view model, std::string_view id) const {
  if (impl_->models.ParkedEvents(model) == 0 || !impl_->models.IsParked(model, id)) return absl::OkStatus();
  return PipelineError(absl::StatusCode::kUnavailable, "CHANGES_PARKED", "The read model ", ToAbsl(model),
                       " failed to apply an event for this resource. An operator has to repair it.");
}

absl::StatusOr<std::uint64_t> Pipeline::MissingChanges(std::string_view model, const Caller& caller) const {
  const std::uint64_t parked = impl_->models.ParkedEvents(model);
  if (parked > 0 && !caller.accepts_partial_results) return internal::ResultLacksChanges(model);
  return caller.readable.IsAll() ? parked : std::min<std::uint64_t>(parked, 1);
}

}  // namespace daybook::app
