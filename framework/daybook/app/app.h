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
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/settings.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/reaction.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/http/types.h"
#include "daybook/process/process_aggregate.h"
#include "daybook/process/process_runner.h"
#include "daybook/process/todo_list.h"
#include "daybook/runtime/placement.h"
#include "daybook/runtime/snapshot_policy.h"
#include "daybook/runtime/stored_tags.h"

namespace daybook {

// Who a service is.
struct AppInfo {
  std::string name;     // "payee": the program, its tokens and PAYEE_… in the environment; never changes
  std::string about;    // one sentence for --help
  std::string version;  // "0.1.0"
  // Names the captured database, if there is one, in the metrics and on /status: "bos" gives bos_to_query_seconds.
  std::string captures = "source";
  // Settings that have other names in this program: {"sources", "bos"} makes --sources --bos.
  std::map<std::string, std::string> renamed_settings;
  // Defaults for settings, by their original names: {"http_address", "127.0.0.1:8081"}.
  std::map<std::string, std::string> default_settings;
};

struct AggregateOptions {
  runtime::SnapshotPolicy snapshots = runtime::SnapshotPolicy::EveryEvents(100);
  codec::Upcasters upcasters;  // for commands, tags and read models, and for topics::AggregatesOf(app)
};

// A service while it runs. Thread safety: every method from one thread.
class RunningApp {
 public:
  // As Stop().
  ~RunningApp();

  // Ends in order: requests in flight finish within --drain_timeout, everything is stored. Idempotent.
  void Stop();

  // The ports in force.
  std::uint16_t http_port() const;
  std::uint16_t grpc_port() const;
  std::uint16_t admin_port() const;

 private:
  friend class App;
  struct Impl;
  explicit RunningApp(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// A whole service: aggregates, projections and the routes of its API.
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
// It listens for REST and gRPC, describes its routes at /openapi.json, and has an address for operators with /livez,
// /readyz, /status, /metrics, /version and /log_level. Writes take Idempotency-Key, If-Match, If-None-Match and Prefer;
// reads take Consistency-Token. docs/reference/app.md has the rules.
//
// A path's {id} names the aggregate; its other variables are fields of the command. A POST without {id} creates an
// aggregate under a new id. What `rpc` methods of the messages' .proto take or give is served over gRPC.
//
// Thread safety: one thread. Mistakes (a path twice, an aggregate that was not added) are reported by Main and Start.
class App {
 public:
  explicit App(AppInfo info);
  ~App();
  App(App&&) noexcept;

  // An aggregate, with its commands and events.
  template <Aggregate A>
  App& Add(AggregateOptions options = {});

  // A read model of the aggregates' events. A new P::kName is built from the first event; until it has caught up, its
  // views answer 503, unless it replaces another one (Replaces).
  template <class P, Aggregate... As>
  App& Project();

  // Makes the read model that was added last a new version of Old's, which stays in the program:
  //
  //   app.Project<Directory, Payee>();
  //   app.Project<Directory2, Payee>().Replaces<Directory>();
  //
  // It is built beside the old one. Routes that show either of them answer from the old one until
  // `daybook models serve` switches them, so both need rows of the same message. Once the old one is not needed, delete
  // its code and call Replaced.
  template <class Old>
  App& Replaces() {
    parts_.versions.push_back({parts_.models.empty() ? "" : parts_.models.back().name, std::string(Old::kName)});
    return *this;
  }

  // A process manager that listens to the aggregates' events. With From::kNow it ignores what happened before it first
  // ran. Its processes are aggregates of their own, which need no Add.
  template <RunnableProcess P, process::From kFrom, Aggregate... As>
  App& Process();

  // The same, if the settings of the service ask for it: `from` is asked once they are read, and says where it begins;
  // nullopt: it does not run. What happens while it does not run, it takes after the next start with it.
  template <RunnableProcess P, Aggregate... As>
  App& ProcessIf(std::function<std::optional<process::From>()> from);

  // A route that hands its body to the aggregate as a command C.
  template <Aggregate A, class C>
  App& Command(http::Method method, std::string_view path);

  // A route that shows a row of P's read model, a serialised M. The row's key is the path's variables, with / between
  // several. If M has a field `version`, it is the ETag: set it to the revision of the event.
  template <class P, class M>
  App& View(std::string_view path);

  // A route that shows the rows of P's read model a page at a time: all, or those whose keys begin with the path's
  // variables and a /.
  template <class P, class M>
  App& List(std::string_view path);

  // Something besides: an API of its own form, the capture of a database, work in the background.
  App& With(std::unique_ptr<app::Extension> extension);

  // Removes a read model that an earlier release built under this name.
  App& Replaced(std::string_view model);

  // The main of the program: reads the settings, serves until SIGTERM or SIGINT, and returns the exit code. --verify
  // checks the data directory instead.
  int Main(int argc, char** argv);

  // Serves when it returns. Errors name what could not be opened or bound; kInvalidArgument: a mistake of this program.
  absl::StatusOr<std::unique_ptr<RunningApp>> Start(const app::Settings& settings) const;

  // The parts on their own, for tests, tools, and processes that are put together otherwise.

  // Log, aggregates, read models and process managers, without edges.
  absl::StatusOr<std::unique_ptr<app::Engine>> Open(app::EngineOptions options) const;
  // The same without read models and process managers.
  absl::StatusOr<std::unique_ptr<app::Engine>> OpenAggregates(app::EngineOptions options) const;
  // In which of so many partitions a stream is. kInternal: PlacementOf of its aggregate threw.
  absl::StatusOr<PartitionId> PartitionOf(const StreamId& stream, std::size_t partitions) const;
  // The aggregates whose events have tags.
  std::vector<std::string> TaggedCategories() const;
  // Those of them that have no PlacementOf: in several partitions, decisions cannot ask for their tags.
  std::vector<std::string> SpreadTaggedCategories() const;
  // Whether it has process managers. They run only next to the log.
  bool HasProcesses() const;
  // Adds the read models to a runner, which reads the events from anywhere. Those of other releases that were replaced
  // are removed from `read_models`, which is the runner's.
  absl::Status AddModels(store::KeyValue& read_models, projection::ProjectionRunner& runner) const;
  // Lets the extensions read their settings, which the program must have parsed.
  absl::Status ReadExtensionSettings(const app::Settings& settings) const;
  // Adds the routes and gRPC services of the extensions, which live as long as this app.
  absl::Status ServeExtensions(const app::ApiContext& context, http::Router& router,
                               std::vector<rpc::ServiceEntry>& services) const;
  // For the framework: what Add was given.
  const std::vector<app::internal::AggregatePart>& aggregates() const { return parts_.aggregates; }

 private:
  absl::Status Run(const app::Settings& settings) const;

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
  if constexpr (kHasTags<A>) part.tags = runtime::TaggedCategoryOf<A>(options.upcasters);
  part.placement = runtime::PlacementOf<A>();
  part.upcasters = options.upcasters;
  part.mistake = codec::EventCodec<typename A::Event>::CheckUpcasters(options.upcasters);
  part.recognise = [upcasters = options.upcasters](projection::ProjectionRunner& runner) {
    runner.RecogniseWith<A>(codec::EventCodec<typename A::Event>(upcasters));
  };
  part.open = [options = std::move(options)](runtime::Partition& partition) {
    return std::make_unique<app::internal::CommanderOf<A>>(
        partition, typename runtime::Executor<A>::Options{options.snapshots, options.upcasters});
  };
  parts_.aggregates.push_back(std::move(part));
  return *this;
}

template <class P, Aggregate... As>
App& App::Project() {
  using app::internal::ModelPart;
  parts_.models.push_back({std::string(P::kName),
                           [](projection::ProjectionRunner& runner, const ModelPart::UpcastersOf& upcasters) {
                             return runner.AddWith<P, As...>(
                                 codec::EventCodec<typename As::Event>(upcasters(As::kCategory))...);
                           },
                           {}});
  return *this;
}

template <RunnableProcess P, process::From kFrom, Aggregate... As>
App& App::Process() {
  Add<process::ProcessAggregate<P>>();
  Project<process::TodoList<P, kFrom>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().process = P::kCategory;
  parts_.processes.emplace_back([](process::ProcessRunner& runner) { return runner.Add<P, kFrom>(); });
  return *this;
}

template <RunnableProcess P, Aggregate... As>
App& App::ProcessIf(std::function<std::optional<process::From>()> from) {
  using process::From;
  Add<process::ProcessAggregate<P>>();  // also without it: its events may be in the log
  Project<process::TodoList<P, From::kNow>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().is_wanted = [from] { return from() == From::kNow; };
  parts_.models.back().process = P::kCategory;
  Project<process::TodoList<P, From::kBeginning>, As..., process::ProcessAggregate<P>>();
  parts_.models.back().is_wanted = [from] { return from() == From::kBeginning; };
  parts_.models.back().process = P::kCategory;
  parts_.processes.emplace_back([from](process::ProcessRunner& runner) {
    const std::optional<From> begins = from();
    if (!begins) return absl::OkStatus();
    return *begins == From::kNow ? runner.Add<P, From::kNow>() : runner.Add<P, From::kBeginning>();
  });
  return *this;
}

template <Aggregate A, class C>
App& App::Command(http::Method method, std::string_view path) {
  static_assert(std::is_constructible_v<typename A::Command, const C&>, "the aggregate has no such command");
  parts_.commands.push_back({method, std::string(path), std::string(A::kCategory), &C::default_instance(),
                             &app::internal::CommanderOf<A>::template ExecuteAs<C>});
  return *this;
}

template <class P, class M>
App& App::View(std::string_view path) {
  parts_.views.push_back(
      {app::internal::ViewPart::Kind::kOne, std::string(path), std::string(P::kName), &M::default_instance()});
  return *this;
}

template <class P, class M>
App& App::List(std::string_view path) {
  parts_.views.push_back(
      {app::internal::ViewPart::Kind::kList, std::string(path), std::string(P::kName), &M::default_instance()});
  return *this;
}

}  // namespace daybook

#endif  // DAYBOOK_APP_APP_H_
