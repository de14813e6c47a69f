#include "daybook/subscriptions/internal/filter.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/v1/subscriptions.pb.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr int kPatternsMax = 100;
constexpr std::size_t kPatternBytesMax = 512;
constexpr std::uint32_t kSlicesMax = 1024;

bool MatchesAny(const std::vector<std::string>& patterns, std::string_view text) {
  const auto matches = [text](const std::string& pattern) { return MatchesPattern(pattern, text); };
  return patterns.empty() || std::any_of(patterns.begin(), patterns.end(), matches);
}

absl::StatusOr<std::vector<std::string>> ParsePatterns(std::string_view parameter,
                                                       const google::protobuf::RepeatedPtrField<std::string>& given) {
  if (given.size() > kPatternsMax) {
    return BadParameter(parameter, absl::StrCat("at most ", kPatternsMax, " are allowed. Use a trailing *."));
  }
  for (const std::string& pattern : given) {
    if (pattern.empty() || pattern.size() > kPatternBytesMax) {
      return BadParameter(parameter, absl::StrCat("it must have 1 to ", kPatternBytesMax, " bytes."));
    }
    if (pattern.find('*') < pattern.size() - 1) return BadParameter(parameter, "* is allowed only at the end.");
  }
  return std::vector<std::string>(given.begin(), given.end());
}

absl::Status CheckTypePattern(const std::string& pattern, const std::vector<std::string>& known) {
  if (std::any_of(known.begin(), known.end(), [&](const auto& type) { return MatchesPattern(pattern, type); })) {
    return absl::OkStatus();
  }
  return BadParameter(
      "type", absl::StrCat(pattern, " matches no event type. The service has: ", absl::StrJoin(known, ", "), "."));
}

absl::Status CheckSubjectPattern(const std::string& pattern, const Catalog& catalog) {
  std::vector<std::string> valid;
  for (const Catalog::Aggregate& aggregate : catalog.aggregates()) {
    const std::string prefix = aggregate.part.category + "/";
    if (pattern.size() > prefix.size() && pattern.starts_with(prefix)) return absl::OkStatus();
    if (pattern.ends_with('*') && MatchesPattern(pattern, prefix)) return absl::OkStatus();
    valid.push_back(prefix + "*");
  }
  return BadParameter(
      "subject",
      absl::StrCat("expected CATEGORY/KEY or a prefix with a trailing *, within: ", absl::StrJoin(valid, ", "), "."));
}

}  // namespace

absl::Status BadParameter(std::string_view name, const std::string& problem) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", ToAbsl(name), ": ", problem)),
                    "BAD_PARAMETER");
}

bool IsSubscriberName(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && name.size() <= 64 && std::all_of(name.begin(), name.end(), is_allowed);
}

absl::StatusOr<Filter> Filter::Parse(const v1::FollowRequest& request, const Catalog& catalog) {
  Filter filter;
  DAYBOOK_ASSIGN_OR_RETURN(filter.types_, ParsePatterns("type", request.types()));
  DAYBOOK_ASSIGN_OR_RETURN(filter.subjects_, ParsePatterns("subject", request.subjects()));
  DAYBOOK_ASSIGN_OR_RETURN(filter.sources_, ParsePatterns("source", request.sources()));
  if (!filter.sources_.empty() && !catalog.presenter()) {
    return BadParameter("source", "this service has only its own events. Use subject=CATEGORY/* instead.");
  }
  if (!request.since().empty()) {
    const bool is_date = request.since().size() == std::string_view("2026-03-01").size();
    const absl::StatusOr<Timestamp> since = ParseTimestamp(request.since() + (is_date ? "T00:00:00Z" : ""));
    if (!since.ok())
      return BadParameter("since", "expected 2026-03-01 or 2026-03-01T12:00:00Z. In a URL, write + as %2B.");
    filter.since_ = *since;
  }
  for (std::string& pattern : filter.types_) {
    absl::StripAsciiWhitespace(&pattern);
    if (!catalog.presenter()) DAYBOOK_RETURN_IF_ERROR(CheckTypePattern(pattern, catalog.types()));
  }
  if (catalog.presenter()) filter.presented_subjects_.swap(filter.subjects_);
  for (const std::string& pattern : filter.subjects_) DAYBOOK_RETURN_IF_ERROR(CheckSubjectPattern(pattern, catalog));
  if (!request.slice().empty()) DAYBOOK_RETURN_IF_ERROR(filter.ParseSlice(request.slice()));
  const auto matches = [&filter](const std::string& type) { return filter.MatchesType(type); };
  for (const Catalog::StoredType& stored : catalog.stored_types()) {
    filter.wanted_.push_back(catalog.presenter() || std::ranges::any_of(stored.published, matches) ? 1 : 0);
  }
  return filter;
}

absl::Status Filter::ParseSlice(const std::string& text) {
  const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(text, absl::MaxSplits('/', 1));
  std::uint32_t number = 0;
  if (!absl::SimpleAtoi(parts.first, &number) || !absl::SimpleAtoi(parts.second, &slices_) || number < 1 ||
      number > slices_ || slices_ > kSlicesMax) {
    return BadParameter("slice",
                        absl::StrCat("expected K/N, such as 2/8, with K from 1 to N and N at most ", kSlicesMax, "."));
  }
  slice_ = number - 1;
  return absl::OkStatus();
}

bool Filter::MayMatchAny(Candidates& events, Position after) const {
  if (std::ranges::none_of(events.types(), [this](const auto* type) { return Wants(type); })) return false;
  const auto may_match = [&](const Candidate& event) {
    return event.position > after && MayMatch(event.type, event.stream);
  };
  if (subjects_.empty()) return events.AnyWithPrefix("", may_match);
  return std::ranges::any_of(subjects_, [&](std::string_view pattern) {
    return pattern.ends_with('*') ? events.AnyWithPrefix(pattern.substr(0, pattern.size() - 1), may_match)
                                  : events.AnyOfStream(pattern, may_match);
  });
}

bool Filter::MatchesType(std::string_view type) const { return MatchesAny(types_, type); }

bool Filter::MatchesPresented(const PresentedEvent& event) const {
  return MatchesType(event.Attribute("type")) && MatchesAny(presented_subjects_, event.Attribute("subject")) &&
         MatchesAny(sources_, event.Attribute("source")) && MatchesTime(event.time);
}

std::string Filter::SliceText() const { return absl::StrCat(slice_ + 1, "/", slices_); }

// Subscribers' cursors depend on this assignment of subjects to slices, so it can never change.
bool Filter::MatchesSubject(std::string_view stream) const {
  return MatchesAny(subjects_, stream) && (slices_ == 1 || Hash64(stream) % slices_ == slice_);
}

}  // namespace daybook::subscriptions::internal
