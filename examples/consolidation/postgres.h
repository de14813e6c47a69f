#ifndef DAYBOOK_CONSOLIDATION_POSTGRES_H_
#define DAYBOOK_CONSOLIDATION_POSTGRES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"

struct pg_conn;
struct pg_result;

namespace tables::postgres {

// A value in PostgreSQL's text form; nullopt is NULL.
using Value = std::optional<std::string>;

// Returns an identifier in double quotes.
std::string Quote(std::string_view identifier);

// Builds the text of a one-dimensional array, for use as a parameter.
class Array {
 public:
  void Add(std::optional<std::string_view> element);
  bool empty() const { return elements_.empty(); }
  std::string text() const { return "{" + elements_ + "}"; }

 private:
  std::string elements_;
};

// The rows that a statement returned. Views live as long as the result.
class Result {
 public:
  explicit Result(pg_result* owned);

  int size() const;
  bool is_null(int row, int column) const;
  std::string_view text(int row, int column) const;  // "" for NULL
  Value value(int row, int column) const;
  std::int64_t number(int row, int column) const;  // 0 for NULL
  bool flag(int row, int column) const { return text(row, column) == "t"; }

 private:
  std::shared_ptr<pg_result> result_;
};

// A session in UTF-8 and UTC, with ISO dates.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto database, postgres::Connection::Open(uri));
//   DAYBOOK_ASSIGN_OR_RETURN(auto rows, database.Query("SELECT relkind FROM pg_class WHERE relname = $1", {name}));
//
// No error contains the password. Thread safety: one thread at a time.
class Connection {
 public:
  // Takes a URI or a libpq connection string. Once `stop` is notified, a waiting statement returns kCancelled.
  // kInvalidArgument: the URI is malformed. kUnavailable: the server cannot be reached, or refuses the login.
  static absl::StatusOr<Connection> Open(const std::string& uri, const absl::Notification* stop = nullptr);

  // Executes one statement, or several if there are no parameters, and returns the last result. kUnavailable: the
  // connection is lost. kAborted: a deadlock, or a serialization failure. kFailedPrecondition: any other error.
  absl::StatusOr<Result> Query(const std::string& sql, const std::vector<Value>& parameters = {});
  absl::Status Execute(const std::string& sql, const std::vector<Value>& parameters = {}) {
    return Query(sql, parameters).status();
  }

  // Returns a libpq connection parameter, such as "host"; "" if it is not set.
  std::string Option(std::string_view keyword) const;

 private:
  Connection(pg_conn* owned, const absl::Notification* stop);
  absl::Status AwaitResult();
  absl::Status Lost() const;

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
  const absl::Notification* stop_;
};

// Return the SQLSTATE, and the violated constraint, of an error from Query; "" if it has none.
std::string SqlStateOf(const absl::Status& error);
std::string ConstraintOf(const absl::Status& error);
// Returns whether the error arose within a function that the statement called, such as a trigger.
bool IsFromFunction(const absl::Status& error);

}  // namespace tables::postgres

#endif  // DAYBOOK_CONSOLIDATION_POSTGRES_H_
