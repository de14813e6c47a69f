#include "daybook/tool/resync_command.h"

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"

namespace daybook::tool {

namespace {

constexpr char kResyncUsage[] =
    R"(usage: daybook resync ADDRESS [--json]

Makes a gateway resend every aggregate of its captured databases, and waits until it has. A log that differs from the
database gets what it lacks. Changes that still wait to be written back are kept. ADDRESS is the --admin_address of
the active gateway, or of the service that reads the topics itself.

  daybook resync 127.0.0.1:9092

The gateway continues if you interrupt this command, and after its own restart.

  --json   print JSON
)";

std::uint64_t ResyncFigure(const boost::json::value& progress, const char* name) {
  return progress.at(name).to_number<std::uint64_t>();
}

// New changes arrive all the time, so it waits only for as many commands as there were when the resend ended.
absl::StatusOr<boost::json::value> AwaitResync(const std::string& address) {
  std::optional<std::uint64_t> last_command;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(boost::json::value progress, AskAdminForJson(address, http::Method::kGet, "/resync"));
    if (!progress.at("active").as_bool()) {
      return absl::FailedPreconditionError(
          "the gateway has stopped publishing. See its /readyz?verbose. After a failover, repeat this command with the "
          "address of the active gateway");
    }
    if (!progress.at("resending").as_bool()) {
      const std::uint64_t commands = ResyncFigure(progress, "commands");
      const std::uint64_t waiting = ResyncFigure(progress, "waiting");
      if (waiting == 0 || (last_command && commands >= *last_command + waiting)) return progress;
      if (!last_command) last_command = commands + waiting;
    }
    daybook::internal::Sleep(absl::Milliseconds(200));
  }
}

absl::Status RunResync(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("resync", arguments, {"json"}));
  if (call.words().size() != 1) {
    return absl::InvalidArgumentError("name a gateway, as in: daybook resync 127.0.0.1:9092");
  }
  const std::string& address = call.words()[0];
  if (!IsAdminAddress(address)) {
    return absl::FailedPreconditionError(
        absl::StrCat(address, " is not an address. Start the gateway, and give its --admin_address"));
  }
  const absl::Status begun = AskAdminForJson(address, http::Method::kPost, "/resync").status();
  if (absl::IsNotFound(begun)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the service at ", address, " reads no database over topics. Give the --admin_address of the gateway"));
  }
  DAYBOOK_RETURN_IF_ERROR(begun);
  DAYBOOK_ASSIGN_OR_RETURN(const boost::json::value done, AwaitResync(address));
  const std::uint64_t parked = ResyncFigure(done, "parked");
  if (call.Has("json")) {
    out << boost::json::serialize(boost::json::object{{"parked", parked}}) << "\n";
  } else if (parked == 0) {
    out << "Every aggregate was sent again.\n";
  } else {
    out << "Every aggregate was sent again, except " << parked << " that are parked until a missing row arrives.\n";
  }
  return absl::OkStatus();
}

}  // namespace

Subcommand ResyncCommand() {
  return {"resync", "send every aggregate of a captured database again", kResyncUsage, &RunResync};
}

}  // namespace daybook::tool
