#include "beneficiary/migration/switch/summary.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "beneficiary/migration/switch/internal/json_text.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {

namespace json = boost::json;
using internal::JsonText;

namespace {

// "0.1 s", "50 s", "12 minutes", "3 hours".
std::string Words(absl::Duration duration) {
  const double seconds = absl::ToDoubleSeconds(duration);
  if (seconds < 10) return absl::StrFormat("%.1f s", seconds);
  if (seconds < 120) return absl::StrFormat("%.0f s", seconds);
  if (seconds < 7200) return absl::StrFormat("%.0f minutes", seconds / 60);
  return absl::StrFormat("%.0f hours", seconds / 3600);
}

std::uint64_t Count(const Recent& recent, Verdict verdict) {
  return recent.verdicts[static_cast<std::size_t>(verdict)];
}
std::uint64_t Equal(const Recent& recent) { return Count(recent, Verdict::kEqual) + Count(recent, Verdict::kLag); }
std::uint64_t Compared(const Recent& recent) { return Equal(recent) + Count(recent, Verdict::kDifferent); }

// Those that came after the last difference count for what is now, once there are some.
bool AgreesNow(const Recent& recent) {
  return Compared(recent) > 0 && (Count(recent, Verdict::kDifferent) == 0 || recent.equal_since > 0);
}

std::string AgreementText(const Recent& recent, Mode mode) {
  const std::uint64_t compared = Compared(recent);
  const std::uint64_t different = Count(recent, Verdict::kDifferent);
  if (compared == 0) {
    if (!Compares(mode))
      return absl::StrCat("Responses are not compared in mode ", daybook::ToAbsl(ModeName(mode)), ".");
    const bool tried = Count(recent, Verdict::kUnanswered) + Count(recent, Verdict::kDropped) > 0;
    return tried ? "No responses could be compared in the last 5 minutes." : "No requests in the last 5 minutes.";
  }
  if (different == 0) return absl::StrCat("Equal in the last 5 minutes (", Equal(recent), " of ", compared, ").");
  if (recent.equal_since > 0) {
    return absl::StrCat("Equal for ", Words(recent.since_difference), " (", recent.equal_since, " of ",
                        recent.equal_since, "); ", different, " responses differed before that.");
  }
  return absl::StrCat(different, " of ", compared, " responses differed in the last 5 minutes.");
}

std::string FollowingText(const Following& following) {
  switch (following.state) {
    case Following::State::kUnknown:
      return "";
    case Following::State::kFollows:
      return following.behind ? absl::StrCat("Daybook follows BOS, ", following.IsLate() ? "but is up to " : "",
                                             Words(*following.behind), " behind.")
                              : "Daybook follows BOS.";
    case Following::State::kDoesNot:
      return absl::StrCat("Daybook has not followed BOS for ", Words(following.lasted), ": ", following.why, ".");
  }
  return "";
}

std::string_view StateName(Summary::State state) {
  switch (state) {
    case Summary::State::kGood:
      return "good";
    case Summary::State::kUnknown:
      return "unknown";
    case Summary::State::kBad:
      return "bad";
  }
  return "";
}

json::value Seconds(const std::optional<absl::Duration>& duration) {
  return duration ? json::value(absl::ToDoubleSeconds(*duration)) : json::value(nullptr);
}

// True if the side's last requests failed, and are recent enough to describe its present state.
bool Fails(const Recent& recent, Side side) {
  const auto index = static_cast<std::size_t>(side);
  return recent.failing_for[index].has_value() && recent.since_failure[index] < absl::Minutes(1);
}

std::string SilentText(const Recent& recent) {
  std::string text;
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const std::optional<absl::Duration>& failing_for = recent.failing_for[static_cast<std::size_t>(side)];
    const absl::Duration age = recent.since_failure[static_cast<std::size_t>(side)];
    if (!failing_for) continue;
    text += side == Side::kBos ? " BOS" : " Daybook's API";
    text += Fails(recent, side) ? " has not responded for " + Words(std::max(*failing_for, absl::Seconds(1))) + "."
                                : " failed its last requests " + Words(age) + " ago, and has had none since.";
  }
  return text;
}

// Each of these texts is empty, or ends with a space.
std::string FailingWritesText(const WriteHealth& writes) {
  std::string text;
  if (writes.writer) {
    absl::StrAppend(&text, "Writes go to Daybook, but no writer has been ready for ", Words(writes.writer->lasted),
                    ": ", writes.writer->why, ". ");
  }
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const auto& failing = writes.failing[static_cast<std::size_t>(side)];
    if (!failing) continue;
    absl::StrAppend(&text, failing->failed, " of the last ", failing->writes, " writes to ",
                    side == Side::kBos ? "BOS" : "Daybook", " failed (", failing->cause, "). ");
  }
  return text;
}

std::string BacklogText(const WriteHealth::Backlog& backlog) {
  if (backlog.next_step.empty()) return "";
  if (backlog.refused == 0) {
    return absl::StrCat("Acknowledged changes have not reached BOS for ", Words(backlog.oldest), ". ");
  }
  return absl::StrCat("BOS has refused acknowledged changes of ", backlog.refused,
                      backlog.refused == 1 ? " beneficiary. " : " beneficiaries. ");
}

// The cause before what follows from it: without BOS nothing else can be put right.
std::string NextStepOf(const Recent& recent, const Following& following, const WriteHealth& writes, bool differs) {
  if (Fails(recent, Side::kBos))
    return "Check BOS and its PostgreSQL, whose disk may be full: BOS fails without Daybook, too.";
  const auto& [at_bos, at_daybook] = writes.failing;
  if (at_bos) return at_bos->next_step;
  if (writes.writer && writes.writer->kind != Trouble::Kind::kDelay) return writes.writer->next_step;
  if (at_daybook) return at_daybook->next_step;
  if (following.state == Following::State::kDoesNot) return following.next_step;
  if (Fails(recent, Side::kDaybook)) return "Check the query service and the network between it and this switch.";
  if (!writes.backlog.next_step.empty()) return writes.backlog.next_step;
  if (writes.writer) return writes.writer->next_step;
  if (following.IsLate()) return following.next_step;
  if (differs) return "Look at the latest differences below.";
  if (writes.unreported_partitions > 0) {
    return absl::StrCat("No writer reports the write-back of ", writes.unreported_partitions,
                        " of the partitions. If that outlasts a failover, list every instance in --writer_admin, "
                        "and give each one --write_back_address.");
  }
  if (writes.lacks_address) {
    return "To see whether the writer is ready and whether BOS accepts its changes, start the switch with "
           "--writer_admin.";
  }
  if (!following.is_watched) {
    return "To see whether Daybook follows BOS, start the switch with --gateway_admin, --command_admin and "
           "--query_admin.";
  }
  return "";
}

json::object WritesJson(const WriteHealth& writes) {
  json::object failing;
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    json::value& member = failing[JsonText(SideName(side))];
    if (const auto& one = writes.failing[static_cast<std::size_t>(side)]) {
      member = json::object{{"failed", one->failed}, {"of_last", one->writes}, {"cause", JsonText(one->cause)}};
    }
  }
  return json::object{{"failing", failing},
                      {"writer_down", writes.writer ? json::value(JsonText(writes.writer->why)) : json::value(nullptr)},
                      {"refused", writes.backlog.refused},
                      {"oldest_waiting_seconds", absl::ToDoubleSeconds(writes.backlog.oldest)}};
}

}  // namespace

Summary Summarise(const Recent& recent, const Following& following, const WriteHealth& writes, Mode mode) {
  const bool differs = Compared(recent) > 0 && !AgreesNow(recent);
  const bool lags = following.state == Following::State::kDoesNot || following.IsLate();
  const std::string silent = SilentText(recent);
  const std::string failing = FailingWritesText(writes);
  const std::string backlog = BacklogText(writes.backlog);
  Summary summary;
  summary.agreement = AgreementText(recent, mode);
  summary.following = FollowingText(following);
  summary.next_step = NextStepOf(recent, following, writes, differs);
  const bool is_proven = following.state == Following::State::kFollows && (AgreesNow(recent) || !Compares(mode));
  const bool is_down = Fails(recent, Side::kBos) || Fails(recent, Side::kDaybook);
  if (lags || differs || is_down || !failing.empty() || !backlog.empty()) {
    summary.state = Summary::State::kBad;
  } else if (is_proven && writes.is_known && writes.unreported_partitions == 0 && silent.empty()) {
    summary.state = Summary::State::kGood;
  }
  // What is wrong comes first.
  summary.text =
      lags ? absl::StrCat(failing, summary.following, " ", backlog, summary.agreement)
           : absl::StrCat(failing, backlog, summary.agreement, summary.following.empty() ? "" : " ", summary.following);
  absl::StrAppend(&summary.text, silent, summary.next_step.empty() ? "" : " Do: ", summary.next_step);
  return summary;
}

std::string ToJson(const Summary& summary, const Recent& recent, const Following& following,
                   const WriteHealth& writes) {
  json::value follows = nullptr;
  if (following.state != Following::State::kUnknown) follows = following.state == Following::State::kFollows;
  json::value agree = nullptr;
  if (Compared(recent) > 0) agree = AgreesNow(recent);
  const bool does_not = following.state == Following::State::kDoesNot;
  return json::serialize(json::object{
      {"summary", JsonText(summary.text)},
      {"state", JsonText(StateName(summary.state))},
      {"next_step", summary.next_step.empty() ? json::value(nullptr) : json::value(JsonText(summary.next_step))},
      {"agreement",
       {{"agrees", agree},
        {"seconds", absl::ToInt64Seconds(Recent::kSpan)},
        {"compared", Compared(recent)},
        {"equal", Equal(recent)},
        {"different", Count(recent, Verdict::kDifferent)}}},
      {"following",
       {{"follows", follows},
        {"behind_seconds", Seconds(following.behind)},
        {"not_for_seconds", does_not ? json::value(absl::ToDoubleSeconds(following.lasted)) : json::value(nullptr)},
        {"why", does_not ? json::value(JsonText(following.why)) : json::value(nullptr)}}},
      {"writes", WritesJson(writes)},
      {"failing_seconds", {{"bos", Seconds(recent.failing_for[0])}, {"daybook", Seconds(recent.failing_for[1])}}}});
}

}  // namespace beneficiary::switching
