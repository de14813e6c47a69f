#ifndef DAYBOOK_CAPTURE_INTERNAL_STORED_MISSING_ROWS_H_
#define DAYBOOK_CAPTURE_INTERNAL_STORED_MISSING_ROWS_H_

#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "daybook/app/app.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/missing_rows.h"

namespace daybook::capture {

// --missing_rows of a service that reads recorded changes: prints the rows that the newest full snapshot in its
// directory lacks, and forgets them if that is what is asked for.
//
//   absl::Status status = HandleStoredMissingRows(app, Shop(), data_dir, "uk",
//                                                 MissingRowsAction::kList, std::cout);
//
// kNotFound: the directory holds nothing of that instance. kFailedPrecondition: a running service has it open.
absl::Status HandleStoredMissingRows(const App& app, const Database& database, const std::string& data_dir,
                                     const std::string& instance, MissingRowsAction action, std::ostream& out);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_STORED_MISSING_ROWS_H_
