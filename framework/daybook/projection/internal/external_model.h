#ifndef DAYBOOK_PROJECTION_INTERNAL_EXTERNAL_MODEL_H_
#define DAYBOOK_PROJECTION_INTERNAL_EXTERNAL_MODEL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/projection/internal/parked.h"
#include "daybook/projection/internal/parked_messages.h"
#include "daybook/projection/internal/refold.h"
#include "daybook/projection/projector.h"
#include "daybook/store/event_store.h"

// The contract between a ProjectionRunner and a read model in another database. That database holds the checkpoints,
// the parked events and the choice of the served version, because all instances share them. The runner mirrors them.
namespace daybook::projection::internal {

// A parked event whose content stays in the log. Thread safety: a value type.
struct ParkedReference {
  LogPlace place;
  Position command;  // of its command's first event
  std::string stream;
  std::string key;
  std::optional<Timestamp> recorded_at;
  std::string why;
};

// What an external model tells its runner. Logs count from 0. Thread safety: use it within ExternalModel::Run.
class ExternalProgress {
 public:
  virtual ~ExternalProgress() = default;

  virtual const ProjectorOptions& options() const = 0;

  // Clears the log's error, and may move back. The model has caught up once it reaches `log_end`.
  virtual void Started(std::size_t log, Position position, std::uint64_t events, Position log_end) = 0;
  // Precondition: the position is committed, and SetParked has the events up to there.
  virtual void Reached(std::size_t log, Position position, std::uint64_t events) = 0;
  virtual void Failed(std::size_t log, absl::Status why) = 0;
  // Replaces the log's parked events, which are in the order of their positions.
  virtual void SetParked(std::size_t log, std::span<const ParkedReference> parked) = 0;

  // Switches this process to a version of the model, as soon as it shows everything that the served one does.
  virtual void SwitchTo(std::string_view version, absl::Duration timeout, ReachedHandler done) = 0;
  // Returns false, and does nothing, while this process still serves the model.
  virtual bool NoteRemoved() = 0;

  // Blocks for `duration`, but returns true as soon as somebody waits for the model.
  virtual bool PauseUnlessAwaited(absl::Duration duration) = 0;
};

// The leaders that write an external model. A cluster's app::SharedLog implements this.
// Thread safety: any thread, once the log is open.
class ExternalWriters {
 public:
  virtual ~ExternalWriters() = default;

  // Returns whether the partition's leader is known to run without this version of a model. Does not block.
  virtual bool LeaderLacks(PartitionId partition, const std::string& model) const = 0;
};

// A snapshot of a table of states, with the rows that projection::States would have. Thread safety: one thread.
class ExternalRows {
 public:
  struct Row {
    std::string key;
    std::string value;
  };

  virtual ~ExternalRows() = default;

  // Returns the first rows from the key `begin` on, in byte order. It blocks.
  virtual absl::StatusOr<std::vector<Row>> From(std::string_view begin, std::size_t limit) const = 0;
};
using RowsHandler = absl::AnyInvocable<void(absl::StatusOr<const ExternalRows*>)>;

// Thread safety: Run on the runner's thread; everything else from any thread. Each handler is called exactly once.
class ExternalModel {
 public:
  virtual ~ExternalModel() = default;

  virtual std::string_view name() const = 0;

  // Makes Run delete the rows first, and then call `done`. Call it before Run.
  virtual void RebuildAtStart(std::function<void()> done) = 0;
  virtual void Run(ExternalProgress& progress, const std::stop_token& stop) = 0;

  // Returns OK, or why the model makes no progress for now.
  virtual absl::Status waiting() const = 0;
  virtual absl::StatusOr<std::vector<ParkedMessage>> OldestParked(const ParkedKey& key) const = 0;

  // Calls `read` on a thread that may block. Precondition: the model takes the place of an embedded one.
  virtual void ReadRows(RowsHandler read) const = 0;
  // Returns whether a rebuild may have changed rows without their revisions. Ask after reading them.
  virtual bool WasRebuilt() const { return false; }
  // Returns why this process has last rebuilt rows that did not fit its program; "" if it has not.
  virtual std::string RebuildCause() const { return ""; }

  // These two block for a bounded time. After an error, try again later.
  // Returns whether the stream's stored state differs from the refolded one at its revision; false if none is stored.
  virtual absl::StatusOr<bool> HasOtherState(const StreamId& /*stream*/, const Refold& /*refold*/) const {
    return false;
  }
  // Rebuilds the model if it stores states of this category, at most once for each build id and across all instances.
  // The decision is durable when it returns.
  virtual absl::Status RebuildWrong(const std::string& /*category*/, const std::string& /*program*/) {
    return absl::OkStatus();
  }
  // Compares what this build has not compared yet, as the rows record it, and rebuilds the model after a difference. It
  // calls `compare` with each category whose states it stores, and `pause` between its own steps. It does not block if
  // there is nothing to do. kUnavailable: that is not known yet.
  using CompareStates = absl::FunctionRef<absl::Status(const std::string& category)>;
  virtual absl::Status CompareWithBuild(CompareStates compare, absl::FunctionRef<absl::Status()> pause) = 0;

  // These are the methods of ProjectionRunner, with effect on all instances.
  virtual void Release(Unpark how, std::optional<std::string> key, UnparkedHandler done) = 0;
  virtual void Serve(absl::Duration timeout, ReachedHandler done) = 0;
  virtual void RemoveVersion(ReachedHandler done) = 0;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_EXTERNAL_MODEL_H_
