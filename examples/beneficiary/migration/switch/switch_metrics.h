#ifndef BENEFICIARY_MIGRATION_SWITCH_SWITCH_METRICS_H_
#define BENEFICIARY_MIGRATION_SWITCH_SWITCH_METRICS_H_

#include <functional>

#include "beneficiary/migration/switch/evidence.h"
#include "beneficiary/migration/switch/following.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/switch.h"
#include "beneficiary/migration/switch/write_health.h"
#include "beneficiary/migration/switch/writes.h"
#include "daybook/observe/metrics.h"

namespace beneficiary::switching {

// Counts for Prometheus whatever the evidence is told. The metrics outlive the observer.
EvidenceObserver CountingObserver(daybook::observe::Metrics& metrics);

// Shows the modes and what is under way. `modes` and `parallel` outlive the metrics.
void ExposeSwitch(const ModeTable& modes, const Switch& parallel, daybook::observe::Metrics& metrics);

// Shows where writes go, and how many wait. `writes` outlives the metrics.
void ExposeWrites(const Writes& writes, daybook::observe::Metrics& metrics);

// Shows whether both sides answer, and whether Daybook follows BOS. `evidence` and what `following` refers to outlive
// the metrics.
void ExposeHealth(const Evidence& evidence, const std::function<Following()>& following,
                  daybook::observe::Metrics& metrics);

// Counts writes and their failures. The metrics outlive the function.
Writes::OnResult CountingWrites(daybook::observe::Metrics& metrics);

// Shows whether writes work. What `writes` refers to outlives the metrics.
void ExposeWriteHealth(const std::function<WriteHealth()>& writes, daybook::observe::Metrics& metrics);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_SWITCH_METRICS_H_
