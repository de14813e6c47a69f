#ifndef DAYBOOK_CONSOLIDATION_TYPES_H_
#define DAYBOOK_CONSOLIDATION_TYPES_H_

#include <cstdint>
#include <string>

#include "daybook/cdc/table_schema.h"
#include "tables/v1/rows.pb.h"

namespace tables {

// How a PostgreSQL type is captured.
struct SqlType {
  v1::Type type = v1::TYPE_UNSPECIFIED;  // stays unspecified unless Debezium delivers the type exactly
  daybook::cdc::ColumnType captured = daybook::cdc::ColumnType::kText;
  int precision = 0;  // of a decimal
  int scale = 0;
  bool is_millis = false;  // Debezium sends times with up to three fractional digits as milliseconds
};

// Takes a name as format_type prints it, such as "timestamp(3) without time zone".
SqlType ParseSqlType(const std::string& name);

// Returns the highest key that a numeric type can get.
std::int64_t HighestKey(const std::string& type);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_TYPES_H_
