#ifndef DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_LINEAGE_H_
#define DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_LINEAGE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::app::internal {

// OK if the logs, by partition, have every event that the service's read models have applied. Otherwise the read models
// may be the last copy of acknowledged changes: kFailedPrecondition (reason HISTORY_CONFLICT), with the position of
// each side and the next step for the operator of `directory`. Thread safety: from any thread.
absl::Status CheckModelLineage(const ServiceParts& parts, store::KeyValue& read_models,
                               const std::vector<std::unique_ptr<store::EventStore>>& logs,
                               const std::string& directory);

// Records in the directory which stored read models the service no longer has, so that `daybook verify` and `daybook
// backup` do not compare them with the log either. It also sets kVersionMark. A failure is logged.
void RecordObsoleteModels(const ServiceParts& parts, store::KeyValue& read_models, const DataDirectory& opened);

// Returns whether the log shows that the process manager has run on it.
bool ProcessHasRunOn(store::EventStore& log, const std::string& process);

// Warns of each process manager that the settings disable although it has run on these logs, and returns their names.
std::vector<std::string> WarnOfDisabledProcesses(const ServiceParts& parts, store::KeyValue& read_models,
                                                 const std::vector<std::unique_ptr<store::EventStore>>& logs);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_LINEAGE_H_
