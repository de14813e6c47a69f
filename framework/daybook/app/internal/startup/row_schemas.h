#ifndef DAYBOOK_APP_INTERNAL_STARTUP_ROW_SCHEMAS_H_
#define DAYBOOK_APP_INTERNAL_STARTUP_ROW_SCHEMAS_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/key_value.h"

namespace daybook::app::internal {

// Compares the types of a read model's routed rows and folded states with those that wrote its table, and records them
// in the table. Call it before the read model starts.
// kFailedPrecondition (reason SCHEMA_INCOMPATIBLE): the program would misread the table, which is unchanged.
absl::Status CheckAndRecordRowSchemas(const ServiceParts& parts, const std::string& model,
                                      store::KeyValue& read_models);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_STARTUP_ROW_SCHEMAS_H_
