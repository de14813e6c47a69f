#ifndef DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_VERSION_H_
#define DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_VERSION_H_

#include <vector>

#include "daybook/app/internal/service_parts.h"
#include "daybook/v1/stored_schemas.pb.h"

// Describes how a program reads its log. Thread safety: free functions.
namespace daybook::app::internal {

// The framework's own events are left out, except for the state of process managers and sagas inside them.
v1::SchemaVersion SchemaVersionOf(const std::vector<AggregatePart>& aggregates);

// Reconstructs the version of a release that stored only its files, without saying which messages were events.
v1::SchemaVersion SchemaVersionOfFiles(const v1::StoredSchemas& stored, const v1::SchemaVersion& program);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_VERSION_H_
