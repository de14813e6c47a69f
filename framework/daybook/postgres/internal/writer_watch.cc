#include "daybook/postgres/internal/writer_watch.h"

#include "daybook/base/status.h"

namespace daybook::postgres::internal {
namespace {

constexpr char kProbeName[] = "daybook probe";
constexpr absl::Duration kProbeSilenceMax = absl::Seconds(2);

}  // namespace

void WriterWatch::BeginSession(Connection& database, const SessionOptions& session) {
  session_ = session;
  backend_ = database.backend();
  database.OnResponse([this] { NoteStep(); });
}

void WriterWatch::NoteStep() {
  is_silent_ = false;
  if (state_ == State::kWorking) ++steps_;
}

bool WriterWatch::CheckSilence() {
  // Behind a pooler, any lasting transaction of the service's writers may be this one's.
  constexpr char kBusy[] =
      "SELECT FROM pg_stat_activity WHERE wait_event_type IS DISTINCT FROM 'Client' AND coalesce(pid = $1, "
      "datname = current_database() AND application_name = $2::name AND xact_start < now() - interval '0.5 seconds')";
  absl::StatusOr<Connection> database = Connection::OpenBriefly(
      options_, {.application = kProbeName, .only_reads = session_.only_reads}, kProbeSilenceMax);
  const absl::StatusOr<Result> busy =
      database.ok() ? database->Query(kBusy, backend_, session_.application) : database.status();
  is_silent_ = !busy.ok() || busy->rows() == 0;
  if (!is_silent_) ++steps_;
  return busy.ok() && is_silent_;
}

runtime::internal::WorkProgress WriterWatch::Progress(PartitionId partition, Position log_end) const {
  return {steps_, state_ != State::kResting && written_[partition.value()] < log_end.value()};
}

absl::Status WriterWatch::Probe() const {
  // kFailing can end with the term, which the cluster would take for a repair.
  if (state_ == State::kResting || is_silent_)
    return absl::UnavailableError("it has no working session with PostgreSQL");
  if (state_ == State::kExcluded) return absl::UnavailableError("the tables in PostgreSQL do not fit its release");
  DAYBOOK_ASSIGN_OR_RETURN(Connection database, Connection::OpenBriefly(options_, {kProbeName}, kProbeSilenceMax));
  return checkpoints_.CheckWritable(database);
}

}  // namespace daybook::postgres::internal
