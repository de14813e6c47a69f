#ifndef DAYBOOK_PROJECTION_INTERNAL_REPLAY_H_
#define DAYBOOK_PROJECTION_INTERNAL_REPLAY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/worker.h"
#include "daybook/projection/projector.h"

namespace daybook::projection::internal {

// Compares a model's rows with a replay. It hashes a snapshot of the live table, fills the spare table up to the
// snapshot's positions, and hashes that. The spare table records the first hash, so a later start continues with it.
//
// Thread safety: one thread at a time. Nothing else may use the spare table meanwhile. The arguments outlive it.
class Replay {
 public:
  Replay(Rebuilds::Runner& runner, const Worker& live, const ReplayOptions& options, std::stop_token stop)
      : runner_(runner), live_(live), options_(options), stop_(std::move(stop)) {}

  // Returns whether the model's spare table belongs to a replay.
  static bool HasBegun(store::KeyValue& models, std::string_view model);
  // Makes the spare table of a finished replay that of a rebuild, and returns it. Returns null if there is none.
  static absl::StatusOr<std::shared_ptr<const ModelTable>> TakeOver(store::KeyValue& models, std::string_view model);

  // A new spare table starts with `own_rows`. It is kept in every case. kCancelled: a stop was requested.
  absl::StatusOr<ReplayResult> Run(const Rebuilds::OwnRows& own_rows);

 private:
  // What a table holds. That of the live table is fixed when the replay begins.
  struct Goal {
    std::uint64_t digest = 0;
    std::uint64_t parked = 0;
    std::uint64_t applied = 0;
    std::vector<Position> ends;  // by log
  };

  absl::StatusOr<Goal> Describe(const ReadModel& snapshot) const;
  std::optional<Goal> ReadGoal() const;
  absl::StatusOr<Goal> Begin(const Rebuilds::OwnRows& own_rows);
  absl::Status Apply(const Goal& goal);
  absl::StatusOr<std::uint64_t> DigestOf(const ReadModel& snapshot) const;

  Rebuilds::Runner& runner_;
  const Worker& live_;
  const ReplayOptions& options_;
  const std::stop_token stop_;
  std::shared_ptr<const ModelTable> spare_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_REPLAY_H_
