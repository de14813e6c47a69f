#ifndef DAYBOOK_POSTGRES_INTERNAL_MODEL_H_
#define DAYBOOK_POSTGRES_INTERNAL_MODEL_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/postgres/database.h"
#include "daybook/postgres/internal/catalog.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/fold_record.h"
#include "daybook/postgres/internal/partition_sync.h"
#include "daybook/postgres/internal/row_security.h"
#include "daybook/postgres/internal/statement_check.h"
#include "daybook/postgres/internal/translator.h"
#include "daybook/postgres/internal/writer_watch.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::postgres::internal {

// Runs one read model on one thread and one connection. It creates the schema, lets the partitions take turns, polls
// for what other instances have written, and reconnects after any error.
//
// Thread safety: see ExternalModel. BeginRead and AwaitFirstCheck from any thread.
// Invariants:
//   1. It writes and serves only a generation of the tables that it has compared with its program.
//   2. Tables of another release are rebuilt only once no instance of that release rejects the claim to them.
class Model final : public projection::internal::ExternalModel {
 public:
  struct Options {
    DatabaseOptions database;
    Definition definition;
    Catalog catalog;
    std::vector<std::string> replaced;  // the read models of earlier releases, whose schemas are dropped
    RowSecurity row_security;
    std::function<void(projection::internal::RowsHandler)> read_rows = {};
    // Returns whether the partition's leader runs without this read model.
    std::function<bool(PartitionId)> leader_lacks = [](PartitionId) { return false; };
  };

  // The engine outlives Run.
  Model(Options options, std::unique_ptr<Translator> translator, app::Engine& engine);

  std::string_view name() const override { return options_.definition.name; }
  void RebuildAtStart(std::function<void()> done) override { on_rebuild_ = std::move(done); }
  void Run(projection::internal::ExternalProgress& progress, const std::stop_token& stop) override;
  absl::Status waiting() const override;
  void ReadRows(projection::internal::RowsHandler read) const override { options_.read_rows(std::move(read)); }
  bool WasRebuilt() const override { return was_rebuilt_; }
  std::string RebuildCause() const override;
  absl::StatusOr<std::vector<projection::ParkedMessage>> OldestParked(const projection::ParkedKey& key) const override;
  absl::StatusOr<bool> HasOtherState(const StreamId& stream, const projection::internal::Refold& refold) const override;
  absl::Status RebuildWrong(const std::string& category, const std::string& program) override;
  absl::Status CompareWithBuild(CompareStates compare, absl::FunctionRef<absl::Status()> pause) override;
  void Release(projection::Unpark how, std::optional<std::string> key, projection::UnparkedHandler done) override;
  void Serve(absl::Duration timeout, projection::ReachedHandler done) override;
  void RemoveVersion(projection::ReachedHandler done) override;

  // Opens a query's transaction. kFailedPrecondition: its snapshot lacks something that this process has shown,
  // or that a stalled writer does not write, or the tables do not fit this program.
  absl::Status BeginRead(Connection& database) const;
  // Waits a few seconds for the tables' first check if the log is small, or if they were opened too late for the start.
  void AwaitFirstCheck() const;
  const RowSecurity& row_security() const { return options_.row_security; }

  // The model outlives the result.
  runtime::internal::LeaderWork AsLeaderWork() const;

 private:
  // An operator's request. It gets the connection, or the reason why there is none.
  using Request = absl::AnyInvocable<void(absl::StatusOr<Connection*>)>;

  // Whether the stored states can be compared with this log and this program.
  enum class Rows : std::uint8_t { kUnchecked, kComparable, kUnused };

  // Returns OK after a stop, or once the version is removed.
  absl::Status RunSession(const std::stop_token& stop);
  absl::Status OnSilence(absl::Duration silence, const std::stop_token& stop);
  absl::Status Step(Connection& database);
  absl::Status PollVersions(Connection& database);
  absl::Status PollCheckpoints(Connection& database);
  // kAborted: they belong to another generation, which has to be prepared.
  absl::StatusOr<std::vector<Checkpoint>> ReadCheckpoints(Connection& database);
  void NoteWritten();
  void Pause();
  void SetWaiting(const absl::Status& why);

  // These are in model_schema.cc.
  absl::Status Prepare(Connection& database);
  absl::Status PrepareSchemas(Connection& database);
  absl::Status CreateTables(Connection& database);
  absl::Status OpenTables(Connection& database, const Schema& schema);
  // Adds this program's columns, and records it.
  absl::Status JoinTables(Connection& database);
  absl::Status WithAdvice(const absl::Status& error) const;

  // These are in model_rebuild.cc.
  const StateTable* TableOf(std::string_view category) const;
  // The parts of CompareWithBuild.
  absl::Status CompareStatements(absl::StatusOr<std::string> (StatementCheck::*compare)() const,
                                 absl::FunctionRef<absl::Status()> pause);
  absl::Status CompareStatesOnce(CompareStates compare);
  // Like RebuildWrong, but also without a table of this category.
  absl::Status MarkWrong(FoldRecord::Wrong what, const std::string& category, const std::string& program);
  // Returns the programs that have corrected the folds of its states, by category, as the data directory records them.
  FoldRecord::Entries Corrections() const;
  // Marks the tables as wrong if they are older than such a correction.
  absl::Status RepeatCorrections(Connection& database, const std::vector<Checkpoint>& stored);
  absl::Status PollRecord(Connection& database);
  // Takes the place of Step's work while there is a difference.
  absl::Status AwaitRebuild(Connection& database);
  absl::StatusOr<bool> MayRebuild(Connection& database);
  absl::Status Rebuild(Connection& database);

  // These are in model_requests.cc.
  void Submit(Request request);
  void AnswerRequests(const absl::StatusOr<Connection*>& database);
  absl::StatusOr<projection::Unparked> ReleaseNow(Connection& database, projection::Unpark how,
                                                  const std::optional<std::string>& key);
  absl::Status RemoveNow(Connection& database);

  const Options options_;
  const std::string schema_;
  const Checkpoints checkpoints_;
  const std::unique_ptr<Translator> translator_;
  app::Engine& engine_;

  std::vector<ShownPositions> shown_;  // by partition
  std::atomic<int> open_requests_ = 0;
  std::atomic<std::uint64_t> served_generation_ = 0;  // 0 = none
  std::atomic<bool> was_rebuilt_ = false;
  std::atomic<Rows> rows_ = Rows::kUnchecked;
  std::atomic<bool> needs_sample_ = false;
  std::atomic<bool> has_uncompared_statements_ = false;
  std::atomic<bool> is_marked_wrong_ = false;     // and Run has not seen that yet
  std::atomic<std::int64_t> advanced_at_ms_ = 0;  // monotonic: when Run last wrote a batch, or found no work
  std::atomic<std::int64_t> held_until_ms_ = 0;   // monotonic: see AwaitFirstCheck
  WriterWatch watch_;

  // Only the sampling thread uses it. HasOtherState keeps it for the next stream, and CompareWithBuild closes it.
  mutable std::optional<Connection> sample_database_;

  // Only Run's thread uses these.
  SweepCheck sweeps_{options_.definition, app::internal::EngineCore::Of(engine_).aggregates()};
  FoldRecord record_;
  std::uint64_t generation_ = 0;
  std::optional<Difference> difference_;
  bool has_served_ = false;
  absl::Duration started_at_;
  std::string claim_;  // with the checkpoints at that time
  absl::Duration claimed_at_;
  std::function<void()> on_rebuild_;
  projection::internal::ExternalProgress* progress_ = nullptr;
  std::deque<PartitionSync> partitions_;
  daybook::internal::Backoff backoff_{absl::Milliseconds(50), absl::Seconds(2)};
  bool is_prepared_ = false;  // in this session
  bool is_blocked_ = false;   // the last step has failed, so writing only some partitions is no progress
  bool is_removed_ = false;
  absl::Duration versions_due_;  // monotonic; zero is at once
  absl::Duration checkpoints_due_;
  absl::Duration active_at_;  // when it last wrote a batch, or was awaited

  mutable absl::Mutex mu_;
  absl::Status waiting_ ABSL_GUARDED_BY(mu_);
  std::string rebuild_cause_ ABSL_GUARDED_BY(mu_);
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Request> requests_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_MODEL_H_
