#include "daybook/postgres/internal/connection.h"

#include <libpq-fe.h>
#include <poll.h>

#include <algorithm>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/hex.h"
#include "daybook/base/status.h"

namespace daybook::postgres::internal {
namespace {

constexpr char kSqlStatePayload[] = "postgresql.org/sqlstate";
constexpr char kBeginWriting[] = "BEGIN ISOLATION LEVEL READ COMMITTED";
constexpr int kSilencePollMs = 100;
constexpr char kHasNul[] = "text cannot contain NUL";
// Bounds the memory of both sides if a projection builds its statements from its data.
constexpr std::size_t kPreparedMax = 256;

absl::StatusCode CodeOf(std::string_view state) {
  const auto is_in = [state](std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes, [state](std::string_view prefix) { return state.starts_with(prefix); });
  };
  // Cardinality, data, constraints, triggers, check options, size limits, and errors raised by functions.
  if (is_in({"21", "22", "23", "27", "44", "54", "P0"})) return absl::StatusCode::kInvalidArgument;
  // Deadlocks, serialization failures, and lock timeouts.
  if (is_in({"40", "55P03"})) return absl::StatusCode::kAborted;
  if (state == "57014") return absl::StatusCode::kDeadlineExceeded;
  if (state == "08P01") return absl::StatusCode::kFailedPrecondition;  // a wrong number of parameters
  // Connections, a server that has become a standby, resources, shutdowns, and I/O.
  if (is_in({"08", "25006", "25P03", "53", "57", "58"})) return absl::StatusCode::kUnavailable;
  return absl::StatusCode::kFailedPrecondition;
}

absl::Status SqlError(const std::string& state, std::string message) {
  if (state == "22021" && message.ends_with("0x00")) message = kHasNul;
  // A data error quotes the value, which may be personal. The same holds for every DETAIL, so that is never shown.
  if (const std::size_t first = message.find('"'); state.starts_with("22") && first != std::string::npos) {
    message.replace(first, message.rfind('"') - first + 1, "\"...\"");
  }
  absl::Status error(CodeOf(state), absl::StrCat("PostgreSQL: ", message, " (SQLSTATE ", state, ")"));
  error.SetPayload(kSqlStatePayload, absl::Cord(state));
  return error;
}

absl::Status ErrorOf(const PGresult* result) {
  const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const char* const message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  if (state == nullptr || message == nullptr) return absl::UnavailableError("PostgreSQL: the connection was lost");
  // PgBouncer reports all its failures as protocol violations, just before it closes the connection.
  const char* const severity = PQresultErrorField(result, PG_DIAG_SEVERITY);
  const bool is_from_pooler =
      std::string_view(state) == "08P01" && severity != nullptr && std::string_view(severity) == "FATAL";
  return SqlError(is_from_pooler ? "08006" : state, message);
}

// libpq would cut the text at the NUL.
absl::Status CheckParameters(const Statement& statement) {
  for (std::size_t i = 0; i < statement.parameters.size(); ++i) {
    if (!statement.formats.empty() && statement.formats[i] != 0) continue;
    const Value& parameter = statement.parameters[i];
    if (parameter && parameter->find('\0') != std::string::npos) return SqlError("22021", kHasNul);
  }
  return absl::OkStatus();
}

}  // namespace

std::string Quote(std::string_view identifier) {
  return absl::StrCat("\"", absl::StrReplaceAll(ToAbsl(identifier), {{"\"", "\"\""}}), "\"");
}

bool IsWellFormedUrl(const std::string& url) {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(PQconninfoParse(url.c_str(), nullptr),
                                                                               PQconninfoFree);
  if (options == nullptr) return false;
  // An unescaped @ or / moves a part of the password into one of these fields.
  for (const PQconninfoOption* option = options.get(); option->keyword != nullptr; ++option) {
    const std::string_view name = option->keyword;
    const std::string_view value = option->val == nullptr ? "" : option->val;
    if (name == "port" && value.find_first_not_of("0123456789,") != std::string_view::npos) return false;
    if ((name == "host" || name == "dbname") && value.find('@') != std::string_view::npos) return false;
  }
  return true;
}

std::string SqlStateOf(const absl::Status& error) {
  return std::string(error.GetPayload(kSqlStatePayload).value_or(absl::Cord()));
}

Result::Result(pg_result* owned) : result_(owned, PQclear) {}

int Result::rows() const { return PQntuples(result_.get()); }
int Result::columns() const { return PQnfields(result_.get()); }
std::string_view Result::name(int column) const { return PQfname(result_.get(), column); }
bool Result::is_null(int row, int column) const { return PQgetisnull(result_.get(), row, column) != 0; }

std::string_view Result::text(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column), static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

std::uint64_t Result::number(int row, int column) const {
  std::uint64_t number = 0;
  return absl::SimpleAtoi(ToAbsl(text(row, column)), &number) ? number : 0;
}

std::string Result::bytes(int row, int column) const {
  if (PQftype(result_.get(), column) != kByteaOid || is_null(row, column)) return std::string(text(row, column));
  return daybook::internal::DecodeHex(text(row, column).substr(2)).value_or("");
}

Connection::Connection(pg_conn* owned, OnSilence on_silence)
    : connection_(owned, PQfinish), on_silence_(std::move(on_silence)) {}

absl::StatusOr<Connection> Connection::Open(const DatabaseOptions& options, SessionOptions session,
                                            OnSilence on_silence) {
  absl::StatusOr<std::string> password = std::string();
  if (!options.password_file.empty()) password = ReadSecretFile(options.password_file);
  if (!password.ok()) return absl::UnavailableError(password.status().message());
  const bool takes_any_server = session.only_reads && options.url.find(',') == std::string::npos;
  // A later entry overrides an earlier one, unless it is empty.
  const std::initializer_list<std::pair<const char*, const char*>> settings = {
      {"connect_timeout", "5"},
      {"keepalives_idle", "15"},
      {"keepalives_interval", "5"},
      {"keepalives_count", "3"},
      {"tcp_user_timeout", "30000"},
      {"target_session_attrs", takes_any_server ? "" : "read-write"},
      {"dbname", options.url.c_str()},
      {"password", password->c_str()},
      {"client_encoding", "UTF8"},
      {"application_name", session.application.c_str()},
      {nullptr, nullptr}};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : settings) {
    names.push_back(name);
    values.push_back(value);
  }
  Connection opened(PQconnectdbParams(names.data(), values.data(), /*expand_dbname=*/1), std::move(on_silence));
  PGconn* const raw = opened.connection_.get();
  if (PQstatus(raw) != CONNECTION_OK || PQsetnonblocking(raw, 1) != 0) return opened.Lost();
  const auto ignore = [](void* /*context*/, const char* /*notice*/) {};
  PQsetNoticeProcessor(raw, ignore, nullptr);  // the default prints to standard error
  DAYBOOK_RETURN_IF_ERROR(opened.Configure(std::move(session)));
  return opened;
}

absl::StatusOr<Connection> Connection::OpenBriefly(const DatabaseOptions& options, SessionOptions session,
                                                   absl::Duration silence_max) {
  // The server would keep an abandoned session waiting for a lock.
  session.settings.emplace_back("lock_timeout", absl::StrCat(absl::ToInt64Milliseconds(silence_max / 2)));
  return Open(options, std::move(session), [silence_max](absl::Duration silence) {
    return silence < silence_max ? absl::OkStatus() : absl::UnavailableError("PostgreSQL does not respond");
  });
}

absl::Status Connection::Configure(SessionOptions session) {
  // A pooler greets its clients with an invented process id, because it has to route their cancel requests.
  DAYBOOK_ASSIGN_OR_RETURN(const Result process, Query("SELECT pg_backend_pid()"));
  if (std::cmp_equal(process.number(0, 0), PQbackendPID(connection_.get()))) backend_ = process.number(0, 0);
  session.settings.insert(session.settings.end(), {{"TimeZone", "UTC"},
                                                   {"DateStyle", "ISO, YMD"},
                                                   {"bytea_output", "hex"},
                                                   {"extra_float_digits", "3"},
                                                   {"standard_conforming_strings", "on"},
                                                   {"default_transaction_isolation", "read committed"}});
  std::string select;
  for (const auto& [name, value] : session.settings) {
    absl::StrAppend(&select, select.empty() ? "SELECT" : ",", " set_config('", name, "', '", value, "', ",
                    backend_ ? "false" : "true", ")");
  }
  if (backend_) return Script(select);
  local_settings_ = std::move(select);
  return absl::OkStatus();
}

absl::Status Connection::Begin() { return Script(absl::StrCat(kBeginWriting, ";", local_settings_)); }

absl::Status Connection::BeginSnapshot(std::string_view schema) {
  return Script(absl::StrCat("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;", local_settings_,
                             "; SET LOCAL search_path = ", Quote(schema), ", public"));
}

std::vector<Statement> Connection::BeginStatements() const {
  std::vector<Statement> statements = {{kBeginWriting}};
  if (!local_settings_.empty()) statements.push_back({local_settings_});
  return statements;
}

absl::Status Connection::Lost() {
  std::string message = absl::StrReplaceAll(PQerrorMessage(connection_.get()), {{"\n", " "}, {"\t", " "}});
  absl::RemoveExtraAsciiWhitespace(&message);
  broken_.Update(absl::UnavailableError("PostgreSQL: " + message));
  return broken_;
}

absl::Status Connection::AwaitResult() {
  PGconn* const raw = connection_.get();
  absl::Duration silence;
  while (broken_.ok() && PQisBusy(raw) != 0) {
    const int unsent = PQflush(raw);  // it may read, too
    if (unsent < 0) return Lost();
    if (PQisBusy(raw) == 0) break;
    pollfd socket = {.fd = PQsocket(raw), .events = POLLIN, .revents = 0};
    if (unsent > 0) socket.events |= POLLOUT;
    if (poll(&socket, 1, kSilencePollMs) == 0) {
      silence += absl::Milliseconds(kSilencePollMs);
      broken_ = on_silence_(silence);
    }
    if (PQconsumeInput(raw) == 0) return Lost();
  }
  return broken_;
}

absl::StatusOr<Result> Connection::Collect() {
  absl::Status status;
  Result last(nullptr);
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(AwaitResult());
    PGresult* const next = PQgetResult(connection_.get());
    if (next == nullptr) break;
    last = Result(next);
    const ExecStatusType type = PQresultStatus(next);
    if (type == PGRES_PIPELINE_SYNC) break;
    if (type == PGRES_FATAL_ERROR) status.Update(ErrorOf(next));
    if (type == PGRES_COPY_IN || type == PGRES_COPY_OUT) {
      broken_ = absl::UnimplementedError("COPY is not supported: use INSERT or SELECT");
    }
  }
  if (PQstatus(connection_.get()) != CONNECTION_OK) return Lost();
  if (on_response_) on_response_();
  DAYBOOK_RETURN_IF_ERROR(status);
  return last;
}

absl::Status Connection::Send(const Statement& statement, const std::string& prepared) {
  std::vector<const char*> texts;
  texts.reserve(statement.parameters.size());
  for (const Value& parameter : statement.parameters) texts.push_back(parameter ? parameter->c_str() : nullptr);
  std::vector<int> sizes;
  for (std::size_t i = 0; i < statement.formats.size(); ++i) {
    sizes.push_back(statement.parameters[i] ? static_cast<int>(statement.parameters[i]->size()) : 0);
  }
  const int* const formats = sizes.empty() ? nullptr : statement.formats.data();
  PGconn* const raw = connection_.get();
  const auto count = static_cast<int>(texts.size());
  const int sent =
      prepared.empty()
          ? PQsendQueryParams(raw, statement.sql.c_str(), count, nullptr, texts.data(), sizes.data(), formats, 0)
          : PQsendQueryPrepared(raw, prepared.c_str(), count, texts.data(), sizes.data(), formats, 0);
  return sent == 0 ? Lost() : absl::OkStatus();
}

absl::Status Connection::Script(const std::string& sql) {
  DAYBOOK_RETURN_IF_ERROR(broken_);
  return PQsendQuery(connection_.get(), sql.c_str()) == 0 ? Lost() : Collect().status();
}

absl::StatusOr<Result> Connection::Query(const Statement& statement) {
  DAYBOOK_RETURN_IF_ERROR(broken_);
  DAYBOOK_RETURN_IF_ERROR(CheckParameters(statement));
  if (!local_settings_.empty() && PQtransactionStatus(connection_.get()) == PQTRANS_IDLE) {
    DAYBOOK_RETURN_IF_ERROR(Pipeline(std::vector<Statement>{{local_settings_}, statement}));  // one transaction
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<Result> results, Sync());
    return std::move(results.back());
  }
  DAYBOOK_RETURN_IF_ERROR(Send(statement, ""));
  return Collect();
}

absl::Status Connection::Pipeline(std::span<const Statement> statements) {
  DAYBOOK_RETURN_IF_ERROR(broken_);
  for (const Statement& statement : statements) DAYBOOK_RETURN_IF_ERROR(CheckParameters(statement));
  PGconn* const raw = connection_.get();
  if (PQenterPipelineMode(raw) == 0) return Lost();
  for (const Statement& statement : statements) {
    auto name = prepared_.find(statement.sql);
    if (backend_ && name == prepared_.end() && prepared_.size() < kPreparedMax) {
      name = prepared_.emplace(statement.sql, absl::StrCat("s", ++names_used_)).first;
      if (PQsendPrepare(raw, name->second.c_str(), statement.sql.c_str(), 0, nullptr) == 0) return Lost();
      pipeline_.emplace_back(statement.sql);
    }
    DAYBOOK_RETURN_IF_ERROR(Send(statement, name == prepared_.end() ? "" : name->second));
    pipeline_.emplace_back();
  }
  return PQflush(raw) < 0 ? Lost() : absl::OkStatus();
}

absl::StatusOr<std::vector<Result>> Connection::Sync() {
  DAYBOOK_RETURN_IF_ERROR(broken_);
  PGconn* const raw = connection_.get();
  if (PQenterPipelineMode(raw) == 0 || PQpipelineSync(raw) == 0) return Lost();
  absl::Status status;
  std::vector<Result> results;
  for (const std::optional<std::string>& prepares : std::exchange(pipeline_, {})) {
    absl::StatusOr<Result> result = Collect();
    DAYBOOK_RETURN_IF_ERROR(broken_);
    status.Update(result.status());
    if (status.ok() && !prepares) results.push_back(*std::move(result));
    if (!status.ok() && prepares) prepared_.erase(*prepares);
  }
  if (!Collect().ok() || PQexitPipelineMode(raw) == 0) return Lost();
  DAYBOOK_RETURN_IF_ERROR(status);
  return results;
}

absl::Status Connection::Finish(const absl::Status& outcome) {
  if (outcome.ok()) return Script("COMMIT");
  DAYBOOK_RETURN_IF_ERROR(Rollback());
  return outcome;
}

absl::Status Connection::Rollback() {
  return PQtransactionStatus(connection_.get()) == PQTRANS_IDLE ? absl::OkStatus() : Script("ROLLBACK");
}

}  // namespace daybook::postgres::internal
