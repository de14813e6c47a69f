#ifndef DAYBOOK_POSTGRES_INTERNAL_CONNECTION_H_
#define DAYBOOK_POSTGRES_INTERNAL_CONNECTION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/database.h"
#include "daybook/postgres/internal/value.h"

struct pg_conn;
struct pg_result;

namespace daybook::postgres::internal {

// PostgreSQL silently truncates longer identifiers.
inline constexpr std::size_t kIdentifierBytesMax = 63;

// Returns an identifier in double quotes.
std::string Quote(std::string_view identifier);

// Returns whether libpq accepts the URL, and would not quote a part of its password in an error.
bool IsWellFormedUrl(const std::string& url);

// Returns the SQLSTATE of a Connection's error; "" if it has none.
std::string SqlStateOf(const absl::Status& error);

// The rows that a statement returned. Views live as long as the result. Thread safety: const.
class Result {
 public:
  explicit Result(pg_result* owned);

  int rows() const;
  int columns() const;
  std::string_view name(int column) const;
  bool is_null(int row, int column) const;
  std::string_view text(int row, int column) const;  // "" for NULL
  std::uint64_t number(int row, int column) const;   // 0 for NULL
  std::string bytes(int row, int column) const;      // decodes a bytea, and leaves other types as they are

 private:
  std::unique_ptr<pg_result, void (*)(pg_result*)> result_;
};

// Thread safety: a value type.
struct SessionOptions {
  std::string application;                                         // identifies the session in pg_stat_activity
  std::vector<std::pair<std::string, std::string>> settings = {};  // neither part has an apostrophe
  bool only_reads = false;  // a read-only server will do, unless the URL offers several
};

// A session in UTF-8 and UTC. The code of an error says what the caller should do:
//   kInvalidArgument     the data was refused, and would be refused again
//   kFailedPrecondition  the statement, the tables or the rights are wrong
//   kAborted             another transaction was in the way: retry
//   any other            open a new connection
//
// Behind a pooler, each transaction may get another server process. So nothing is then left in the session: each
// transaction repeats the settings, and no statement has a name.
//
// Thread safety: one thread at a time.
class Connection {
 public:
  // Is called ten times a second while the server is silent. An error ends the wait, and the connection.
  using OnSilence = std::function<absl::Status(absl::Duration silence)>;

  static absl::StatusOr<Connection> Open(const DatabaseOptions& options, SessionOptions session, OnSilence on_silence);
  // Opens a connection for one short task. It gives up if the server is silent for `silence_max`.
  static absl::StatusOr<Connection> OpenBriefly(const DatabaseOptions& options, SessionOptions session,
                                                absl::Duration silence_max);

  // Returns the session's process on the server; nullopt behind a pooler.
  std::optional<std::uint64_t> backend() const { return backend_; }

  // Calls `notify` after each response of the server.
  void OnResponse(std::function<void()> notify) { on_response_ = std::move(notify); }

  // These begin a transaction. The second one only reads, from one snapshot, and looks for names in `schema`.
  absl::Status Begin();
  absl::Status BeginSnapshot(std::string_view schema);
  // Returns the statements that do the same as Begin in a pipeline.
  std::vector<Statement> BeginStatements() const;

  // Executes any number of statements without parameters. They have the settings only within a transaction.
  absl::Status Script(const std::string& sql);

  absl::StatusOr<Result> Query(const Statement& statement);
  template <class... Parameters>
  absl::StatusOr<Result> Query(std::string sql, const Parameters&... parameters) {
    return Query(Statement{std::move(sql), ValuesOf(parameters...)});
  }

  // Sends prepared statements without waiting. Call Sync before any other method, even after an error.
  absl::Status Pipeline(std::span<const Statement> statements);
  // Returns one result for each statement of the pipeline, or the first error. The server skips all later statements.
  absl::StatusOr<std::vector<Result>> Sync();

  // Commits the open transaction if `outcome` is OK. Otherwise rolls it back, and returns `outcome`.
  absl::Status Finish(const absl::Status& outcome);
  // Does nothing outside a transaction.
  absl::Status Rollback();

 private:
  Connection(pg_conn* owned, OnSilence on_silence);

  absl::Status Configure(SessionOptions session);
  // Both record the error in broken_.
  absl::Status Lost();
  absl::Status AwaitResult();
  // Reads all results of one request, and returns the last one, or the first error.
  absl::StatusOr<Result> Collect();
  // "" sends the statement's text instead of a prepared statement.
  absl::Status Send(const Statement& statement, const std::string& prepared);

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
  OnSilence on_silence_;
  std::function<void()> on_response_;  // may be empty
  std::optional<std::uint64_t> backend_;
  std::string local_settings_;  // the statement that starts each transaction behind a pooler; otherwise empty
  absl::Status broken_;
  StringMap<std::string> prepared_;  // the names, by statement
  std::uint64_t names_used_ = 0;
  std::vector<std::optional<std::string>> pipeline_;  // the text that a request prepares; nullopt if it executes one
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_CONNECTION_H_
