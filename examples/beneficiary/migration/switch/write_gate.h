#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITE_GATE_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITE_GATE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace beneficiary::switching {

// Counts the writes that are under way, and holds new ones while a client's writes move to the other side.
//
//   if (gate.Enter(client, [=] { TryAgain(); }) == WriteGate::Entry::kOpen) { … gate.Leave(client, beneficiary); }
//
//   gate.Begin({.client = "EBPCLI000042"});  // the mover: remembers from now on what is written
//   gate.Hold();                             // new writes of the client wait
//   bool quiet = gate.AwaitQuiet(absl::Seconds(2));
//   gate.End();                              // those that waited try again
//
// Thread safety: every method from any thread; Begin to End from one at a time.
// Invariant: a write that has entered before Hold is waited for, and one after it waits.
class WriteGate {
 public:
  static constexpr std::size_t kHeldMax = 1'000;
  static constexpr std::size_t kWrittenMax = 10'000;

  // A client that is not known yet; "" is that of a request that names none.
  using Client = std::optional<std::string>;
  enum class Entry {
    kOpen,         // it is under way until Leave
    kHeld,         // `again` is called when the move is over
    kNeedsClient,  // not all clients are moving: find out whether this is a write of one that is
    kFull,         // kHeldMax wait already
  };

  Entry Enter(const Client& client, absl::AnyInvocable<void()> again);
  // `beneficiary`: what was written; "" = a new one, of which nobody knows whether it was; nullopt = nothing.
  void Leave(const Client& client, std::optional<std::string> beneficiary);

  // Whose writes move.
  struct Clients {
    std::string client = {};             // "" = all
    std::set<std::string> but_not = {};  // of all
  };
  void Begin(Clients clients);
  void Hold();
  // False if some of their writes are still under way after `limit`.
  bool AwaitQuiet(absl::Duration limit);
  // What has been written since Begin or the last call. More than kWrittenMax are one: "".
  std::set<std::string> TakeWritten();
  void End();

  std::size_t held() const;

 private:
  struct Move {
    Clients clients;
    bool holds = false;
    std::set<std::string> written = {};

    bool IsOfAll() const { return clients.client.empty() && clients.but_not.empty(); }
    // Whether it moves the writes of this client, or may do so.
    bool Has(const Client& client) const;
  };
  bool Quiet() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::map<Client, std::size_t> under_way_ ABSL_GUARDED_BY(mu_);
  std::optional<Move> move_ ABSL_GUARDED_BY(mu_);
  std::vector<absl::AnyInvocable<void()>> held_ ABSL_GUARDED_BY(mu_);
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITE_GATE_H_
