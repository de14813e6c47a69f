// An archive parses its stored records again for every read, so this parser must never become stricter.
#include <algorithm>
#include <boost/json/monotonic_resource.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::subscriptions {
namespace {

absl::Status NotACloudEvent(const std::string& why) {
  return WithReason(absl::InvalidArgumentError(why + ". Correct the producer, and publish the event again"),
                    "NOT_A_CLOUD_EVENT");
}

bool IsStandardAttribute(std::string_view name) {
  constexpr std::string_view kNames[] = {"specversion", "id", "source", "type", "subject", "time"};
  return std::ranges::count(kNames, name) > 0;
}

auto ParseProducersJson(std::string_view text) {
  const auto arena = boost::json::make_shared_resource<boost::json::monotonic_resource>();
  return daybook::internal::ParseJsonDocument(text,
                                              {.storage = arena, .depth_max = 200, .allows_lone_surrogates = true});
}

bool DeclaresJsonData(const PresentedEvent& event) {
  const std::string_view declared = event.Attribute("datacontenttype");
  const absl::string_view type = absl::StripAsciiWhitespace(ToAbsl(declared.substr(0, declared.find(';'))));
  return type.empty() || absl::EndsWithIgnoreCase(type, "/json") || absl::EndsWithIgnoreCase(type, "+json");
}

// Returns "" for a header that is not an attribute. Bridges from HTTP keep the prefix "ce-".
std::string AttributeOfHeader(const cloudevents::Header& header) {
  const std::string name = absl::AsciiStrToLower(ToAbsl(header.name));
  if (name == "content-type") return "datacontenttype";
  if (!name.starts_with("ce_") && !name.starts_with("ce-")) return "";
  const std::string_view rest = std::string_view(name).substr(3);
  return rest == "data" || rest == "data_base64" ? name : ReplaceInvalidUtf8(rest);
}

// Only a standard attribute can invalidate an event.
absl::Status AddParsedAttribute(const std::string& name, std::string_view value, PresentedEvent& event) {
  if (!IsStandardAttribute(name)) {
    if (!name.empty()) event.attributes.emplace(name, ReplaceInvalidUtf8(value));
    return absl::OkStatus();
  }
  if (value.empty() || (IsValidUtf8(value) && event.attributes.emplace(name, value).first->second == value)) {
    return absl::OkStatus();
  }
  return NotACloudEvent("the attribute " + name + " is not UTF-8, or has two values");
}

// Splits a JSON object into the texts of its names and values. It does not validate them, so that data such as NaN
// cannot hide the attributes.
class MemberSplitter {
 public:
  explicit MemberSplitter(absl::string_view text)
      : size_(text.size()), rest_(absl::StripPrefix(text, "\xEF\xBB\xBF")) {}

  bool AtEnd() { return (rest_ = absl::StripLeadingAsciiWhitespace(rest_)).empty(); }
  bool Consume(absl::string_view token) { return !AtEnd() && absl::ConsumePrefix(&rest_, token); }

  // Returns "" if no complete value follows.
  std::string_view Next() {
    bool in_string = false;
    for (std::size_t at = 0, depth = 0; at < rest_.size(); ++at) {
      const char c = rest_[at];
      if (c == '"') {
        in_string = !in_string;
      } else if (in_string) {
        if (c == '\\') ++at;
      } else if (depth == 0 && (c == ',' || c == ':' || c == '}' || c == ']')) {
        return ToStd(absl::StripAsciiWhitespace(std::exchange(rest_, rest_.substr(at)).substr(0, at)));
      } else if (c == '{' || c == '[') {
        ++depth;
      } else if (c == '}' || c == ']') {
        --depth;
      }
    }
    return "";
  }

  absl::Status Expected(const char* what) const {
    return NotACloudEvent(absl::StrCat("the record is not in binary mode, and its value is not a JSON event: expected ",
                                       what, " at byte ", size_ - rest_.size()));
  }

 private:
  const std::size_t size_;
  absl::string_view rest_;
};

// `key` and `text` are the member's JSON texts, and `name` is its decoded name in lower case.
absl::Status AddStructuredMember(const std::string& name, std::string_view key, std::string_view text,
                                 PresentedEvent& event) {
  const auto value = ParseProducersJson(text);
  const bool is_string = value && value->is_string();
  const bool is_null = value && value->is_null();
  const std::string_view plain = is_string ? value->get_string() : text;
  if (name == "data" || name == "data_base64") {
    if (is_null && (!event.data.empty() || event.json_members.contains("data"))) return absl::OkStatus();
    event.is_json = name == "data" && value && !is_null;
    event.json_members.erase("data");
    if (is_string || is_null) event.json_members["data"] = absl::StrCat("\"", name, "\":", ToAbsl(text));
    if (is_null) return absl::OkStatus();
    event.data = text;
    if (name == "data" || absl::Base64Unescape(ToAbsl(plain), &event.data)) return absl::OkStatus();
    return NotACloudEvent("data_base64 is not Base64");
  }
  if (IsStandardAttribute(name) || name == "datacontenttype" || name == "dataschema") {
    // Readers need these as strings under their standard names.
    if (!value) return NotACloudEvent("the attribute " + name + " is not valid JSON in UTF-8");
    if (event.Attribute(name).empty()) {
      event.json_members.erase(name);
      const bool may_change = is_null || plain.empty() || (is_string && text.find("\\u") != text.npos);
      if (may_change) event.json_members[name] = absl::StrCat("\"", name, "\":", ToAbsl(text));
    }
  } else if (value) {
    std::string& members = event.json_members[name];
    absl::StrAppend(&members, members.empty() ? "" : ",", ToAbsl(key), ":", ToAbsl(text));
  }
  return is_null ? absl::OkStatus() : AddParsedAttribute(name, plain, event);
}

absl::Status ParseStructuredEvent(std::string_view text, PresentedEvent& event) {
  if (text.empty()) return NotACloudEvent("the record has neither ce_specversion nor a JSON value, like a tombstone");
  MemberSplitter members(ToAbsl(text));
  if (!members.Consume("{")) return members.Expected("one object");
  do {
    const std::string_view key = members.Next();
    const auto name = ParseProducersJson(key);
    if (!name || !name->is_string() || !members.Consume(":")) return members.Expected("a name and a colon");
    const std::string_view value = members.Next();
    if (value.empty()) return members.Expected("a complete value");
    DAYBOOK_RETURN_IF_ERROR(AddStructuredMember(absl::AsciiStrToLower(ToAbsl(name->get_string())), key, value, event));
  } while (members.Consume(","));
  if (!members.Consume("}") || !members.AtEnd()) return members.Expected("the end of the event");
  if (event.data.starts_with('"') && event.is_json && !DeclaresJsonData(event)) {
    if (const auto value = ParseProducersJson(event.data)) event.data = std::string_view(value->get_string());
    event.is_json = false;
  }
  return absl::OkStatus();
}

// Jackson writes seconds with a fraction, or milliseconds. The lengths tell them apart from 2001 on.
std::optional<Timestamp> ParseEpochTime(std::string_view text) {
  const std::string_view whole = text.substr(0, text.find('.'));
  if (whole.size() != 10 && whole.size() != 13) return std::nullopt;
  std::string digits(text);
  digits.erase(whole.size(), 1);
  if (!std::ranges::all_of(digits, absl::ascii_isdigit)) return std::nullopt;
  digits.resize(16, '0');
  std::int64_t micros = 0;
  return absl::SimpleAtoi(digits, &micros) ? std::optional(Timestamp::FromMicros(micros)) : std::nullopt;
}

}  // namespace

std::optional<Timestamp> ParseEventTime(std::string_view text) {
  if (text.ends_with(']')) text = text.substr(0, text.find('['));  // Java appends the zone's name to the offset
  std::string clean = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(ToAbsl(text)));
  if (clean.size() < 10 || clean[4] != '-') return ParseEpochTime(clean);
  if (clean.ends_with("GMT") || clean.ends_with("UTC")) clean.resize(clean.size() - 3);
  absl::StripTrailingAsciiWhitespace(&clean);
  if (clean.size() > 10 && clean[10] == ' ') clean[10] = 'T';
  std::ranges::replace(clean, ' ', '+');  // an unescaped + in a URL
  for (const char* const format :
       {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%dT%H:%M%Ez", "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
    absl::Time time;
    if (!absl::ParseTime(format, clean, &time, nullptr)) continue;
    const auto year = absl::ToCivilYear(time, absl::UTCTimeZone()).year();
    if (year >= 1 && year <= 9999) return FromAbslTime(time);
  }
  return std::nullopt;
}

bool HasAttributeHeaders(std::span<const cloudevents::Header> headers) {
  bool has_version = false;
  for (const cloudevents::Header& header : headers) {
    const std::string name = AttributeOfHeader(header);
    const absl::string_view value = ToAbsl(header.value.value_or(""));
    if (name == "datacontenttype" && absl::StartsWithIgnoreCase(value, "application/cloudevents")) return false;
    has_version = has_version || name == "specversion";
  }
  return has_version;
}

absl::StatusOr<PresentedEvent> ParseCloudEvent(std::span<const cloudevents::Header> headers, std::string_view value,
                                               Timestamp record_time) {
  PresentedEvent event;
  if (HasAttributeHeaders(headers)) {
    for (const cloudevents::Header& header : headers) {
      if (header.value) DAYBOOK_RETURN_IF_ERROR(AddParsedAttribute(AttributeOfHeader(header), *header.value, event));
    }
    event.data = value;
    event.is_json = !value.empty() && DeclaresJsonData(event) && ParseProducersJson(value);
  } else {
    DAYBOOK_RETURN_IF_ERROR(ParseStructuredEvent(value, event));
  }
  for (const char* const name : {"specversion", "id", "source", "type"}) {
    if (event.Attribute(name).empty()) return NotACloudEvent(absl::StrCat("the attribute ", name, " is missing"));
  }
  event.time = ParseEventTime(event.Attribute("time")).value_or(record_time);
  return event;
}

}  // namespace daybook::subscriptions
