#include "daybook/tool/state_command.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"

namespace daybook::tool {

namespace {

constexpr char kStateUsage[] =
    R"(usage: daybook state ADDRESS STREAM [--at=REVISION | --at=TIME] [--json]

Shows the state of an aggregate, now or as it was. ADDRESS is the --admin_address of a running service, because
only the service's own code knows what its events mean.

  daybook state 127.0.0.1:9091 payee/7
  daybook state 127.0.0.1:9091 payee/7 --at=3                       after its third event
  daybook state 127.0.0.1:9091 payee/7 --at=2026-03-01T12:00:00Z

For the state in a data directory or a backup, run the service's own program:

  payees --data_dir=/backup/payees/2026-03-01T12-00-00.000000Z --show_state=payee/7
)";

absl::Status RunState(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("state", arguments, {"at=", "json"}));
  if (call.words().size() != 2) {
    return absl::InvalidArgumentError("name a service and a stream, as in: daybook state 127.0.0.1:9091 payee/7");
  }
  if (call.Value("at") == "0") return absl::InvalidArgumentError("--at=0: the first revision is 1");
  std::string target = "/state?stream=" + http::PercentEncode(call.words()[1]);
  if (const std::optional<std::string> at = call.Value("at")) target += "&at=" + http::PercentEncode(*at);
  if (!IsAdminAddress(call.words()[0])) {
    return absl::FailedPreconditionError(
        absl::StrCat(call.words()[0],
                     " is not an address. For the state in a directory, run the service's own program with --data_dir=",
                     call.words()[0], " --show_state=", call.words()[1]));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::string answer, AskAdmin(call.words()[0], http::Method::kGet, target));
  if (call.Has("json")) {
    out << answer;
    return absl::OkStatus();
  }
  const auto parsed = daybook::internal::ParseJsonDocument(answer);
  if (!parsed) return absl::DataLossError("the response is not JSON: " + parsed.error().cause);
  const boost::json::value& shown = *parsed;
  const auto text = [&](const char* name) { return std::string(shown.at(name).as_string()); };
  out << text("stream") << " after revision " << shown.at("revision") << ", recorded at " << text("recorded_at")
      << "\n";
  PrintMembers(shown.at("state"), out);
  return absl::OkStatus();
}

}  // namespace

Subcommand StateCommand() {
  return {"state", "show an aggregate of a running service as it was", kStateUsage, &RunState};
}

}  // namespace daybook::tool
