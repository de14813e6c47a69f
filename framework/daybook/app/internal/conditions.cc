#include "daybook/app/internal/conditions.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/history.h"

namespace daybook::app {

namespace {

constexpr std::string_view kVersion = ".v";  // of a read model, in front of its number
constexpr std::string_view kTimeline = ".t";

std::string_view Trim(std::string_view s) { return ToStd(absl::StripAsciiWhitespace(ToAbsl(s))); }

// Splits at any of `separators` outside quoted strings. nullopt: a quoted string is not closed.
std::optional<std::vector<std::string_view>> SplitUnquoted(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> out;
  bool quoted = false;
  std::size_t begin = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (quoted && text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && separators.find(text[i]) != std::string_view::npos) {
      out.push_back(Trim(text.substr(begin, i - begin)));
      begin = i + 1;
    }
  }
  if (quoted) return std::nullopt;
  out.push_back(Trim(text.substr(begin)));
  return out;
}

// The characters of an entity tag or token between quotes; nullopt if it is not one quoted string.
std::optional<std::string_view> Unquote(std::string_view text) {
  if (text.size() < 2 || text.front() != '"' || text.back() != '"') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  if (text.find('"') != std::string_view::npos) return std::nullopt;
  return text;
}

// Whole seconds, at most kWaitSecondsMax. nullopt: not a whole number.
std::optional<int> ParseSeconds(std::string_view text) {
  if (text.empty() || !std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isdigit(c); })) {
    return std::nullopt;
  }
  int seconds = 0;
  const auto error = std::from_chars(text.data(), text.data() + text.size(), seconds).ec;
  return error == std::errc() ? std::min(seconds, kWaitSecondsMax) : kWaitSecondsMax;
}

// A number above 0, as it is written in tags.
std::optional<std::uint64_t> ParseTagNumber(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool canonical = error == std::errc() && end == text.data() + text.size() && number > 0 && text[0] != '0';
  return canonical ? std::optional(number) : std::nullopt;
}

// The number after the last ".v"; nullopt if the text has none.
std::optional<std::uint64_t> VersionIn(std::string_view text) {
  const std::size_t at = text.rfind(kVersion);
  return at == std::string_view::npos ? std::nullopt : ParseTagNumber(text.substr(at + kVersion.size()));
}

// Reads the entity tags of one header into `out`. False: something else is there.
bool ReadTags(std::string_view rest, EntityTags& out) {
  while (true) {
    rest.remove_prefix(std::min(rest.find_first_not_of(", \t"), rest.size()));
    if (rest.empty()) return true;
    const bool weak = rest.starts_with("W/");
    if (weak) rest.remove_prefix(2);
    const std::size_t end = rest.starts_with('"') ? rest.find('"', 1) : std::string_view::npos;
    if (end == std::string_view::npos) return false;
    const std::string& text = out.all.emplace_back(rest.substr(0, end + 1));
    if (const auto tag = TaggedRevision::Parse(text)) (weak ? out.weak : out.strong).push_back(tag->revision);
    rest.remove_prefix(end + 1);
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t"), rest.size()));
    if (!rest.empty() && rest.front() != ',') return false;
  }
}

void SortOnce(std::vector<Revision>& revisions) {
  std::sort(revisions.begin(), revisions.end());
  revisions.erase(std::unique(revisions.begin(), revisions.end()), revisions.end());
}

bool Has(const std::vector<Revision>& revisions, Revision revision) {
  return std::binary_search(revisions.begin(), revisions.end(), revision);
}

}  // namespace

std::string EntityTag(Revision revision, std::string_view model, std::uint64_t first) {
  return TaggedRevision{revision}.Encode(model, first);
}

std::string TaggedRevision::Encode(std::string_view model, std::uint64_t first) const {
  std::string tag = absl::StrCat("\"", revision.value());
  if (timeline != 0) absl::StrAppend(&tag, ToAbsl(kTimeline), store::internal::FormatTimeline(timeline));
  const std::uint64_t version = VersionIn(model).value_or(first);
  if (version > first) absl::StrAppend(&tag, ToAbsl(kVersion), version);
  tag.push_back('"');
  return tag;
}

std::optional<TaggedRevision> TaggedRevision::Parse(std::string_view tag) {
  tag = Unquote(tag).value_or("");
  if (VersionIn(tag)) tag = tag.substr(0, tag.rfind(kVersion));
  const std::size_t at = tag.find(kTimeline);
  const std::optional<std::uint64_t> number = ParseTagNumber(tag.substr(0, at));
  const std::optional<std::uint64_t> timeline =
      at == std::string_view::npos ? 0 : store::internal::ParseTimeline(tag.substr(at + kTimeline.size()));
  if (!number || !timeline) return std::nullopt;
  return TaggedRevision{Revision(*number), *timeline};
}

absl::StatusOr<EntityTags> EntityTags::Parse(const std::vector<std::string_view>& headers) {
  EntityTags out;
  bool empty = true;
  for (const std::string_view header : headers) {
    const std::string_view text = Trim(header);
    empty = empty && text.find_first_not_of(", \t") == std::string_view::npos;
    if (text == "*" && headers.size() == 1) {
      out.anything = true;
    } else if (!ReadTags(text, out)) {
      empty = true;
      break;
    }
  }
  if (empty) return absl::InvalidArgumentError("expected ETags in quotes, as in \"7\" or \"7\", \"8\"; or *");
  SortOnce(out.strong);
  SortOnce(out.weak);
  return out;
}

bool Preconditions::AllowRevision(Revision revision) const {
  const bool exists = revision != Revision();
  if (if_match && !(if_match->anything ? exists : Has(if_match->strong, revision))) return false;
  if (!if_none_match) return true;
  if (if_none_match->anything) return !exists;
  return !Has(if_none_match->strong, revision) && !Has(if_none_match->weak, revision);
}

std::optional<std::string> Preconditions::WhyNever() const {
  if (!if_match || if_match->anything) return std::nullopt;
  const bool possible = std::any_of(if_match->strong.begin(), if_match->strong.end(),
                                    [this](Revision revision) { return AllowRevision(revision); });
  if (possible) return std::nullopt;
  if (if_match->strong.empty() && !if_match->weak.empty()) {
    TaggedRevision newest = {if_match->weak.back()};
    for (const std::string& text : if_match->all) {
      if (const auto sent = TaggedRevision::Parse(text); sent && sent->revision == newest.revision) newest = *sent;
    }
    const std::string tag = newest.Encode();
    return absl::StrCat("If-Match contains the weak ETag W/", tag,
                        ", and weak ETags never match. A proxy that compresses ", "responses makes ETags weak: send ",
                        tag, ".");
  }
  if (!if_match->strong.empty()) return "If-None-Match excludes every ETag in If-Match.";
  return "No resource ever has the ETag in If-Match. Read the resource, and send the ETag of that response.";
}

bool EntityTags::MatchesWeakly(std::string_view tag) const {
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  return anything || std::ranges::contains(all, tag);
}

absl::StatusOr<Prefer> Prefer::Parse(const std::vector<std::string_view>& headers) {
  Prefer prefer;
  bool has_handling = false;
  for (const std::string_view header : headers) {
    const auto preferences = SplitUnquoted(header, ",;");
    if (!preferences) {
      return absl::InvalidArgumentError(
          "Prefer has a quotation mark that is not closed. Write it like this: wait=5, models=\"list.v1\".");
    }
    for (const std::string_view each : *preferences) {
      const std::size_t equals = each.find('=');
      const std::string_view name = Trim(each.substr(0, equals));
      std::string_view value = equals == std::string_view::npos ? std::string_view() : Trim(each.substr(equals + 1));
      if (const auto unquoted = Unquote(value)) value = *unquoted;
      if (absl::EqualsIgnoreCase(ToAbsl(name), "wait")) {
        const std::optional<int> seconds = ParseSeconds(value);
        if (seconds && !prefer.wait) prefer.wait = absl::Seconds(*seconds);  // RFC 7240: the first one counts
      } else if (absl::EqualsIgnoreCase(ToAbsl(name), "handling")) {
        if (!std::exchange(has_handling, true)) prefer.is_lenient = value == "lenient";
      } else if (absl::EqualsIgnoreCase(ToAbsl(name), "models") && prefer.models.empty()) {
        for (absl::string_view model : absl::StrSplit(ToAbsl(value), absl::ByAnyChar(", "), absl::SkipEmpty())) {
          prefer.models.emplace_back(model);
        }
      }
    }
  }
  return prefer;
}

std::string Prefer::Applied() const {
  std::string out = absl::StrCat("wait=", absl::ToInt64Seconds(wait.value_or(absl::ZeroDuration())));
  if (!models.empty()) absl::StrAppend(&out, ", models=\"", absl::StrJoin(models, " "), "\"");
  return out;
}

absl::Status CheckIdempotencyKey(std::string_view key) {
  const bool printable = std::all_of(key.begin(), key.end(), [](char c) { return c >= 0x20 && c <= 0x7e; });
  if (key.empty() || key.size() > 128 || !printable) {
    return absl::InvalidArgumentError("Idempotency-Key must be 1 to 128 printable ASCII characters.");
  }
  return absl::OkStatus();
}

}  // namespace daybook::app
