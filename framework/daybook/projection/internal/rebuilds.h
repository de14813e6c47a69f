#ifndef DAYBOOK_PROJECTION_INTERNAL_REBUILDS_H_
#define DAYBOOK_PROJECTION_INTERNAL_REBUILDS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/projection/internal/refold.h"
#include "daybook/projection/projector.h"

namespace daybook::projection::internal {

class SpareBuild;

// A rebuild's feeds name the read model with this suffix (store::FeedFilter::model).
inline constexpr std::string_view kRebuildFeedSuffix = "/rebuild";

// A rebuild that is under way, or has failed.
struct RebuildStatus {
  bool rows_are_wrong = false;  // the old rows are not served
  std::uint64_t position = 0;   // the sum over all partitions, like log_end
  std::uint64_t log_end = 0;
  std::optional<absl::Duration> time_left;
  absl::Status waiting;  // why it makes no progress for now
  absl::Status error;    // why it has ended without a switch
};

struct ReplayOptions {
  std::string program;          // the build; a replay that another one has begun starts over
  std::function<void()> pause;  // is called every few milliseconds, and may sleep
};

struct ReplayResult {
  enum class Verdict : std::uint8_t {
    kSame,
    kWrong,      // the rows differ, and are not served until they are rebuilt
    kDifferent,  // they are served during their rebuild, because an erasure or a retried event may be the cause
    kUnknown,    // the replay fails where the rows have not
  };
  Verdict verdict = Verdict::kSame;
  std::string why = {};  // of kUnknown
};

// Rebuilds the embedded read models of a runner online: it fills a model's spare table (model_tables.h), and then
// moves the model's worker and readers to that.
//
//   DAYBOOK_RETURN_IF_ERROR(Rebuilds::Of(runner).Request("directory.v1", Rebuilds::OldRows::kServed));
//
// Thread safety: Add, Declare and Forbid before the runner starts; everything else from any thread.
// Invariants:
//   1. The old table stays until the new one has come at least as far in every log, so a rebuild loses nothing.
//   2. A request is stored in the old table, and ends with it. After a stop, crash or failure, the next start retries.
//   3. No rebuild begins to read during a hold, so none sees a stream both before and after an erasure's rewrite.
//   4. This program never writes rows into an outdated table, so the program that wrote it can still continue it.
class Rebuilds {
 public:
  enum class OldRows : bool { kServed, kWrong };
  using Runner = ProjectionRunner::Impl;
  using OwnRows = std::map<std::string, std::string>;
  struct Declaration {
    OwnRows own_rows;          // the framework's rows that a new table starts with
    bool is_outdated = false;  // this program cannot continue the stored table
  };

  static Rebuilds& Of(const ProjectionRunner& runner);

  explicit Rebuilds(ProjectionRunner::Impl& runner);
  ~Rebuilds();

  // Precondition (checked): the runner has this embedded model.
  void Declare(std::string_view model, Declaration declaration);
  // Makes requests fail with `why`, and leaves those of earlier runs for a later one.
  void Forbid(absl::Status why);

  // kNotFound: there is no such model. kFailedPrecondition: it cannot be rebuilt online.
  absl::Status CheckPossible(std::string_view model) const;
  // Blocks for seconds if the events come from another process. kFailedPrecondition: the first ones are no longer
  // there. kUnavailable: that is unknown.
  absl::Status CheckFirstEvents() const;

  // Stores the request durably, and starts the rebuild unless it is under way. Errors as CheckPossible.
  absl::Status Request(std::string_view model, OldRows old_rows) ABSL_LOCKS_EXCLUDED(control_mu_, mu_);
  // Ends a rebuild, or dismisses its failure. Rows that are marked as wrong need kWrong, and are then served again.
  absl::Status Cancel(std::string_view model, OldRows old_rows) ABSL_LOCKS_EXCLUDED(control_mu_, mu_);

  std::optional<RebuildStatus> StatusOf(std::string_view model) const ABSL_LOCKS_EXCLUDED(mu_);
  // As ReadModel::Generation, for one version.
  std::uint64_t GenerationOf(std::string_view model) const;
  // Returns false, with one atomic read, unless some rows have been wrong since the start.
  bool has_had_wrong_rows() const { return has_had_wrong_rows_.load(std::memory_order_acquire); }
  bool HasWrongRows(std::string_view model) const;
  // Returns whether the model serves rows that an earlier process has written, and can be rebuilt.
  bool ServesEarlierRows(std::string_view model) const;
  // Returns whether the model awaits a rebuild that is forbidden.
  bool StaysWrong(std::string_view model) const { return !forbidden_.ok() && HasWrongRows(model); }

  // Returns whether the model's stored state of the stream differs from `refold`; false if it has none to compare.
  // Precondition: if the model's rows are states, they are those of the stream's aggregate.
  absl::StatusOr<bool> HasOtherState(std::string_view model, const StreamId& stream,
                                     const google::protobuf::Message& empty, const Refold& refold) const;

  // Compares the rows with a replay on this thread, unless this process has built them. If they differ, a rebuild
  // continues with the replayed rows. After a stop, the next start must call it again, because the spare table stays.
  // kUnavailable: try again later. Other errors are as those of CheckFirstEvents.
  absl::StatusOr<ReplayResult> CompareWithReplay(std::string_view model, const ReplayOptions& options,
                                                 const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(control_mu_, mu_);

  // Discards a running replay, so that a sweep can go first. It does so once per model, so that neither can starve.
  void YieldToSweep() ABSL_LOCKS_EXCLUDED(mu_);

  // Delays new rebuilds and replays while the result lives.
  std::shared_ptr<void> Hold() ABSL_LOCKS_EXCLUDED(mu_);
  // kUnavailable: a model has a spare table, which may hold the values of any event.
  absl::Status CheckNoSpareTable() const ABSL_LOCKS_EXCLUDED(mu_);

  // The remaining methods are for the runner.
  ProjectionRunner::Impl& runner() const { return runner_; }
  void Add(Worker& worker);
  // Starts the model's worker, and the rebuild that it needs or has begun.
  absl::Status Start(std::string_view model) ABSL_LOCKS_EXCLUDED(control_mu_, mu_);
  // Ends the model's rebuild, and refuses later ones.
  void Stop(std::string_view model) ABSL_LOCKS_EXCLUDED(control_mu_, mu_);

 private:
  struct Job;

  Job* Find(std::string_view model) const;
  void MarkWrong(const Job& job);
  // "" withdraws it.
  absl::Status StoreRequest(const Job& job, std::string_view request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(switch_mu_);
  void Launch(Job& job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(control_mu_, mu_);

  absl::StatusOr<ReplayResult> RunReplay(Job& job, const ReplayOptions& options, const std::stop_token& stop);
  // These run on the job's thread.
  void Run(Job& job, const std::stop_token& stop);
  bool AwaitTurn(Job& job, const std::stop_token& stop);
  absl::StatusOr<std::shared_ptr<const ModelTable>> PrepareSpareTable(Job& job);
  absl::Status Build(Job& job, const std::stop_token& stop);
  absl::Status CheckLineage(const Job& job, const std::stop_token& stop) const;
  LogPlaces PlacesOf(const Job& job) const;
  // Returns false if the spare table is not level yet.
  absl::StatusOr<bool> TrySwitch(Job& job, SpareBuild& build, const std::shared_ptr<const ModelTable>& table,
                                 const std::stop_token& stop);
  void Fail(Job& job, const absl::Status& why);

  ProjectionRunner::Impl& runner_;
  absl::Status forbidden_;
  std::atomic<bool> has_had_wrong_rows_ = false;

  // Locked in this order.
  absl::Mutex control_mu_;  // while a job's thread is started or joined
  absl::Mutex switch_mu_;   // while a request is stored, or tables are switched
  mutable absl::Mutex mu_;  // never during I/O
  std::size_t holds_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<std::unique_ptr<Job>> jobs_;  // by worker
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_REBUILDS_H_
