#include "daybook/app/identifiers.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/store/internal/history.h"

namespace daybook::app {

namespace {

// A token starts with its format version: "1", or "2.TIMELINE.LOG" with both numbers in hexadecimal.
constexpr std::string_view kPlainToken = "1";
constexpr std::string_view kTokenWithHistory = "2";
constexpr std::size_t kTokenSizeMax = 4096;

// Digits only, no sign, no leading zero but in "0" itself.
template <class Number>
std::optional<Number> ParseNumber(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  if (text[0] == '-' || (text[0] == '0' && text.size() > 1)) return std::nullopt;
  return number;
}

}  // namespace

Uuid NamespaceOf(std::string_view service) {
  return NameBasedUuid(kUuidNamespaceDns, absl::StrCat(ToAbsl(service), ".daybook"));
}

CommandId CommandIdOfKey(const Uuid& name_space, std::string_view caller, std::string_view resource,
                         std::string_view key) {
  // Lengths in front, so that no two triples spell the same name.
  std::string name = "api:";
  AppendLengthPrefixed(name, caller);
  AppendLengthPrefixed(name, resource);
  AppendLengthPrefixed(name, key);
  return CommandId(NameBasedUuid(name_space, name));
}

std::string RequestFingerprint(std::string_view method, std::string_view path, std::string_view if_match,
                               std::string_view canonical_body) {
  std::string content;
  AppendLengthPrefixed(content, method);
  AppendLengthPrefixed(content, path);
  AppendLengthPrefixed(content, if_match);
  AppendLengthPrefixed(content, canonical_body);
  return Sha256(content);
}

LogPlaces ConsistencyToken::places() const {
  LogPlaces all = others;
  all.insert(all.begin(), {partition, position});
  return all;
}

void ConsistencyToken::Merge(const ConsistencyToken& token) {
  LogPlaces all = places();
  for (const LogPlace& place : token.places()) RaiseTo(place, all);
  partition = all.front().partition;
  position = all.front().position;
  others.assign(all.begin() + 1, all.end());
  timeline = std::max(timeline, token.timeline);
  if (log == 0) log = token.log;
}

std::string ConsistencyToken::Encode() const {
  std::string text = timeline == 0 && log == 0 ? absl::StrCat(ToAbsl(kPlainToken), ":", category)
                                               : absl::StrCat(ToAbsl(kTokenWithHistory), ".", absl::Hex(timeline), ".",
                                                              absl::Hex(log), ":", category);
  for (const LogPlace& place : places()) {
    absl::StrAppend(&text, ":", place.partition.value(), ":", place.position.value());
  }
  return absl::WebSafeBase64Escape(text);
}

std::optional<ConsistencyToken> ConsistencyToken::Parse(std::string_view encoded) {
  std::string decoded;
  if (encoded.size() > kTokenSizeMax || !absl::WebSafeBase64Unescape(ToAbsl(encoded), &decoded)) return std::nullopt;
  std::vector<std::string> fields = absl::StrSplit(decoded, ':');
  std::vector<std::string> version = absl::StrSplit(fields.front(), '.');
  version.resize(3);
  fields.erase(fields.begin());
  if (fields.size() < 3 || fields.size() % 2 == 0) return std::nullopt;
  LogPlaces places;
  for (std::size_t i = 1; i < fields.size(); i += 2) {
    const auto partition = ParseNumber<std::uint32_t>(fields[i]);
    const auto position = ParseNumber<std::uint64_t>(fields[i + 1]);
    if (!partition || !position) return std::nullopt;
    if (!places.empty() && PartitionId(*partition) <= places.back().partition) return std::nullopt;
    places.push_back({PartitionId(*partition), Position(*position)});
  }
  ConsistencyToken token{fields[0], places[0].partition, places[0].position, {places.begin() + 1, places.end()}};
  token.timeline = store::internal::ParseTimeline(version[1]).value_or(0);
  token.log = store::internal::ParseTimeline(version[2]).value_or(0);
  // One spelling only: another prefix, or base64 with stray bits or padding, is not ours.
  if (token.category.empty() || token.Encode() != encoded) return std::nullopt;
  return token;
}

absl::StatusOr<Position> PositionOfToken(std::string_view category, std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces places, PlacesOfTokens(category, 1, {text}));
  return places.empty() ? Position() : places.front().position;
}

absl::StatusOr<LogPlaces> PlacesOfTokens(std::string_view category, std::size_t partitions,
                                         const std::vector<std::string_view>& tokens) {
  LogPlaces all;
  for (const std::string_view text : tokens) {
    const std::optional<ConsistencyToken> token = ConsistencyToken::Parse(text);
    const LogPlaces places = token ? token->places() : LogPlaces();
    if (!token || token->category != category || places.back().partition.value() >= partitions) {
      return WithReason(absl::InvalidArgumentError("The consistency token was not issued by this service."),
                        "CONSISTENCY_TOKEN_MALFORMED");
    }
    for (const LogPlace& place : places) {
      if (place.position != Position()) RaiseTo(place, all);
    }
  }
  return all;
}

std::string OperationId::Encode() const { return absl::StrCat(partition.value(), "-", command_id.ToString()); }

std::optional<OperationId> OperationId::Parse(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto partition = ParseNumber<std::uint32_t>(text.substr(0, dash));
  const std::optional<Uuid> id = Uuid::Parse(text.substr(dash + 1));
  if (!partition || !id) return std::nullopt;
  return OperationId{PartitionId(*partition), CommandId(*id)};
}

}  // namespace daybook::app
