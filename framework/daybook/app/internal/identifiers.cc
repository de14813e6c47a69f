#include "daybook/app/internal/identifiers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <initializer_list>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/base64.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"

namespace daybook::app {

namespace {

// A token starts with its format version: "1", or "2.TIMELINE.LOG" with both numbers in hexadecimal.
constexpr std::string_view kPlainToken = "1";
constexpr std::string_view kTokenWithHistory = "2";
constexpr std::size_t kUsualTokenBytes = 79;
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

// Takes lowercase digits without a leading zero.
std::optional<std::uint64_t> ParseTokenHex(std::string_view text) {
  if (text.empty() || text.size() > 16 || (text[0] == '0' && text.size() > 1)) return std::nullopt;
  std::uint64_t number = 0;
  for (const char c : text) {
    if ((c < '0' || c > '9') && (c < 'a' || c > 'f')) return std::nullopt;
    number = number * 16 + static_cast<std::uint64_t>(c <= '9' ? c - '0' : c - 'a' + 10);
  }
  return number;
}

// Removes the first field and its separator.
std::string_view TakeTokenField(std::string_view& text, char separator) {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), field.size() + 1));
  return field;
}

bool ReadTokenVersion(std::string_view text, ConsistencyToken& token) {
  if (text == kPlainToken) return true;
  if (TakeTokenField(text, '.') != kTokenWithHistory) return false;
  const std::optional<std::uint64_t> timeline = ParseTokenHex(TakeTokenField(text, '.'));
  const std::optional<std::uint64_t> log = ParseTokenHex(text);
  if (!timeline || !log) return false;
  token.timeline = *timeline;
  token.log = *log;
  return token.timeline != 0 || token.log != 0;
}

std::optional<LogPlace> TakeTokenPlace(std::string_view& text) {
  const auto partition = ParseNumber<std::uint32_t>(TakeTokenField(text, ':'));
  const auto position = ParseNumber<std::uint64_t>(TakeTokenField(text, ':'));
  if (!partition || !position) return std::nullopt;
  return LogPlace{PartitionId(*partition), Position(*position)};
}

// Each part follows its length, so that no two lists give the same bytes.
std::string JoinWithLengths(std::string_view prefix, std::initializer_list<std::string_view> parts) {
  constexpr std::size_t kUsualLengthBytes = 3;
  std::size_t size = prefix.size();
  for (const std::string_view part : parts) size += kUsualLengthBytes + part.size();
  std::string joined;
  joined.reserve(size);
  joined.append(prefix);
  for (const std::string_view part : parts) AppendLengthPrefixed(joined, part);
  return joined;
}

template <int kBase>
void AppendTokenNumber(char separator, std::uint64_t number, std::string& out) {
  std::array<char, 21> text = {separator};
  const char* const end = std::to_chars(text.data() + 1, text.data() + text.size(), number, kBase).ptr;
  out.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

void AppendTokenPlace(const LogPlace& place, std::string& out) {
  AppendTokenNumber<10>(':', place.partition.value(), out);
  AppendTokenNumber<10>(':', place.position.value(), out);
}

}  // namespace

Uuid NamespaceOf(std::string_view service) {
  return NameBasedUuid(kUuidNamespaceDns, absl::StrCat(ToAbsl(service), ".daybook"));
}

CommandId CommandIdOfKey(const Uuid& name_space, std::string_view caller, std::string_view resource,
                         std::string_view key) {
  return CommandId(NameBasedUuid(name_space, JoinWithLengths("api:", {caller, resource, key})));
}

std::string RequestFingerprint(std::string_view method, std::string_view path, std::string_view if_match,
                               std::string_view canonical_body) {
  return Sha256(JoinWithLengths("", {method, path, if_match, canonical_body}));
}

LogPlaces ConsistencyToken::places() const {
  LogPlaces all = others;
  all.insert(all.begin(), {partition, position});
  return all;
}

void ConsistencyToken::Merge(const ConsistencyToken& token) {
  timeline = std::max(timeline, token.timeline);
  if (log == 0) log = token.log;
  if (token.partition == partition && token.others.empty()) {
    position = std::max(position, token.position);
    return;
  }
  LogPlaces all = places();
  for (const LogPlace& place : token.places()) RaiseTo(place, all);
  partition = all.front().partition;
  position = all.front().position;
  others.assign(all.begin() + 1, all.end());
}

std::string ConsistencyToken::Encode() const {
  std::string text;
  text.reserve(kUsualTokenBytes);
  if (timeline == 0 && log == 0) {
    text.append(kPlainToken);
  } else {
    text.append(kTokenWithHistory);
    AppendTokenNumber<16>('.', timeline, text);
    AppendTokenNumber<16>('.', log, text);
  }
  text.push_back(':');
  text.append(category);
  AppendTokenPlace({partition, position}, text);
  for (const LogPlace& place : others) AppendTokenPlace(place, text);
  return absl::WebSafeBase64Escape(text);
}

std::optional<ConsistencyToken> ConsistencyToken::Parse(std::string_view encoded) {
  if (encoded.size() > kTokenSizeMax) return std::nullopt;
  const auto decoded = internal::DecodeCanonicalBase64(encoded, internal::Base64Form::kUrlUnpadded);
  if (!decoded || decoded->ends_with(':')) return std::nullopt;
  std::string_view rest = *decoded;
  const std::string_view version = TakeTokenField(rest, ':');
  const std::string_view category = TakeTokenField(rest, ':');
  const std::optional<LogPlace> first = TakeTokenPlace(rest);
  if (category.empty() || !first) return std::nullopt;
  ConsistencyToken token{std::string(category), first->partition, first->position};
  if (!ReadTokenVersion(version, token)) return std::nullopt;
  for (PartitionId last = first->partition; !rest.empty(); last = token.others.back().partition) {
    const std::optional<LogPlace> place = TakeTokenPlace(rest);
    if (!place || place->partition <= last) return std::nullopt;
    token.others.push_back(*place);
  }
  return token;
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

// PathOf (operation.cc) writes the same format.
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
