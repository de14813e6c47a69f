#include "daybook/admin/internal/process_routes.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/leader_calls.h"
#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/internal/json_responses.h"
#include "daybook/app/local_only.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/process/internal/advance.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kProcessRequestsMax = 64;
constexpr std::size_t kRetriesInFlightMax = 256;
constexpr std::size_t kCountedFailuresMax = 10'000;
constexpr absl::Duration kLeaderReadTimeout = absl::Seconds(10);
constexpr absl::Duration kLeaderRetryTimeout = absl::Minutes(10);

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
  std::vector<Violation> malformed;
  boost::json::value parsed = ParseJson(text, malformed).value_or(nullptr);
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

boost::json::object SumCalls(const std::vector<boost::json::object>& parts) {
  std::map<std::pair<std::string, std::string>, std::pair<std::uint64_t, bool>> calls;
  std::map<std::string, std::map<std::string, std::uint64_t>> counts;
  for (const boost::json::object& part : parts) {
    for (const boost::json::value& one : part.at("calls").as_array()) {
      auto& [failing, lacks_handler] =
          calls[{one.at("process").as_string().c_str(), one.at("call").as_string().c_str()}];
      failing += one.at("failing").to_number<std::uint64_t>();
      lacks_handler = lacks_handler || !one.at("has_handler").as_bool();
    }
    for (const auto& [metric, by_process] : boost::json::value_to<decltype(counts)>(part.at("counts"))) {
      for (const auto& [process, count] : by_process) counts[metric][process] += count;
    }
  }
  boost::json::array sums;
  for (const auto& [name, sum] : calls) {
    sums.push_back(
        {{"process", name.first}, {"call", name.second}, {"failing", sum.first}, {"has_handler", !sum.second}});
  }
  return {{"calls", std::move(sums)}, {"counts", boost::json::value_from(counts)}};
}

boost::json::object SumRetries(const std::vector<boost::json::object>& parts) {
  std::uint64_t retried = 0;
  for (const boost::json::object& part : parts) retried += part.at("retried").to_number<std::uint64_t>();
  return {{"done", true}, {"retried", retried}};
}

class ProcessRoutes {
 public:
  using Source = console::internal::Source;

  ProcessRoutes(const Source& source, Engine& engine) : source_(source), engine_(engine) {
    PeerChannel* const peers = EngineCore::Of(engine).peers();
    if (peers != nullptr) leaders_.emplace(*peers, engine, std::bind_front(&ProcessRoutes::ServeAsLeader, this));
  }

  void AddTo(Host& host) {
    using console::internal::AddUnlessTaken;
    if (leaders_) host.AtStop([this] { leaders_->Stop(); });
    http::Router& router = host.pages();
    AddUnlessTaken(router, http::Method::kGet, "/console/processes", LocalOnly(Queued(reads_, &ProcessRoutes::List)));
    AddUnlessTaken(router, http::Method::kGet, "/console/calls", Queued(reads_, &ProcessRoutes::Calls));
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
          if (ran.ok() && (result.ok() || absl::IsDataLoss(result.status()))) return result;  // Respond explains it
          return ForOperators(ran.ok() ? result.status() : ran);
        };
        console::internal::Respond(request, guarded, responder);
      });
    };
  }

  // Only its leader knows a partition's failing calls. An instance with all replicas can do without them, and its
  // response then lacks "has_all_leaders".
  Result OnLeaders(const LeaderCalls::Request& request, const http::Query& query,
                   absl::FunctionRef<Result(std::vector<boost::json::object>)> merge) {
    if (!leaders_) return ServeHere(request.route, source_, query);
    absl::StatusOr<std::vector<boost::json::object>> parts = leaders_->Call(request);
    if (absl::IsUnavailable(parts.status()) && engine_.has_whole_log()) return ServeHere(request.route, source_, query);
    DAYBOOK_RETURN_IF_ERROR(parts.status());
    DAYBOOK_ASSIGN_OR_RETURN(boost::json::object whole, merge(*std::move(parts)));
    whole["has_all_leaders"] = true;
    return whole;
  }

  Result ServeAsLeader(const std::string& route, const std::string& raw_query,
                       const LeaderCalls::Partitions& partitions) {
    DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(raw_query));
    Source led = source_;
    std::erase_if(led.logs, [&](const auto& log) { return !partitions.contains(log.first); });
    led.selects = [&](const StreamId& process) {
      return partitions.contains(engine_.partition().PartitionOf(process).value_or(PartitionId()));
    };
    return ServeHere(route, led, query);
  }

  Result ServeHere(const std::string& route, const Source& source, const http::Query& query) {
    if (route == "list") return console::internal::ListProcesses(source, query);
    if (route == "calls") return FailingCalls(source);
    if (route == "retry") return RetryOne(source, query);
    if (route == "retry-all") return RetryAll(source, std::string(query.Last("name").value_or("")));
    return absl::UnimplementedError("this release does not know the route");
  }

  Result List(const http::Request& request, const http::Query& query) {
    DAYBOOK_RETURN_IF_ERROR(engine_.CheckPartitions());
    if (!source_.todo_lists.contains(std::string(query.Last("name").value_or("")))) {
      return console::internal::ListProcesses(source_, query);  // the names, or an error
    }
    return OnLeaders({"list", std::string(request.raw_query()), kLeaderReadTimeout}, query,
                     [&](auto pages) { return console::internal::MergeProcessPages(std::move(pages), query); });
  }

  // It returns only names and counts, so callers on other machines may have it.
  Result Calls(const http::Request& /*request*/, const http::Query& query) {
    if (source_.todo_lists.empty()) return FailingCalls(source_);
    DAYBOOK_RETURN_IF_ERROR(engine_.CheckPartitions());
    return OnLeaders({"calls", "", kLeaderReadTimeout}, query, [](const auto& parts) { return SumCalls(parts); });
  }

  // The metrics count the work of all replicas here, so their sum would count it repeatedly.
  absl::Status CountLedWork(const Source& source, const process::ProcessStatus& status,
                            std::map<std::string, std::map<std::string, std::uint64_t>>& counts) const {
    std::set<std::string> stuck;
    for (const auto& failure : engine_.processes().FailuresFrom(status.name, "", kCountedFailuresMax)) {
      if (failure.is_stuck && source.Covers(StreamId(status.name, failure.process_key)))
        stuck.insert(failure.process_key);
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto work, console::internal::CountWork(source, status.name, std::move(stuck)));
    for (const auto& [metric, count] : work) counts[metric][status.name] = count;
    counts["process_held"][status.name] = status.held;
    return absl::OkStatus();
  }

  Result FailingCalls(const Source& source) {
    boost::json::array calls;
    std::map<std::string, std::map<std::string, std::uint64_t>> counts;
    for (process::ProcessStatus& status : engine_.processes().Status()) {
      const bool has_list = source.todo_lists.contains(status.name);
      if (has_list && source.selects) DAYBOOK_RETURN_IF_ERROR(CountLedWork(source, status, counts));
      if (has_list && status.calls_failed > 0) {
        DAYBOOK_ASSIGN_OR_RETURN(const auto own, console::internal::CountOwnRetries(source, status.name));
        for (const auto& [call, count] : own) status.calls_failing[call] = std::max(status.calls_failing[call], count);
      }
      for (const std::string& call : status.calls_unhandled) status.calls_failing.try_emplace(call, 0);
      for (const auto& [call, count] : status.calls_failing) {
        const bool has_handler = std::ranges::count(status.calls_unhandled, call) == 0;
        if (count == 0 && has_handler) continue;
        calls.push_back({{"process", status.name}, {"call", call}, {"failing", count}, {"has_handler", has_handler}});
      }
    }
    boost::json::object response = {{"calls", std::move(calls)}};
    if (source.selects) response["counts"] = boost::json::value_from(counts);
    return response;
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

  Result Retry(const http::Request& request, const http::Query& query) {
    LeaderCalls::Request call = {"retry-all", std::string(request.raw_query()), kLeaderRetryTimeout};
    if (!query.Has("all") || query.Has("stream")) {
      DAYBOOK_ASSIGN_OR_RETURN(const StreamId stream, InstanceOf(query));
      call.route = "retry";
      DAYBOOK_ASSIGN_OR_RETURN(call.only, engine_.partition().PartitionOf(stream));
    } else if (!source_.todo_lists.contains(std::string(query.Last("name").value_or("")))) {
      return absl::InvalidArgumentError("Name a process manager of this service, as in ?all&name=onboarding.");
    }
    return OnLeaders(call, query, [](const auto& parts) { return SumRetries(parts); });
  }

  // A saga's backoff is a stored deadline, and any other backoff is in the leader's memory.
  Result RetryOne(const Source& source, const http::Query& query) {
    DAYBOOK_ASSIGN_OR_RETURN(const StreamId stream, InstanceOf(query));
    const bool was_held = engine_.processes().RetryNow(stream);
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source_.load_process(stream));
    if (const v1::SetDeadline* const backoff = console::internal::FindBackoff(state)) {
      DAYBOOK_RETURN_IF_ERROR(SkipBackoff(stream, *backoff).get().status());
    } else if (!was_held) {
      return absl::FailedPreconditionError(
          leaders_ && !source.selects ? "The leader of this process's partition cannot be reached. Try again later."
                                      : "This process is not waiting for a retry.");
    }
    return boost::json::object{{"done", true}, {"retried", 1}};
  }

  Result RetryAll(const Source& source, const std::string& name) {
    if (!source.todo_lists.contains(name)) return absl::NotFoundError("it does not run this process manager");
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
        console::internal::ForEachBackoff(source, name, [&](const StreamId& stream, const v1::SetDeadline& backoff) {
          in_flight.push_back(SkipBackoff(stream, backoff));
          return wait_until(kRetriesInFlightMax);
        });
    status.Update(wait_until(0));
    if (!status.ok()) return Annotate(status, absl::StrCat("Only ", retried, " were retried, so repeat the request"));
    return boost::json::object{{"done", true}, {"retried", retried}};
  }

  // Only a command that no aggregate accepts may be ended, because any other may be in flight.
  std::vector<v1::ProcessAnswer> RefusalsOfKept(const v1::ProcessState& state,
                                                const v1::ProcessResolution& verdict) const {
    std::vector<v1::ProcessAnswer> answers;
    if (verdict.outcome() != v1::ProcessResolution::OUTCOME_FAILED) return answers;
    for (const v1::SentCommand& command : state.waiting()) {
      const auto accepts = [&](const AggregatePart& one) {
        return command.stream().starts_with(one.category + "/") &&
               std::ranges::count(one.command_types, command.type()) > 0;
      };
      if (command.type() != verdict.step() || std::ranges::any_of(EngineCore::Of(engine_).aggregates(), accepts))
        continue;
      v1::ProcessAnswer& answer = answers.emplace_back();
      answer.set_command_id(command.id());
      answer.set_wall_us(verdict.wall_us());
      answer.mutable_refusal()->set_code(static_cast<int>(Code::kFailedPrecondition));
      answer.mutable_refusal()->set_reason("MARKED_AS_FAILED");
      answer.mutable_refusal()->set_message("An operator has marked the command as failed.");
    }
    return answers;
  }

  Result EndKept(const StreamId& stream, const std::vector<v1::ProcessAnswer>& refusals, const std::string& actor) {
    Revision revision;
    for (const v1::ProcessAnswer& refusal : refusals) {
      DAYBOOK_ASSIGN_OR_RETURN(const runtime::CommandOutcome outcome, Send(stream, refusal, actor).get());
      revision = outcome.revision;
    }
    return boost::json::object{{"done", true}, {"revision", revision.value()}};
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
    const std::string actor = OperatorOf(request) != nullptr ? OperatorOf(request)->name
                                                             : absl::StrCat("an operator at ", ToAbsl(request.peer()));
    if (const auto refusals = RefusalsOfKept(state, verdict); !refusals.empty())
      return EndKept(stream, refusals, actor);
    const v1::ProcessInput command = process::internal::AsSagaCommand(verdict);
    DAYBOOK_ASSIGN_OR_RETURN(const runtime::CommandOutcome outcome, Send(stream, command, actor).get());
    if (const std::optional<Reject>& rejection = outcome.rejection) {
      const absl::StatusCode code = rejection->code == Code::kInvalidArgument ? absl::StatusCode::kInvalidArgument
                                                                              : absl::StatusCode::kFailedPrecondition;
      return WithReason(absl::Status(code, rejection->message), rejection->reason);
    }
    return boost::json::object{{"done", true}, {"revision", outcome.revision.value()}};
  }

  const Source& source_;
  Engine& engine_;
  std::optional<LeaderCalls> leaders_;  // in a cluster
  LongReads reads_{kProcessRequestsMax};
  LongReads actions_{kProcessRequestsMax};  // they wait for commits
};

}  // namespace

void AddRunningProcesses(Engine& engine, console::internal::Source& source) {
  source.load_process = [&engine](const StreamId& stream) -> absl::StatusOr<v1::ProcessState> {
    DAYBOOK_ASSIGN_OR_RETURN(const auto state,
                             EngineCore::Of(engine).command_handler(stream.category()).Load(stream.key()));
    return dynamic_cast<const v1::ProcessState&>(*state);
  };
  source.failures = [&engine](std::string_view category, std::string_view first_key, std::size_t instances_max) {
    return engine.processes().FailuresFrom(category, first_key, instances_max);
  };
}

void AddProcessRoutes(const console::internal::Source& source, Engine& engine, Host& host) {
  host.Keep(std::make_unique<ProcessRoutes>(source, engine)).AddTo(host);
}

}  // namespace daybook::app::internal
