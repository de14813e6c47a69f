// Rebuilds tables that do not fit the program, or that may keep erased values.
#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/postgres/internal/model.h"

namespace daybook::postgres::internal {
namespace {

// A running instance rejects a claim within a second, or within a few if it has to reconnect.
constexpr absl::Duration kClaimPatience = absl::Seconds(8);
constexpr absl::Duration kClaimInterval = absl::Milliseconds(250);
constexpr absl::Duration kCheckSilenceMax = absl::Seconds(4);
constexpr char kCheckName[] = "daybook check";

}  // namespace

const StateTable* Model::TableOf(std::string_view category) const {
  for (const StateTable* const table : translator_->tables()) {
    if (table->aggregate().category == category) return table;
  }
  return nullptr;
}

absl::StatusOr<bool> Model::HasOtherState(const StreamId& stream, const projection::internal::Refold& refold) const {
  const StateTable* const table = TableOf(stream.category());
  const Rows rows = rows_;
  if (table == nullptr || rows == Rows::kUnused) return false;
  if (rows == Rows::kUnchecked) return absl::UnavailableError("the tables have not been compared with the log yet");
  if (!sample_database_) {
    DAYBOOK_ASSIGN_OR_RETURN(sample_database_,
                             Connection::OpenBriefly(options_.database, {kCheckName}, kCheckSilenceMax));
  }
  Connection database = *std::exchange(sample_database_, std::nullopt);
  DAYBOOK_RETURN_IF_ERROR(BeginRead(database));
  absl::StatusOr<bool> differs = table->HasOtherState(database, stream.key(), refold);
  DAYBOOK_RETURN_IF_ERROR(database.Rollback());  // or else a pooler discards its connection
  sample_database_ = std::move(database);
  return differs;
}

absl::Status Model::RebuildWrong(const std::string& category, const std::string& program) {
  return TableOf(category) == nullptr ? absl::OkStatus() : MarkWrong(FoldRecord::Wrong::kStates, category, program);
}

absl::Status Model::MarkWrong(FoldRecord::Wrong what, const std::string& category, const std::string& program) {
  DAYBOOK_ASSIGN_OR_RETURN(Connection database,
                           Connection::OpenBriefly(options_.database, {kCheckName}, kCheckSilenceMax));
  const auto mark = [&]() -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
    if (!schema.has_model()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(FoldRecord record, FoldRecord::Read(database, schema));
    DAYBOOK_ASSIGN_OR_RETURN(const auto known, record.Compare(database, translator_->tables()));
    if (known || record.WasMarkedBy(program)) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(record.Join(database, schema, translator_->tables()));
    DAYBOOK_RETURN_IF_ERROR(record.MarkWrong(database, what, category, program));
    is_marked_wrong_ = true;  // Run compares again once this transaction has released its lock
    return absl::OkStatus();
  };
  return WithAdvice(options_.catalog.Change(database, mark));
}

absl::Status Model::CompareWithBuild(CompareStates compare, absl::FunctionRef<absl::Status()> pause) {
  sample_database_.reset();
  if (rows_ == Rows::kUnchecked) return absl::UnavailableError("the tables have not been compared with the log yet");
  if (rows_ != Rows::kComparable) return absl::OkStatus();
  const absl::Cleanup admit_queries = [this] { held_until_ms_ = 0; };
  if (!has_uncompared_statements_.exchange(false)) return CompareStatesOnce(compare);
  absl::Status compared = CompareStatements(&StatementCheck::CompareSample, pause);
  if (compared.ok()) compared = CompareStatesOnce(compare);
  if (compared.ok()) compared = CompareStatements(&StatementCheck::CompareRest, pause);
  if (!compared.ok()) has_uncompared_statements_ = true;
  return compared;
}

absl::Status Model::CompareStatements(absl::StatusOr<std::string> (StatementCheck::*compare)() const,
                                      absl::FunctionRef<absl::Status()> pause) {
  const std::string program = app::internal::ProgramId();
  std::string changed;
  {  // MarkWrong opens a connection of its own
    DAYBOOK_ASSIGN_OR_RETURN(Connection database,
                             Connection::OpenBriefly(options_.database, {kCheckName}, kCheckSilenceMax));
    DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
    DAYBOOK_ASSIGN_OR_RETURN(const FoldRecord record, FoldRecord::Read(database, schema));
    if (!record.exists() || record.WasMarkedBy(program)) return absl::OkStatus();
    const auto pause_or_end = [&] {
      DAYBOOK_RETURN_IF_ERROR(pause());
      return rows_ == Rows::kUnused ? absl::UnavailableError("the tables are not in use") : absl::OkStatus();
    };
    const StatementCheck check = {engine_, *translator_, checkpoints_, record, database, pause_or_end};
    DAYBOOK_ASSIGN_OR_RETURN(changed, (check.*compare)());
  }
  return changed.empty() ? absl::OkStatus() : MarkWrong(FoldRecord::Wrong::kStatements, changed, program);
}

absl::Status Model::CompareStatesOnce(CompareStates compare) {
  if (!needs_sample_) return absl::OkStatus();
  const auto connect = [this] { return Connection::OpenBriefly(options_.database, {kCheckName}, kCheckSilenceMax); };
  FoldRecord record;
  {  // the comparison opens a connection of its own
    DAYBOOK_ASSIGN_OR_RETURN(Connection database, connect());
    DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
    DAYBOOK_ASSIGN_OR_RETURN(record, FoldRecord::Read(database, schema));
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_begun, record.BeginSample(database));
    if (!has_begun) return absl::OkStatus();
  }
  for (const StateTable* const table : translator_->tables())
    DAYBOOK_RETURN_IF_ERROR(compare(table->aggregate().category));
  sample_database_.reset();
  if (rows_ != Rows::kComparable) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(Connection database, connect());
  return record.FinishSample(database);
}

FoldRecord::Entries Model::Corrections() const {
  if (engine_.directory().path.empty() || app::internal::EngineCore::Of(engine_).has_external_events()) return {};
  FoldRecord::Entries corrections = app::internal::FoldRecord::Read(engine_.directory().path).corrected_by;
  std::erase_if(corrections, [this](const auto& one) { return TableOf(one.first) == nullptr; });
  return corrections;
}

absl::Status Model::RepeatCorrections(Connection& database, const std::vector<Checkpoint>& stored) {
  for (const auto& [category, program] : Corrections()) {
    if (!record_.exists() || record_.WasMarkedBy(program)) continue;
    for (std::size_t i = 0; i < stored.size(); ++i) {
      // The tables of another log are neither served nor changed.
      if (absl::IsFailedPrecondition(partitions_[i].CheckHistory(stored[i]))) return absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(record_.MarkWrong(database, FoldRecord::Wrong::kStates, category, program));
    DAYBOOK_ASSIGN_OR_RETURN(difference_, record_.Compare(database, translator_->tables()));
  }
  return absl::OkStatus();
}

absl::Status Model::PollRecord(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const FoldRecord::News news, record_.Poll(database));
  needs_sample_ = news.needs_sample;
  if (news.is_wrong) return Prepare(database);
  return news.is_claimed && !app::internal::EngineCore::Of(engine_).has_external_events()
             ? record_.RejectClaim(database)
             : absl::OkStatus();
}

std::string Model::RebuildCause() const {
  const absl::MutexLock lock(&mu_);
  return rebuild_cause_;
}

absl::Status Model::AwaitRebuild(Connection& database) {
  served_generation_ = 0;
  rows_ = Rows::kUnused;
  watch_.Set(WriterWatch::State::kExcluded);
  const absl::StatusOr<bool> is_due = MayRebuild(database);
  if (!is_due.ok() || *is_due) {
    is_prepared_ = false;
    DAYBOOK_RETURN_IF_ERROR(is_due.status());
    const absl::Status rebuilt = options_.catalog.Change(database, [&] { return Rebuild(database); });
    claim_.clear();
    DAYBOOK_RETURN_IF_ERROR(WithAdvice(Annotate(rebuilt, difference_->why)));
    Log(LogLevel::kWarning, "a read model in PostgreSQL is being rebuilt",
        {{"projection", options_.definition.name}, {"cause", difference_->why}});
    const absl::MutexLock lock(&mu_);
    if (difference_->kind != Difference::Kind::kErasure) rebuild_cause_ = difference_->why;
    return absl::OkStatus();
  }
  SetWaiting(absl::UnavailableError(
      difference_->why +
      ". The tables are rebuilt once no instance of the other release runs: finish the rollout, or roll it back"));
  AnswerRequests(&database);
  daybook::internal::Sleep(kClaimInterval);
  return absl::OkStatus();
}

absl::StatusOr<bool> Model::MayRebuild(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, ReadCheckpoints(database));
  if (app::internal::EngineCore::Of(engine_).has_external_events()) return false;
  bool is_behind = false;
  std::string marks;
  for (std::size_t i = 0; i < stored.size(); ++i) {
    watch_.NoteWritten(i, stored[i].mark.position);
    marks += stored[i].mark.ToString();
    const absl::Status history = partitions_[i].CheckHistory(stored[i]);
    if (!history.ok() && !absl::IsUnavailable(history)) {
      DAYBOOK_RETURN_IF_ERROR(record_.RejectClaim(database));  // an instance without this partition cannot know
      return history;
    }
    is_behind = is_behind || !history.ok();
  }
  // Under load, a replica may always be behind, so the partitions that this instance leads have to suffice.
  if (is_behind && std::ranges::none_of(partitions_, &PartitionSync::leads)) return false;
  if (difference_->is_urgent || (!engine_.is_shared() && !has_served_)) return true;
  // A writer that is too busy to reject the claim moves its checkpoints.
  DAYBOOK_ASSIGN_OR_RETURN(std::string claim, record_.Claim(database));
  claim += marks;
  if (std::exchange(claim_, claim) != claim) claimed_at_ = MonotonicNow();
  return MonotonicNow() - claimed_at_ >= kClaimPatience;
}

absl::Status Model::Rebuild(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
  DAYBOOK_RETURN_IF_ERROR(schema.Lock(database));
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_still_due, MayRebuild(database));
  if (!is_still_due) return absl::AbortedError("another release still uses the tables");
  DAYBOOK_ASSIGN_OR_RETURN(const FoldRecord old, FoldRecord::Read(database, schema));
  DAYBOOK_ASSIGN_OR_RETURN(const RebuildMethod method,
                           PlanRebuild(database, schema, options_.definition, *difference_));
  if (method == RebuildMethod::kTruncate) {
    DAYBOOK_RETURN_IF_ERROR(schema.Truncate(database));
    DAYBOOK_RETURN_IF_ERROR(checkpoints_.Fill(database));
    DAYBOOK_RETURN_IF_ERROR(JoinTables(database));
    DAYBOOK_RETURN_IF_ERROR(record_.NoteEmpty(database, Corrections()));
  } else {
    DAYBOOK_RETURN_IF_ERROR(schema.Clear(database));
    DAYBOOK_RETURN_IF_ERROR(CreateTables(database));
  }
  return record_.Inherit(database, old, difference_->kind);
}

}  // namespace daybook::postgres::internal
