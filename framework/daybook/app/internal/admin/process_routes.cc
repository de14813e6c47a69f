#include "daybook/app/internal/admin/process_routes.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/admin/json_responses.h"
#include "daybook/app/internal/admin/operator_gate.h"
#include "daybook/app/local_only.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/app/status_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"
#include "daybook/process/internal/advance.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kProcessRequestsMax = 64;
constexpr std::size_t kRetriesInFlightMax = 256;

using ProcessOutcome = absl::StatusOr<runtime::CommandOutcome>;

// `endpoint` is null if the response's type is not known.
absl::Status ReadVerdictResponse(std::string type, const boost::json::value& response, const JsonEndpoint* endpoint,
                                 v1::ProcessResolution& verdict) {
  const bool is_needed = verdict.outcome() == v1::ProcessResolution::OUTCOME_DONE && endpoint != nullptr &&
                         endpoint->response->GetDescriptor()->field_count() > 0;
  if (type.empty() && response.is_null() && !is_needed) return absl::OkStatus();
  if (verdict.outcome() != v1::ProcessResolution::OUTCOME_DONE) {
    return absl::InvalidArgumentError("Only a step that is done has a response. Leave it out.");
  }
  if (endpoint != nullptr) {
    if (type.empty()) type = endpoint->response->GetTypeName();
    if (response.is_null() || type != endpoint->response->GetTypeName()) {
      std::string empty;
      AppendJson(*endpoint->response, empty);
      return absl::InvalidArgumentError(absl::StrCat("The call '", endpoint->to, "' needs a response of the type ",
                                                     endpoint->response->GetTypeName(), ". Give it in the form ", empty,
                                                     "."));
    }
  }
  const auto* const descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
  if (descriptor == nullptr || response.is_null()) {
    return absl::InvalidArgumentError(
        "Check that this step is pending. If it is, give the response together with the full name of its message, as "
        "in accounts.v1.Card.");
  }
  const std::unique_ptr<google::protobuf::Message> message(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(descriptor)->New());
  std::vector<Violation> violations;
  ReadJson(response.is_string() ? std::string(response.as_string()) : boost::json::serialize(response), *message,
           violations);
  if (endpoint != nullptr) CheckRequiredFields(*endpoint, *message, violations);
  if (!violations.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("The response is not a ", type, ": ", violations.front().code,
                                                   " at '", violations.front().pointer, "'. Correct its JSON."));
  }
  verdict.set_response_type(type);
  verdict.set_response(message->SerializeAsString());
  return absl::OkStatus();
}

absl::StatusOr<v1::ProcessResolution> ReadVerdict(const http::Query& query) {
  v1::ProcessResolution verdict;
  verdict.set_step(std::string(query.Last("step").value_or("")));
  const std::string_view undo = query.Last("undo").value_or("false");
  verdict.set_is_undo(undo.empty() || undo == "true" || undo == "1");
  if (!verdict.is_undo() && undo != "false" && undo != "0")
    return absl::InvalidArgumentError(R"("undo" must be true or false.)");
  const std::string_view outcome = query.Last("outcome").value_or("");
  if (verdict.step().empty() || (outcome != "done" && outcome != "failed")) {
    return absl::InvalidArgumentError(
        "Name the step and its outcome, as in &step=card&outcome=done or outcome=failed.");
  }
  verdict.set_outcome(outcome == "done" ? v1::ProcessResolution::OUTCOME_DONE : v1::ProcessResolution::OUTCOME_FAILED);
  verdict.set_wall_us(Clock::System().Now().micros());
  return verdict;
}

// The note and the response are in the body, because the target is logged.
absl::Status ReadVerdictBody(std::string_view text, const JsonEndpoint* endpoint, v1::ProcessResolution& verdict) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(text, error);
  boost::json::object body = parsed.is_object() ? std::move(parsed.as_object()) : boost::json::object();
  const auto text_of = [&](const char* name) {
    return body[name].is_string() ? std::string(body[name].as_string()) : "";
  };
  verdict.set_note(text_of("note"));
  const std::string type = text_of("response_type");
  const boost::json::value response = body["response"];
  if (absl::StripAsciiWhitespace(verdict.note()).empty() || body.size() != 3) {
    return absl::InvalidArgumentError(
        R"(Say why in a note. The body is a JSON object with "note", and optionally "response_type" and "response".)");
  }
  return ReadVerdictResponse(type, response, endpoint, verdict);
}

class ProcessRoutes {
 public:
  ProcessRoutes(const console::internal::Source& source, Engine& engine) : source_(source), engine_(engine) {}

  void AddTo(http::Router& router) {
    using console::internal::AddUnlessTaken;
    AddUnlessTaken(router, http::Method::kGet, "/console/calls", Queued(reads_, &ProcessRoutes::FailingCalls));
    AddUnlessTaken(router, http::Method::kPost, "/console/processes:retry",
                   AdminAction(Queued(actions_, &ProcessRoutes::Retry)));
    AddUnlessTaken(router, http::Method::kPost, "/console/processes:resolve",
                   LocalOnly(AdminAction(Queued(actions_, &ProcessRoutes::Resolve))));
  }

 private:
  using Result = absl::StatusOr<boost::json::object>;
  using Serve = Result (ProcessRoutes::*)(const http::Request&, const http::Query&);

  http::Handler Queued(LongReads& thread, Serve serve) {
    return [this, &thread, serve](http::Request request, http::Responder responder) {
      thread.Run([this, serve, request = std::move(request),
                  responder = std::move(responder)](const absl::Status& admitted) mutable {
        if (!admitted.ok()) return responder.Send(admitted);
        const auto guarded = [&](const http::Query& query) -> Result {
          Result result;
          const absl::Status ran =
              runtime::internal::GuardUserCode("an admin request", [&] { result = (this->*serve)(request, query); });
          if (ran.ok() && result.ok()) return result;
          return ForOperators(ran.ok() ? result.status() : ran);
        };
        console::internal::Respond(request, guarded, responder);
      });
    };
  }

  // It returns only names and counts, so callers on other machines may have it.
  Result FailingCalls(const http::Request& /*request*/, const http::Query& /*query*/) {
    boost::json::array calls;
    for (process::ProcessStatus& status : engine_.processes().Status()) {
      if (status.calls_failed > 0 && source_.todo_lists.contains(status.name)) {
        DAYBOOK_ASSIGN_OR_RETURN(const auto own, console::internal::CountOwnRetries(source_, status.name));
        for (const auto& [call, count] : own) status.calls_failing[call] = std::max(status.calls_failing[call], count);
      }
      for (const std::string& call : status.calls_unhandled) status.calls_failing.try_emplace(call, 0);
      for (const auto& [call, count] : status.calls_failing) {
        const bool has_handler = std::ranges::count(status.calls_unhandled, call) == 0;
        if (count == 0 && has_handler) continue;
        calls.push_back({{"process", status.name}, {"call", call}, {"failing", count}, {"has_handler", has_handler}});
      }
    }
    return boost::json::object{{"calls", std::move(calls)}};
  }

  absl::StatusOr<StreamId> InstanceOf(const http::Query& query) const {
    const StreamId stream = StreamId::Parse(query.Last("stream").value_or("")).value_or(StreamId());
    if (stream.IsValid() && source_.todo_lists.contains(std::string(stream.category()))) return stream;
    return absl::InvalidArgumentError("Name an instance of a process manager of this service, as in onboarding/7.");
  }

  // The router reaches the partition's leader from any instance of a cluster.
  std::future<ProcessOutcome> Send(const StreamId& stream, const google::protobuf::Message& message,
                                   std::string actor) {
    bus::BusCommand command;
    command.stream = stream;
    command.type = message.GetTypeName();
    command.payload = message.SerializeAsString();
    runtime::CommandOptions options;
    options.actor = std::move(actor);
    const auto outcome = std::make_shared<std::promise<ProcessOutcome>>();
    std::future<ProcessOutcome> future = outcome->get_future();
    const absl::Status routed = engine_.router().Execute(
        command, std::move(options), [outcome](ProcessOutcome result) { outcome->set_value(std::move(result)); });
    if (!routed.ok()) outcome->set_value(routed);
    return future;
  }

  std::future<ProcessOutcome> SkipBackoff(const StreamId& stream, const v1::SetDeadline& backoff) {
    v1::ProcessDeadline reached;
    reached.set_name(backoff.name());
    reached.set_due_us(backoff.due_us());
    reached.set_wall_us(Clock::System().Now().micros());
    return Send(stream, reached, std::string(console::internal::kConsoleActor));
  }

  // A saga's backoff is a stored deadline, and any other backoff is in the leader's memory.
  Result Retry(const http::Request& /*request*/, const http::Query& query) {
    if (query.Has("all") && !query.Has("stream")) return RetryAll(std::string(query.Last("name").value_or("")));
    DAYBOOK_ASSIGN_OR_RETURN(const StreamId stream, InstanceOf(query));
    const bool was_held = engine_.processes().RetryNow(stream);
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source_.load_process(stream));
    if (const v1::SetDeadline* const backoff = console::internal::FindBackoff(state)) {
      DAYBOOK_RETURN_IF_ERROR(SkipBackoff(stream, *backoff).get().status());
    } else if (!was_held) {
      return absl::FailedPreconditionError(
          "This process is not waiting for a retry here. In a cluster, use the leader of its partition.");
    }
    return boost::json::object{{"done", true}, {"retried", 1}};
  }

  Result RetryAll(const std::string& name) {
    if (!source_.todo_lists.contains(name)) {
      return absl::InvalidArgumentError("Name a process manager of this service, as in ?all&name=onboarding.");
    }
    std::size_t retried = engine_.processes().RetryAllNow(name);
    std::deque<std::future<ProcessOutcome>> in_flight;
    const auto wait_until = [&](std::size_t left) {
      absl::Status status;
      for (; in_flight.size() > left; in_flight.pop_front()) {
        const ProcessOutcome outcome = in_flight.front().get();
        status.Update(outcome.status());
        if (outcome.ok()) ++retried;
      }
      return status;
    };
    absl::Status status =
        console::internal::ForEachBackoff(source_, name, [&](const StreamId& stream, const v1::SetDeadline& backoff) {
          in_flight.push_back(SkipBackoff(stream, backoff));
          return wait_until(kRetriesInFlightMax);
        });
    status.Update(wait_until(0));
    if (!status.ok()) return Annotate(status, absl::StrCat("Only ", retried, " were retried, so repeat the request"));
    return boost::json::object{{"done", true}, {"retried", retried}};
  }

  Result Resolve(const http::Request& request, const http::Query& query) {
    DAYBOOK_ASSIGN_OR_RETURN(const StreamId stream, InstanceOf(query));
    DAYBOOK_ASSIGN_OR_RETURN(v1::ProcessResolution verdict, ReadVerdict(query));
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source_.load_process(stream));
    v1::SagaState saga;
    const bool is_pending = saga.ParseFromString(state.state()) && saga.pending().step() == verdict.step() &&
                            saga.pending().is_undo() == verdict.is_undo();
    const auto endpoint = is_pending ? FindJsonEndpoint(engine_, saga.pending().call()) : nullptr;
    DAYBOOK_RETURN_IF_ERROR(ReadVerdictBody(request.body(), endpoint.get(), verdict));
    const v1::ProcessInput command = process::internal::AsSagaCommand(verdict);
    DAYBOOK_ASSIGN_OR_RETURN(
        const runtime::CommandOutcome outcome,
        Send(stream, command,
             OperatorOf(request) != nullptr ? OperatorOf(request)->name
                                            : absl::StrCat("an operator at ", ToAbsl(request.peer())))
            .get());
    if (const std::optional<Reject>& rejection = outcome.rejection) {
      const absl::StatusCode code = rejection->code == Code::kInvalidArgument ? absl::StatusCode::kInvalidArgument
                                                                              : absl::StatusCode::kFailedPrecondition;
      return WithReason(absl::Status(code, rejection->message), rejection->reason);
    }
    if (outcome.result == runtime::CommandOutcome::Result::kUnchanged) {
      return absl::FailedPreconditionError("The partition's leader is too old to mark steps. Upgrade all instances.");
    }
    return boost::json::object{{"done", true}, {"revision", outcome.revision.value()}};
  }

  const console::internal::Source& source_;
  Engine& engine_;
  LongReads reads_{kProcessRequestsMax};
  LongReads actions_{kProcessRequestsMax};  // they wait for commits
};

}  // namespace

void AddRunningProcesses(Engine& engine, console::internal::Source& source) {
  source.load_process = [&engine](const StreamId& stream) -> absl::StatusOr<v1::ProcessState> {
    DAYBOOK_ASSIGN_OR_RETURN(const auto state, engine.commander(stream.category()).Load(stream.key()));
    return dynamic_cast<const v1::ProcessState&>(*state);
  };
  source.failures = [&engine](std::string_view category, std::string_view first_key, std::size_t instances_max) {
    return engine.processes().FailuresFrom(category, first_key, instances_max);
  };
}

void AddProcessActions(const console::internal::Source& source, Engine& engine, Host& host) {
  host.Keep(std::make_unique<ProcessRoutes>(source, engine)).AddTo(host.pages());
}

}  // namespace daybook::app::internal
