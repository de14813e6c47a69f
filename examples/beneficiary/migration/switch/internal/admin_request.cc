#include "beneficiary/migration/switch/internal/admin_request.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "beneficiary/migration/switch/internal/json_text.h"
#include "beneficiary/migration/switch/internal/modes_json.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::switching::internal {

namespace http = daybook::http;
namespace json = boost::json;
using daybook::ToAbsl;

namespace {

bool IsNumber(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> address;
  return inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), address.data()) == 1;
}

// "host:port" without its port and brackets.
std::string HostOf(absl::string_view authority) {
  const std::size_t colon = authority.rfind(':');
  if (colon != absl::string_view::npos && authority.find(']', colon) == absl::string_view::npos) {
    authority = authority.substr(0, colon);
  }
  absl::ConsumePrefix(&authority, "[");
  absl::ConsumeSuffix(&authority, "]");
  return std::string(authority);
}

// A page of another origin can have a name of its own point to this address (DNS rebinding). The browser then takes the
// answers for that page's own, but it cannot hide the name.
absl::Status CheckHost(const std::vector<std::string>& host_names, absl::string_view authority) {
  const std::string host = HostOf(authority);
  const bool named = std::any_of(host_names.begin(), host_names.end(),
                                 [&](const std::string& name) { return absl::EqualsIgnoreCase(name, host); });
  if (named || IsNumber(host) || absl::EqualsIgnoreCase(host, "localhost")) return absl::OkStatus();
  return absl::PermissionDeniedError("Unknown host name: add it to --admin_host_names.");
}

absl::Status ReadIfMatch(const http::Request& request, ModeChangeRequest& change) {
  const auto header = request.Header("If-Match");
  if (!header || *header == "*") return absl::OkStatus();
  absl::string_view tag = ToAbsl(*header);
  std::uint64_t count = 0;
  const bool quoted = absl::ConsumePrefix(&tag, "\"") && absl::ConsumeSuffix(&tag, "\"");
  if (!quoted || !absl::SimpleAtoi(tag, &count)) return absl::InvalidArgumentError("If-Match: expected an ETag.");
  change.if_change_count = count;
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReadText(const json::value& value, const char* name) {
  const json::string* text = value.if_string();
  if (text == nullptr) return absl::InvalidArgumentError(absl::StrCat("\"", name, "\" must be a string."));
  return std::string(text->data(), text->size());
}

absl::StatusOr<std::string> ReadMember(const json::object& body, const char* name) {
  const json::value* value = body.if_contains(name);
  return value == nullptr ? std::string() : ReadText(*value, name);
}

}  // namespace

absl::Status CheckOrigin(const std::vector<std::string>& host_names, const http::Request& request) {
  const auto origin = request.Header("Origin");
  if (!origin) return absl::OkStatus();
  absl::string_view authority = ToAbsl(*origin);
  if (!absl::ConsumePrefix(&authority, "http://")) absl::ConsumePrefix(&authority, "https://");
  if (!absl::EqualsIgnoreCase(authority, ToAbsl(request.Header("Host").value_or("")))) {
    return absl::PermissionDeniedError("Cross-origin requests are not allowed.");
  }
  return CheckHost(host_names, authority);
}

absl::Status CheckReader(const std::vector<std::string>& host_names, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckOrigin(host_names, request));
  const auto host = request.Header("Host");
  return host ? CheckHost(host_names, ToAbsl(*host)) : absl::OkStatus();
}

absl::StatusOr<ModeChangeRequest> ReadChange(const http::Request& request) {
  const absl::string_view type = ToAbsl(request.Header("Content-Type").value_or(""));
  if (!absl::StartsWithIgnoreCase(type, "application/json")) {
    return absl::InvalidArgumentError("Content-Type: application/json is required.");
  }
  boost::system::error_code error;
  const json::value body = json::parse(JsonText(request.body()), error);
  const json::object* object = error ? nullptr : body.if_object();
  if (object == nullptr) return absl::InvalidArgumentError("The body is not a JSON object.");
  ModeChangeRequest change;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string mode, ReadMember(*object, "mode"));
  change.to = ParseMode(mode);
  if (!change.to) return absl::InvalidArgumentError("\"mode\" must be bos, shadow, daybook-shadowed or daybook.");
  DAYBOOK_ASSIGN_OR_RETURN(change.by, ReadMember(*object, "by"));
  DAYBOOK_ASSIGN_OR_RETURN(change.reason, ReadMember(*object, "reason"));
  if (const json::value* accept = object->if_contains("accept")) {
    if (!accept->is_array()) return absl::InvalidArgumentError("\"accept\" must be a list of JSON pointers.");
    for (const json::value& place : accept->get_array()) {
      DAYBOOK_ASSIGN_OR_RETURN(std::string text, ReadText(place, "accept"));
      change.accepted.push_back(std::move(text));
    }
  }
  DAYBOOK_RETURN_IF_ERROR(ReadIfMatch(request, change));
  return change;
}

absl::StatusOr<ModeChangeRequest> ReadRemoval(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  ModeChangeRequest change;
  change.client = std::string(request.PathParam("client"));
  change.by = std::string(query.Last("by").value_or(""));
  change.reason = std::string(query.Last("reason").value_or(""));
  for (const std::string_view place : query.All("accept")) change.accepted.emplace_back(place);
  DAYBOOK_RETURN_IF_ERROR(ReadIfMatch(request, change));
  return change;
}

http::Response Document(std::string body) {
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(body));
  response.AddHeader("Cache-Control", "no-store");
  return response;
}

http::Response ModesDocument(const Modes& modes) {
  http::Response response = Document(json::serialize(ModesToJson(modes)));
  response.AddHeader("ETag", absl::StrCat("\"", modes.change_count, "\""));
  return response;
}

}  // namespace beneficiary::switching::internal
