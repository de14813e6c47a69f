#ifndef DAYBOOK_APP_INTERNAL_SERVICE_PARTS_H_
#define DAYBOOK_APP_INTERNAL_SERVICE_PARTS_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/event_parts.h"
#include "daybook/app/internal/query_part.h"
#include "daybook/app/internal/request_parts.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/aggregate.h"
#include "daybook/http/types.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/internal/placement.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/key_value.h"

namespace daybook::process {
template <class Definition>
class Saga;
namespace internal {
struct SagaDefinition;
}  // namespace internal
}  // namespace daybook::process

// What a service is made of, with the user's types behind functions: everything that works on it is compiled once.
namespace daybook {
class App;
}  // namespace daybook

namespace daybook::app {
class Engine;
}  // namespace daybook::app

namespace daybook::app::internal {

using google::protobuf::Message;

// Asked of an aggregate's state before a command is looked at; null = everybody may.
using StateGuard = std::function<absl::Status(const Message& state)>;

// One aggregate on a running partition. Thread safety: every method from any thread.
class CommandHandler {
 public:
  virtual ~CommandHandler() = default;

  // `command` is of a type that the aggregate decides. It is moved from.
  using Execute = void (*)(CommandHandler&, std::string_view key, Message& command, runtime::CommandOptions&& options,
                           StateGuard guard, runtime::OutcomeHandler done);

  // Makes the router pass the aggregate's commands to it.
  virtual void AddTo(bus::CommandRouter& router) = 0;

  // The state as of the durable log.
  virtual absl::StatusOr<std::unique_ptr<Message>> Load(std::string_view key) = 0;

  virtual const runtime::internal::AggregateOps* ops() const { return nullptr; }
};

template <Aggregate A>
class CommandHandlerOf final : public CommandHandler {
 public:
  CommandHandlerOf(runtime::Partition& partition, typename runtime::Executor<A>::Options options)
      : ops_(
            partition.Register(std::make_unique<runtime::internal::TypedOps<A>>(options.snapshots, options.upcasters))),
        executor_(partition, std::move(options)) {}

  template <class C>
  static void ExecuteAs(CommandHandler& command_handler, std::string_view key, Message& command,
                        runtime::CommandOptions&& options, StateGuard guard, runtime::OutcomeHandler done) {
    runtime::Executor<A>& executor = static_cast<CommandHandlerOf&>(command_handler).executor_;
    executor.ExecuteGuarded(key, std::move(static_cast<C&>(command)), std::move(options), std::move(guard),
                            std::move(done));
  }

  runtime::Executor<A>& executor() { return executor_; }
  const runtime::internal::AggregateOps* ops() const override { return &ops_; }
  void AddTo(bus::CommandRouter& router) override { router.Add(executor_); }

  absl::StatusOr<std::unique_ptr<Message>> Load(std::string_view key) override {
    auto loaded = executor_.Load(key);
    if (!loaded.ok()) return std::move(loaded).status();
    return std::make_unique<typename A::State>(std::move(loaded->state));
  }

 private:
  const runtime::internal::AggregateOps& ops_;  // the executor gets the same ones
  runtime::Executor<A> executor_;
};

// How the events of an aggregate make its state.
struct StateFold {
  const Message* empty = nullptr;  // the default instance
  // kNotFound: no event of this aggregate. kDataLoss: damaged.
  std::function<absl::Status(std::string_view type, std::string_view data, Message& state)> add;
  const Message* instance_state = nullptr;  // the default instance of a process manager's own state
  const Message* saga_data = nullptr;       // the default instance of a saga's data
};

template <class A>
const Message* InstanceStateOf() {
  if constexpr (requires { static_cast<const Message*>(&A::InstanceState::default_instance()); }) {
    return &A::InstanceState::default_instance();
  }
  return nullptr;
}

template <class A>
const Message* SagaDataOf() {
  if constexpr (requires { static_cast<const Message*>(&A::Manager::RunData::default_instance()); }) {
    return &A::Manager::RunData::default_instance();
  }
  return nullptr;
}

template <class... Es>
std::vector<const google::protobuf::FileDescriptor*> SchemasOf(const std::variant<Es...>*) {
  return {Es::descriptor()->file()...};
}

template <class... Ms>
std::vector<std::string> TypeNamesOf(const std::variant<Ms...>*) {
  return {std::string(codec::TypeName<Ms>())...};
}

template <class... Ms>
std::vector<const Message*> DefaultsOf(const std::variant<Ms...>*) {
  return {&Ms::default_instance()...};
}

template <Aggregate A>
StateFold StateFoldOf(codec::Upcasters upcasters) {
  using State = typename A::State;
  return {&State::default_instance(),
          [codec = codec::EventCodec<typename A::Event>(std::move(upcasters))](std::string_view type,
                                                                               std::string_view data, Message& state) {
            typename A::Event event;
            return codec.DecodeEach(type, data, event, [&](auto /*part*/) {
              std::visit([&](const auto& message) { A::Evolve(static_cast<State&>(state), message); }, event);
              return absl::OkStatus();
            });
          },
          InstanceStateOf<A>(), SagaDataOf<A>()};
}

struct AggregatePart {
  std::string category;
  StateFold fold;
  std::vector<const google::protobuf::FileDescriptor*> schemas;  // of its events
  std::vector<EventPart> events;
  std::vector<const Message*> public_types;  // empty if its stored events are public
  codec::Upcasters upcasters;
  absl::Status mistake;                         // in the upcasters
  std::optional<runtime::TaggedCategory> tags;  // of its events, if they have some
  runtime::Placement placement;
  std::function<std::unique_ptr<CommandHandler>(runtime::Partition&)> open;
  std::function<void(projection::ProjectionRunner&)> recognise;
  decltype(process::internal::StepCode::new_slots) process_inputs = nullptr;  // set if it is a process manager
  std::vector<std::string> command_types = {};
  std::uint64_t fold_version = 0;             // its kFoldVersion
  std::vector<const Message*> commands = {};  // the default instances
  bool is_used_by_others = false;             // a Decide of the program reads or changes it
};

// Returns what App::Guard asks of an aggregate's state.
using GuardFactory = std::function<absl::StatusOr<StateGuard>(Engine& engine, std::string_view id)>;

struct CommandPart {
  // Returns the default instance of what callers send.
  const Message& RequestType() const { return request ? *request->type : *type; }

  http::Method method;
  std::string path;
  std::string category;
  const Message* type;  // the default instance
  CommandHandler::Execute execute;
  std::vector<std::string> roles = {};
  std::vector<rules::CallerRule> caller_rules = {};
  bool is_unprotected = false;
  bool requires_if_match = false;
  bool needs_all_clients = false;
  std::optional<RequestPart> request = {};  // nullopt = callers send the command itself
  GuardFactory guard = {};
};

struct ModelPart {
  std::string name;
  // Gets the upcasters of an aggregate by its category.
  using UpcastersOf = std::function<codec::Upcasters(std::string_view category)>;
  std::function<absl::Status(projection::ProjectionRunner&, const UpcastersOf&)> add;
  std::function<bool()> is_wanted;  // by the service's settings; empty = always
  std::string process = {};         // the category of the process manager whose to-do list it is; "" = none
  std::vector<std::pair<std::string, const Message*>> folded = {};  // the categories and states that it stores
  std::vector<std::string> categories = {};                         // whose events it reads
  bool is_external = false;                // an extension keeps it in another database, and `add` does nothing
  std::vector<HandlerPart> handlers = {};  // none if it takes states
  codec::internal::RowTypes rows = {};
};

struct ViewPart {
  enum class Kind { kOne, kList, kTotals };

  // Returns the message fields that App::Showing names, outermost first, or none if they do not exist.
  std::vector<const google::protobuf::FieldDescriptor*> ShownFields() const;
  // Returns the path's variables that make the rows' keys.
  std::vector<std::string> KeyVariables() const;

  Kind kind;
  std::string path;
  std::string model;
  const Message* type;  // the default instance
  std::vector<std::string> roles = {};
  bool is_shared = false;
  std::vector<std::string> indexed = {};  // field names
  std::vector<std::string> sorted = {};
  std::vector<std::string> searched = {};
  std::vector<rules::CallerRule> caller_rules = {};
  bool is_unprotected = false;
  std::optional<std::size_t> total_max = {};  // nullopt = the pages have no total
  std::string shown_field = {};               // "" = responses have the whole row
  std::vector<totals::Group> groups = {};
  std::vector<std::string> summed = {};
  std::optional<FilterPart> filters = {};  // nullopt = callers filter by the rows' fields
  std::optional<HtmlPart> html = {};
};

// Decodes a stored event into the events that it stands for today.
using EventDecoder =
    std::function<absl::StatusOr<std::vector<std::unique_ptr<Message>>>(std::string_view type, std::string_view data)>;

template <Aggregate A>
EventDecoder EventDecoderOf(const codec::Upcasters& upcasters) {
  return [codec = codec::EventCodec<typename A::Event>(upcasters)](std::string_view type,
                                                                   std::string_view data) -> EventDecoder::result_type {
    std::vector<std::unique_ptr<Message>> events;
    const auto add = [&]<class E>(const E& event) { events.push_back(std::make_unique<E>(event)); };
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<typename A::Event> parts, codec.DecodeAll(type, data));
    for (const typename A::Event& part : parts) std::visit(add, part);
    return events;
  };
}

// A route that reads an aggregate's past from the log.
struct HistoryPart {
  enum class Kind { kEvents, kState };
  Kind kind;
  std::string path;
  std::string category;
  EventDecoder (*decoder_of)(const codec::Upcasters&) = nullptr;  // only for kEvents
  std::vector<std::string> roles = {};
  std::vector<rules::CallerRule> caller_rules = {};
  bool is_unprotected = false;
};

// A read model and the one that it is a newer version of, by their names.
struct VersionPart {
  std::string newer;
  std::string older;
};

struct SagaPart {
  std::string category;
  std::vector<std::string> start_types;
  bool is_cancellable = false;
  process::internal::SagaDefinition (*definition)() = nullptr;
};

template <class Definition>
std::optional<SagaPart> SagaPartOf(const process::Saga<Definition>*, std::string_view category) {
  return SagaPart{std::string(category), TypeNamesOf(static_cast<const typename Definition::StartsOn*>(nullptr)),
                  !std::is_void_v<typename Definition::CancelsOn>, &process::Saga<Definition>::SagaDefinition};
}
// For a process manager that is not a saga.
inline std::optional<SagaPart> SagaPartOf(const void*, std::string_view) { return std::nullopt; }

struct OutboxPart {
  process::internal::OutboxCode code;
  std::unique_ptr<runtime::internal::AggregateOps> (*new_source_ops)(const codec::Upcasters&);
};

template <class O, class A>
OutboxPart OutboxPartOf() {
  return {process::internal::OutboxCodeOf<O, A>(),
          [](const codec::Upcasters& upcasters) -> std::unique_ptr<runtime::internal::AggregateOps> {
            return std::make_unique<runtime::internal::TypedOps<A>>(runtime::SnapshotPolicy::Never(), upcasters);
          }};
}

// The rule of App::Protect.
struct ProtectionPart {
  std::string category;  // "" for a row type
  const Message* type;   // the default instance of the state or the row
  rules::CallerRule rule;
};

// The error of App::IfMissing.
struct MissingPart {
  std::string category;  // "" for a message type
  const Message* type;   // the default instance; null for an aggregate
  absl::Status error;
};

// Says whose aggregates a process manager or an outbox may change.
struct ProcessReach {
  std::string category;
  std::vector<std::string> followed;  // the categories whose events it gets
  std::optional<SagaPart> saga = {};
  std::optional<OutboxPart> outbox = {};
  bool is_across_owners = false;
};

struct ServiceParts {
  std::vector<AggregatePart> aggregates;
  std::vector<ModelPart> models;
  std::vector<VersionPart> versions;
  std::vector<CommandPart> commands;
  std::vector<ViewPart> views;
  std::vector<HistoryPart> histories;
  std::vector<QueryPart> queries;
  std::vector<std::function<absl::Status(process::ProcessRunner&)>> processes;
  std::vector<ProcessReach> reaches;         // one for each of `processes`
  std::vector<std::string> replaced_models;  // of earlier releases: their tables are removed
  std::string owner_field;                   // "" = not declared
  std::vector<std::string> shared_categories;
  std::string operations_path = "/operations";
  std::vector<std::string> uuid_variables;
  std::vector<MissingPart> missing;
  std::string error_domain;  // "" = the service's name
  bool has_default_rights = false;
  enum class Route { kNone, kCommand, kView, kHistory, kQuery };
  Route last_route = Route::kNone;  // the kind of the most recently declared route
  bool follows_route = false;       // no aggregate, read model or extension was added since
  absl::Status mistake;             // the first misuse of a method of App
  std::optional<Authentication> authentication;
  bool has_caller_rules = false;
  std::vector<ProtectionPart> protections;
  // If these are only some of an app's parts, the access rules come from all of them. May be null.
  std::shared_ptr<const ServiceParts> whole;
  // Gives the read models the indexes of their lists. App sets it.
  absl::Status (*add_indexes)(const ServiceParts&, projection::ProjectionRunner&) = nullptr;

  void NoteRoute(Route kind) {
    last_route = kind;
    follows_route = true;
  }
  std::string OwnerField() const { return owner_field.empty() ? "client_id" : owner_field; }
  // Returns the oldest version of a read model, which identifies all of its versions.
  std::string FirstVersionOf(std::string model) const;
  bool DeclaresRoutes() const { return !commands.empty() || !views.empty() || !histories.empty() || !queries.empty(); }
  bool DeclaresLists() const;
  // Returns the first view of the query's read model whose path the query's path is below, or null.
  const ViewPart* ViewAbove(const QueryPart& query) const;

  // Returns each query once for each of its read models.
  std::vector<QueryPart> QueriesPerSource() const;
};

// Returns everything that the app has declared.
const ServiceParts& PartsOf(const App& app);

// Adds the service's read models to a runner, and makes the events of its other aggregates known.
absl::Status AddModels(const ServiceParts& parts, store::KeyValue& read_models, projection::ProjectionRunner& runner);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_SERVICE_PARTS_H_
