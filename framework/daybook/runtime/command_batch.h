#ifndef DAYBOOK_RUNTIME_COMMAND_BATCH_H_
#define DAYBOOK_RUNTIME_COMMAND_BATCH_H_

#include <memory>
#include <vector>

namespace daybook::runtime {

class Partition;
namespace internal {
class Request;
}  // namespace internal

// Submits many commands together. While the batch exists, it collects the commands that its thread passes to the
// partition's executors. They are then executed in order and committed with one fsync.
//
//   {
//     CommandBatch batch(*partition);
//     payees.Execute("1", Suspend(), {.id = first}, done);
//     accounts.Execute("2", Close(), {.id = second}, done);
//   }  // now they are submitted
//
// Thread safety: use it only on the thread that created it.
// Invariants:
//   1. Each command behaves as it would on its own, with the same outcome, id, expected revision and rejection. A
//      rejected command does not stop later ones.
//   2. The queue accepts all commands or none. In the latter case, each handler gets QUEUE_FULL, or BATCH_TOO_LARGE
//      (kInvalidArgument) if the queue could never hold them.
//   3. No other command is executed between them. A second fsync is needed only for more than
//      PartitionOptions::batch_commands_max commands, more than batch_bytes_max of events, or user code that throws.
//   4. A batch that is nested in another batch of the same partition adds its commands to the outer one.
class CommandBatch {
 public:
  // The partition must outlive the batch.
  explicit CommandBatch(Partition& partition);
  ~CommandBatch();
  CommandBatch(const CommandBatch&) = delete;
  CommandBatch& operator=(const CommandBatch&) = delete;

  // For Executor. Submits `request`, or adds it to this thread's open batch.
  static void Submit(Partition& partition, std::unique_ptr<internal::Request> request);
  // For Executor. Submits the commands that this thread's batch has collected, because the thread is about to wait.
  static void SubmitKept(Partition& partition);

 private:
  static CommandBatch* Of(const Partition& partition);

  Partition& partition_;
  CommandBatch* const around_;  // this thread's enclosing batch; null = none
  std::vector<std::unique_ptr<internal::Request>> kept_;
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_COMMAND_BATCH_H_
