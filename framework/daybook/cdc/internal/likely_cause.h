#ifndef DAYBOOK_CDC_INTERNAL_LIKELY_CAUSE_H_
#define DAYBOOK_CDC_INTERNAL_LIKELY_CAUSE_H_

#include <string>
#include <string_view>

#include "daybook/cdc/internal/record.h"
#include "daybook/cdc/table_schema.h"

namespace daybook::cdc::internal {

// For a record's value or key that is not a change event: what it looks like, and which setting of the connector to
// change. Never empty.
std::string LikelyCause(std::string_view bytes);

// Whether the record's key holds the table's primary key, and nothing else.
bool HasKeyOf(const Table& table, const Record& record);

// Whether the record shows a row with the table's key and all of its mandatory columns.
bool HasRowOf(const Table& table, const Record& record);

// Whether `table` is named as `captured` is in another schema, or has its name and more ("public.owner_eu").
bool HasRelatedName(std::string_view table, std::string_view captured);

// Whether `table` ("public.owner_2026_01") is named as a partition of `captured` ("public.owner") usually is.
bool LooksLikePartition(std::string_view table, std::string_view captured);

// The refusal of a record whose source.connector is not "postgresql".
std::string UnsupportedConnector(std::string_view name);

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_LIKELY_CAUSE_H_
