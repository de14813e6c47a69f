#ifndef DAYBOOK_APP_APP_H_
#define DAYBOOK_APP_APP_H_

#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/declaration_checks.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/query.h"
#include "daybook/app/requests.h"
#include "daybook/app/schedule.h"
#include "daybook/app/settings.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/outbox.h"
#include "daybook/core/reaction.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/http/types.h"
#include "daybook/process/internal/process_aggregate.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/runtime/internal/placement.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/snapshot_policy.h"

namespace daybook {

class EmbeddedApp;
struct EmbedOptions;

// The identity of a service.
struct AppInfo {
  std::string name;     // "payee": names the program, its tokens and its PAYEE_… variables; never change it
  std::string about;    // one sentence for --help
  std::string version;  // "0.1.0"
  // The name of the captured database, if any, in metrics and on /status: "bos" gives bos_to_query_seconds.
  std::string captures = "source";
  // Renames settings in this program: {"sources", "bos"} turns --sources into --bos.
  std::map<std::string, std::string> renamed_settings;
  // Overrides the defaults of settings, by their original names: {"http_address", "127.0.0.1:8081"}.
  std::map<std::string, std::string> default_settings;
  // The environment prefixes of programs that this one has replaced, such as "GATEWAY". Their variables are refused.
  std::vector<std::string> former_env_prefixes = {};
};

struct AggregateOptions {
  runtime::SnapshotPolicy snapshots = runtime::SnapshotPolicy::EveryEvents(100);
  codec::Upcasters upcasters;  // applied for commands, tags, read models and topics
};

// A running service. Thread safety: call all methods from one thread.
class RunningApp {
 public:
  // Calls Stop().
  ~RunningApp();

  // Shuts down gracefully: requests in flight get --drain_timeout to finish, and all data is stored. Idempotent.
  void Stop();

  // Return the ports that were actually bound.
  std::uint16_t http_port() const;
  std::uint16_t grpc_port() const;
  std::uint16_t admin_port() const;

 private:
  friend class App;
  struct Impl;
  explicit RunningApp(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Declares a whole service: its aggregates, read models and API routes.
//
//   int main(int argc, char** argv) {
//     daybook::App app({.name = "payee", .about = "Payees.", .version = "0.1.0"});
//     app.Add<Payee>();
//     app.Project<Directory, Payee>();
//     app.Command<Payee, v1::Register>(Method::kPut, "/payees/{id}");
//     app.Command<Payee, v1::Suspend>(Method::kPost, "/payees/{id}:suspend");
//     app.View<Directory, v1::Entry>("/payees/{id}");
//     return app.Main(argc, argv);
//   }
//
// The service listens for REST and gRPC, and describes its routes at /openapi.json. Its admin address serves a
// console, /livez, /readyz, /status, /metrics, /version and /log_level. Writes accept Idempotency-Key, If-Match,
// If-None-Match and Prefer; reads accept Consistency-Token. docs/guides/http-and-grpc.md has the rules.
//
// In a path, {id} is the aggregate's key, and other variables are fields of the command. A POST without {id} creates an
// aggregate with a new id. An `rpc` method in the messages' .proto file is served over gRPC if a route has its types.
//
// Thread safety: use it from one thread. Main, Start and Embed report declaration errors, such as a duplicate path or a
// route to an aggregate that was not added.
class App {
 public:
  explicit App(AppInfo info);
  ~App();
  App(App&&) noexcept;

  // Adds an aggregate with its commands and events.
  template <Aggregate A>
  App& Add(AggregateOptions options = {});

  // Adds a read model of the aggregates' events. A read model with a new P::kName is built from the first event. Until
  // it has caught up, its views return 503, unless it replaces another read model (see Replaces).
  template <class P, Aggregate... As>
  App& Project();

  // Like Project, but the read model is a set of tables in a postgres::Database (postgres/database.h). If
  // Project has added a read model of the same name, that one runs only while the database is not configured.
  template <class P, Aggregate... As, class Database>
  App& ProjectTo(const Database& database) {
    AddExternalModel(database.template Declare<P, As...>(extensions_));
    return *this;
  }

  // Declares the most recently added read model to be a new version of Old, which stays in the program:
  //
  //   app.Project<Directory, Payee>();
  //   app.Project<Directory2, Payee>().Replaces<Directory>();
  //
  // The new version is built alongside the old one. Routes of either version serve the old one until `daybook models
  // serve` switches them, so the rows of both must have the same protobuf type. Once the old version is no longer
  // needed, delete its code and call Replaced.
  template <class Old>
  App& Replaces() {
    parts_.versions.push_back({parts_.models.empty() ? "" : parts_.models.back().name, std::string(Old::kName)});
    return *this;
  }

  // Adds a process manager that subscribes to the aggregates' events. With From::kNow, it ignores events from before
  // its first run. Its process instances are stored as aggregates, which need no Add.
  template <RunnableProcess P, process::From kFrom, Aggregate... As>
  App& Process();

  // Like Process, but controlled by the service's settings. `from` is called once they have been read, and returns
  // where the process manager starts, or nullopt to disable it. Events that are stored while it is disabled are handled
  // when it is enabled again.
  template <RunnableProcess P, Aggregate... As>
  App& ProcessIf(std::function<std::optional<process::From>()> from);

  // Lets the most recently added process manager, saga or outbox change the aggregates of every client:
  //
  //   app.Process<Saga<Paying>, From::kNow, Payment>().AcrossOwners();
  //
  // With OwnedBy, a saga or a timer otherwise stays with the client that owns its trigger's aggregate. A command for
  // another client's aggregate is then rejected with CLIENT_NOT_ALLOWED. docs/guides/access.md has the rules.
  App& AcrossOwners();

  // Adds an outbox (core/outbox.h), which makes external calls and schedules commands for the aggregate's events. Work
  // that succeeds within 30 seconds stores nothing. Other work moves to a built-in process manager with the category
  // O::kCategory. It never makes calls for events from before its first run. With From::kBeginning, it sets their
  // timers. An outbox that has run with From::kNow cannot change to that.
  template <class O, Aggregate A>
  App& Outbox(process::From from = process::From::kNow);

  // Stores one daybook.v1.TimePassed in the stream clock/NAME for each due time, also in a cluster. Process managers
  // and read models take it from the aggregate Ticks (ticks.h). A new name starts with the service, and a known one
  // continues after its last tick. Schedules run under Main, Start and Embed, but not under Open.
  App& Every(std::string_view name, Schedule schedule, Missed missed = Missed::kAll);

  // Adds a route that sends its request body to the aggregate as a command C.
  template <Aggregate A, class C>
  App& Command(http::Method method, std::string_view path);

  // Makes the most recently declared Command take a request of the API's own, and converts that to its command:
  //
  //   app.Command<Payee, v1::Register>(Method::kPost, "/payees").From(ToRegister, {.body = "payee"});
  //
  // `to_command` returns the command, or a CommandOr. The route responds with the View at the aggregate's path, which
  // ends with {id}. docs/guides/resource-apis.md has the rules.
  template <class Request, class Result>
  App& From(Result (*to_command)(const Request&), RequestOptions options = {}) {
    return AddRequest(app::internal::RequestPartOf(to_command, std::move(options)));
  }

  // Like the above, but the command gets the request's fields of the same names (codec/copy_fields.h).
  template <class Request>
  App& From(RequestOptions options = {}) {
    return AddRequest({&Request::default_instance(), nullptr, nullptr, std::move(options)});
  }

  // Adds a check to the declared routes of the command C, for a rule that needs more than the aggregate's state.
  // `guard_of(Engine&, id)` returns a StatusOr of a function that takes the state. If that function returns an error,
  // the request fails with it, and no outcome is stored. Neither function may block for long.
  template <Aggregate A, class C, class GuardOf>
  App& Guard(GuardOf guard_of) {
    using app::internal::StateGuard;
    return AddGuard(A::kCategory, C::default_instance(),
                    [guard_of](app::Engine& engine, std::string_view id) -> absl::StatusOr<StateGuard> {
                      DAYBOOK_ASSIGN_OR_RETURN(auto guard, guard_of(engine, id));
                      return [guard](const google::protobuf::Message& state) -> absl::Status {
                        return guard(static_cast<const typename A::State&>(state));
                      };
                    });
  }

  // Adds a route that returns one row of P's read model. M is in P::RowMessage, and the row's key is the Key of
  // the path's variables. If M has a field `version`, that field is the ETag: set it to the event's revision.
  template <class P, class M>
  App& View(std::string_view path) {
    return AddView<P, M>(app::internal::ViewPart::Kind::kOne, path);
  }

  // Adds a route that lists the rows of type M in P's read model, page by page. If the path has variables, it lists
  // only the rows whose keys start with their KeyPrefix.
  template <class P, class M>
  App& List(std::string_view path) {
    return AddView<P, M>(app::internal::ViewPart::Kind::kList, path);
  }

  // Adds a route that returns an aggregate's stored events after upcasting, page by page. The path's only variable is
  // {id}. Over gRPC, the method is daybook.v1.Histories/Read.
  template <Aggregate A>
  App& History(std::string_view path) {
    return AddHistory({app::internal::HistoryPart::Kind::kEvents, std::string(path), std::string(A::kCategory),
                       &app::internal::EventDecoderOf<A>});
  }

  // Adds a route that returns an aggregate's state as it was ?at=TIME, or at ?revision=N. The path's only variable is
  // {id}. Over gRPC, the method is daybook.v1.Histories/ReadState.
  template <Aggregate A>
  App& StateAt(std::string_view path) {
    return AddHistory({app::internal::HistoryPart::Kind::kState, std::string(path), std::string(A::kCategory)});
  }

  // Adds a route that counts the rows of type M in P's read model, and sums their fields, by group:
  //
  //   app.Totals<Tickets>("/reports").By(Month("logged_at"), "status").Sum("hours");
  //
  // The totals are stored with the rows, so a request reads only the groups. It includes the rows that its caller may
  // list. A variable of the path is a group's field or the owner field.
  template <class P, class M = typename P::RowMessage>
  App& Totals(std::string_view path) {
    return AddView<P, M>(app::internal::ViewPart::Kind::kTotals, path);
  }

  // Groups the most recently declared Totals. Each argument is the name of a singular scalar field, or totals::Day,
  // Month or Year of a Timestamp. Without this call, all rows form one group.
  template <class... Groups>
  App& By(const Groups&... groups) {
    return AddGroups({totals::Group(groups)...});
  }

  // Adds the exact sums of these numeric fields to the most recently declared Totals.
  template <class... Fields>
  App& Sum(std::string_view field, const Fields&... more) {
    return AddSums({field, more...});
  }

  // Adds a GET route that responds with the result of `handler`. The path's variables and the query parameters are the
  // fields of Request. Roles and consistency tokens apply as for a View of P. The handler has one of these forms:
  //
  //   absl::StatusOr<Response> Read(const Request&, const QueryRows&);
  //   void Start(const Request&, const app::Caller&, QueryReply<Response>);
  //
  // The first runs on a background thread, and sees only the rows that the caller may read. The second is for data in
  // another store. It is called concurrently, must not block, and must copy the arguments that it keeps. Unless it is
  // Shared, a restricted caller must name one of its clients in the request's owner field, and the handler must read
  // only that client's data. docs/guides/queries.md has the rules.
  template <class P, class Request, class Response, class Handler>
  App& Query(std::string_view path, Handler handler) {
    parts_.queries.push_back(app::internal::QueryPartOf<P, Request, Response>(path, std::move(handler)));
    parts_.NoteRoute(app::internal::ServiceParts::Route::kQuery);
    return *this;
  }

  // Adds a GET route whose response depends only on its request, such as a table of rules. Every caller may use it.
  // `handler` is called concurrently, and must not block.
  template <class Request, class Response>
  App& Lookup(std::string_view path, absl::StatusOr<Response> (*handler)(const Request&)) {
    parts_.queries.push_back(app::internal::LookupPartOf(path, handler));
    parts_.NoteRoute(app::internal::ServiceParts::Route::kQuery);
    return *this;
  }

  // Declares that the most recently declared asynchronous Query is about one row: the row of the View whose path its
  // own is below. Its handler runs only if the caller can read that row. Otherwise the request fails as the View does.
  App& BelowView();

  // Lets the handler of the most recently declared Query read the rows of P too. No two of its read models may have the
  // same row type. A consistency token applies to all of them.
  template <class P>
  App& AlsoReads() {
    app::internal::CheckDeclaresRowMessage<P>();
    return AddQuerySource({std::string(P::kName), codec::internal::RowTypesOf<P>()});
  }

  // Makes the most recently declared View or List respond with one message field of its rows. Access rules, filters and
  // the ETag still use the whole row. For a repeated field, a View's last variable selects the element with that `id`:
  //
  //   app.View<Directory, v1::Entry>("/payees/{id}/accounts/{account_id}").Showing("accounts");
  //
  // A View can also name a nested field, as in "payee.accounts".
  App& Showing(std::string_view field);

  // Gives the most recently declared List the parameters of a request message, instead of those of its rows' fields.
  // `to_filters` turns them into filters on the rows, so it can normalise values and add defaults. A request that names
  // a client in the owner field fails with CLIENT_NOT_ALLOWED unless the caller may read that client.
  template <class Request>
  App& FilteredBy(ListFilters (*to_filters)(const Request&)) {
    return AddFilters({&Request::default_instance(), [to_filters](const google::protobuf::Message& request) {
                         return to_filters(static_cast<const Request&>(request));
                       }});
  }

  // Makes the most recently declared List respond to browsers with the HTML that `render` returns. That function must
  // escape the items' text. The page can have inline styles, but no scripts.
  template <class Item>
  App& WithPage(std::string (*render)(const ListPage<Item>&)) {
    return AddHtml(app::internal::HtmlPartOf(render));
  }

  // Replaces the error NOT_FOUND of the declared routes. T is a view's row type, the type of an element that a view
  // shows, or an aggregate. The aggregate's error is for a write whose If-Match finds no aggregate.
  template <class T>
  App& IfMissing(std::string_view reason, std::string_view message) {
    if constexpr (std::is_base_of_v<google::protobuf::Message, T>) {
      return AddMissing("", &T::default_instance(), reason, message);
    } else {
      return AddMissing(T::kCategory, nullptr, reason, message);
    }
  }

  // Declares that these variables of all paths are UUIDs, so callers may write them in upper case too.
  App& Uuids(std::initializer_list<std::string_view> variables);

  // Sets the domain in the ErrorInfo of the declared gRPC methods. By default, it is the service's name.
  App& ErrorDomain(std::string_view domain);

  // Makes the most recently declared Command refuse a request without If-Match, as every PATCH does.
  App& RequiresIfMatch();

  // Moves the routes of operations and batches from /operations to this path, such as /v1/operations.
  App& OperationsAt(std::string_view path);

  // Indexes scalar fields of the most recently declared List. Equality filters on these fields, and the restriction to
  // a caller's clients, then read only matching rows. A changed set of fields is indexed at the next start.
  template <class... Fields>
  App& IndexedBy(std::string_view field, const Fields&... more) {
    AddListFields("IndexedBy", &app::internal::ViewPart::indexed, {field, more...});
    return *this;
  }

  // Lets callers sort the most recently declared List by any one of these fields, as in ?sort=-holder, and indexes
  // their ranges, as in ?holder.gte=M. Each is a singular scalar or Timestamp. Text ignores case and accents.
  // An argument such as "status,-opened_at" is an order of several fields, which callers can also reverse.
  template <class... Fields>
  App& SortedBy(std::string_view field, const Fields&... more) {
    AddListFields("SortedBy", &app::internal::ViewPart::sorted, {field, more...});
    return *this;
  }

  // Lets callers search these string fields of the most recently declared List by word prefix, ignoring case and
  // accents, as in ?q=emi+zol.
  template <class... Fields>
  App& SearchedBy(std::string_view field, const Fields&... more) {
    AddListFields("SearchedBy", &app::internal::ViewPart::searched, {field, more...});
    return *this;
  }

  // Gives each page of the most recently declared List the number of all rows that match, and that the caller may read.
  // It counts up to `rows_max`, which is at most 10,000. Beyond that, `total_is_exact` is false.
  App& WithTotal(std::size_t rows_max = 1000);

  // Declares the string field that names the owning client in commands, states and rows. Every aggregate's state and
  // every routed row must then have it, unless it is Shared. Without this call, the field is an optional `client_id`.
  //
  // A service that calls OwnedBy or Needs starts only if it authenticates callers, if its settings name the headers
  // with their rights, or with --open_access. docs/guides/access.md has the rules.
  App& OwnedBy(std::string_view field);

  // Restricts the most recently declared route to callers with this role, in addition to the owner rules. It also
  // restricts every other route to the same command or the same read. Several calls require all of their roles.
  App& Needs(std::string_view role);

  // Restricts the most recently declared Command to callers who may write every client.
  App& NeedsAllClients();

  // Lets a service with OwnedBy or Needs start without a source of rights, as long as its API listens on loopback.
  // Every caller then has all rights. If the settings name only the headers for clients, a caller who may write every
  // client has every role, and other callers have none.
  App& WithDefaultRights();

  // Like Needs, but the rule can have alternatives, and can admit the caller whom the data names:
  //
  //   app.Command<Enrolment, v1::Withdraw>(Method::kPost, path).Allow(Role("staff") || CallerIs("student_id"));
  //
  // A list then has only the rows that the rule admits. Other requests fail with CALLER_NOT_ALLOWED.
  App& Allow(const rules::CallerRule& rule);

  // Declares a rule once for an aggregate or a row type.
  //
  //   app.Add<Wallet>().Protect<Wallet>(Role("staff") || CallerIs("owner"));
  //
  // An aggregate's rule covers its commands, its use by other decisions, its history, and rows of its state's type. A
  // row type's rule covers views, lists and queries, and takes precedence there. Needs and Allow restrict further.
  template <class T>
  App& Protect(rules::CallerRule rule) {
    if constexpr (std::is_base_of_v<google::protobuf::Message, T>) {
      AddProtection({"", &T::default_instance(), std::move(rule)});
    } else {
      AddProtection({std::string(T::kCategory), &T::State::default_instance(), std::move(rule)});
    }
    return *this;
  }

  // Declares the most recently declared route open, although its data is protected. Only its own Needs and Allow, and
  // the owner rules, then apply. Its callers must still authenticate.
  App& Unprotected();

  // Makes the service identify its callers itself, so that a proxy's headers grant nothing. Pass auth::Oidc() for
  // bearer tokens, or your own function. docs/guides/authentication.md shows both.
  App& Authenticate(app::Authentication authentication);

  // Declares that the rows of the most recently declared View, List, Totals or Query belong to no client. All clients
  // may read them.
  App& Shared();

  // Declares that an aggregate belongs to no client. A command to it needs its route's role or, if there is none, the
  // right to write every client.
  template <Aggregate A>
  App& Shared() {
    parts_.shared_categories.emplace_back(A::kCategory);
    return *this;
  }

  // Adds an extension, such as a custom API, change data capture or background work.
  App& With(std::unique_ptr<app::Extension> extension);

  // Deletes the data of a read model that an earlier release built under this name.
  App& Replaced(std::string_view model);

  // Runs the program: reads the settings, serves until SIGTERM or SIGINT, and returns the exit code. With --verify, it
  // checks the data directory instead.
  int Main(int argc, char** argv);

  // Starts the service, which is listening when this returns. Errors name what could not be opened or bound;
  // kInvalidArgument indicates a declaration error in this program.
  absl::StatusOr<std::unique_ptr<RunningApp>> Start(const app::Settings& settings) const;

  // Runs the service inside another program, without flags, signal handlers or ports. Include embedded.h to call it.
  // Fails like Start, or with kInvalidArgument if an option is invalid or an extension cannot be embedded.
  absl::StatusOr<std::unique_ptr<EmbeddedApp>> Embed(EmbedOptions options) const;

  // The remaining methods expose the parts separately, for tests, tools and programs with a different structure.

  // Opens the log, aggregates, read models and process managers, without any server. It runs no schedules and no
  // extensions, such as calls and erasure sweeps, and logs a warning if the app has any. Embed runs them.
  absl::StatusOr<std::unique_ptr<app::Engine>> Open(app::EngineOptions options) const;
  // Like Open, but without read models and process managers.
  absl::StatusOr<std::unique_ptr<app::Engine>> OpenAggregates(app::EngineOptions options) const;
  // Returns the partition that holds a stream, out of `partitions`. kInternal: the aggregate's PlacementOf threw.
  absl::StatusOr<PartitionId> PartitionOf(const StreamId& stream, std::size_t partitions) const;
  // Returns the categories of the aggregates whose events have tags.
  std::vector<std::string> TaggedCategories() const;
  // Returns the tagged categories without a PlacementOf. With several partitions, Decide cannot query their tags.
  std::vector<std::string> SpreadTaggedCategories() const;
  // Adds the read models to a runner, which may read events from any source. Replaced read models of earlier releases
  // are deleted from `read_models`, which must be the runner's store.
  absl::Status AddModels(store::KeyValue& read_models, projection::ProjectionRunner& runner) const;
  // Lets the extensions read their settings. The program must have parsed them already.
  absl::Status ReadExtensionSettings(const app::Settings& settings) const;
  const AppInfo& info() const { return info_; }

 private:
  friend const app::internal::ServiceParts& app::internal::PartsOf(const App& app);

  absl::Status Run(const app::Settings& settings) const;
  template <class P, class M>
  App& AddView(app::internal::ViewPart::Kind kind, std::string_view path);
  App& AddRequest(app::internal::RequestPart request);
  App& AddGuard(std::string_view category, const google::protobuf::Message& command, app::internal::GuardFactory guard);
  App& AddFilters(app::internal::FilterPart filters);
  App& AddHtml(app::internal::HtmlPart html);
  App& AddMissing(std::string_view category, const google::protobuf::Message* type, std::string_view reason,
                  std::string_view message);
  App& AddHistory(app::internal::HistoryPart history);
  App& AddGroups(const std::vector<totals::Group>& groups);
  App& AddSums(const std::vector<std::string_view>& fields);
  App& AddQuerySource(app::internal::QueryPart::Source source);
  void AddProtection(app::internal::ProtectionPart protection);
  void AddExternalModel(app::internal::ModelPart model);
  void AddListFields(std::string_view method, std::vector<std::string> app::internal::ViewPart::* declared,
                     const std::vector<std::string_view>& fields);

  AppInfo info_;
  app::internal::ServiceParts parts_;
  std::vector<std::shared_ptr<app::Extension>> extensions_;
};

template <Aggregate A>
App& App::Add(AggregateOptions options) {
  static_assert(std::is_base_of_v<google::protobuf::Message, typename A::State>, "the state is a protobuf message");
  app::internal::AggregatePart part;
  part.category = A::kCategory;
  part.fold = app::internal::StateFoldOf<A>(options.upcasters);
  part.schemas = app::internal::SchemasOf(static_cast<const typename A::Event*>(nullptr));
  part.events = app::internal::EventPartsOf<A>(static_cast<const typename A::Event*>(nullptr));
  part.command_types = app::internal::TypeNamesOf(static_cast<const typename A::Command*>(nullptr));
  part.commands = app::internal::DefaultsOf(static_cast<const typename A::Command*>(nullptr));
  part.fold_version = runtime::internal::FoldVersionOf<A>();
  part.is_used_by_others = daybook::internal::UseByOthers<A>::exists;
  part.public_types = app::internal::PublicTypesOf<A>();
  if constexpr (kHasTags<A>) part.tags = runtime::TaggedCategoryOf<A>(options.upcasters);
  part.placement = runtime::PlacementOf<A>();
  part.upcasters = options.upcasters;
  part.mistake = codec::EventCodec<typename A::Event>::CheckUpcasters(options.upcasters);
  part.recognise = [upcasters = options.upcasters](projection::ProjectionRunner& runner) {
    runner.RecogniseWith<A>(codec::EventCodec<typename A::Event>(upcasters));
  };
  part.open = [options = std::move(options)](runtime::Partition& partition) {
    return std::make_unique<app::internal::CommandHandlerOf<A>>(
        partition, typename runtime::Executor<A>::Options{options.snapshots, options.upcasters});
  };
  parts_.aggregates.push_back(std::move(part));
  parts_.follows_route = false;
  return *this;
}

template <class P, Aggregate... As>
App& App::Project() {
  using app::internal::ModelPart;
  parts_.follows_route = false;
  parts_.models.push_back({std::string(P::kName),
                           [](projection::ProjectionRunner& runner, const ModelPart::UpcastersOf& upcasters) {
                             return runner.AddWith<P, As...>(
                                 codec::EventCodec<typename As::Event>(upcasters(As::kCategory))...);
                           },
                           {}});
  parts_.models.back().rows = codec::internal::RowTypesOf<P>();
  (parts_.models.back().categories.emplace_back(As::kCategory), ...);
  if constexpr (projection::FoldingProjectionOf<P, As...>) {
    (parts_.models.back().folded.emplace_back(As::kCategory, &As::State::default_instance()), ...);
  } else {
    (app::internal::AddHandlers<P, app::internal::ViewProbe>(
         As::kCategory, static_cast<const typename As::Event*>(nullptr), parts_.models.back().handlers),
     ...);
  }
  return *this;
}

template <RunnableProcess P, process::From kFrom, Aggregate... As>
App& App::Process() {
  app::internal::CheckProcessInputs<As...>(static_cast<const typename P::Input*>(nullptr));
  Add<process::ProcessAggregate<P>>();
  parts_.aggregates.back().process_inputs = process::internal::StepCodeOf<P, As...>().new_slots;
  Project<process::TodoList<P, kFrom>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().process = P::kCategory;
  parts_.processes.emplace_back([](process::ProcessRunner& runner) { return runner.Add<P, kFrom, As...>(); });
  parts_.reaches.push_back({std::string(P::kCategory),
                            {std::string(As::kCategory)...},
                            app::internal::SagaPartOf(static_cast<const P*>(nullptr), P::kCategory)});
  return *this;
}

template <RunnableProcess P, Aggregate... As>
App& App::ProcessIf(std::function<std::optional<process::From>()> from) {
  using process::From;
  app::internal::CheckProcessInputs<As...>(static_cast<const typename P::Input*>(nullptr));
  Add<process::ProcessAggregate<P>>();  // even if it is disabled: its events may be in the log
  parts_.aggregates.back().process_inputs = process::internal::StepCodeOf<P, As...>().new_slots;
  Project<process::TodoList<P, From::kNow>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().is_wanted = [from] { return from() == From::kNow; };
  parts_.models.back().process = P::kCategory;
  Project<process::TodoList<P, From::kBeginning>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().is_wanted = [from] { return from() == From::kBeginning; };
  parts_.models.back().process = P::kCategory;
  parts_.processes.emplace_back([from](process::ProcessRunner& runner) {
    const std::optional<From> begins = from();
    if (!begins) return absl::OkStatus();
    return *begins == From::kNow ? runner.Add<P, From::kNow, As...>() : runner.Add<P, From::kBeginning, As...>();
  });
  parts_.reaches.push_back({std::string(P::kCategory),
                            {std::string(As::kCategory)...},
                            app::internal::SagaPartOf(static_cast<const P*>(nullptr), P::kCategory)});
  return *this;
}

template <class O, Aggregate A>
App& App::Outbox(process::From from) {
  using Handover = process::internal::OutboxProcess<O, A>;
  Add<Handover>();
  parts_.aggregates.back().process_inputs = &process::internal::Slots<Handover, typename A::Event, A>::New;
  Project<process::internal::OutboxList<O>, Handover>();
  parts_.models.back().process = O::kCategory;
  parts_.models.back().categories.emplace_back(A::kCategory);
  parts_.processes.emplace_back([from](process::ProcessRunner& runner) {
    return runner.AddOutbox(process::internal::OutboxCodeOf<O, A>(), from);
  });
  parts_.reaches.push_back({.category = std::string(O::kCategory),
                            .followed = {std::string(A::kCategory)},
                            .outbox = app::internal::OutboxPartOf<O, A>()});
  return *this;
}

template <Aggregate A, class C>
App& App::Command(http::Method method, std::string_view path) {
  static_assert(std::is_constructible_v<typename A::Command, const C&>, "the aggregate has no such command");
  parts_.commands.push_back({method, std::string(path), std::string(A::kCategory), &C::default_instance(),
                             &app::internal::CommandHandlerOf<A>::template ExecuteAs<C>});
  parts_.NoteRoute(app::internal::ServiceParts::Route::kCommand);
  return *this;
}

template <class P, class M>
App& App::AddView(app::internal::ViewPart::Kind kind, std::string_view path) {
  app::internal::CheckRowMessage<P, M>();
  parts_.views.push_back({kind, std::string(path), std::string(P::kName), &M::default_instance()});
  parts_.NoteRoute(app::internal::ServiceParts::Route::kView);
  return *this;
}

}  // namespace daybook

#endif  // DAYBOOK_APP_APP_H_
