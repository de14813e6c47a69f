#ifndef DAYBOOK_RUNTIME_INTERNAL_FORWARDING_PARTITION_H_
#define DAYBOOK_RUNTIME_INTERNAL_FORWARDING_PARTITION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/internal/command_transport.h"
#include "daybook/runtime/partition.h"

namespace daybook::runtime {

// The instance that decides a partition.
struct Leader {
  Uuid term;            // another one each time the partition changes hands; nil = nobody has begun yet
  std::string address;  // where it takes commands; "" = unknown
  bool is_here = false;
};

// What an instance knows of a partition of a log that it shares with others.
//
// Thread safety: every method from any thread.
class SharedPartition {
 public:
  virtual ~SharedPartition() = default;
  virtual Leader leader() const = 0;
  // As those of Partition.
  virtual std::uint64_t RequestBarrier() = 0;
  virtual bool HasReachedBarrier(std::uint64_t asked) const = 0;
};

// A partition for executors that gives each command to the instance that decides it. If that instance ends, the command
// is sent to the next one under the same id, until its deadline. So a restart refuses nothing.
//
//   ForwardingPartition partition(replica->partition(), *replica, links);
//   Executor<Payee> payees(partition);
//
// Conditions that are code (guards, CommandOptions::admits) run here, on this instance's copy. The leader then decides
// only if the stream is still at the revision that they saw. It also has to confirm a refusal. Such a command may have
// to be sent again, so later ones on the same aggregate wait for its answer.
//
// Thread safety: every method from any thread.
// Invariants:
//   1. A command is done once, however often it was sent: its id has one outcome.
//   2. "Nothing was written" is said only if no attempt can have written. Otherwise: kUnavailable, OUTCOME_UNKNOWN.
//   3. Commands of one thread on one aggregate keep their order, unless the leader changes or cannot be reached.
class ForwardingPartition final : public Partition {
 public:
  // `here` takes commands while this instance is the leader. All of them outlive this object.
  ForwardingPartition(Partition& here, SharedPartition& shared, CommandTransport& transport);
  // `may_retry` is called before each retry of a command that was certainly not executed. Its error fails the command.
  ForwardingPartition(Partition& here, SharedPartition& shared, CommandTransport& transport,
                      std::function<absl::Status()> may_retry);
  ~ForwardingPartition() override;

  // Answers what waits, and does not stop `here`. The transport is not called after that.
  void Stop(absl::Duration grace) override;
  // OK if a leader is known and takes commands, as far as this instance can tell.
  absl::Status health() const override;
  PartitionStats stats() const override;
  // Inputs are read by the leader: refused elsewhere, as by `here`.
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;
  std::uint64_t term() const override { return here_.term(); }
  std::uint64_t RequestBarrier() override { return shared_.RequestBarrier(); }
  bool HasReachedBarrier(std::uint64_t asked) const override { return shared_.HasReachedBarrier(asked); }
  absl::Status AtEachTerm(Prepare prepare) override { return here_.AtEachTerm(std::move(prepare)); }
  store::EventStore& store() override { return here_.store(); }
  const PartitionOptions& options() const override { return here_.options(); }
  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override;
  void Submit(std::unique_ptr<internal::Request> request) override;
  void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) override;
  // Looks in this instance's store, where an outcome of another instance may arrive a moment later.
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;

 private:
  class Returns;

  // A command that another instance has.
  struct Sent {
    std::unique_ptr<internal::Request> request;
    Uuid term;
    // With conditions that ran here: what they saw, and why they refuse the command, if they do.
    std::optional<Revision> seen;
    absl::Status refusal;
    bool guard_refuses = false;  // then an earlier outcome is not for the caller's eyes
  };

  // QUEUE_FULL if too many commands wait for a leader or its answers.
  absl::Status CheckRoom() const;
  // True: the request waits for an earlier one on its stream, and is moved from.
  bool WaitsItsTurn(std::unique_ptr<internal::Request>& request);
  // Has later commands on its stream sent once it is answered.
  void ReleaseLineAtAnswer(internal::Request& request);
  // Sends what has waited on this stream, up to the next command with conditions.
  void SendLine(const std::string& stream);
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return away_.empty() && waiting_.empty() && lines_.empty(); }
  void Route(std::unique_ptr<internal::Request> request);
  // The number under which its answer will arrive. 0, and nothing is moved: this object is stopping.
  std::uint64_t NoteSent(Sent& sent);
  void SendAway(const Leader& leader, std::unique_ptr<internal::Request> request);
  // Runs the conditions on this instance's copy, and sets `seen` and `refusal`.
  absl::Status AskConditions(Sent& sent) const;
  void Arrived(std::uint64_t number, absl::StatusOr<CommandOutcome> outcome);
  void Conclude(Sent sent, absl::StatusOr<CommandOutcome> outcome);
  // Keeps it until the thread sends it again. False if this object is stopping.
  bool Wait(std::unique_ptr<internal::Request>& request);
  void Run();
  // Whether some of them are due.
  bool HasDue() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Retry(std::unique_ptr<internal::Request> request);
  // What has to be sent again now, and what is too late.
  void TakeDue(const Leader& leader, std::vector<std::unique_ptr<internal::Request>>& again,
               std::vector<std::unique_ptr<internal::Request>>& late) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Partition& here_;
  SharedPartition& shared_;
  CommandTransport& transport_;
  const std::function<absl::Status()> may_retry_;
  const std::unique_ptr<Returns> returns_;

  mutable absl::Mutex mu_;
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::uint64_t last_number_ ABSL_GUARDED_BY(mu_) = 0;
  std::size_t calls_ ABSL_GUARDED_BY(mu_) = 0;    // that the transport has not answered
  std::size_t callers_ ABSL_GUARDED_BY(mu_) = 0;  // threads that are inside the transport, or about to be
  std::map<std::uint64_t, Sent> away_ ABSL_GUARDED_BY(mu_);
  // What the thread has to look for among them: those sent to others than the leader that it knows, and late ones.
  Uuid known_term_ ABSL_GUARDED_BY(mu_);
  bool has_strays_ ABSL_GUARDED_BY(mu_) = false;
  absl::Time next_deadline_ ABSL_GUARDED_BY(mu_) = absl::InfiniteFuture();  // or earlier, if that one is back
  std::deque<std::unique_ptr<internal::Request>> waiting_ ABSL_GUARDED_BY(mu_);
  // For each stream on which a command with conditions is under way: the commands behind it.
  std::map<std::string, std::list<std::unique_ptr<internal::Request>>> lines_ ABSL_GUARDED_BY(mu_);
  std::size_t in_lines_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<std::string> released_ ABSL_GUARDED_BY(mu_);  // streams whose lines the thread has to send

  absl::CondVar has_work_;
  absl::CondVar ends_pause_;  // at the stop, and when a command begins to wait

  absl::Mutex stop_mu_;  // held by the one who joins
  std::jthread thread_;
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_FORWARDING_PARTITION_H_
