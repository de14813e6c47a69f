#ifndef DAYBOOK_POSTGRES_INTERNAL_WRITER_WATCH_H_
#define DAYBOOK_POSTGRES_INTERNAL_WRITER_WATCH_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/postgres/internal/checkpoints.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::postgres::internal {

// Tells a cluster whether a read model's writer advances. Each response in a working session is a step, and so is a
// statement that the server is seen to execute. Slow batches, locks and refused events thus move no partition,
// because the next leader would meet them too.
//
// Thread safety: Progress and Probe from any thread, and everything else from the writer's. The options and the
// checkpoints outlive it.
class WriterWatch {
 public:
  enum class State : std::uint8_t {
    kWorking,
    kFailing,   // the last session has failed, and the next one has achieved nothing yet
    kExcluded,  // the tables do not fit this program, so another instance should lead
    kResting,   // the writer waits for an operator, or has ended
  };

  WriterWatch(const DatabaseOptions& options, const Checkpoints& checkpoints, std::size_t partitions)
      : options_(options), checkpoints_(checkpoints), written_(partitions) {}

  void BeginSession(Connection& database, const SessionOptions& session);
  void Set(State state) { state_ = state; }
  void NoteWritten(std::size_t partition, Position position) { written_[partition] = position.value(); }
  // Asks on a second connection whether the silent session is busy. It blocks like Probe.
  // Returns true if the server responds, but does not work for that session.
  bool CheckSilence();

  runtime::internal::WorkProgress Progress(PartitionId partition, Position log_end) const;
  // Returns OK if the writer neither rests nor hangs, and a new session may write. It blocks for a few seconds.
  absl::Status Probe() const;

 private:
  void NoteStep();

  const DatabaseOptions& options_;
  const Checkpoints& checkpoints_;
  SessionOptions session_;
  std::optional<std::uint64_t> backend_;

  std::vector<std::atomic<std::uint64_t>> written_;  // by partition
  std::atomic<std::uint64_t> steps_ = 0;
  std::atomic<State> state_ = State::kWorking;
  std::atomic<bool> is_silent_ = false;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_WRITER_WATCH_H_
