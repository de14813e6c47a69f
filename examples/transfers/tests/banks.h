#ifndef DAYBOOK_TRANSFERS_TESTS_BANKS_H_
#define DAYBOOK_TRANSFERS_TESTS_BANKS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/http/client.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/server.h"
#include "transfers/tests/later.h"
#include "transfers/tests/plan.h"

namespace transfers::tests {

struct BankOptions {
  std::vector<std::string> services;  // "host:port" of each instance. They take turns
  Mix mix;
  std::size_t transfers = 0;  // how many there can be
};

// What its banks have seen of a transfer. Times count from when it was due; zero: this has not happened.
struct Seen {
  absl::Duration due;        // by MonotonicNow()
  absl::Duration committed;  // the service had stored it as committed
  absl::Duration ended;      // its payer was told the end
  int requests = 0;          // that wait for an answer
  bool is_accepted = false;
  bool payee_was_asked = false;
  bool payer_heard_commit = false;
  bool payer_heard_abort = false;
  bool payee_heard_commit = false;
  bool payee_heard_abort = false;
};

// All participants of the service, behind one address. They send transfers over HTTP, answer those that they are asked
// about as the plan says, and send again what the service does not answer.
//
// Thread safety: every method from any thread.
class Banks {
 public:
  // Opens the accounts. Precondition: the services answer.
  explicit Banks(BankOptions options);
  ~Banks();

  // Sends a transfer that was due then. Precondition: `number` is below BankOptions::transfers, and new.
  void Send(std::size_t number, absl::Duration due);
  // Waits until no more than so many transfers are open: they have no end yet, or a bank has yet to hear of it. False
  // after `limit`.
  bool AwaitOpen(std::size_t most, absl::Duration limit) const;

  std::size_t open() const;
  std::string endpoint() const;

  // Declares that the transfers from number `first` on are sent while this cap is in force for the bank.
  void ExpectCap(std::size_t bank, std::int64_t cap, std::size_t first);

  // The transfers from number `first` to before number `end`, or to the last one.
  std::vector<Seen> transfers(std::size_t first = 0, std::size_t end = SIZE_MAX) const;
  // What the service should not have done, in sentences: the first ones.
  std::vector<std::string> faults() const;

  // nullopt: no transfer has this id.
  std::optional<std::size_t> NumberOf(std::string_view id) const;

 private:
  // Called with the status and the body of an answer.
  using Answered = std::function<void(int status, const std::string& body)>;
  struct Errand;
  // What a bank certainly owes: its reservations that will be fulfilled, less all fulfilments that it has sent.
  struct Debt {
    std::int64_t least = 0;
    std::map<std::size_t, std::int64_t> caps;  // by the first transfer that they apply to
  };

  void Serve();
  void OpenAccounts();
  // Answers a participant's call, and then does `work`, unless that bank is said to be away.
  void Take(std::string_view id, daybook::http::Responder responder, const std::function<void(std::size_t)>& work);
  void HearEnd(const daybook::http::Request& request, daybook::http::Responder responder, bool is_committed);
  void HearNotification(const daybook::http::Request& request, daybook::http::Responder responder);
  void CheckCap(std::size_t number);
  void AnswerAsPayee(std::size_t number);
  void Fulfil(std::size_t number, const std::string& secret, const Answered& done);
  void SendRepeats(std::size_t number, const std::string& expiration);

  daybook::http::ClientRequest RequestOf(std::size_t number, const Plan& plan, const std::string& expiration) const;
  void Ask(std::size_t number, daybook::http::ClientRequest request, Answered done);
  void Run(const std::shared_ptr<Errand>& errand);

  template <class Change>
  void Note(std::size_t number, Change change) ABSL_LOCKS_EXCLUDED(mu_);
  bool IsOpen(std::size_t number, const Seen& seen) const;
  void Expect(bool holds, std::size_t number, std::string_view wrong, const std::string& answer)
      ABSL_LOCKS_EXCLUDED(mu_);

  const BankOptions options_;
  std::atomic<std::uint64_t> calls_{0};  // from the service
  mutable absl::Mutex mu_;
  std::vector<Seen> seen_ ABSL_GUARDED_BY(mu_);
  std::vector<Debt> debts_ ABSL_GUARDED_BY(mu_);  // by bank
  std::size_t open_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<std::string> faults_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<daybook::http::Client>> payers_;  // to each instance
  std::vector<std::unique_ptr<daybook::http::Client>> payees_;
  std::unique_ptr<Later> later_;
  std::unique_ptr<daybook::http::Server> server_;
};

}  // namespace transfers::tests

#endif  // DAYBOOK_TRANSFERS_TESTS_BANKS_H_
