#ifndef DAYBOOK_TRANSFERS_TESTS_PLAN_H_
#define DAYBOOK_TRANSFERS_TESTS_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <string>

namespace transfers::tests {

// Which transfers there are.
struct Mix {
  std::uint64_t seed = 1;
  std::size_t banks = 8;
  double from_first = 0;  // the share that the first bank pays; the others are spread evenly
  double unhappy = 0;     // the share that is refused, rejected, or not answered
  // Also: amounts of any size, banks that can owe little or have no account, wrong and late answers, repeated requests,
  // and banks that cannot always be reached.
  bool is_rough = false;
  std::size_t packet_characters = 512;  // of each ILP packet
};

// What happens with one transfer.
struct Plan {
  enum class Payee { kFulfils, kRejects, kIsSilent, kGuessesTheSecret };

  std::size_t payer = 0;  // a bank's number; Mix::banks: it has no account
  std::size_t payee = 0;
  std::int64_t amount = 0;  // in ten-thousandths
  Payee answer = Payee::kFulfils;
  bool is_reserving = false;  // the payee fulfils with the state RESERVED, and waits for a PATCH
  bool is_repeated = false;   // each request about it comes twice, and once with another amount
};

// The same for the same mix and number.
Plan PlanOf(const Mix& mix, std::size_t number);

// "bank0"; its account is "bank0.USD".
std::string BankName(std::size_t bank);
// Some banks can owe little when much goes wrong.
bool HasLowLimit(const Mix& mix, std::size_t bank);
// The most that it can owe, as the API takes it.
std::string LimitOf(const Mix& mix, std::size_t bank);
// Whether the payer's limit may stop the transfer.
bool MayExceedLimit(const Mix& mix, const Plan& plan);

}  // namespace transfers::tests

#endif  // DAYBOOK_TRANSFERS_TESTS_PLAN_H_
