#include "consolidation/postgres.h"

#include <libpq-fe.h>
#include <poll.h>

#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/status.h"

namespace tables::postgres {
namespace {

constexpr char kSqlState[] = "postgresql.org/sqlstate";
constexpr char kConstraint[] = "postgresql.org/constraint";
constexpr char kInFunction[] = "postgresql.org/in-function";
constexpr int kStopPollMs = 100;

// libpq quotes a malformed URI in its errors. An unescaped @ or / moves parts of a password into other fields, which
// it quotes too.
bool IsWellFormed(const std::string& uri) {
  PQconninfoOption* const options = PQconninfoParse(uri.c_str(), nullptr);
  if (options == nullptr) return false;
  bool is_valid = !uri.empty();
  for (const PQconninfoOption* option = options; option->keyword != nullptr; ++option) {
    const std::string_view name = option->keyword;
    const std::string_view value = option->val == nullptr ? "" : option->val;
    if (name == "port") is_valid &= value.find_first_not_of("0123456789,") == std::string_view::npos;
    if (name == "host" || name == "dbname") is_valid &= value.find('@') == std::string_view::npos;
  }
  PQconninfoFree(options);
  return is_valid;
}

absl::Status ErrorOf(const PGresult* result) {
  const auto field = [result](int code) {
    const char* const text = PQresultErrorField(result, code);
    return std::string(text == nullptr ? "" : text);
  };
  const std::string state = field(PG_DIAG_SQLSTATE);
  absl::Status error(state.starts_with("40") ? absl::StatusCode::kAborted : absl::StatusCode::kFailedPrecondition,
                     state.empty() ? PQresultErrorMessage(result) : field(PG_DIAG_MESSAGE_PRIMARY));
  error.SetPayload(kSqlState, absl::Cord(state));
  error.SetPayload(kConstraint, absl::Cord(absl::string_view(field(PG_DIAG_CONSTRAINT_NAME))));
  if (!field(PG_DIAG_CONTEXT).empty()) error.SetPayload(kInFunction, absl::Cord());
  return error;
}

}  // namespace

std::string Quote(std::string_view identifier) {
  return absl::StrCat("\"", absl::StrReplaceAll(std::string(identifier), {{"\"", "\"\""}}), "\"");
}

void Array::Add(std::optional<std::string_view> element) {
  if (!elements_.empty()) elements_ += ',';
  if (!element) {
    elements_ += "NULL";
    return;
  }
  elements_ += '"';
  for (const char letter : *element) {
    if (letter == '"' || letter == '\\') elements_ += '\\';
    elements_ += letter;
  }
  elements_ += '"';
}

Result::Result(pg_result* owned) : result_(owned, PQclear) {}

int Result::size() const { return PQntuples(result_.get()); }

bool Result::is_null(int row, int column) const { return PQgetisnull(result_.get(), row, column) != 0; }

std::string_view Result::text(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column), static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

Value Result::value(int row, int column) const { return is_null(row, column) ? Value() : Value(text(row, column)); }

std::int64_t Result::number(int row, int column) const {
  std::int64_t number = 0;
  return absl::SimpleAtoi(PQgetvalue(result_.get(), row, column), &number) ? number : 0;
}

Connection::Connection(pg_conn* owned, const absl::Notification* stop) : connection_(owned, PQfinish), stop_(stop) {}

absl::StatusOr<Connection> Connection::Open(const std::string& uri, const absl::Notification* stop) {
  const std::string trimmed(absl::StripAsciiWhitespace(uri));
  if (!IsWellFormed(trimmed)) {
    return absl::InvalidArgumentError(
        "a database must be given as postgresql://USER@HOST:PORT/DATABASE. Percent-encode special characters in a "
        "password, or put it into ~/.pgpass");
  }
  // The URI overrides the settings before it.
  const auto names = std::to_array<const char*>({"application_name", "connect_timeout", "keepalives_idle",
                                                 "keepalives_interval", "keepalives_count", "dbname", nullptr});
  const auto values = std::to_array<const char*>({"daybook-tables", "10", "15", "5", "3", trimmed.c_str(), nullptr});
  Connection opened(PQconnectdbParams(names.data(), values.data(), 1), stop);
  PGconn* const raw = opened.connection_.get();
  if (PQstatus(raw) != CONNECTION_OK || PQsetnonblocking(raw, 1) != 0) return opened.Lost();
  DAYBOOK_RETURN_IF_ERROR(opened.Execute(
      "SET client_encoding = 'UTF8'; SET TimeZone = 'UTC'; SET DateStyle = 'ISO, YMD'; SET IntervalStyle = 'postgres';"
      "SET bytea_output = 'hex'; SET extra_float_digits = 3; SET client_min_messages = 'error';"
      "SET lc_monetary = 'C'; SET array_nulls = on; SET xmloption = content; SET jit = off"));
  return opened;
}

absl::Status Connection::Lost() const {
  std::string message = absl::StrReplaceAll(PQerrorMessage(connection_.get()), {{"\n", " "}, {"\t", " "}});
  absl::RemoveExtraAsciiWhitespace(&message);
  return absl::UnavailableError(message);
}

absl::Status Connection::AwaitResult() {
  PGconn* const raw = connection_.get();
  while (true) {
    const int unsent = PQflush(raw);
    if (unsent < 0) return Lost();
    if (unsent == 0 && PQisBusy(raw) == 0) return absl::OkStatus();
    if (stop_ != nullptr && stop_->HasBeenNotified()) return absl::CancelledError("the program is stopping");
    pollfd socket{.fd = PQsocket(raw), .events = POLLIN, .revents = 0};
    if (unsent > 0) socket.events |= POLLOUT;
    poll(&socket, 1, kStopPollMs);
    if (PQconsumeInput(raw) == 0) return Lost();
  }
}

absl::StatusOr<Result> Connection::Query(const std::string& sql, const std::vector<Value>& parameters) {
  PGconn* const raw = connection_.get();
  std::vector<const char*> texts;
  texts.reserve(parameters.size());
  for (const Value& parameter : parameters) {
    if (parameter && parameter->find('\0') != std::string::npos) {
      absl::Status error = absl::FailedPreconditionError("PostgreSQL cannot store a zero byte in text");
      error.SetPayload(kSqlState, absl::Cord("22021"));
      return error;
    }
    texts.push_back(parameter ? parameter->c_str() : nullptr);
  }
  const int sent = texts.empty() ? PQsendQuery(raw, sql.c_str())
                                 : PQsendQueryParams(raw, sql.c_str(), static_cast<int>(texts.size()), nullptr,
                                                     texts.data(), nullptr, nullptr, 0);
  if (sent == 0) return Lost();
  absl::Status status;
  Result last(nullptr);
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(AwaitResult());
    PGresult* const next = PQgetResult(raw);
    if (next == nullptr) break;
    last = Result(next);
    if (PQresultStatus(next) == PGRES_FATAL_ERROR) status.Update(ErrorOf(next));
  }
  if (PQstatus(raw) != CONNECTION_OK) return Lost();
  DAYBOOK_RETURN_IF_ERROR(status);
  return last;
}

std::string Connection::Option(std::string_view keyword) const {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> all(PQconninfo(connection_.get()),
                                                                           PQconninfoFree);
  for (const PQconninfoOption* option = all.get(); option != nullptr && option->keyword != nullptr; ++option) {
    if (option->keyword == keyword && option->val != nullptr) return option->val;
  }
  return "";
}

std::string SqlStateOf(const absl::Status& error) {
  return std::string(error.GetPayload(kSqlState).value_or(absl::Cord()));
}

bool IsFromFunction(const absl::Status& error) { return error.GetPayload(kInFunction).has_value(); }

std::string ConstraintOf(const absl::Status& error) {
  return std::string(error.GetPayload(kConstraint).value_or(absl::Cord()));
}

}  // namespace tables::postgres
