#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ANSWER_LOG_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ANSWER_LOG_H_

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "beneficiary/migration/switch/internal/outage.h"
#include "beneficiary/migration/switch/mode.h"

namespace beneficiary::switching::internal {

// What became of a request, as the side that the mode chooses sees it.
enum class Outcome : std::uint8_t {
  kAnswered,    // by that side
  kStoodIn,     // by the other one, in its place
  kUnanswered,  // by neither, or with an error of 500 or above
};

// Tells the log when a side does not answer, who answers in its place, and when that is over. It writes a few lines a
// minute however many requests there are.
//
//   log.Note(Side::kDaybook, Outcome::kStoodIn, "it answered 503", clock.Monotonic());
//
// Thread safety: every method from any thread.
class AnswerLog {
 public:
  AnswerLog(std::string bos_address, std::string daybook_address)
      : addresses_{std::move(bos_address), std::move(daybook_address)} {}

  // `cause`: why the side did not answer; empty if it was not asked.
  void Note(Side chosen, Outcome outcome, const std::string& cause, absl::Duration now);

 private:
  void LogStandIn(Side chosen, const Outage::News& news) const;
  void LogUnanswered(Side chosen, const Outage::News& news) const;

  const std::array<std::string, 2> addresses_;  // by side, as the next two
  std::array<Outage, 2> stand_ins_;
  std::array<Outage, 2> unanswered_;
};

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_ANSWER_LOG_H_
