#include "daybook/observe/internal/otlp_json.h"

#include <boost/json.hpp>
#include <cstdint>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/strings.h"

namespace daybook::observe {

namespace json = boost::json;

namespace {

json::string TextOf(std::string_view text) {
  const std::string valid = ReplaceInvalidUtf8(text);
  return json::string(valid.data(), valid.size());
}

// 64-bit integers are text in the JSON of protobuf.
std::string NanosOf(Timestamp time) { return absl::StrCat(time.micros(), "000"); }

json::object AttributeOf(std::string_view name, const std::variant<std::string, std::int64_t>& value) {
  json::object typed;
  if (const std::int64_t* const number = std::get_if<std::int64_t>(&value)) {
    typed["intValue"] = absl::StrCat(*number);
  } else {
    typed["stringValue"] = TextOf(std::get<std::string>(value));
  }
  return {{"key", TextOf(name)}, {"value", std::move(typed)}};
}

json::object ToJson(const Span& span) {
  json::array attributes;
  for (const SpanAttribute& attribute : span.attributes) {
    attributes.emplace_back(AttributeOf(attribute.name, attribute.value));
  }
  json::object out = {{"traceId", TextOf(span.trace_id())},
                      {"spanId", TextOf(span.id())},
                      {"name", TextOf(span.name)},
                      {"kind", static_cast<int>(span.kind)},
                      {"startTimeUnixNano", NanosOf(span.start)},
                      {"endTimeUnixNano", NanosOf(span.end)},
                      {"attributes", std::move(attributes)}};
  if (!span.parent.empty()) out["parentSpanId"] = TextOf(span.parent);
  if (const std::string state = daybook::internal::TraceStateOf(span.context); !state.empty()) {
    out["traceState"] = TextOf(state);
  }
  constexpr int kError = 2;
  if (!span.error.empty()) out["status"] = json::object{{"code", kError}, {"message", TextOf(span.error)}};
  return out;
}

}  // namespace

std::string ToOtlpJson(const TracedProcess& process, std::span<const Span> spans) {
  json::array all;
  all.reserve(spans.size());
  for (const Span& span : spans) all.emplace_back(ToJson(span));
  json::array attributes = {AttributeOf("service.name", process.name), AttributeOf("service.version", process.version)};
  for (const auto& [name, value] : process.attributes) attributes.emplace_back(AttributeOf(name, value));
  json::object resource = {{"attributes", std::move(attributes)}};
  json::object scope = {{"scope", json::object{{"name", "daybook"}}}, {"spans", std::move(all)}};
  json::object from = {{"resource", std::move(resource)}, {"scopeSpans", json::array{std::move(scope)}}};
  return json::serialize(json::object{{"resourceSpans", json::array{std::move(from)}}});
}

RefusedSpans ReadRefusedSpans(std::string_view answer) {
  boost::system::error_code error;
  const json::value message = json::parse(answer, error);
  const json::object* const whole = error ? nullptr : message.if_object();
  const json::value* const part = whole == nullptr ? nullptr : whole->if_contains("partialSuccess");
  const json::object* const refusal = part == nullptr ? nullptr : part->if_object();
  if (refusal == nullptr) return {};
  RefusedSpans refused;
  const json::value* const count = refusal->if_contains("rejectedSpans");
  if (count != nullptr && count->is_string()) {
    const json::string& digits = count->get_string();
    if (!absl::SimpleAtoi(absl::string_view(digits.data(), digits.size()), &refused.count)) refused.count = 0;
  } else if (count != nullptr && count->is_int64() && count->get_int64() > 0) {
    refused.count = static_cast<std::uint64_t>(count->get_int64());
  }
  const json::value* const reason = refusal->if_contains("errorMessage");
  if (reason != nullptr && reason->is_string()) refused.reason = reason->get_string().c_str();
  return refused;
}

}  // namespace daybook::observe
