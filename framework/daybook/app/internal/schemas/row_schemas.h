#ifndef DAYBOOK_APP_INTERNAL_SCHEMAS_ROW_SCHEMAS_H_
#define DAYBOOK_APP_INTERNAL_SCHEMAS_ROW_SCHEMAS_H_

#include <string>

#include "daybook/app/internal/service_parts.h"

namespace daybook::app::internal {

struct RowSchemas {
  std::string record;   // what the table must record before this program writes it
  std::string misread;  // the changes with which this program would misread it; "" = none
};

// Compares the types of a read model's routed rows and folded states with those that its table has recorded, if any.
RowSchemas CompareRowSchemas(const ServiceParts& parts, const std::string& model, const std::string& recorded);

// Returns false if release 0.4.0 or an older one was the last to start on a folding model's table.
bool LastProgramChecksFolds(const std::string& recorded);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_SCHEMAS_ROW_SCHEMAS_H_
