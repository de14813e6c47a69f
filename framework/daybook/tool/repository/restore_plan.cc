#include "daybook/tool/repository/restore_plan.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/repository/forks.h"
#include "daybook/tool/repository/recorded_times.h"

namespace daybook::tool {
namespace {

using SpanChoice = std::vector<const Span*>;

// The newest span, or an earlier one of the same timeline that has continued past it.
const Span* LatestSpan(const SpanChoice& spans) {
  const Span* latest = spans.back();
  for (const Span* const span : spans) {
    const bool began_earlier = ManifestOf(*span->backups.front()) < ManifestOf(*latest->backups.front());
    const auto is_ahead = [&](const auto& own) {
      return !latest->end.contains(own.first) || own.second.position > latest->end.at(own.first).position;
    };
    if (began_earlier && span->last().timeline() == latest->last().timeline() &&
        std::ranges::any_of(span->end, is_ahead)) {
      latest = span;
    }
  }
  return latest;
}

absl::Status NotCovered(const Repository& repository, const SpanChoice& spans, Timestamp time, bool was_stepped) {
  std::optional<Timestamp> earlier;
  std::optional<Timestamp> later;
  for (const Span* const span : spans) {
    if (span->from > time && (!later || span->from < *later)) later = span->from;
    if (span->until < time && (!earlier || span->until > *earlier)) earlier = span->until;
  }
  std::string text = absl::StrCat(repository.name(), " does not cover ", FormatTimestamp(time), ".");
  if (earlier) absl::StrAppend(&text, " The nearest earlier time is ", FormatTimestamp(*earlier), ".");
  if (later) absl::StrAppend(&text, " The nearest later time is ", FormatTimestamp(*later), ".");
  absl::StrAppend(&text, " Pass such a time to --before, or omit it for the latest");
  if (was_stepped) {
    absl::StrAppend(&text, ". The service's clock was stepped; daybook verify lists the spans with other times");
  }
  return absl::NotFoundError(text);
}

// A misdated span is chosen only if no other covers the time, and its times are not recommended.
absl::StatusOr<const Span*> SpanAt(const Repository& repository, const SpanChoice& spans, const SpanChoice& misdated,
                                   Timestamp time) {
  const bool is_continuous = std::ranges::any_of(spans, [](const Span* span) { return !span->chain.empty(); });
  SpanChoice credible = spans;
  std::erase_if(credible, [&](const Span* span) { return std::ranges::contains(misdated, span); });
  for (const SpanChoice& choice : {credible, misdated}) {
    for (const Span* const span : std::views::reverse(choice)) {
      if (span->from <= time && (span->until >= time || !is_continuous)) return span;
    }
  }
  return NotCovered(repository, credible, time, !misdated.empty());
}

absl::StatusOr<const Span*> ChooseSpan(const Repository& repository, const Catalog& catalog,
                                       const std::vector<Span>& all, std::optional<Timestamp> before,
                                       const std::string& chosen) {
  if (all.empty()) return absl::NotFoundError(repository.name() + " holds no finished backup");
  SpanChoice spans;
  for (const Span& span : all) {
    if (chosen.empty() ? !span.is_superseded : span.name() == chosen) spans.push_back(&span);
  }
  if (spans.empty()) {
    return absl::NotFoundError(
        absl::StrCat(repository.name(), " has no span ", chosen, ". daybook verify --json lists them"));
  }
  if (!before) return LatestSpan(spans);
  SpanChoice misdated;
  for (const Span* const span : spans) {
    if (chosen.empty() && IsMisdated(catalog, all, *span)) misdated.push_back(span);
  }
  return SpanAt(repository, spans, misdated, *before);
}

// Returns the other spans of the timeline whose events the restored log must have.
SpanChoice SpansToContinue(const Catalog& catalog, const std::vector<Span>& spans, const Span& span,
                           std::optional<Timestamp> before) {
  SpanChoice earlier;
  for (const Span& other : spans) {
    if (other.name() == span.name() || other.is_superseded || other.last().timeline() != span.last().timeline())
      continue;
    // A clock that was behind for a while gives later events earlier times.
    const auto has_ended = [&](Timestamp time) {
      if (other.process() == span.process() && IsMisdated(catalog, spans, other)) return false;
      return ToAbslTime(other.until) - ProvenLeadOf(catalog, spans, other) <= ToAbslTime(time);
    };
    if (!before || has_ended(*before)) earlier.push_back(&other);
  }
  return earlier;
}

// Adds the segments from the base to `plan.until`.
absl::Status AddSegments(const Repository& repository, const Catalog& catalog, const Span& span, RestorePlan& plan) {
  if (!plan.base->list.chain) return absl::OkStatus();
  store::internal::ChainPlace reached = *plan.base->list.chain;
  const std::vector<Segment>& segments = catalog.SegmentsOf(span.chain);
  for (auto next = segments.begin(); reached.time < plan.until;) {
    const Segment* longest = nullptr;
    for (; next != segments.end() && next->begin <= reached.offset; ++next) {
      if (next->end > reached.offset && (longest == nullptr || next->end >= longest->end)) longest = &*next;
    }
    if (longest == nullptr) break;
    plan.segments.push_back(*longest);
    reached = {span.chain, longest->end, longest->until};
  }
  if (reached.time >= plan.until) return absl::OkStatus();
  // Nothing was committed since, if a later segment or base ends at the same offset.
  const auto shows_no_commit = [&](std::uint64_t offset, Timestamp time) {
    return offset == reached.offset && time >= plan.until;
  };
  for (const Segment& segment : segments) {
    if (shows_no_commit(segment.end, segment.until)) return absl::OkStatus();
  }
  for (const FoundBackup* const base : span.backups) {
    if (base->list.chain && shows_no_commit(base->list.chain->offset, TimeOf(*base))) return absl::OkStatus();
  }
  return WithLastReachable(
      absl::DataLossError(absl::StrCat("a segment is missing in ", repository.PathOf(kSegmentObjects), ": chain ",
                                       span.chain, " has none from offset ", reached.offset)),
      reached.time);
}

// An unreadable manifest may have been the better choice.
absl::Status CheckNoneIsUnreadable(const Catalog& catalog, const FoundBackup* base, std::optional<Timestamp> before) {
  for (const auto& [object, error] : catalog.unreadable) {
    if (base != nullptr && object < ManifestOf(*base)) continue;
    // After a step back, a manifest is named after its predecessor's time instead of its own.
    const Timestamp named = TimeOfObject(object).value_or(Timestamp());
    const std::string predecessor =
        absl::StrCat(kManifestObjects, TimeInName(Timestamp::FromMicros(named.micros() - 1)), ".json");
    if (before && named > *before && !catalog.listing.contains(predecessor)) continue;
    if (absl::IsUnavailable(error)) return error;
    return {error.code(), absl::StrCat(error.message(), ". To restore without it, add --skip=", object)};
  }
  return absl::OkStatus();
}

// Segments can reveal that the newest chain has lost its manifests.
absl::Status CheckNoBaseIsMissing(const Repository& repository, const Catalog& catalog, const std::vector<Span>& spans,
                                  Timestamp until) {
  for (const auto& [chain, segments] : catalog.segments) {
    const Segment& last = segments.back();
    if (!last.has_base || last.until <= until || std::ranges::count(spans, chain, &Span::chain) > 0) continue;
    return WithLastReachable(
        absl::DataLossError(absl::StrCat("a manifest is missing in ", repository.PathOf(kManifestObjects),
                                         ": the base backup that ", last.object(), " continues")),
        until);
  }
  return absl::OkStatus();
}

absl::Status CheckEndIsNotLost(const Repository& repository, const Catalog& catalog, const RestorePlan& plan) {
  if (!plan.base->list.chain) return absl::OkStatus();
  const std::uint64_t reached = plan.segments.empty() ? plan.base->list.chain->offset : plan.segments.back().end;
  for (const Segment& lost : catalog.lost_segments) {
    if (lost.chain != plan.span->chain || lost.end <= reached) continue;
    return WithLastReachable(
        absl::DataLossError(absl::StrCat("the newest segments are missing: ", repository.PathOf(lost.object()),
                                         " was uploaded, but is gone")),
        plan.until);
  }
  return absl::OkStatus();
}

// Refuses to make a choice that only the operator can make.
absl::Status CheckChoice(const Repository& repository, const Catalog& catalog, const std::vector<Span>& spans,
                         const Span& span, std::optional<Timestamp> before) {
  if (const Conflict* const conflict = catalog.conflicts.Disputing(before ? span.last() : spans.back().last())) {
    return OpenConflict(repository, *conflict, spans, span);
  }
  const std::string doubt = before ? DoubtAbout(catalog, spans, span, *before) : "";
  if (!before || doubt.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(repository.name(), " cannot tell which writes came before ", FormatTimestamp(*before), ": ", doubt,
                   ". To restore by the times that one span has recorded, name it, as in --span=", span.name()));
}

}  // namespace

absl::Status WithLastReachable(const absl::Status& error, Timestamp reached) {
  if (!absl::IsDataLoss(error)) return error;
  return {error.code(), absl::StrCat(error.message(), ". The last reachable time is ", FormatTimestamp(reached),
                                     "; pass it to --before")};
}

absl::StatusOr<RestorePlan> PlanRestore(const Repository& repository, const Catalog& catalog,
                                        const std::vector<Span>& spans, std::optional<Timestamp> before,
                                        const std::string& chosen) {
  const absl::StatusOr<const Span*> found = ChooseSpan(repository, catalog, spans, before, chosen);
  if (!found.ok()) {
    DAYBOOK_RETURN_IF_ERROR(CheckNoneIsUnreadable(catalog, nullptr, before));
    return found.status();
  }
  const Span& span = **found;
  RestorePlan plan = {
      .base = span.backups.front(), .until = std::min(before.value_or(span.until), span.until), .span = &span};
  for (const FoundBackup* const base : span.backups) {
    if (TimeOf(*base) <= plan.until) plan.base = base;
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNoneIsUnreadable(catalog, plan.base, before));
  if (chosen.empty()) {
    DAYBOOK_RETURN_IF_ERROR(CheckChoice(repository, catalog, spans, span, before));
    if (!before) DAYBOOK_RETURN_IF_ERROR(CheckNoBaseIsMissing(repository, catalog, spans, plan.until));
    plan.earlier = SpansToContinue(catalog, spans, span, before);
  }
  DAYBOOK_RETURN_IF_ERROR(AddSegments(repository, catalog, span, plan));
  if (!before) DAYBOOK_RETURN_IF_ERROR(CheckEndIsNotLost(repository, catalog, plan));
  plan.is_time_doubtful =
      chosen.empty() ? IsInFuture(plan.until) : !DoubtAbout(catalog, spans, span, plan.until).empty();
  return plan;
}

std::vector<absl::Status> FindHoles(const Repository& repository, const Catalog& catalog, const Span& span) {
  std::vector<absl::Status> holes;
  for (std::size_t i = 0; i < span.backups.size(); ++i) {
    RestorePlan plan = {.base = span.backups[i],
                        .until = i + 1 < span.backups.size() ? TimeOf(*span.backups[i + 1]) : span.until};
    const absl::Status added = AddSegments(repository, catalog, span, plan);
    if (!added.ok()) holes.push_back(added);
  }
  return holes;
}

}  // namespace daybook::tool
