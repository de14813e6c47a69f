#include "transfers/tests/plan.h"

#include <random>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"

namespace transfers::tests {
namespace {

constexpr std::int64_t kCent = 100;
constexpr std::size_t kUsualCentsMax = 10'000;
constexpr std::size_t kRoughCentsMax = 5'000;
constexpr std::int64_t kBeyondEachLimit = 99'999'999'999'900;

}  // namespace

Plan PlanOf(const Mix& mix, std::size_t number) {
  std::string bytes;
  daybook::AppendBigEndian64(bytes, mix.seed);
  daybook::AppendBigEndian64(bytes, number);
  std::minstd_rand random(static_cast<std::uint32_t>(daybook::Hash64(bytes)));
  const auto below = [&random](std::size_t count) { return static_cast<std::size_t>(random() >> 3) % count; };
  const auto happens = [&below](double share) { return static_cast<double>(below(10'000)) < share * 10'000; };
  Plan plan;
  plan.payer = happens(mix.from_first) ? 0 : below(mix.banks);
  plan.payee = (plan.payer + 1 + below(mix.banks - 1)) % mix.banks;
  plan.amount = kCent * (1 + static_cast<std::int64_t>(below(mix.is_rough ? kRoughCentsMax : kUsualCentsMax)));
  plan.is_repeated = mix.is_rough && happens(0.1);
  plan.is_reserving = mix.is_rough && happens(0.3);
  if (!happens(mix.unhappy)) return plan;
  switch (below(mix.is_rough ? 6 : 3)) {
    case 0:
      plan.amount = kBeyondEachLimit;
      break;
    case 1:
      plan.answer = Plan::Payee::kRejects;
      break;
    case 2:
      plan.answer = Plan::Payee::kIsSilent;
      break;
    case 3:
      plan.answer = Plan::Payee::kGuessesTheSecret;
      break;
    case 4:
      plan.payee = mix.banks;
      break;
    default:
      plan.payer = mix.banks;
  }
  return plan;
}

std::string BankName(std::size_t bank) { return absl::StrCat("bank", bank); }

bool HasLowLimit(const Mix& mix, std::size_t bank) { return mix.is_rough && bank % 2 == 1; }

std::string LimitOf(const Mix& mix, std::size_t bank) { return HasLowLimit(mix, bank) ? "500.00" : "9000000000.00"; }

bool MayExceedLimit(const Mix& mix, const Plan& plan) {
  return plan.amount == kBeyondEachLimit || HasLowLimit(mix, plan.payer);
}

}  // namespace transfers::tests
