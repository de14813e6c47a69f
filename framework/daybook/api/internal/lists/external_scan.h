#ifndef DAYBOOK_API_INTERNAL_LISTS_EXTERNAL_SCAN_H_
#define DAYBOOK_API_INTERNAL_LISTS_EXTERNAL_SCAN_H_

#include <cstddef>
#include <memory>
#include <string>

#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/row_index.h"

namespace daybook::app::internal {

// Returns the rows from the key `begin` on that start with `prefix`, and fetches `batch` of them at a time.
// Thread safety: a free function. The rows outlive the cursor.
std::unique_ptr<projection::internal::PositionCursor> ScanExternal(const projection::internal::ExternalRows& rows,
                                                                   const std::string& prefix, const std::string& begin,
                                                                   std::size_t batch);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_EXTERNAL_SCAN_H_
