#include "daybook/postgres/internal/writer_watch.h"

#include "daybook/base/status.h"

namespace daybook::postgres::internal {
namespace {

constexpr absl::Duration kProbeSilenceMax = absl::Seconds(2);

}  // namespace

absl::Status WriterWatch::BeginSession(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const Result backend, database.Query("SELECT pg_backend_pid()"));
  backend_ = backend.number(0, 0);
  database.OnResponse([this] { NoteStep(); });
  return absl::OkStatus();
}

void WriterWatch::NoteStep() {
  is_silent_ = false;
  if (state_ == State::kWorking) ++steps_;
}

absl::StatusOr<Connection> WriterWatch::Connect() const {
  return Connection::Open(options_, "daybook probe", [](absl::Duration silence) {
    return silence < kProbeSilenceMax ? absl::OkStatus() : absl::UnavailableError("PostgreSQL does not respond");
  });
}

void WriterWatch::CheckSilence() {
  absl::StatusOr<Connection> database = Connect();
  const absl::StatusOr<Result> busy =
      database.ok()
          ? database->Query("SELECT FROM pg_stat_activity WHERE pid = $1 AND wait_event_type IS DISTINCT FROM 'Client'",
                            backend_)
          : database.status();
  is_silent_ = !busy.ok() || busy->rows() == 0;
  if (!is_silent_) ++steps_;
}

runtime::internal::WorkProgress WriterWatch::Progress(PartitionId partition, Position log_end) const {
  return {steps_, state_ != State::kResting && written_[partition.value()] < log_end.value()};
}

absl::Status WriterWatch::Probe() const {
  // kFailing can end with the term, which the cluster would take for a repair.
  if (state_ == State::kResting || is_silent_)
    return absl::UnavailableError("it has no working session with PostgreSQL");
  DAYBOOK_ASSIGN_OR_RETURN(Connection database, Connect());
  // The server would keep an abandoned probe waiting for a lock.
  DAYBOOK_RETURN_IF_ERROR(database.Script("SET lock_timeout = '1s'"));
  return checkpoints_.CheckWritable(database);
}

}  // namespace daybook::postgres::internal
