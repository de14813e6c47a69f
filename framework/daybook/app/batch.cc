#include "daybook/app/batch.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/app/identifiers.h"
#include "daybook/app/internal/api/gathered.h"
#include "daybook/app/json_fields.h"
#include "daybook/app/json_text.h"
#include "daybook/base/strings.h"
#include "daybook/http/inner_request.h"
#include "daybook/runtime/command_batch.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

constexpr std::size_t kHeaderBytesMax = 8 << 10;
constexpr std::array<std::string_view, 4> kOwnHeaders = {"Idempotency-Key", "If-Match", "If-None-Match", "Prefer"};
// Of an answer: the whole one has them.
constexpr std::array<std::string_view, 3> kHeadersOfTheWhole = {"Content-Type", "Cache-Control", "Vary"};

template <std::size_t kCount>
bool IsOneOf(const std::array<std::string_view, kCount>& names, std::string_view name) {
  return std::any_of(names.begin(), names.end(),
                     [&](std::string_view known) { return absl::EqualsIgnoreCase(ToAbsl(known), ToAbsl(name)); });
}

using Headers = std::vector<std::pair<std::string, std::string>>;

// --- The requests ----------------------------------------------------------------------------------------------------

std::optional<http::Method> WritingMethod(std::string_view name) {
  for (const http::Method method :
       {http::Method::kPost, http::Method::kPut, http::Method::kPatch, http::Method::kDelete}) {
    if (http::MethodName(method) == name) return method;
  }
  return std::nullopt;
}

void ReadHeaders(const json::value& object, const std::string& pointer, Headers& headers,
                 std::vector<Violation>& malformed) {
  for (const auto& member : object.as_object()) {
    const std::string name(member.key().data(), member.key().size());
    const json::string* const value = member.value().if_string();
    const std::string place = pointer + PointerStep(name);
    if (!IsOneOf(kOwnHeaders, name)) {
      malformed.push_back({place, "UNKNOWN_FIELD",
                           "Within a batch, a request has Idempotency-Key, If-Match, If-None-Match and Prefer of its "
                           "own; send others with the whole batch."});
    } else if (value == nullptr || value->size() > kHeaderBytesMax) {
      malformed.push_back(
          {place, "WRONG_TYPE", absl::StrCat("Expected a string of at most ", kHeaderBytesMax, " bytes.")});
    } else {
      headers.emplace_back(name, std::string(value->data(), value->size()));
    }
  }
}

http::InnerRequest ReadOne(const json::value& value, const std::string& pointer, std::vector<Violation>& malformed) {
  http::InnerRequest inner;
  Fields fields(value, pointer, malformed);
  const std::optional<http::Method> method = WritingMethod(fields.Text("method").value_or(""));
  if (method) {
    inner.method = *method;
  } else {
    fields.Malformed("method", "UNKNOWN_VALUE", "Expected POST, PUT, PATCH or DELETE: a batch is for writes.");
  }
  inner.target = fields.Text("path").value_or("");
  if (inner.target.empty() || inner.target.front() != '/') {
    fields.Malformed("path", "UNKNOWN_VALUE", "Expected the path of a resource, such as /payees/7:suspend.");
  }
  const json::value* const headers = fields.ObjectOrNull("headers");
  if (headers != nullptr && headers->is_object()) {
    ReadHeaders(*headers, fields.PointerTo("headers"), inner.headers, malformed);
  }
  const json::value* const body = fields.ObjectOrNull("body");
  if (body != nullptr && body->is_object()) inner.body = json::serialize(*body);
  fields.RejectOthers();
  return inner;
}

// A header that belongs to one write, and came with the whole batch.
std::optional<http::Problem> FindMisplacedHeader(const http::Request& request) {
  for (const std::string_view name : kOwnHeaders) {
    if (name == "Prefer" || !request.Header(name)) continue;
    return ProblemWith(http::StatusCode::kBadRequest, "HEADER_OF_ONE_REQUEST",
                       absl::StrCat("The header ", ToAbsl(name),
                                    " belongs to one write: put it into `headers` of each request that needs it."));
  }
  return std::nullopt;
}

std::variant<std::vector<http::InnerRequest>, http::Problem> ReadBatch(const http::Request& request) {
  if (std::optional<http::Problem> problem = FindMisplacedHeader(request)) return *std::move(problem);
  if (const auto type = request.Header("Content-Type"); type && !SaysJson(*type)) {
    return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
  }
  std::vector<Violation> malformed;
  std::vector<http::InnerRequest> out;
  if (const std::optional<json::value> body = ParseJson(request.body(), malformed)) {
    Fields fields(*body, "", malformed);
    if (!fields.Has("requests")) fields.Malformed("requests", "REQUIRED", "Expected the writes to execute.");
    const auto elements = fields.Elements("requests");
    if (elements.size() > kBatchRequestsMax) {
      return ProblemWith(http::StatusCode::kContentTooLarge, "BATCH_TOO_LARGE",
                         absl::StrCat("A batch has at most ", kBatchRequestsMax, " requests, not ", elements.size(),
                                      "; send several."));
    }
    for (const auto& [value, pointer] : elements) {
      out.push_back(ReadOne(*value, pointer, malformed));
    }
    fields.RejectOthers();
  }
  if (!malformed.empty()) return ProblemOfBody(std::move(malformed), {});
  return out;
}

// --- The answer ------------------------------------------------------------------------------------------------------

struct Rendered {
  std::string json;
  std::optional<ConsistencyToken> token;
};

Rendered Render(const http::Response& response) {
  Rendered one;
  one.json = absl::StrCat("{\"status\":", http::ToInt(response.status()), ",\"headers\":{");
  bool is_json = false;
  for (const absl::string_view line : absl::StrSplit(response.head(), "\r\n", absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> header = absl::StrSplit(line, absl::MaxSplits(": ", 1));
    const std::string_view name = ToStd(header.first);
    if (name == "Content-Type") is_json = absl::StrContains(header.second, "json");
    if (IsOneOf(kHeadersOfTheWhole, name)) continue;
    if (name == "Consistency-Token") one.token = ConsistencyToken::Parse(ToStd(header.second));
    if (one.json.back() != '{') one.json.push_back(',');
    AppendJsonString(name, one.json);
    one.json.push_back(':');
    AppendJsonString(ToStd(header.second), one.json);
  }
  one.json += "},\"body\":";
  if (response.body().empty()) {
    one.json += "null";
  } else if (is_json) {
    one.json += response.body();
  } else {
    AppendJsonString(response.body(), one.json);
  }
  one.json.push_back('}');
  return one;
}

http::Response Join(const std::vector<Rendered>& responses) {
  std::string out = "{\"responses\":[";
  std::optional<ConsistencyToken> all;
  for (const Rendered& one : responses) {
    if (out.back() != '[') out.push_back(',');
    out += one.json;
    if (one.token && all) all->Merge(*one.token);
    if (one.token && !all) all = one.token;
  }
  out += "]}";
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(out));
  if (all) response.AddHeader("Consistency-Token", all->Encode());
  return response;
}

}  // namespace

CallerHandler BatchHandler(runtime::Partition& partition, std::shared_ptr<Admission> admission) {
  return
      [&partition, admission = std::move(admission)](const Caller&, http::Request request, http::Responder responder) {
        auto read = ReadBatch(request);
        if (auto* problem = std::get_if<http::Problem>(&read)) {
          return SendAnswer(responder, request.path(), std::move(*problem));
        }
        auto& requests = std::get<std::vector<http::InnerRequest>>(read);
        if (!requests.empty()) {
          admission->Uncount([&](std::string_view header) { return request.HeaderAll(header); }, request.peer());
        }
        const auto whole = std::make_shared<const http::Request>(std::move(request));
        const auto answers = std::make_shared<internal::Gathered<Rendered>>(
            requests.size(), [whole, responder = std::move(responder)](const std::vector<Rendered>& all) mutable {
              SendAnswer(responder, whole->path(), Join(all));
            });
        {
          const runtime::CommandBatch batch(partition);
          for (std::size_t i = 0; i < requests.size(); ++i) {
            http::ServeInside(*whole, std::move(requests[i]),
                              [answers, i](const http::Response& response) { answers->Take(i, Render(response)); });
          }
        }
        answers->Close();
      };
}

}  // namespace daybook::app
