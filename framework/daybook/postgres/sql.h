#ifndef DAYBOOK_POSTGRES_SQL_H_
#define DAYBOOK_POSTGRES_SQL_H_

#include <google/protobuf/message.h>
#include <google/protobuf/repeated_field.h>

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/app/caller.h"
#include "daybook/postgres/internal/value.h"

// What projections and query handlers use to reach PostgreSQL. Unqualified names refer to the read model's schema.
//
// A parameter is a string, number, bool, Timestamp, protobuf enum (sent as its name) or protobuf message (as JSON), a
// std::optional of those (nullopt is NULL), or a container of those (as an array).
namespace daybook::postgres {

// Gives a projection one table of current states for each of these aggregates.
//
//   struct Report : daybook::postgres::States<Account> {
//     static constexpr std::string_view kName = "report.v1";
//   };
//
// A table is named after the aggregate's category. Its columns are `id`, `version` and the fields of the state.
template <class... Aggregates>
struct States {
  static constexpr std::size_t kStateTables = sizeof...(Aggregates);
  template <class A>
  static constexpr bool kKeepsStateOf = (std::same_as<A, Aggregates> || ...);
};

// Collects a projection's statements. They are executed later, in order, and commit together with the checkpoint.
//
//   static void On(const Recorded<v1::Paid>& paid, Sql& sql) {
//     sql.Execute("UPDATE totals SET cents = cents + $1 WHERE id = $2", paid.event.cents(), paid.stream.key());
//   }
//
// Thread safety: use it only during the call, on that thread.
// Invariant: a statement sees the state tables as they are after its event's command.
class Sql {
 public:
  virtual ~Sql() = default;

  // Adds one statement, which must not begin or end a transaction. If PostgreSQL refuses its data, the event is parked.
  template <class... Parameters>
  void Execute(std::string_view statement, const Parameters&... parameters) {
    Add({std::string(statement), internal::ValuesOf(parameters...)});
  }

  // Parks the event, as ViewWriter::Fail does.
  virtual void Fail(std::string_view why) = 0;

 private:
  virtual void Add(internal::Statement statement) = 0;
};

// A read-only transaction for the handler of a query. All its statements see the same snapshot.
//
//   v1::Totals totals;
//   DAYBOOK_RETURN_IF_ERROR(reader.Select(*totals.mutable_items(), "SELECT id, cents FROM totals LIMIT $1", 50));
//
// Errors, which the handler can return as they are: kUnavailable (reason DATABASE_UNAVAILABLE); kDeadlineExceeded
// (QUERY_TIMEOUT); kInvalidArgument (BAD_PARAMETER) if a value does not fit its type; kPermissionDenied
// (CLIENT_NOT_ALLOWED) if the caller is restricted, and a table cannot be limited to its clients; and kInternal if the
// statement is wrong, or a column fits no field.
//
// Thread safety: use it only during the handler's call, on that thread.
class Reader {
 public:
  virtual ~Reader() = default;

  virtual const app::Caller& caller() const = 0;

  // Appends one message for each row. A column sets the field of the same name, unless it is NULL.
  template <class M, class... Parameters>
  absl::Status Select(google::protobuf::RepeatedPtrField<M>& rows, std::string_view statement,
                      const Parameters&... parameters) {
    return Fetch({std::string(statement), internal::ValuesOf(parameters...)}, [&rows] { return rows.Add(); });
  }

  // Like Select, for the first row. kNotFound: there is none.
  template <class... Parameters>
  absl::Status SelectOne(google::protobuf::Message& row, std::string_view statement, const Parameters&... parameters) {
    return FetchFirst({std::string(statement), internal::ValuesOf(parameters...)}, row);
  }

 private:
  // `next_row` returns null to skip the remaining rows.
  virtual absl::Status Fetch(const internal::Statement& statement,
                             absl::FunctionRef<google::protobuf::Message*()> next_row) = 0;
  absl::Status FetchFirst(const internal::Statement& statement, google::protobuf::Message& row);
};

// Encodes binary data for a bytea parameter.
std::string Bytes(std::string_view data);

}  // namespace daybook::postgres

#endif  // DAYBOOK_POSTGRES_SQL_H_
