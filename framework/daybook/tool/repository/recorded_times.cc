#include "daybook/tool/repository/recorded_times.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <ranges>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"

namespace daybook::tool {
namespace {

using store::internal::ChainOrigin;
using store::internal::kClockStepMin;

constexpr absl::Duration kClockSkewMax = absl::Minutes(1);  // between two machines
constexpr absl::Duration kStallMax = absl::Milliseconds(100);
constexpr std::uint64_t kCommitBytesMin = 16;

absl::Duration Between(Timestamp from, Timestamp to) { return ToAbslTime(to) - ToAbslTime(from); }

Timestamp Minus(Timestamp time, absl::Duration lead) { return FromAbslTime(ToAbslTime(time) - lead); }

bool IsStep(absl::Duration difference) { return absl::AbsDuration(difference) >= kClockStepMin; }

// The setting of a process's clock during one chain.
struct ClockSetting {
  std::string_view chain;
  absl::Duration step;  // since the process's start
  Timestamp until;
};

// In the order in which the process had them. A chain counts even if only its segments are stored.
std::vector<ClockSetting> SettingsOf(const Catalog& catalog, const std::vector<Span>& spans,
                                     const std::string& process) {
  std::vector<ClockSetting> settings;
  const auto setting_of = [&](const std::string& chain, Timestamp until) -> std::optional<ClockSetting> {
    const std::optional<ChainOrigin> origin = chain.contains(process) ? ChainOrigin::Of(chain) : std::nullopt;
    if (!origin || origin->process != process) return std::nullopt;
    return ClockSetting{chain, origin->clock_step, until};
  };
  for (const Span& span : spans) {
    if (const auto setting = setting_of(span.chain, span.until)) settings.push_back(*setting);
  }
  for (const auto& [chain, segments] : catalog.segments) {
    const auto setting = setting_of(chain, segments.back().until);
    if (!setting || std::ranges::contains(settings, setting->chain, &ClockSetting::chain)) continue;
    const auto is_later = [&](const ClockSetting& other) {
      return Minus(other.until, other.step) > Minus(setting->until, setting->step);
    };
    settings.insert(std::ranges::find_if(settings, is_later), *setting);
  }
  return settings;
}

struct ClockError {
  absl::Duration lead;     // over the last credible clock of the process; zero if there was no step
  bool is_undone = false;  // the process had that last clock before, too
};

ClockError ClockErrorOf(const Catalog& catalog, const std::vector<Span>& spans, const Span& span) {
  const std::optional<ChainOrigin> origin = ChainOrigin::Of(span.chain);
  if (!origin) return {};
  const std::vector<ClockSetting> settings = SettingsOf(catalog, spans, origin->process);
  const auto own = std::ranges::find(settings, span.chain, &ClockSetting::chain);
  absl::Duration last = origin->clock_step;
  for (const ClockSetting& later : std::ranges::subrange(own, settings.end())) {
    // A step into the future has corrected nothing.
    if (!IsInFuture(later.until) || IsInFuture(Minus(later.until, later.step - origin->clock_step))) last = later.step;
  }
  if (!IsStep(origin->clock_step - last)) return {};
  const auto is_like_last = [&](const ClockSetting& earlier) { return !IsStep(earlier.step - last); };
  return {origin->clock_step - last, !IsStep(last) || std::any_of(settings.begin(), own, is_like_last)};
}

// Whether the other span has a moment with this time. Two chains of one process never share a moment.
bool AlsoCovers(const Catalog& catalog, const std::vector<Span>& spans, const Span& span, const Span& other,
                Timestamp time) {
  if (other.chain.empty()) return false;
  const absl::Duration lead = ProvenLeadOf(catalog, spans, other);
  if (lead != absl::ZeroDuration() && other.process() == span.process()) return false;
  return Minus(other.from, lead) <= time && time < Minus(other.until, lead);
}

// After a step back, a chain of release 0.5.0 advanced by a microsecond per commit until the clock had caught up.
bool IsBeforeStall(const std::vector<Segment>& segments, Timestamp time) {
  const auto reached = std::ranges::find_if(segments, [&](const Segment& one) { return one.until > time; });
  if (reached == segments.end()) return false;
  const auto next = std::find_if(reached, segments.end(), [&](const Segment& one) { return one.end > reached->end; });
  if (next == segments.end()) return false;
  const absl::Duration per_commits = absl::Microseconds((next->end - reached->end) / kCommitBytesMin);
  return Between(reached->until, next->until) <= std::min(per_commits, kStallMax);
}

bool Precedes(const Span& one, const Span& other) {
  return ManifestOf(*one.backups.back()) < ManifestOf(*other.backups.front());
}

// Whether the order of the two spans contradicts their times, as far as it matters for `time`.
bool ShowsStepBack(const Span& span, const Span& other, Timestamp time) {
  if (Precedes(other, span)) return other.until > time;
  return Precedes(span, other) && other.from < span.until && !span.IsBeyond(other.backups.front()->list);
}

struct ClockReading {
  Timestamp time;
  std::string chain;
  absl::Duration* age = nullptr;
};

// A chain's times keep pace with the monotonic clock.
bool IsMeasured(const ClockReading& from, const ClockReading& to) {
  return from.chain == to.chain && ChainOrigin::Of(from.chain).has_value();
}

// Each step back accounts for one more jump ahead.
absl::Duration LongestCrediblePause(const std::vector<ClockReading>& readings) {
  std::vector<absl::Duration> pauses;
  std::size_t jumps = 1;
  for (std::size_t i = 1; i < readings.size(); ++i) {
    if (IsMeasured(readings[i - 1], readings[i])) continue;
    const absl::Duration pause = Between(readings[i - 1].time, readings[i].time);
    pauses.push_back(std::max(pause, absl::ZeroDuration()));
    if (pause < -kClockSkewMax) ++jumps;
  }
  std::ranges::sort(pauses, std::greater<>());
  return jumps < pauses.size() ? pauses[jumps] : absl::ZeroDuration();
}

}  // namespace

bool IsInFuture(Timestamp time) { return Between(Clock::System().Now(), time) > kClockSkewMax; }

bool IsMisdated(const Catalog& catalog, const std::vector<Span>& spans, const Span& span) {
  return IsStep(ClockErrorOf(catalog, spans, span).lead);
}

absl::Duration ProvenLeadOf(const Catalog& catalog, const std::vector<Span>& spans, const Span& span) {
  const ClockError error = ClockErrorOf(catalog, spans, span);
  return error.is_undone ? error.lead : std::min(error.lead, absl::ZeroDuration());
}

std::string DoubtAbout(const Catalog& catalog, const std::vector<Span>& spans, const Span& span, Timestamp time) {
  if (const absl::Duration lead = ClockErrorOf(catalog, spans, span).lead; IsStep(lead)) {
    return absl::StrCat("the clock was set ", lead > absl::ZeroDuration() ? "back" : "forward", " by ",
                        absl::FormatDuration(absl::AbsDuration(lead)), " after ", span.Describe());
  }
  if (IsInFuture(span.until)) return absl::StrCat("the clock of ", span.Describe(), " was ahead of this machine's");
  if (!ChainOrigin::Of(span.chain) && IsBeforeStall(catalog.SegmentsOf(span.chain), time)) {
    return absl::StrCat("the clock was set back within ", span.Describe());
  }
  for (const Span& other : spans) {
    if (other.name() == span.name() || other.is_superseded) continue;
    if (AlsoCovers(catalog, spans, span, other, time)) {
      return absl::StrCat("both ", span.Describe(), " and ", other.Describe(),
                          " cover it, because of a clock step or a copy of the service");
    }
    if (ShowsStepBack(span, other, time) && !IsMisdated(catalog, spans, other)) {
      return absl::StrCat("the clock was set back between ", span.Describe(), " and ", other.Describe());
    }
  }
  return "";
}

ProvenAges ProvenAges::Of(const std::vector<Span>& spans, const store::internal::ChainPlace& present) {
  ProvenAges ages;
  std::vector<ClockReading> readings;
  for (const Span& span : spans) {
    for (const FoundBackup* const backup : span.backups) {
      readings.push_back({TimeOf(*backup), span.chain, &ages.of_backup[backup]});
    }
    readings.push_back({span.until, span.chain, &ages.of_end[&span]});
  }
  readings.push_back({present.time, present.chain});
  const absl::Duration pause_max = LongestCrediblePause(readings);
  absl::Duration counted;
  for (std::size_t i = readings.size() - 1; i > 0; --i) {
    const ClockReading& earlier = readings[i - 1];
    const absl::Duration pause = std::max(Between(earlier.time, readings[i].time), absl::ZeroDuration());
    const absl::Duration credible = IsMeasured(earlier, readings[i]) ? pause : std::min(pause, pause_max);
    counted += credible;
    ages.uncounted += pause - credible;
    *earlier.age = earlier.time > present.time ? counted : std::min(counted, Between(earlier.time, present.time));
  }
  return ages;
}

}  // namespace daybook::tool
