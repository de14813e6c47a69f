#include "daybook/tool/prune_missing_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/plain_text.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr char kPruneMissingUsage[] =
    R"(usage: daybook prune-missing ADDRESS [--yes] [--empty-tables] [--json]

Shows the rows of a captured database that its newest full snapshot no longer has: they were deleted while the connector
was down. With --yes, the gateway forgets them, as if the deletions had arrived. ADDRESS is the --admin_address of the
gateway, or of the service that reads the topics itself.

  daybook prune-missing 127.0.0.1:9092          show them
  daybook prune-missing 127.0.0.1:9092 --yes    show them, and forget them

Check first that the database does not have them. A filter of the connector may have kept them out of the snapshot.

  --yes            forget the rows that are shown
  --empty-tables   also the rows of tables that have no row in the snapshot. It may not have included these tables
  --json           print JSON
)";

constexpr absl::Duration kPause = absl::Milliseconds(200);
constexpr absl::Duration kPatience = absl::Minutes(1);  // without one row less

struct Wanted {
  std::string address;
  bool forgets = false;
  bool empty_tables = false;
};

absl::StatusOr<json::array> SourcesAt(const std::string& address) {
  absl::StatusOr<json::value> answer = AskAdminForJson(address, http::Method::kGet, "/missing-rows");
  if (absl::IsNotFound(answer.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat("the service at ", address,
                     " reads no database over topics. Give the --admin_address of the gateway. If the service reads "
                     "recorded changes, stop it and call its own program with --missing_rows=list"));
  }
  DAYBOOK_RETURN_IF_ERROR(answer.status());
  return std::move(answer->at("sources").as_array());
}

// What --yes forgets of a source.
std::size_t CountOf(const json::value& source, const Wanted& wanted) {
  return source.at("rows").as_array().size() +
         (wanted.empty_tables ? source.at("rows_of_empty_tables").as_array().size() : 0);
}

void PrintSource(const json::value& source, std::ostream& out) {
  const std::string name = PlainText(source.at("source"));
  const std::string snapshot = PlainText(source.at("snapshot"));
  if (snapshot != "checked") {
    out << name << ": "
        << (snapshot == "none" ? "no full snapshot was read, so no row is known to be missing"
                               : "the newest snapshot is still being read and checked: look again later")
        << "\n";
    return;
  }
  for (const json::value& row : source.at("rows").as_array()) out << name << "  " << PlainText(row) << "\n";
  const json::array& in_doubt = source.at("rows_of_empty_tables").as_array();
  for (const json::value& row : in_doubt) {
    out << name << "  " << PlainText(row) << "  (the snapshot has no row of this table)\n";
  }
  const auto missing = source.at("missing").to_number<std::uint64_t>();
  out << name << ": the newest snapshot lacks " << missing << (missing == 1 ? " row" : " rows");
  if (missing > source.at("rows").as_array().size()) out << ", of which the first are shown";
  if (!in_doubt.empty()) out << ". It has no row of some tables: --empty-tables includes them";
  out << "\n";
}

// Asks until the gateway has taken in the deletions of `sent`, and gives what is missing then.
absl::StatusOr<json::value> AfterForgetting(const json::value& sent, const Wanted& wanted) {
  const absl::Duration give_up = MonotonicNow() + kPatience;
  const auto is_sent = [&](const json::value& row) {
    const json::array& rows = sent.at("rows").as_array();
    const json::array& in_doubt = sent.at("rows_of_empty_tables").as_array();
    return std::find(rows.begin(), rows.end(), row) != rows.end() ||
           (wanted.empty_tables && std::find(in_doubt.begin(), in_doubt.end(), row) != in_doubt.end());
  };
  while (MonotonicNow() < give_up) {
    DAYBOOK_ASSIGN_OR_RETURN(const json::array sources, SourcesAt(wanted.address));
    for (const json::value& source : sources) {
      if (source.at("source") != sent.at("source") || source.at("snapshot") != "checked") continue;
      const json::array& rows = source.at("rows").as_array();
      const json::array& in_doubt = source.at("rows_of_empty_tables").as_array();
      if (std::none_of(rows.begin(), rows.end(), is_sent) && std::none_of(in_doubt.begin(), in_doubt.end(), is_sent)) {
        return source;
      }
    }
    daybook::internal::Sleep(kPause);
  }
  return absl::DeadlineExceededError(
      "the deletions were sent, but the gateway has not applied them yet. See its /readyz?verbose, and run this "
      "command again");
}

// At most 1,000 rows have names at a time, so this goes on until none is left.
absl::StatusOr<std::uint64_t> Forget(json::value source, const Wanted& wanted, std::ostream* out) {
  Progress progress("forgotten", source.at("missing").to_number<std::uint64_t>(), &CountText);
  std::uint64_t forgotten = 0;
  while (const std::size_t count = CountOf(source, wanted)) {
    const std::string target =
        absl::StrCat("/missing-rows:forget?source=", http::PercentEncode(PlainText(source.at("source"))),
                     "&lsn=", PlainText(source.at("lsn")), wanted.empty_tables ? "&empty_tables" : "");
    DAYBOOK_RETURN_IF_ERROR(AskAdminForJson(wanted.address, http::Method::kPost, target).status());
    DAYBOOK_ASSIGN_OR_RETURN(source, AfterForgetting(source, wanted));
    forgotten += count;
    progress.Add(count);
    if (out != nullptr && CountOf(source, wanted) > 0) PrintSource(source, *out);
  }
  return forgotten;
}

absl::Status RunPruneMissing(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call,
                           Arguments::Parse("prune-missing", arguments, {"yes", "empty-tables", "json"}));
  if (call.words().size() != 1) {
    return absl::InvalidArgumentError("name a gateway, as in: daybook prune-missing 127.0.0.1:9092");
  }
  const Wanted wanted = {call.words()[0], call.Has("yes"), call.Has("empty-tables")};
  if (!IsAdminAddress(wanted.address)) {
    return absl::FailedPreconditionError(
        absl::StrCat(wanted.address,
                     " is not an address. Start the gateway, and give its --admin_address. If the service "
                     "reads recorded changes, call its own program with --data_dir=",
                     wanted.address, " --missing_rows=list"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(json::array sources, SourcesAt(wanted.address));
  std::size_t found = 0;
  for (json::value& source : sources) {
    if (!call.Has("json")) PrintSource(source, out);
    found += CountOf(source, wanted);
    if (!wanted.forgets) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t forgotten, Forget(source, wanted, call.Has("json") ? nullptr : &out));
    source.as_object()["forgotten"] = forgotten;
    if (!call.Has("json") && forgotten > 0)
      out << PlainText(source.at("source")) << ": forgotten " << forgotten << "\n";
  }
  if (call.Has("json")) {
    out << json::serialize(json::object{{"sources", std::move(sources)}}) << "\n";
  } else if (found > 0 && !wanted.forgets) {
    out << "Nothing was changed. Add --yes to forget them.\n";
  }
  return absl::OkStatus();
}

}  // namespace

Subcommand PruneMissingCommand() {
  return {"prune-missing", "forget rows that a captured database no longer has", kPruneMissingUsage, &RunPruneMissing};
}

}  // namespace daybook::tool
