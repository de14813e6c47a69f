#ifndef DAYBOOK_CONSOLIDATION_APPLY_APPLY_H_
#define DAYBOOK_CONSOLIDATION_APPLY_APPLY_H_

#include <functional>
#include <iosfwd>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/extension.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Writes the log's rows to the database that --into names. Without that setting, it does nothing. `plan` is called
// once the settings have been parsed.
std::unique_ptr<daybook::app::Extension> Apply(std::function<absl::StatusOr<v1::Plan>()> plan);

// The subcommands need only --into, because the destination stores the plan. Call them after ParseConfig, with the
// arguments that follow the subcommand's name. kInvalidArgument is a usage error.

// Lists the rows that the destination has not accepted.
absl::Status Collisions(const std::vector<std::string>& arguments, std::ostream& out);
// Records a decision about one such row. The arguments are its source, table and key.
absl::Status Resolve(const std::vector<std::string>& arguments, std::ostream& out);
// Compares the destination with the sources in `from`, which is NAME=URI[,NAME=URI…]. Differences are an error.
absl::Status Verify(const std::vector<std::string>& arguments, const std::string& from, std::ostream& out);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_APPLY_APPLY_H_
