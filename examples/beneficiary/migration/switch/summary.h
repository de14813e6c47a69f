#ifndef BENEFICIARY_MIGRATION_SWITCH_SUMMARY_H_
#define BENEFICIARY_MIGRATION_SWITCH_SUMMARY_H_

#include <string>

#include "beneficiary/migration/switch/evidence.h"
#include "beneficiary/migration/switch/following.h"
#include "beneficiary/migration/switch/mode.h"
#include "beneficiary/migration/switch/write_health.h"

namespace beneficiary::switching {

// What an operator wants to know first: do writes work, do both sides agree now, does Daybook follow BOS, and what is
// to be done?
struct Summary {
  enum class State {
    kGood,
    kUnknown,  // nothing is wrong, but nothing proves that it is right
    kBad,
  };
  State state = State::kUnknown;
  std::string agreement;  // "Equal in the last 5 minutes (212 of 212)."
  std::string following;  // "Daybook follows BOS, 0.1 s behind."
  std::string next_step;  // "" = nothing is to be done
  std::string text;       // all of it
};

// `recent` covers the last 5 minutes; `mode` is the one for all clients.
Summary Summarise(const Recent& recent, const Following& following, const WriteHealth& writes, Mode mode);

// The document of GET /status; examples/beneficiary/docs/migrate.md describes it.
std::string ToJson(const Summary& summary, const Recent& recent, const Following& following, const WriteHealth& writes);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_SUMMARY_H_
