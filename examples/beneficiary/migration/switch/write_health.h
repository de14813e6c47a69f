#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITE_HEALTH_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITE_HEALTH_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "beneficiary/migration/switch/following.h"
#include "beneficiary/migration/switch/write_failures.h"

namespace beneficiary::switching {

// Whether writes work. The writer is the process that executes Daybook's writes and writes them back to BOS.
struct WriteHealth {
  // Acknowledged changes that BOS lacks.
  struct Backlog {
    std::uint64_t refused = 0;  // beneficiaries
    absl::Duration oldest;      // of the changes that are on their way
    std::string next_step;      // "" = none is refused, and none has waited for too long
  };

  std::array<std::optional<WriteFailures::Failing>, 2> failing = {};  // by Side
  std::optional<Trouble> writer = {};                                 // only while Daybook owns clients
  Backlog backlog = {};
  bool lacks_address = false;               // Daybook owns clients, and the writer's admin address was not given
  bool is_known = true;                     // false: Daybook owns clients, and there is no report of the writer
  std::uint64_t unreported_partitions = 0;  // of a cluster: no listed writer reports their write-back
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITE_HEALTH_H_
