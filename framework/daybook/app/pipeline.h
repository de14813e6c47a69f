#ifndef DAYBOOK_APP_PIPELINE_H_
#define DAYBOOK_APP_PIPELINE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/answers.h"
#include "daybook/app/engine.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/operation.h"
#include "daybook/app/internal/write_head.h"

namespace daybook::app {

namespace internal {
class PipelineAccess;
}  // namespace internal

struct PipelineOptions {
  std::string service;  // AppInfo::name; command ids, generated keys and tokens depend on it
};

// Everything about a write except its command.
struct Write {
  std::string id = {};   // the aggregate's key
  bool creates = false;  // generates the key instead, so that a retry gets the same one
  runtime::CommandOptions options = {};
  Preconditions conditions = {};
  Prefer prefer = {};               // an unknown read model stands for all
  std::string response_model = {};  // the read model that the response comes from; every wait includes it
  absl::Status not_found = {};      // if not OK, the error of a precondition that finds no aggregate
};

// A stored outcome, which may be a rejection.
struct WriteResult : Operation {
  std::string token;     // its consistency token
  Prefer applied;        // the wait that was performed, if any
  bool visible = false;  // the write has waited, and the read models reflect it
};
using WriteHandler = absl::AnyInvocable<void(absl::StatusOr<WriteResult>)>;

// Executes reads and writes by the rules of the declared routes. Use it for custom routes and gRPC methods.
//
//   const Pipeline pipeline(context, {.service = "shop"});  // in Extension::Serve
//   DAYBOOK_ASSIGN_OR_RETURN(Write write, pipeline.ParseWrite(caller, request));
//   write.id = request.PathParam("id");
//   pipeline.Execute<Customer>(caller, v1::Leave(), std::move(write), std::move(done));
//
// The same code works with several partitions, in a cluster and in a query service. Errors are named by their reasons.
//
// Thread safety: every method from any thread. A pipeline is a handle that is cheap to copy, and the objects of its
// context must outlive its use. Each callback runs once, on the calling thread or the engine's, and must not block.
class Pipeline {
 public:
  static constexpr absl::Duration kTokenWait = absl::Seconds(2);
  static constexpr absl::Duration kCommandWait = absl::Seconds(30);

  // Precondition (checked): the context has a history.
  Pipeline(const ApiContext& context, PipelineOptions options);

  // Wraps a handler so that it identifies and rate-limits the caller first. gRPC methods call Admission::Admit.
  http::Handler Admit(CallerHandler handler) const;
  // Returns CLIENT_NOT_ALLOWED. Give it to a restricted caller both for foreign data and for missing data.
  absl::Status Denied() const;

  // --- Writes ---

  // Reads the write headers, but leaves `id` to you. The idempotency key is scoped to the caller and the path, and a
  // retry must repeat the method, query and body exactly. A POST needs a key, and a PATCH needs If-Match. Fails like
  // ReadWriteHead.
  absl::StatusOr<Write> ParseWrite(const Caller& caller, const http::Request& request) const;
  // Builds a write with your own scope and fingerprint (see OptionsOf). Its deadline is kCommandWait from now.
  Write WriteOf(WriteHead head, std::string_view verb, std::string_view path, std::string_view content) const;
  // Returns NOT_SERVED_HERE in a query service that does not forward writes.
  absl::Status CheckWritable() const;

  // Executes a command if the caller has the roles of its declared routes, and may write the clients of both the
  // command and the state. It then waits as `write.prefer` asks; a wait that times out is not an error. Fails like
  // runtime::OutcomeHandler and CheckWritable, or with ROLE_REQUIRED, CLIENT_NOT_ALLOWED, REVISION_CONFLICT, or
  // NOT_FOUND if If-Match has a tag of a missing aggregate.
  template <Aggregate A, class C>
  void Execute(const Caller& caller, C command, Write write, WriteHandler done) const {
    absl::StatusOr<internal::StateGuard> guard = GuardOf(caller, A::kCategory, command, write.creates ? "" : write.id);
    if (!guard.ok()) return done(guard.status());
    write.options.rights = RightsOf(caller);
    ExecuteGuarded<A>(*std::move(guard), std::move(command), std::move(write), std::move(done));
  }
  // Like Execute, with your own rule instead of the declared owner and roles. A null guard allows every caller.
  template <Aggregate A>
  void ExecuteGuarded(typename runtime::Executor<A>::Guard guard, typename A::Command command, Write write,
                      WriteHandler done) const {
    auto submit = [guard = std::move(guard), command = std::move(command), repeats = write.creates](
                      Engine& engine, std::string_view id, runtime::CommandOptions&& options,
                      runtime::OutcomeHandler decided) mutable {
      engine.executor<A>().ExecuteGuarded(id, repeats ? command : std::move(command), std::move(options), guard,
                                          std::move(decided));
    };
    ExecuteWith(A::kCategory, std::move(submit), std::move(write), std::move(done));
  }
  // Returns a problem for an error or a rejection, and otherwise the response of `accepted`. Adds the headers
  // Consistency-Token and Preference-Applied.
  static Answer ResponseTo(const absl::StatusOr<WriteResult>& result, absl::FunctionRef<http::Response()> accepted);

  // Looks up an operation, for a caller who may see it (docs/guides/access.md). Fails like CheckWritable, or with
  // OPERATION_NOT_FOUND or CLIENT_NOT_ALLOWED. A replica may not have the outcome yet.
  absl::StatusOr<WriteResult> FindOperation(const Caller& caller, std::string_view id) const;
  // The same, but a replica that lacks the outcome waits for the tokens. Also fails like WhenFresh.
  void FindOperation(const Caller& caller, std::string_view id, const std::vector<std::string_view>& tokens,
                     absl::Duration timeout, WriteHandler done) const;

  // --- Reads ---

  // Returns a handler that admits the caller, waits until `model` has reached the request's Consistency-Token, and
  // responds with `read`. That function must call CheckModel, and check `caller.readable`.
  http::Handler ReadHandler(std::string_view model,
                            std::function<Answer(const Caller&, const http::Request&)> read) const;
  // Returns the positions that the tokens require. Fails like History::PlacesOf.
  absl::StatusOr<LogPlaces> PlacesOf(const std::vector<std::string_view>& tokens) const;
  // Calls `done` once `model` has reached `places`. Fails with NOT_YET_SHOWN or CHANGES_PARKED, or like CheckModel.
  void WhenFresh(std::string_view model, const LogPlaces& places, absl::Duration timeout,
                 absl::AnyInvocable<void(absl::Status)> done) const;
  // Returns CATCHING_UP, READ_MODEL_STOPPED or ERASURES_MISSING if the read model must not be read. Takes no lock while
  // all is well. Precondition (checked): the service has this read model.
  absl::Status CheckModel(std::string_view model) const;
  // Like CheckModel, for a row that only the events of `stream` change. With --copies, CheckModel fails with
  // PARTITION_UNAVAILABLE while any partition is unavailable, whereas this needs only the stream's partition.
  absl::Status CheckRow(std::string_view model, const StreamId& stream) const;
  // Returns UNKNOWN_READ_MODEL unless callers can wait for each of these read models.
  absl::Status CheckModelNames(const std::vector<std::string>& names) const;
  // Returns CHANGES_PARKED if events of the aggregate `id` are parked. Call it before reading the row, but reveal the
  // error only to a caller who may read that row.
  absl::Status CheckParked(std::string_view model, std::string_view id) const;
  // Call it before reading a list. While events are parked, it fails with CHANGES_PARKED unless the caller accepts
  // partial results. It then returns the list's Missing-Changes: at most 1 for a restricted caller.
  absl::StatusOr<std::uint64_t> MissingChanges(std::string_view model, const Caller& caller) const;

 private:
  friend class internal::PipelineAccess;

  // Execute without types. Unless the write creates, `submit` is called at most once, and before this returns.
  using Submit = std::function<void(Engine&, std::string_view id, runtime::CommandOptions, runtime::OutcomeHandler)>;
  void ExecuteWith(std::string_view category, Submit submit, Write write, WriteHandler done) const;
  // Like CheckModel, for a caller that checks EngineCore::withheld() itself.
  absl::Status CheckCaughtUp(std::string_view model) const;
  // Applies the declared access rules to a command.
  absl::StatusOr<internal::StateGuard> GuardOf(const Caller& caller, std::string_view category,
                                               const internal::Message& command, std::string_view key = {}) const;

  struct Impl;

  std::shared_ptr<const Impl> impl_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_PIPELINE_H_
