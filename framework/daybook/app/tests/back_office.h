#ifndef DAYBOOK_APP_TESTS_BACK_OFFICE_H_
#define DAYBOOK_APP_TESTS_BACK_OFFICE_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "saga_test/v1/accounts.pb.h"

namespace saga_test {

// The partner's records. It executes each idempotency key once, and notes effects that are repeated or out of order.
struct BackOffice {
  enum class Holds { kNothing, kLedger, kLedgerAndCard };
  enum class Mood { kAccepts, kRefuses };

  // Returns the card, which is empty for other operations, or nullopt for a refusal.
  std::optional<v1::Card> Execute(const std::string& operation, const std::string& key, const v1::Order& order,
                                  Mood mood) {
    const auto [response, is_new] = responses.try_emplace(key);
    if (!is_new || mood == Mood::kRefuses) return response->second;
    v1::Card& card = response->second.emplace();
    const std::string& account = order.account();
    const auto change = [&](Holds from, Holds to) {
      if (holds[account] != from) faults.push_back(operation + " is out of order for " + account);
      holds[account] = to;
    };
    if (operation == "open ledger") change(Holds::kNothing, Holds::kLedger);
    if (operation == "close ledger") change(Holds::kLedger, Holds::kNothing);
    if (operation == "issue card") {
      change(Holds::kLedger, Holds::kLedgerAndCard);
      card.set_id(cards[account] = "card-" + std::to_string(responses.size()));
    }
    if (operation == "cancel card") {
      change(Holds::kLedgerAndCard, Holds::kLedger);
      if (cards[account] != order.card_id()) faults.push_back("the wrong card was cancelled for " + account);
    }
    effects.push_back(operation);
    return card;
  }

  std::map<std::string, std::optional<v1::Card>> responses;  // by idempotency key
  std::map<std::string, Holds> holds;                        // by account
  std::map<std::string, std::string> cards;                  // by account
  std::vector<std::string> effects;
  std::vector<std::string> faults;
};

}  // namespace saga_test

#endif  // DAYBOOK_APP_TESTS_BACK_OFFICE_H_
