#include "daybook/tool/downgrade_command.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/owner.h"

namespace daybook::tool {

namespace {

constexpr char kDowngradeUsage[] =
    R"(usage: daybook downgrade FOLDER

Changes the event log in a data directory to format 1. Use it to go back to a release that refuses the directory because
it holds the table "recent". Stop the service first. Nothing is lost. If the command is interrupted, run it again.

It refuses a log whose events have tags, and a service with several partitions. Format 1 knows neither.

  daybook downgrade /var/lib/payees
)";

absl::Status Downgrade(const std::vector<std::string>& arguments, std::ostream& out) {
  if (arguments.size() != 1 || arguments.front().empty() || arguments.front().starts_with('-')) {
    return absl::InvalidArgumentError("name one data directory, as in: daybook downgrade /var/lib/payees");
  }
  const std::filesystem::path directory = arguments.front();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<StoreFolder> stores, StoresToChange(directory.string()));
  std::erase_if(stores, [](const StoreFolder& store) { return !store.is_log; });
  if (stores.empty()) {
    return absl::NotFoundError(absl::StrCat(directory.string(), " holds no event log, so there is nothing to change"));
  }
  const std::size_t partitions = std::max(stores.size(), store::internal::DataLayout::Read(directory).logs.size());
  if (partitions > 1) {
    return absl::FailedPreconditionError(absl::StrCat(
        directory.string(), " has ", partitions,
        " partitions, which releases with format 1 do not know. Restore a backup from before the upgrade"));
  }
  const ActingAsOwner owner(directory);
  const std::string path = (directory / stores.front().folder).lexically_normal().string();
  const absl::Status changed = store::ChangeToFormat1({.path = path});
  if (absl::IsNotFound(changed)) DAYBOOK_RETURN_IF_ERROR(OpenLog(path).status());  // says what to do
  DAYBOOK_RETURN_IF_ERROR(changed);
  out << path << " has format 1.\n";
  return absl::OkStatus();
}

}  // namespace

Subcommand DowngradeCommand() {
  return {"downgrade", "change the event log of a stopped service for an earlier release", kDowngradeUsage, &Downgrade};
}

}  // namespace daybook::tool
