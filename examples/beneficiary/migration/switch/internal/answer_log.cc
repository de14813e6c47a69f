#include "beneficiary/migration/switch/internal/answer_log.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"

namespace beneficiary::switching::internal {

using daybook::Log;
using daybook::LogLevel;
using Kind = Outage::News::Kind;

namespace {

const char* NameOf(Side side) { return side == Side::kBos ? "BOS" : "Daybook"; }

std::string NextStep(Side side) {
  return side == Side::kBos ? "check BOS at this address"
                            : "check the query service at this address: its /readyz?verbose names the cause";
}

}  // namespace

void AnswerLog::Note(Side chosen, Outcome outcome, const std::string& cause, absl::Duration now) {
  const auto side = static_cast<std::size_t>(chosen);
  if (outcome == Outcome::kUnanswered) {
    if (const auto news = unanswered_[side].Add(cause, now)) LogUnanswered(chosen, *news);
    return;
  }
  if (const auto news = unanswered_[side].End(now)) LogUnanswered(chosen, *news);
  const auto news = outcome == Outcome::kStoodIn ? stand_ins_[side].Add(cause, now) : stand_ins_[side].End(now);
  if (news) LogStandIn(chosen, *news);
}

void AnswerLog::LogStandIn(Side chosen, const Outage::News& news) const {
  const std::string name = NameOf(chosen);
  const auto requests = static_cast<std::int64_t>(news.requests);
  if (news.kind == Kind::kEnds) {
    return Log(LogLevel::kInfo, absl::StrCat(name, " responds again"),
               {{"requests", requests}, {"seconds", absl::ToInt64Seconds(news.lasted)}});
  }
  Log(LogLevel::kWarning,
      absl::StrCat(NameOf(OtherSide(chosen)), news.kind == Kind::kBegins ? " responds" : " still responds", " in ",
                   name, "'s place"),
      {{"cause", news.cause},
       {"address", addresses_[static_cast<std::size_t>(chosen)]},
       {"requests", requests},
       {"seconds", absl::ToInt64Seconds(news.lasted)},
       {"next", NextStep(chosen)}});
}

void AnswerLog::LogUnanswered(Side chosen, const Outage::News& news) const {
  const auto requests = static_cast<std::int64_t>(news.requests);
  if (news.kind == Kind::kEnds) {
    return Log(LogLevel::kInfo, "requests succeed again",
               {{"failed", requests}, {"seconds", absl::ToInt64Seconds(news.lasted)}});
  }
  Log(LogLevel::kError, news.kind == Kind::kBegins ? "requests fail" : "requests still fail",
      {{"cause", absl::StrCat(NameOf(chosen), ": ", news.cause)},
       {"address", addresses_[static_cast<std::size_t>(chosen)]},
       {"requests", requests},
       {"seconds", absl::ToInt64Seconds(news.lasted)},
       {"next", NextStep(chosen)}});
}

}  // namespace beneficiary::switching::internal
