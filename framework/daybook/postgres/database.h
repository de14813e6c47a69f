#ifndef DAYBOOK_POSTGRES_DATABASE_H_
#define DAYBOOK_POSTGRES_DATABASE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/caller.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/query.h"
#include "daybook/postgres/internal/definition.h"
#include "daybook/postgres/sql.h"

namespace daybook::postgres {

// Thread safety: a value type.
struct DatabaseOptions {
  std::string url;                    // postgresql://USER@HOST:PORT/DATABASE, or a libpq connection string
  std::string password_file = {};     // read for each new connection; "" = none
  std::size_t query_connections = 4;  // each has a thread
  absl::Duration query_timeout = absl::Seconds(10);  // including the wait for a connection
};

// A PostgreSQL database that holds read models, each in a schema of its own. docs/guides/postgres.md is the guide.
//
//   const auto database = daybook::postgres::Database::FromSettings();   // --postgres_url
//   app.ProjectTo<Report, Account>(database);
//   app.Query<Report, v1::ReportRequest, v1::Totals>("/report", database.Read<Report>(&FindTotals));
//
// A projection has a kName. For each of its aggregates, it derives from States, or has one On for each event, or both
// (sql.h). It may also have a ParkingKey (core/projection.h), and statements that create its own tables and indexes:
//
//   static constexpr std::string_view kSchema = "CREATE TABLE totals (id text PRIMARY KEY, cents bigint)";
//
// A restricted caller's query sees only the rows of its clients, and may read only tables with the owner column, or
// those that belong to no client:
//
//   static constexpr std::array kSharedTables = {"currency"};
//
// Thread safety: copies share their state. Use them with one App, from one thread, and run one service of it at a time.
// Invariants:
//   1. Each event takes effect exactly once, and no transaction ends inside a command, unless a state row is refused.
//   2. Tables that were built from another history of the log, or by another fold, are neither written nor served.
//   3. Neither commands nor the service's readiness depend on the database.
//   4. No error and no log line contains the password.
//   5. Unless its query is Shared, a handler gets no row, and no total over rows, that its caller may not read.
class Database {
 public:
  explicit Database(DatabaseOptions options);

  // Takes the options from the --postgres_… settings. The service does not start without --postgres_url.
  static Database FromSettings();
  // Like FromSettings, but without --postgres_url, the service runs without these read models.
  static Database IfConfigured();

  // Returns a handler for App::Query. It calls `read` on a thread of the connection pool, with P's served version.
  template <class P, class Request, class Response>
  auto Read(absl::StatusOr<Response> (*read)(const Request&, Reader&)) const {
    return [self = *this, read](const Request& request, const app::Caller& caller, QueryReply<Response> reply) {
      self.Submit(P::kName, *Request::descriptor(), caller,
                  [read, request, reply = std::move(reply)](absl::StatusOr<Reader*> reader) mutable {
                    if (!reader.ok()) return reply(reader.status());
                    reply(read(request, **reader));
                  });
    };
  }

 private:
  friend class daybook::App;
  class Impl;
  using OptionsSource = std::function<std::optional<DatabaseOptions>()>;  // nullopt disables the read models

  Database(std::in_place_t /*tag*/, OptionsSource options);
  // App::ProjectTo calls it.
  template <class P, class... As>
  app::internal::ModelPart Declare(std::vector<std::shared_ptr<app::Extension>>& extensions) const {
    return Add(internal::Define<P, As...>(), extensions);
  }
  app::internal::ModelPart Add(internal::Definition definition,
                               std::vector<std::shared_ptr<app::Extension>>& extensions) const;
  void Submit(std::string_view model, const google::protobuf::Descriptor& request, const app::Caller& caller,
              absl::AnyInvocable<void(absl::StatusOr<Reader*>)> read) const;

  std::shared_ptr<Impl> impl_;
};

}  // namespace daybook::postgres

#endif  // DAYBOOK_POSTGRES_DATABASE_H_
