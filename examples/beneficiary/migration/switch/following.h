#ifndef BENEFICIARY_MIGRATION_SWITCH_FOLLOWING_H_
#define BENEFICIARY_MIGRATION_SWITCH_FOLLOWING_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"

namespace beneficiary::switching {

// Why no process of a role is ready.
struct Trouble {
  // In the order in which they are taken for the root cause.
  enum class Kind : std::uint8_t {
    kFault,    // a known reason that needs an operator
    kUnknown,  // a reason that the switch does not know
    kDelay,    // it passes by itself
  };
  Kind kind = Kind::kFault;
  absl::Duration lasted;
  std::string why;        // "the gateway does not answer"
  std::string next_step;  // whole sentences
};

// Whether Daybook follows BOS, as its processes say.
struct Following {
  enum class State {
    kUnknown,  // nobody was asked
    kFollows,
    kDoesNot,
  };
  State state = State::kUnknown;
  bool is_watched = false;               // processes are asked, though they may not have answered yet
  std::optional<absl::Duration> behind;  // kFollows: how old changes were when they were shown; nullopt: none come
  absl::Duration lasted;                 // kDoesNot
  std::string why;                       // kDoesNot: "the gateway does not answer"
  std::string next_step;                 // kDoesNot, or late: one or two whole sentences

  // Changes come later than they should.
  bool IsLate() const { return behind && *behind > absl::Seconds(5); }
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_FOLLOWING_H_
