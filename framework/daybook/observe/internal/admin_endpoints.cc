#include "daybook/observe/internal/admin_endpoints.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace daybook::observe {
namespace {

constexpr char kPlainText[] = "text/plain; charset=utf-8";
constexpr char kExpositionText[] = "text/plain; version=0.0.4; charset=utf-8";

// What /readyz is asked for.
struct ReadyzQuery {
  bool verbose = false;  // "verbose", "verbose=1" …; not "verbose=0"
  std::vector<std::string_view> excluded;

  explicit ReadyzQuery(std::string_view raw_query) {
    constexpr std::string_view kExclude = "exclude=";
    while (!raw_query.empty()) {
      const std::string_view piece = raw_query.substr(0, raw_query.find('&'));
      raw_query.remove_prefix(std::min(raw_query.size(), piece.size() + 1));
      if (piece == "verbose") verbose = true;
      if (piece.starts_with("verbose=")) verbose = piece != "verbose=0" && piece != "verbose=false";
      if (piece.starts_with(kExclude)) excluded.push_back(piece.substr(kExclude.size()));
    }
  }
  bool Excludes(std::string_view check) const {
    if (check == "starting" || check == "stopping") return false;
    return std::find(excluded.begin(), excluded.end(), check) != excluded.end();
  }
};

// In one line whatever it holds.
std::string OneLine(std::string_view said) {
  std::string text = ReplaceInvalidUtf8(said);
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < 0x20) c = ' ';
  }
  return text;
}

// What is wrong; first its reason (base/reason.h), by which documents name it.
std::string OneLine(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return OneLine(absl::StrCat(reason, reason.empty() ? "" : ": ", status.message()));
}

}  // namespace

AdminEndpoints::AdminEndpoints(const Health& health, const Metrics& metrics, BuildInfo build)
    : health_(health), metrics_(metrics), build_(std::move(build)) {}

std::vector<AdminEndpoints::Endpoint> AdminEndpoints::endpoints() const {
  return {
      {"/livez", [this](std::string_view) { return Livez(); }},
      {"/readyz", [this](std::string_view raw_query) { return Readyz(raw_query); }},
      {"/metrics",
       [this](std::string_view) { return AdminAnswer{200, kExpositionText, metrics_.Text() + HealthMetrics()}; }},
      {"/version", [this](std::string_view) { return Version(); }},
  };
}

AdminAnswer AdminEndpoints::Livez() const {
  const absl::Status alive = health_.alive();
  if (alive.ok()) return {200, kPlainText, "ok\n"};
  return {500, kPlainText, absl::StrCat("dead: ", OneLine(alive), "\n")};
}

AdminAnswer AdminEndpoints::Readyz(std::string_view raw_query) const {
  const ReadyzQuery query(raw_query);
  std::string lines;
  std::string reasons;
  for (const auto& [name, status] : health_.Report()) {
    const bool counts = !query.Excludes(name);
    absl::StrAppend(&lines, status.ok() || !counts ? "[+]" : "[-]", name, status.ok() ? " ok" : ": ", OneLine(status),
                    counts ? "\n" : " (excluded)\n");
    if (counts && !status.ok()) absl::StrAppend(&reasons, reasons.empty() ? "" : "; ", name, ": ", OneLine(status));
  }
  const int status = reasons.empty() ? 200 : 503;
  if (query.verbose) {
    for (const auto& [name, text] : health_.Notes()) absl::StrAppend(&lines, "[!]", name, ": ", OneLine(text), "\n");
    return {status, kPlainText, lines + (reasons.empty() ? "ok\n" : "not ready\n")};
  }
  return {status, kPlainText, reasons.empty() ? "ok\n" : absl::StrCat("not ready: ", reasons, "\n")};
}

// Names of checks are the program's own, so nothing has to be escaped.
std::string AdminEndpoints::HealthMetrics() const {
  bool ready = true;
  std::string checks;
  for (const auto& [name, status] : health_.Report()) {
    ready = ready && status.ok();
    absl::StrAppend(&checks, "health_check{check=\"", name, "\"} ", status.ok() ? 1 : 0, "\n");
  }
  if (!checks.empty()) {
    checks =
        "# HELP health_check 1 if this check of /readyz passes; /readyz says why it does not\n"
        "# TYPE health_check gauge\n" +
        checks;
  }
  return absl::StrCat("# HELP health_ready 1 if /readyz returns 200\n# TYPE health_ready gauge\nhealth_ready ",
                      ready ? 1 : 0, "\n", checks);
}

AdminAnswer AdminEndpoints::Version() const {
  const boost::json::object version{{"name", build_.name}, {"version", build_.version}, {"revision", build_.revision}};
  return {200, "application/json", boost::json::serialize(version)};
}

}  // namespace daybook::observe
