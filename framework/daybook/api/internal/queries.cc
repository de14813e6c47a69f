#include "daybook/api/internal/queries.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/query_rows.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {
namespace {

// One request, which gets exactly one response whatever its handler does. The handler may keep it for long, so
// responding uses nothing of the route.
class QueryCall : public std::enable_shared_from_this<QueryCall> {
 public:
  QueryCall(const QueryRoute& route, Caller caller, std::unique_ptr<Message> request, QueryReply<QueryResult> done)
      : path_(route.part->path),
        condition_(route.rules, std::move(caller)),
        request_(std::move(request)),
        done_(std::move(done)) {}
  ~QueryCall() {
    if (!is_done_) Respond(HandlerError("dropped its reply without calling it"));
  }

  absl::Status CheckRequest(const QueryRoute& route) const {
    CanonicaliseVariables(route.path, *request_);
    DAYBOOK_RETURN_IF_ERROR(condition_.CheckCaller(*request_));
    DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, *request_));
    return condition_.CheckOwner(*request_);
  }

  void Run(const Api& api, const QueryRoute& route) {
    const QueryPart& part = *route.part;
    std::vector<CallerRows::Source> sources;
    if (const absl::Status checked = CheckSources(api, route, sources); !checked.ok()) return Respond(checked);
    try {
      if (part.read) return Respond(ReadRows(api, route, std::move(sources)));
      part.start(*request_, condition_.caller(),
                 [self = shared_from_this()](QueryPart::Result result) { self->RespondChecked(std::move(result)); });
    } catch (const std::exception& error) {
      Respond(HandlerError(absl::StrCat("threw: ", error.what())));
    } catch (...) {
      Respond(HandlerError("threw"));
    }
  }

  void Respond(QueryPart::Result result) {
    if (is_done_.exchange(true)) return;
    QueryReply<QueryResult> done = std::move(done_);
    if (!result.ok()) return done(result.status());
    done(QueryResult{*std::move(result), missing_changes_});
  }

 private:
  absl::Status CheckSources(const Api& api, const QueryRoute& route, std::vector<CallerRows::Source>& sources) {
    if (const ViewRoute* const view = route.view_above) {
      const RowKey key = view->KeyOf([&](std::string_view variable) { return TextOf(*request_, variable); });
      return ReadRow(api, *view, condition_.caller(), key).status();
    }
    for (const QueryPart::Source& source : route.sources) {
      DAYBOOK_RETURN_IF_ERROR(AddSource(api, *route.part, source, sources));
    }
    return absl::OkStatus();
  }

  // Checks a read model, and takes its snapshot if the handler reads rows.
  absl::Status AddSource(const Api& api, const QueryPart& part, const QueryPart::Source& source,
                         std::vector<CallerRows::Source>& sources) {
    const absl::Status whole = api.pipeline.CheckModel(source.model);
    ModelGates& gates = EngineCore::Of(api.engine).gates();
    const bool has_some_rows = part.read && gates.MayServeRows(whole) && gates.HasStates(source.model);
    if (!whole.ok() && !has_some_rows) return whole;
    const Caller& caller = condition_.caller();
    const auto admits = [&](const Message& state) { return !part.read || condition_.Admits(state); };
    DAYBOOK_RETURN_IF_ERROR(CheckNoneParked(api, source.model, caller, admits));
    missing_changes_ += api.pipeline.MissingChanges(source.model, caller).value_or(0);
    if (!caller.readable.IsAll()) missing_changes_ = std::min<std::uint64_t>(missing_changes_, 1);
    if (!part.read) return absl::OkStatus();
    std::vector<absl::Status> partitions = whole.ok() ? std::vector<absl::Status>() : gates.CheckEach(source.model);
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, api.engine.models().Model(source.model));
    sources.push_back({&source, whole, std::move(partitions), model.Snapshot()});
    return absl::OkStatus();
  }

  QueryPart::Result ReadRows(const Api& api, const QueryRoute& route, std::vector<CallerRows::Source> sources) {
    const CallerRows rows(std::move(sources), route, *request_, condition_, EngineCore::Of(api.engine).gates());
    QueryPart::Result result = route.part->read(*request_, rows);
    DAYBOOK_RETURN_IF_ERROR(rows.status());
    return result;
  }

  // Catches an asynchronous handler that has forgotten to filter.
  void RespondChecked(QueryPart::Result result) {
    const absl::Status checked = result.ok() ? condition_.CheckResponse(**result) : absl::OkStatus();
    if (!checked.ok())
      return Respond(absl::IsInternal(checked) ? HandlerError(std::string(checked.message())) : checked);
    Respond(std::move(result));
  }

  absl::Status HandlerError(const std::string& what) const {
    return absl::InternalError(absl::StrCat("the handler of the query ", path_, " ", what));
  }

  const std::string path_;
  QueryCondition condition_;
  const std::unique_ptr<Message> request_;
  QueryReply<QueryResult> done_;
  std::uint64_t missing_changes_ = 0;
  std::atomic<bool> is_done_ = false;
};

// Calls `done` once all of these read models have reached the places.
void WhenAllFresh(const Pipeline& pipeline, std::span<const QueryPart::Source> sources, const LogPlaces& places,
                  absl::Duration deadline, absl::AnyInvocable<void(absl::Status)> done) {
  if (sources.empty()) return done(absl::OkStatus());
  pipeline.WhenFresh(sources.front().model, places, deadline - MonotonicNow(),
                     [pipeline, sources, places, deadline, done = std::move(done)](absl::Status fresh) mutable {
                       if (!fresh.ok()) return done(std::move(fresh));
                       WhenAllFresh(pipeline, sources.subspan(1), places, deadline, std::move(done));
                     });
}

}  // namespace

void RunQuery(const std::shared_ptr<const Api>& api, const QueryRoute& route, const Caller& caller,
              std::unique_ptr<Message> request, const std::vector<std::string_view>& tokens,
              QueryReply<QueryResult> done) {
  const auto call = std::make_shared<QueryCall>(route, caller, std::move(request), std::move(done));
  if (const absl::Status checked = call->CheckRequest(route); !checked.ok()) return call->Respond(checked);
  const absl::StatusOr<LogPlaces> places = api->pipeline.PlacesOf(tokens);
  if (!places.ok()) return call->Respond(places.status());
  const auto run = [api, &route, call](const absl::Status& admitted) {
    if (!admitted.ok()) return call->Respond(admitted);
    call->Run(*api, route);
  };
  WhenAllFresh(api->pipeline, route.sources, *places, MonotonicNow() + Pipeline::kTokenWait,
               [api, &route, run](const absl::Status& fresh) {
                 if (!fresh.ok() || !route.part->read) return run(fresh);
                 api->long_reads->Run(run);
               });
}

void RunQueryHere(const Api& api, const QueryRoute& route, const Caller& caller, std::unique_ptr<Message> request,
                  QueryReply<QueryResult> done) {
  const auto call = std::make_shared<QueryCall>(route, caller, std::move(request), std::move(done));
  if (const absl::Status checked = call->CheckRequest(route); !checked.ok()) return call->Respond(checked);
  call->Run(api, route);
}

}  // namespace daybook::app::internal
