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
#include "daybook/postgres/database.h"
#include "daybook/postgres/internal/catalog.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/partition_sync.h"
#include "daybook/postgres/internal/translator.h"
#include "daybook/postgres/internal/writer_watch.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::postgres::internal {

// Runs one read model on one thread and one connection. It creates the schema, lets the partitions take turns, polls
// for what other instances have written, and reconnects after any error.
//
// Thread safety: see ExternalModel. BeginRead from any thread.
class Model final : public projection::internal::ExternalModel {
 public:
  struct Options {
    DatabaseOptions database;
    Definition definition;
    Catalog catalog;
    std::vector<std::string> replaced;  // the read models of earlier releases, whose schemas are dropped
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
  absl::StatusOr<std::vector<projection::ParkedMessage>> OldestParked(const projection::ParkedKey& key) const override;
  void Release(projection::Unpark how, std::optional<std::string> key, projection::UnparkedHandler done) override;
  void Serve(absl::Duration timeout, projection::ReachedHandler done) override;
  void RemoveVersion(projection::ReachedHandler done) override;

  // Opens a query's transaction. kFailedPrecondition: its snapshot lacks something that this process has shown,
  // or that a partition's leader does not write.
  absl::Status BeginRead(Connection& database) const;

  // The model outlives the result.
  runtime::internal::LeaderWork AsLeaderWork() const;

 private:
  // An operator's request. It gets the connection, or the reason why there is none.
  using Request = absl::AnyInvocable<void(absl::StatusOr<Connection*>)>;

  // Returns OK after a stop, or once the version is removed.
  absl::Status RunSession(const std::stop_token& stop);
  absl::Status OnSilence(absl::Duration silence, const std::stop_token& stop);
  absl::Status Step(Connection& database);
  absl::Status PollVersions(Connection& database);
  absl::Status PollCheckpoints(Connection& database);
  void NoteWritten();
  void Pause();
  void SetWaiting(const absl::Status& why);

  // These are in model_schema.cc.
  absl::Status Prepare(Connection& database);
  absl::Status PrepareSchemas(Connection& database);
  absl::Status CreateSchema(Connection& database);
  absl::Status MigrateSchema(Connection& database);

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

  std::vector<std::atomic<std::uint64_t>> highest_shown_;  // by partition
  std::atomic<int> open_requests_ = 0;
  WriterWatch watch_;

  // Only Run's thread uses these.
  std::function<void()> on_rebuild_;
  projection::internal::ExternalProgress* progress_ = nullptr;
  std::deque<PartitionSync> partitions_;
  daybook::internal::Backoff backoff_{absl::Milliseconds(50), absl::Seconds(2)};
  bool is_prepared_ = false;  // in this session
  bool is_removed_ = false;
  absl::Duration versions_due_;  // monotonic; zero is at once
  absl::Duration checkpoints_due_;

  mutable absl::Mutex mu_;
  absl::Status waiting_ ABSL_GUARDED_BY(mu_);
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Request> requests_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_MODEL_H_
