#include "archive/selection.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace archive {
namespace {

constexpr int kPatternsMax = 100;

bool MatchesAny(const Selection::Patterns& patterns, std::string_view text) {
  return patterns.empty() || std::ranges::any_of(patterns, [text](std::string_view pattern) {
           return pattern.ends_with('*') ? text.starts_with(pattern.substr(0, pattern.size() - 1)) : text == pattern;
         });
}

absl::StatusOr<Selection::Patterns> ParsePatterns(const char* name,
                                                  const google::protobuf::RepeatedPtrField<std::string>& given) {
  const auto is_valid = [](const std::string& one) { return !one.empty() && one.find('*') >= one.size() - 1; };
  if (given.size() <= kPatternsMax && std::all_of(given.begin(), given.end(), is_valid)) {
    return Selection::Patterns(given.begin(), given.end());
  }
  return absl::InvalidArgumentError(
      absl::StrCat("Give at most ", kPatternsMax, " ", name, ". None may be empty, and * is allowed only at the end."));
}

absl::Status ParseBound(const std::string& name, const std::string& text, std::int64_t& bound_us) {
  if (text.empty()) return absl::OkStatus();
  const std::optional<daybook::Timestamp> time = daybook::subscriptions::ParseEventTime(text);
  if (!time) return absl::InvalidArgumentError(name + " must be a time such as 2026-03-01T12:00:00Z, or a date.");
  bound_us = time->micros();
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Selection> Selection::Parse(const v1::StartReplay& request) {
  Selection selection;
  DAYBOOK_ASSIGN_OR_RETURN(selection.types, ParsePatterns("types", request.types()));
  for (std::string& type : selection.types) {
    absl::StripAsciiWhitespace(&type);
    if (type.find(',') != type.npos) return absl::InvalidArgumentError("Give each type separately, without commas.");
  }
  DAYBOOK_ASSIGN_OR_RETURN(selection.subjects, ParsePatterns("subjects", request.subjects()));
  DAYBOOK_ASSIGN_OR_RETURN(selection.sources, ParsePatterns("sources", request.sources()));
  DAYBOOK_RETURN_IF_ERROR(ParseBound("since", request.since(), selection.since_us));
  DAYBOOK_RETURN_IF_ERROR(ParseBound("until", request.until(), selection.until_us));
  if (selection.since_us < selection.until_us) return selection;
  return absl::InvalidArgumentError("since must be before until, which is exclusive.");
}

bool Selection::MayMatch(std::string_view type, std::int64_t time_us) const {
  return time_us >= since_us && time_us < until_us && MatchesAny(types, type);
}

bool Selection::Matches(const CloudEvent& event) const {
  return MayMatch(event.Attribute("type"), event.time.micros()) && MatchesAny(subjects, event.Attribute("subject")) &&
         MatchesAny(sources, event.Attribute("source")) && (id.empty() || id == event.Attribute("id"));
}

}  // namespace archive
