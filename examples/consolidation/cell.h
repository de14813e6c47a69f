#ifndef DAYBOOK_CONSOLIDATION_CELL_H_
#define DAYBOOK_CONSOLIDATION_CELL_H_

#include <optional>
#include <string>

#include "tables/v1/rows.pb.h"

namespace tables {

// Returns a cell as PostgreSQL input text, or nullopt for NULL. Except for floats and the padding of char(n), this is
// also what PostgreSQL prints with DateStyle=ISO and TimeZone=UTC.
std::optional<std::string> InputText(const v1::Cell& cell);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_CELL_H_
