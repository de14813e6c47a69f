#include "beneficiary/migration/conflicts/conflict_page.h"

#include <google/protobuf/util/time_util.h>

#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/html_text.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary {

namespace app = daybook::app;
namespace http = daybook::http;

namespace {

// It needs no script and no other file.
constexpr char kHead[] = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>Overwritten values</title><style>
:root { --soft: #667; --line: #d5d9e0; }
@media (prefers-color-scheme: dark) { :root { --soft: #9aa3b0; --line: #38404c; } }
body { font: 15px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 80rem; padding: 0 1rem; }
h1 { font-size: 1.5rem; margin-bottom: 0; } .soft, s { color: var(--soft); } .scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; } td { overflow-wrap: anywhere; }
th, td { text-align: left; vertical-align: top; padding: .3rem .6rem; border-bottom: 1px solid var(--line); }
.time { white-space: nowrap; font-variant-numeric: tabular-nums; }
</style></head><body>
<h1>Overwritten values</h1>
<p class="soft">Write conflicts between BOS and Daybook, newest first. The overwritten value is struck
out.</p>
)";

constexpr char kColumns[] =
    "<tr><th>When</th><th>Client</th><th>Beneficiary</th><th>Field</th><th>In BOS</th><th>In Daybook</th><th>Value "
    "kept</th></tr>\n";

// Whatever a text holds, it changes nothing around it, the direction of writing included.
std::string Shown(std::string_view text) { return absl::StrCat("<bdi>", app::EscapedHtml(text), "</bdi>"); }

std::string ValueCell(std::string_view value, bool has_stayed, bool is_erased) {
  const std::string shown = is_erased ? "<i>erased</i>" : value.empty() ? "<i>none</i>" : Shown(value);
  return has_stayed ? absl::StrCat("<td>", shown, "</td>") : absl::StrCat("<td><s>", shown, "</s></td>");
}

std::string_view ReasonOf(types::v1::ConflictRule rule) {
  switch (rule) {
    case types::v1::CONFLICT_RULE_LATER:
      return "the later change";
    case types::v1::CONFLICT_RULE_OWNER:
      return "the system of record's: the times are too close, or unknown";
    case types::v1::CONFLICT_RULE_REMOVAL:
      return "the system of record's: one side removed what the other one changed";
    case types::v1::CONFLICT_RULE_HARD_DELETE:
      return "nothing: BOS deleted the beneficiary permanently";
    case types::v1::CONFLICT_RULE_BLOCK:
      return "the block: a concurrent change does not lift it";
    default:
      return "";
  }
}

std::string RowOf(const conflicts::v1::Conflict& conflict) {
  const bool is_ours = conflict.winner() == types::v1::SIDE_DAYBOOK;
  const auto micros = google::protobuf::util::TimeUtil::TimestampToMicroseconds(conflict.resolved_at());
  return absl::StrCat("<tr><td class=\"time\">", daybook::FormatTimestamp(daybook::Timestamp::FromMicros(micros)),
                      "</td><td>", Shown(conflict.client_id()), "</td><td>", Shown(conflict.beneficiary_id()),
                      "</td><td>", Shown(conflict.field()), "</td>",
                      ValueCell(conflict.bos_value(), !is_ours, conflict.erased()),
                      ValueCell(conflict.daybook_value(), is_ours, conflict.erased()), "<td>",
                      daybook::ToAbsl(ReasonOf(conflict.rule())), "</td></tr>\n");
}

}  // namespace

std::string ConflictsPage(const daybook::ListPage<conflicts::v1::Conflict>& page) {
  std::string client_id;
  for (const auto& [name, value] : page.filters) {
    if (name == "client_id") client_id = value;
  }
  std::string html =
      absl::StrCat(kHead, "<form><label>Client <input name=\"client_id\" value=\"", app::EscapedHtml(client_id),
                   "\" placeholder=\"all\"></label> <button>Show</button></form>\n");
  if (page.items.empty() && page.next_cursor.empty()) return html + "<p>There are none.</p></body></html>\n";
  absl::StrAppend(&html, "<div class=\"scroll\"><table>\n", kColumns);
  for (const conflicts::v1::Conflict& conflict : page.items) html += RowOf(conflict);
  html += "</table></div>\n";
  if (!page.next_cursor.empty()) {
    absl::StrAppend(&html, "<p><a href=\"?client_id=", http::PercentEncode(client_id),
                    "&amp;cursor=", http::PercentEncode(page.next_cursor), "\">Older conflicts</a></p>\n");
  }
  return html + "</body></html>\n";
}

}  // namespace beneficiary
