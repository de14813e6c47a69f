#include "daybook/app/internal/status_registry.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

void MergeSection(boost::json::value section, boost::json::value& into) {
  if (into.is_null()) {
    into = std::move(section);
  } else if (into.is_object() && section.is_object()) {
    for (auto& member : section.get_object()) MergeSection(std::move(member.value()), into.get_object()[member.key()]);
  }
}

// Unlike Boost's serializer, it writes 12.5 instead of 1.25E1, and replaces invalid UTF-8.
void AppendReadableJson(const boost::json::value& value, std::string& out) {
  if (const auto* const object = value.if_object()) {
    out += '{';
    for (const auto& member : *object) {
      if (&member != object->begin()) out += ',';
      out += QuotedJson(member.key()) + ':';
      AppendReadableJson(member.value(), out);
    }
    out += '}';
  } else if (const auto* const array = value.if_array()) {
    out += '[';
    for (const auto& element : *array) {
      if (&element != array->begin()) out += ',';
      AppendReadableJson(element, out);
    }
    out += ']';
  } else if (const double* const number = value.if_double()) {
    const std::string text = std::isfinite(*number) ? absl::StrFormat("%.15g", *number) : "null";
    out += text.find_first_of(".en") == std::string::npos ? text + ".0" : text;  // typed readers expect a fraction
  } else {
    out += value.is_string() ? QuotedJson(value.get_string()) : boost::json::serialize(value);
  }
}

}  // namespace

void StatusRegistry::Add(std::string_view path, Section section) {
  std::vector<std::string> names = absl::StrSplit(ToAbsl(path), '.', absl::SkipEmpty());
  sections_.emplace_back(std::move(names), std::move(section));
}

void StatusRegistry::AddSerialized(std::string_view path, std::function<std::string()> section) {
  Add(path, [section = std::move(section)]() -> boost::json::value {
    boost::system::error_code error;
    boost::json::value parsed = boost::json::parse(ReplaceInvalidUtf8(section()), error);
    if (error) return boost::json::object{{"error", "this section is not valid JSON: " + error.message()}};
    return parsed;
  });
}

std::string StatusRegistry::Json() const {
  boost::json::value document = boost::json::object();
  for (const auto& [path, section] : sections_) {
    boost::json::value nested;
    boost::json::value* leaf = &nested;
    for (const std::string& name : path) leaf = &leaf->emplace_object()[name];
    *leaf = section();
    MergeSection(std::move(nested), document);
  }
  std::string out;
  AppendReadableJson(document, out);
  return out + '\n';
}

observe::AdminEndpoints::Endpoint StatusRegistry::Page() const {
  return {"/status", [copy = *this](std::string_view query) {
            if (query != "text" || copy.texts_.empty())
              return observe::AdminAnswer{200, "application/json", copy.Json()};
            std::string text;
            for (const auto& lines : copy.texts_) text += lines();
            return observe::AdminAnswer{200, "text/plain; charset=utf-8", std::move(text)};
          }};
}

}  // namespace daybook::app::internal
