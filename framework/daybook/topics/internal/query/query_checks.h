#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_CHECKS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_CHECKS_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/topics/internal/query/query_role.h"

namespace daybook::topics::internal {

// Returns why the service cannot run as a query service with these options in this directory, or OK. It writes nothing.
absl::Status CheckQueryRole(const QueryRoleOptions& options, const app::internal::ServiceParts& parts,
                            const std::string& data_dir);

// Returns whether the aggregate stores the instances of a process manager.
bool StoresProcesses(const app::internal::AggregatePart& aggregate);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_CHECKS_H_
