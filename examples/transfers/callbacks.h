#ifndef DAYBOOK_TRANSFERS_CALLBACKS_H_
#define DAYBOOK_TRANSFERS_CALLBACKS_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/base/strings.h"
#include "daybook/http/clients.h"
#include "daybook/process/call.h"
#include "transfers/fspiop.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// Calls the participants' own APIs.
//
// Thread safety: every method from any thread. The engine outlives it.
class Callbacks {
 public:
  // Carries out the calls of the processes from now on.
  explicit Callbacks(daybook::app::Engine& engine);
  // Ends all calls. The processes make them again after the next start.
  void Stop() { clients_.Stop(); }

  // Returns whether a party of the transfer gets its results from the adapter's topic, and no callbacks.
  bool UsesTopics(const Participant& party, const v1::TransferState& transfer);

  // Returns whether the read model shows the account as open. If it does not, only the account itself can tell.
  bool ShowsOpen(const std::string& account) { return !ShownEndpointOf(account).value_or("").empty(); }

  // These three make one attempt, because a participant that gets no callback repeats its request.

  // Sends the state of a transfer to its payer or payee.
  void SendState(const Participant& to, const std::string& id, const v1::TransferState& transfer);
  // Repeats the last callback to the payer, or the commit notification to the payee, if the transfer has ended.
  void RepeatResult(const Participant& to, const std::string& id);
  // Sends an error callback. False: no open account gives the participant's address.
  // kUnavailable: the address could not be looked up.
  absl::StatusOr<bool> SendError(const Participant& to, const std::string& id, std::string body);

 private:
  // Called once: whether the participant has an account and took the message, or why not.
  using Done = daybook::process::AnswerOf<v1::Told>;

  void Carry(std::string_view whom, const std::string& id, bool is_request, Done done);
  // For a payee that was suspended before it could be asked. Unlike Clearing, an outbox does not react to responses.
  void AbortUnpayable(const std::string& id, Done done);
  // A read model that is being rebuilt shows old endpoints.
  bool HasAccountsModel();
  // "" = the read model does not show the account as open.
  absl::StatusOr<std::string> ShownEndpointOf(const std::string& account);
  // The endpoint is "" if the account was never opened.
  absl::StatusOr<v1::Opened> SettingsOf(const std::string& account);
  // "" = the account is not open, or it is suspended.
  absl::StatusOr<std::string> EndpointOf(const std::string& account);
  // Prefers the account in the currency of the transfer `id`. "" = the participant has no open account.
  absl::StatusOr<std::string> AnyEndpointOf(const std::string& participant, const std::string& id);
  // A suspended participant gets only one attempt, so that suspending it ends the retries.
  void SendResult(const Participant& to, const v1::Terms& terms, daybook::http::ClientRequest request, Done done);
  void Send(const Participant& to, const absl::StatusOr<std::string>& endpoint, daybook::http::ClientRequest request,
            Done done);

  daybook::app::Engine& engine_;
  std::atomic<bool> has_accounts_model_ = false;
  absl::Mutex mu_;
  // The endpoints of open accounts, valid while the read model has this change number.
  daybook::StringMap<std::string> endpoints_ ABSL_GUARDED_BY(mu_);
  std::uint64_t endpoints_change_ ABSL_GUARDED_BY(mu_) = 0;
  daybook::http::Clients clients_;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_CALLBACKS_H_
