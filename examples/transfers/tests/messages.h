// Messages as the tests of transfers need them.
#ifndef DAYBOOK_TRANSFERS_TESTS_MESSAGES_H_
#define DAYBOOK_TRANSFERS_TESTS_MESSAGES_H_

#include <cstdint>
#include <string>

#include "transfers/v1/transfers.pb.h"

namespace transfers::tests {

// 32 bytes of "a" in base64url, and their SHA-256.
inline constexpr char kFulfilment[] = "YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWE";
inline constexpr char kCondition[] = "O6P19DuSYCaDwZruYqIDQrCE3Vlx3dM4CNgaMoh5pUc";
inline constexpr std::int64_t kExpiryMs = 60'000;

inline v1::Terms TermsOf(std::int64_t amount = 11'100) {
  v1::Terms terms;
  terms.set_payer("alpha");
  terms.set_payee("beta");
  terms.set_currency("USD");
  terms.set_amount(amount);
  terms.set_condition(kCondition);
  terms.set_expires_at_us(kExpiryMs * 1000);
  return terms;
}
inline v1::Prepare Prepare(std::int64_t amount = 11'100) {
  v1::Prepare command;
  *command.mutable_terms() = TermsOf(amount);
  command.set_request("{}");
  return command;
}
inline v1::Prepared Prepared(std::int64_t amount = 11'100) {
  v1::Prepared event;
  *event.mutable_terms() = TermsOf(amount);
  event.set_request("{}");
  return event;
}
inline v1::Fulfil Fulfil(const std::string& fulfilment = kFulfilment) {
  v1::Fulfil command;
  command.set_fulfilment(fulfilment);
  return command;
}
// With the transferState that the payee reports.
inline v1::Fulfil Report(v1::TransferState::Phase reported, const std::string& fulfilment = kFulfilment) {
  v1::Fulfil command = Fulfil(fulfilment);
  command.set_reported(reported);
  return command;
}
// Committed or Aborted, for a payee that has reported RESERVED.
template <class End>
End Notifying(End event) {
  event.set_is_notification_requested(true);
  return event;
}
inline v1::Committed Committed(std::int64_t at_ms) {
  v1::Committed event;
  event.set_fulfilment(kFulfilment);
  event.set_committed_at_us(at_ms * 1000);
  return event;
}
inline v1::Abort Abort(v1::Abort::Cause cause, v1::Error::Code code = v1::Error::NONE) {
  v1::Abort command;
  command.set_cause(cause);
  command.set_code(code);
  return command;
}
inline v1::Aborted Aborted(v1::Abort::Cause cause, v1::Error::Code code = v1::Error::NONE) {
  v1::Aborted event;
  event.set_cause(cause);
  event.set_code(code);
  return event;
}
// Reserve, Release, Credit, and the events of each.
template <class Message>
Message EntryOf(std::int64_t amount, const std::string& transfer = "t") {
  Message entry;
  entry.set_transfer_id(transfer);
  entry.set_amount(amount);
  return entry;
}

}  // namespace transfers::tests

#endif  // DAYBOOK_TRANSFERS_TESTS_MESSAGES_H_
