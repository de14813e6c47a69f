#include "daybook/api/internal/batch.h"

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
#include "daybook/api/internal/batch_memory.h"
#include "daybook/api/internal/gathered.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/strings.h"
#include "daybook/http/internal/inner_request.h"
#include "daybook/runtime/command_batch.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

constexpr std::size_t kUsualResponseBytes = 512;
constexpr std::size_t kHeaderBytesMax = 8 << 10;
constexpr std::array<std::string_view, 4> kOwnHeaders = {"Idempotency-Key", "If-Match", "If-None-Match", "Prefer"};
// Of an answer: the whole one has them.
constexpr std::array<std::string_view, 3> kHeadersOfTheWhole = {"Content-Type", "Cache-Control", "Vary"};

template <std::size_t kCount>
bool IsOneOf(const std::array<std::string_view, kCount>& names, std::string_view name) {
  return std::any_of(names.begin(), names.end(), [&](std::string_view known) {
    return known.size() == name.size() && (known == name || absl::EqualsIgnoreCase(ToAbsl(known), ToAbsl(name)));
  });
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

void ReadHeaders(const json::value& object, const Fields& request, Headers& headers,
                 std::vector<Violation>& malformed) {
  headers.reserve(kOwnHeaders.size());
  for (const auto& member : object.as_object()) {
    const std::string_view name(member.key().data(), member.key().size());
    const json::string* const value = member.value().if_string();
    const auto place = [&] { return request.PointerTo("headers") + PointerStep(name); };
    if (!IsOneOf(kOwnHeaders, name)) {
      malformed.push_back({place(), "UNKNOWN_FIELD",
                           "Within a batch, a request has Idempotency-Key, If-Match, If-None-Match and Prefer of its "
                           "own; send others with the whole batch."});
    } else if (value == nullptr || value->size() > kHeaderBytesMax) {
      malformed.push_back(
          {place(), "WRONG_TYPE", absl::StrCat("Expected a string of at most ", kHeaderBytesMax, " bytes.")});
    } else {
      headers.emplace_back(name, std::string_view(value->data(), value->size()));
    }
  }
}

http::InnerRequest ReadOne(const json::value& value, std::string pointer, std::vector<Violation>& malformed) {
  http::InnerRequest inner;
  Fields fields(value, std::move(pointer), malformed);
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
    ReadHeaders(*headers, fields, inner.headers, malformed);
  }
  const json::value* const body = fields.ObjectOrNull("body");
  if (body != nullptr && body->is_object()) inner.parsed_body = body;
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

// The requests point into `body`, which is allocated from `arena`.
std::variant<std::vector<http::InnerRequest>, http::Problem> ReadBatch(const http::Request& request,
                                                                       json::monotonic_resource& arena,
                                                                       std::optional<json::value>& body) {
  if (std::optional<http::Problem> problem = FindMisplacedHeader(request)) return *std::move(problem);
  if (const auto type = request.Header("Content-Type"); type && !SaysJson(*type)) {
    return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
  }
  std::vector<Violation> malformed;
  std::vector<http::InnerRequest> out;
  body = ParseJsonIn(&arena, request.body(), malformed);
  if (body) {
    Fields fields(*body, "", malformed);
    if (!fields.Has("requests")) fields.Malformed("requests", "REQUIRED", "Expected the writes to execute.");
    auto elements = fields.Elements("requests");
    if (elements.size() > kBatchRequestsMax) {
      return ProblemWith(http::StatusCode::kContentTooLarge, "BATCH_TOO_LARGE",
                         absl::StrCat("A batch has at most ", kBatchRequestsMax, " requests, not ", elements.size(),
                                      "; send several."));
    }
    out.reserve(elements.size());
    for (auto& [value, pointer] : elements) {
      out.push_back(ReadOne(*value, std::move(pointer), malformed));
    }
    fields.RejectOthers();
  }
  if (!malformed.empty()) return ProblemOfBody(std::move(malformed), {});
  return out;
}

// --- The answer ------------------------------------------------------------------------------------------------------

void MergeToken(std::string_view text, std::optional<ConsistencyToken>& all) {
  const std::optional<ConsistencyToken> token = ConsistencyToken::Parse(text);
  if (token && all) all->Merge(*token);
  if (token && !all) all = token;
}

// Appends one element of `responses`, and merges its token into `token`.
void AppendResponse(const http::Response& response, std::string& out, std::optional<ConsistencyToken>& token) {
  absl::StrAppend(&out, "{\"status\":", http::ToInt(response.status()), ",\"headers\":{");
  bool is_json = false;
  for (std::string_view head = response.head(); !head.empty();) {
    const std::string_view line = head.substr(0, head.find('\r'));
    head.remove_prefix(line.size() + 2);
    const std::string_view name = line.substr(0, line.find(':'));
    const std::string_view value = line.substr(name.size() + 2);
    if (name == "Content-Type") is_json = value.find("json") != std::string_view::npos;
    if (IsOneOf(kHeadersOfTheWhole, name)) continue;
    if (name == "Consistency-Token") MergeToken(value, token);
    if (out.back() != '{') out.push_back(',');
    out.push_back('"');
    out.append(name).append("\":");  // a header's name needs no escapes
    AppendJsonString(value, out);
  }
  out += "},\"body\":";
  if (response.body().empty()) {
    out += "null";
  } else if (is_json) {
    out += response.body();
  } else {
    AppendJsonString(response.body(), out);
  }
  out.push_back('}');
}

http::Response Join(std::vector<http::DeferredResponse>& responses) {
  std::string out = "{\"responses\":[";
  out.reserve(responses.size() * kUsualResponseBytes);
  std::optional<ConsistencyToken> token;
  for (http::DeferredResponse& one : responses) {
    if (out.back() != '[') out.push_back(',');
    AppendResponse(http::BuildResponse(one), out, token);
  }
  out += "]}";
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(out));
  if (token) response.AddHeader("Consistency-Token", token->Encode());
  ForbidCaching(response);
  return response;
}

}  // namespace

CallerHandler BatchHandler(runtime::Partition& partition, std::shared_ptr<Admission> admission) {
  return [&partition, admission = std::move(admission)](const Caller&, http::Request request,
                                                        http::Responder responder) {
    json::monotonic_resource arena(request.body().size());
    std::optional<json::value> body;
    auto read = ReadBatch(request, arena, body);
    if (auto* problem = std::get_if<http::Problem>(&read)) {
      return SendAnswer(responder, request.path(), std::move(*problem));
    }
    auto& requests = std::get<std::vector<http::InnerRequest>>(read);
    absl::StatusOr<daybook::internal::Lease> memory = internal::ReserveBatch(requests.size());
    if (!memory.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(memory.status()));
    if (!requests.empty()) {
      admission->Uncount([&](std::string_view header) { return request.HeaderAll(header); }, request.peer());
    }
    const auto answers = std::make_shared<internal::Gathered<http::DeferredResponse>>(
        requests.size(), [responder = std::move(responder),
                          memory = *std::move(memory)](std::vector<http::DeferredResponse> all) mutable {
          responder.SendDeferred([all = std::move(all), memory = std::move(memory)]() mutable { return Join(all); });
        });
    {
      const runtime::CommandBatch batch(partition);
      for (std::size_t i = 0; i < requests.size(); ++i) {
        http::ServeInside(request, std::move(requests[i]),
                          [answers, i](http::DeferredResponse response) { answers->Take(i, std::move(response)); });
      }
    }
    answers->Close();
  };
}

}  // namespace daybook::app
