#ifndef DAYBOOK_CLUSTER_TESTS_SIMULATED_JOURNAL_H_
#define DAYBOOK_CLUSTER_TESTS_SIMULATED_JOURNAL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/producer.h"
#include "daybook/core/timestamp.h"

namespace daybook::cluster {

// Some processes, and one partition of a topic between them. With Turns::kTaken one process runs at a time, and gives
// its turn away with each call of the bus. Which one is next, and what happens to records and replies, depends on the
// seed only: so each run can be repeated. With Turns::kNone all run at once, each with as many threads as it likes, and
// crash only when they are told to.
//
// What can happen at each call: records arrive late, twice, or in another order; the reply to a record is lost, or
// names the second of two places; a process hangs for a while, or crashes.
//
// Thread safety: every method from any thread of the process whose turn it is.
class SimulatedJournal {
 public:
  enum class Turns { kTaken, kNone };

  SimulatedJournal(std::uint64_t seed, std::size_t processes, Turns turns = Turns::kTaken);

  // Runs `process` for each, and returns when all have returned.
  void Run(const std::function<void(std::size_t)>& process);

  // Lets others run. False if the process has crashed: then no call of its bus, and no write to its store, does
  // anything.
  bool Pass(std::size_t who);
  bool has_crashed(std::size_t who) const;
  void Crash(std::size_t who);
  void Restart(std::size_t who);
  // With Turns::kNone: the process hangs until it is woken or crashes.
  void Hang(std::size_t who);
  void Wake(std::size_t who);
  // Whether the run is long enough: every process has crashed then.
  bool is_over() const;

  // From 0 to below `limit`.
  std::size_t Random(std::size_t limit);

  // All that is under way arrives. From then on nothing is lost, late or out of order, and no process crashes.
  void CalmDown();

  // The brokers lose the last records, and have another leader.
  void Lose(std::size_t records);

  // A bus whose consumers and producers know this journal only.
  std::unique_ptr<bus::Bus> NewBus(std::size_t who);

  // --- For the bus ---

  struct Stored {
    std::string value;
    Timestamp timestamp;
  };
  // Of a producer, whose records keep their order, mostly.
  std::size_t NewSession();
  // Gives the record a number.
  std::size_t Send(std::size_t session, std::string_view value);
  // Where it lies, if it has arrived and the reply does.
  std::optional<bus::Delivery> FindReply(std::size_t record);
  bool HasReachedBarrier(std::size_t record) const;
  std::size_t size() const;
  Stored At(std::size_t offset) const;

 private:
  struct Sent {
    std::size_t session = 0;
    std::string value;
    std::uint64_t not_before = 0;  // the turn in which it can arrive
    std::vector<std::size_t> offsets;
  };
  struct Process {
    bool has_ended = false;
    bool has_crashed = false;
    bool hangs = false;  // until it is woken
    std::uint64_t hangs_until = 0;
  };

  std::size_t Dice(std::size_t limit) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return random_() % limit; }
  void MoveRecords() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // True if it arrives once more, later.
  bool Arrive(Sent& sent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool PassWithoutTurns(std::size_t who) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void GiveTurn(std::size_t who) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AwaitTurn(std::size_t who) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Turns turns_;
  mutable absl::Mutex mu_;
  std::mt19937_64 random_ ABSL_GUARDED_BY(mu_);
  std::uint64_t now_ ABSL_GUARDED_BY(mu_) = 0;  // in turns
  bool is_calm_ ABSL_GUARDED_BY(mu_) = false;
  std::size_t turn_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t leadership_ ABSL_GUARDED_BY(mu_) = 1;
  std::vector<Process> processes_ ABSL_GUARDED_BY(mu_);
  std::size_t sessions_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<Sent> sent_ ABSL_GUARDED_BY(mu_);
  std::vector<std::size_t> under_way_ ABSL_GUARDED_BY(mu_);  // of sent_, in order
  std::vector<Stored> log_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_TESTS_SIMULATED_JOURNAL_H_
