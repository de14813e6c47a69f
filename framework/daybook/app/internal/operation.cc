#include "daybook/app/internal/operation.h"

#include <cstddef>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/http/problem.h"

namespace daybook::app {

namespace {

constexpr std::size_t kUsualOperationBytes = 319;

std::string RenderOperationAt(std::string_view path, const Operation& operation, const OperationLinks& links) {
  const runtime::CommandOutcome& outcome = operation.outcome;
  std::string out;
  out.reserve(kUsualOperationBytes);
  out.append(R"({"id":")").append(path.substr(links.operations.size()));
  out += outcome.rejection ? R"(","status":"failed","resource":)" : R"(","status":"succeeded","resource":)";
  AppendJsonString(links.resource, out);
  absl::StrAppend(&out, ",\"version\":", outcome.revision.value(), ",\"consistency_token\":\"", links.token);
  out += "\",\"pending\":[";
  for (const std::string& model : operation.pending) {
    if (out.back() != '[') out.push_back(',');
    AppendJsonString(model, out);
  }
  out += "],\"error\":";
  if (outcome.rejection) {
    http::Problem problem = http::ProblemOf(*outcome.rejection);
    problem.instance = std::string(path);
    out += http::RenderProblem(problem);
  } else {
    out += "null";
  }
  out.push_back('}');
  return out;
}

}  // namespace

std::string PathOf(const runtime::CommandOutcome& outcome, const OperationLinks& links) {
  return absl::StrCat(links.operations, outcome.partition.value(), "-", outcome.id.ToString());
}

std::string RenderOperation(const Operation& operation, const OperationLinks& links) {
  return RenderOperationAt(PathOf(operation.outcome, links), operation, links);
}

http::Response OperationResponse(http::StatusCode status, const Operation& operation, const OperationLinks& links) {
  const std::string path = PathOf(operation.outcome, links);
  http::Response response(status, http::kJson, RenderOperationAt(path, operation, links));
  response.AddHeader("Operation-Location", path);
  return response;
}

}  // namespace daybook::app
