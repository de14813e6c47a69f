#ifndef DAYBOOK_APP_EMBEDDED_H_
#define DAYBOOK_APP_EMBEDDED_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/pipeline.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/base/status.h"

namespace grpc {
class ServerBuilder;
}  // namespace grpc

namespace daybook {

namespace app::internal {
struct Api;
}  // namespace app::internal

// Thread safety: a value type.
struct EmbedOptions {
  std::string data_dir;  // required; each app needs its own
  // All apps of a process share one log. Each line goes to the sink of the oldest app that has one, or else to standard
  // error.
  LogSink log = {};
  std::string http_address = {};   // of the REST API; "" = none
  std::string admin_address = {};  // of the console, /metrics and online backups; "" = none
  // Where the rights of REST and gRPC callers come from. An app with access rules needs one of these to serve them.
  app::AdmissionOptions admission = {};
  bool open_access = false;
  bool behind_proxy = false;  // only a proxy that authenticates callers can reach `http_address`
  // Creates the log first. Set it only for the first start: it is refused if data_dir has a store. Without it, only a
  // missing directory is created, and only if the two addresses above are on loopback or empty.
  bool init = false;
  // Changes the other settings that Main takes from flags, such as `partitions`. May be empty.
  std::function<void(app::Settings&)> adjust = {};
};

// The options and results of an EmbeddedApp's calls. Thread safety: value types.
namespace app {

struct ExecuteOptions {
  std::string idempotency_key = {};           // a repeated call returns the first outcome; "" = none
  std::string if_match = {};                  // the ViewRow::etag that must still be current; "" = any
  absl::Duration wait = absl::Seconds(5);     // for the read models to show the write; zero = do not wait
  Caller caller = Caller::Unlimited("host");  // the actor of the events, and the subject of the access rules
};

struct ViewOptions {
  std::string token = {};                      // a WriteResult::token whose write the result must show
  absl::Duration wait = Pipeline::kTokenWait;  // for that write, or for the read model to catch up after a start
  Caller caller = Caller::Unlimited("host");
};

struct ListQuery {
  std::vector<std::string> variables = {};                        // the values of the path's variables, in order
  std::vector<std::pair<std::string, std::string>> filters = {};  // as in REST: filters, ranges, sort and q
  std::size_t limit = 50;                                         // at most 200
  std::string cursor = {};                                        // the previous page's next_cursor
};

template <class M>
struct ViewRow {
  M value;
  std::string etag;                   // "" if M has no field `version`
  std::uint64_t missing_changes = 0;  // as the header Missing-Changes
};

template <class M>
struct ViewPage {
  std::vector<M> items;
  std::string next_cursor;            // "" on the last page; earlier pages may be short or empty
  std::uint64_t missing_changes = 0;  // as the header Missing-Changes
  std::uint64_t total = 0;            // of all pages, if the list has App::WithTotal
  bool total_is_exact = false;        // otherwise, there may be more rows
};

}  // namespace app

// A service that runs inside another program, with its read models, sagas, schedules and extensions.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto payees, app.Embed({.data_dir = dir, .log = sink}));
//   DAYBOOK_ASSIGN_OR_RETURN(auto written, payees->Execute<Payee>("7", command, {.idempotency_key = "a1"}));
//   auto entry = payees->Get<Directory, v1::Entry>({"7"}, {.token = written.token});
//
// The calls follow the rules of the declared routes, and fail with the same reasons. docs/guides/embedding.md has more.
//
// Thread safety: every method from any of the host's threads. The calls block, so the app's own callbacks must not make
// them.
class EmbeddedApp {
 public:
  // Stops the app gracefully, after which its sink is not called. If a gRPC server or builder still has the app's
  // services, the app stops when that is destroyed. During exit, it may end with the process instead.
  ~EmbeddedApp();
  EmbeddedApp(const EmbeddedApp&) = delete;
  EmbeddedApp& operator=(const EmbeddedApp&) = delete;

  // Executes a command on the aggregate `id`, and returns once its outcome is durable. A rejection is an outcome, in
  // `outcome.rejection`. The command needs no route. Fails like Pipeline::Execute, or with kInvalidArgument if the app
  // lacks the aggregate or an argument is invalid.
  template <Aggregate A, class C>
  absl::StatusOr<app::WriteResult> Execute(std::string_view id, const C& command,
                                           const app::ExecuteOptions& options = {}) const {
    return ExecuteMessage(PartOf<A, C>(), id, command, options);
  }

  // Like Execute, for a new aggregate with a generated id, which is `outcome.stream.key()`.
  template <Aggregate A, class C>
  absl::StatusOr<app::WriteResult> Create(const C& command, const app::ExecuteOptions& options = {}) const {
    return ExecuteMessage(PartOf<A, C>(), std::nullopt, command, options);
  }

  // Returns a row of App::View<P, M>, given the values of its path's variables. kNotFound: there is no such row.
  // kUnavailable: as Pipeline::WhenFresh and CheckModel. kInvalidArgument: the app declares no such view.
  template <class P, class M>
  absl::StatusOr<app::ViewRow<M>> Get(const std::vector<std::string>& variables,
                                      const app::ViewOptions& options = {}) const {
    DAYBOOK_ASSIGN_OR_RETURN(auto row, GetMessage(P::kName, M::default_instance(), variables, options));
    return app::ViewRow<M>{std::move(static_cast<M&>(*row.value)), std::move(row.etag), row.missing_changes};
  }

  // Returns a page of App::List<P, M>. Fails like Get.
  template <class P, class M>
  absl::StatusOr<app::ViewPage<M>> List(const app::ListQuery& query = {}, const app::ViewOptions& options = {}) const {
    DAYBOOK_ASSIGN_OR_RETURN(auto read, ListMessages(P::kName, M::default_instance(), query, options));
    app::ViewPage<M> page = {{}, std::move(read.next_cursor), read.missing_changes, read.total, read.total_is_exact};
    for (const auto& item : read.items) page.items.push_back(std::move(static_cast<M&>(*item)));
    return page;
  }

  // Returns the response of the App::Query with these types, without an ETag. Fails like Get, or like the handler.
  template <class Response, class Request>
  absl::StatusOr<app::ViewRow<Response>> Query(const Request& request, const app::ViewOptions& options = {}) const {
    DAYBOOK_ASSIGN_OR_RETURN(auto read, QueryMessage(request, Response::default_instance(), options));
    return app::ViewRow<Response>{std::move(static_cast<Response&>(*read.value)), "", read.missing_changes};
  }

  // Adds the app's gRPC services to the host's server. Those of the package daybook.v1 have the same names in every
  // app, so all apps but one need an `authority`, which clients of these services then send as :authority.
  // kInvalidArgument: the app has access rules, but EmbedOptions does not say where callers' rights come from.
  // kFailedPrecondition: the services were added before.
  absl::Status AddServicesTo(::grpc::ServerBuilder& builder, const std::string& authority = "");

  // Return what /readyz and /metrics would show.
  const observe::Health& health() const;
  observe::Metrics& metrics() const;
  // Returns the engine, for calls that must not block. It applies no access rules.
  app::Engine& engine() const;
  // Return the ports that were actually bound, or 0.
  std::uint16_t http_port() const;
  std::uint16_t admin_port() const;

 private:
  friend class App;
  struct Impl;
  using Message = google::protobuf::Message;

  explicit EmbeddedApp(std::shared_ptr<Impl> impl);

  template <Aggregate A, class C>
  static app::internal::CommandPart PartOf() {
    static_assert(std::is_constructible_v<typename A::Command, const C&>, "the aggregate has no such command");
    return {http::Method::kPost, "", std::string(A::kCategory), &C::default_instance(),
            &app::internal::CommandHandlerOf<A>::template ExecuteAs<C>};
  }
  const app::internal::Api& api() const;
  absl::StatusOr<app::WriteResult> ExecuteMessage(const app::internal::CommandPart& part,
                                                  std::optional<std::string_view> id, const Message& command,
                                                  const app::ExecuteOptions& options) const;
  absl::StatusOr<app::ViewRow<std::unique_ptr<Message>>> GetMessage(std::string_view model, const Message& type,
                                                                    const std::vector<std::string>& variables,
                                                                    const app::ViewOptions& options) const;
  absl::StatusOr<app::ViewPage<std::unique_ptr<Message>>> ListMessages(std::string_view model, const Message& type,
                                                                       const app::ListQuery& query,
                                                                       const app::ViewOptions& options) const;
  absl::StatusOr<app::ViewRow<std::unique_ptr<Message>>> QueryMessage(const Message& request, const Message& type,
                                                                      const app::ViewOptions& options) const;

  const std::shared_ptr<Impl> impl_;
};

}  // namespace daybook

#endif  // DAYBOOK_APP_EMBEDDED_H_
