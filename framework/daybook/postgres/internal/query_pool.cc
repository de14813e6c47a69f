#include "daybook/postgres/internal/query_pool.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/columns.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::size_t kWaitingQueriesMax = 1024;

absl::Status Retryable(absl::Status error) { return WithRetryAfter(std::move(error), absl::Seconds(1)); }

// Callers learn nothing about the server. The API logs an internal error, and does not show it.
absl::Status ForCallers(const absl::Status& error) {
  // A number or time out of range, a malformed value or pattern, NUL, and a negative LIMIT or OFFSET.
  constexpr auto kBadValues = std::to_array<std::string_view>(
      {"22003", "22007", "22008", "2201B", "2201W", "2201X", "22021", "22025", "22P02", "22P05"});
  const std::string state = SqlStateOf(error);
  if (std::ranges::count(kBadValues, state) > 0) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat("A parameter has an unusable value. ", error.message())),
                      "BAD_PARAMETER");
  }
  if (absl::IsDeadlineExceeded(error)) {
    return WithReason(absl::DeadlineExceededError("The query took too long. Narrow it, or try again later."),
                      "QUERY_TIMEOUT");
  }
  const bool is_transient = absl::IsUnavailable(error) || absl::IsAborted(error);
  if (!is_transient || state == "25006") return absl::InternalError(error.message());  // 25006: the handler writes
  Log(LogLevel::kWarning, "a query could not use PostgreSQL", {{"error", StorableText(error)}});
  return Retryable(
      WithReason(absl::UnavailableError("The database is unavailable. Try again later."), "DATABASE_UNAVAILABLE"));
}

absl::Status BeingBuilt(const Model& model) {
  return Retryable(WithReason(absl::UnavailableError(absl::StrCat("The read model ", ToAbsl(model.name()),
                                                                  " is being built. Try again later.")),
                              "CATCHING_UP"));
}

class SnapshotReader final : public PooledReader {
 public:
  // `security` is null unless the transaction is restricted.
  SnapshotReader(Connection& database, const app::Caller& caller, const RowSecurity* security, absl::Duration deadline)
      : database_(database), caller_(caller), security_(security), deadline_(deadline) {}

  const app::Caller& caller() const override { return caller_; }

  absl::StatusOr<Result> Query(const Statement& statement) override {
    if (MonotonicNow() > deadline_) return ForCallers(absl::DeadlineExceededError("the query took too long"));
    absl::StatusOr<Result> result = database_.Query(statement);
    if (!result.ok()) return ForCallers(result.status());
    const absl::Status checked = security_ == nullptr ? absl::OkStatus() : security_->CheckReads(database_);
    if (!checked.ok()) return ReasonOf(checked) == "CLIENT_NOT_ALLOWED" ? checked : ForCallers(checked);
    return result;
  }

 private:
  absl::Status Fetch(const Statement& statement, absl::FunctionRef<google::protobuf::Message*()> next_row) override {
    DAYBOOK_ASSIGN_OR_RETURN(const Result result, Query(statement));
    for (int row = 0; row < result.rows(); ++row) {
      google::protobuf::Message* const message = next_row();
      if (message == nullptr) break;
      DAYBOOK_RETURN_IF_ERROR(ReadRow(result, row, *message));
    }
    return absl::OkStatus();
  }

  Connection& database_;
  const app::Caller& caller_;
  const RowSecurity* const security_;
  const absl::Duration deadline_;
};

}  // namespace

QueryPool::QueryPool(DatabaseOptions options, const std::string& service)
    : options_(std::move(options)), application_("daybook query " + service) {
  for (std::size_t i = 0; i < options_.query_connections; ++i) {
    threads_.push_back(
        daybook::internal::StartThread("sql-query", [this](const std::stop_token& stop) { Work(stop); }));
  }
}

QueryPool::~QueryPool() {
  for (std::jthread& thread : threads_) thread.request_stop();
  const absl::MutexLock lock(&mu_);
  is_stopping_ = true;
}

void QueryPool::Submit(const Model& model, app::Caller caller, app::ClientSet visible, Read read) {
  {
    const absl::MutexLock lock(&mu_);
    if (jobs_.size() < kWaitingQueriesMax) {
      jobs_.push_back(
          {&model, std::move(caller), std::move(visible), std::move(read), MonotonicNow() + options_.query_timeout});
      return;
    }
  }
  read(Retryable(WithReason(absl::UnavailableError("Too many queries wait for the database. Try again later."),
                            "DATABASE_UNAVAILABLE")));
}

std::optional<QueryPool::Job> QueryPool::Take() {
  const auto has_news = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return is_stopping_ || !jobs_.empty(); };
  const absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(&has_news));
  if (jobs_.empty()) return std::nullopt;
  Job job = std::move(jobs_.front());
  jobs_.pop_front();
  return job;
}

void QueryPool::Work(const std::stop_token& stop) {
  absl::Duration deadline;
  const Connection::OnSilence check = [&](absl::Duration /*silence*/) {
    if (stop.stop_requested()) return absl::UnavailableError("the service is stopping");
    return MonotonicNow() > deadline ? absl::DeadlineExceededError("the query took too long") : absl::OkStatus();
  };
  std::optional<Connection> database;
  while (std::optional<Job> job = Take()) {
    deadline = job->deadline;
    const RowSecurity* const security = job->visible.IsAll() ? nullptr : &job->model->row_security();
    if (const absl::Status begun = Begin(*job->model, check, database); !begun.ok()) {
      job->read(absl::IsFailedPrecondition(begun) ? BeingBuilt(*job->model) : ForCallers(begun));
    } else if (const absl::Status restricted = RowSecurity::Restrict(*database, job->visible); !restricted.ok()) {
      job->read(ForCallers(restricted));
    } else {
      SnapshotReader reader(*database, job->caller, security, deadline);
      const absl::Status thrown = runtime::internal::GuardUserCode("the query's handler", [&] { job->read(&reader); });
      if (!thrown.ok()) Log(LogLevel::kError, "a query failed", {{"error", StorableText(thrown)}});
    }
    if (database && !database->Rollback().ok()) database.reset();
  }
}

absl::Status QueryPool::Begin(const Model& model, const Connection::OnSilence& check,
                              std::optional<Connection>& database) const {
  model.AwaitFirstCheck();
  DAYBOOK_RETURN_IF_ERROR(check(absl::ZeroDuration()));
  if (database) {
    // The server may have restarted since the last query.
    if (absl::Status begun = model.BeginRead(*database); !absl::IsUnavailable(begun)) return begun;
    database.reset();
  }
  const std::string timeout_ms = absl::StrCat(absl::ToInt64Milliseconds(options_.query_timeout));
  const SessionOptions session = {
      .application = application_,
      .settings = {{"statement_timeout", timeout_ms}, {"idle_in_transaction_session_timeout", timeout_ms}},
      .only_reads = true};
  DAYBOOK_ASSIGN_OR_RETURN(Connection opened, Connection::Open(options_, session, check));
  return model.BeginRead(database.emplace(std::move(opened)));
}

}  // namespace daybook::postgres::internal
