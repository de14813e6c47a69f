#include "daybook/tool/repository/restore_plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::tool {
namespace {

// The newest span, or a chain of the same timeline that has continued past it.
const Span& LatestSpan(const std::vector<Span>& spans) {
  const Span* latest = &spans.back();
  if (!latest->chain.empty()) return *latest;
  for (const Span& span : spans) {
    const bool has_timeline = span.backups.back()->list.timeline() == spans.back().backups.back()->list.timeline();
    if (!span.chain.empty() && has_timeline && span.until > latest->until) latest = &span;
  }
  return *latest;
}

absl::StatusOr<const Span*> SpanAt(const Repository& repository, const std::vector<Span>& spans, Timestamp time) {
  const Span* covering = nullptr;
  const Span* earlier = nullptr;
  const Span* later = nullptr;
  for (const Span& span : spans) {
    if (span.from > time) {
      if (later == nullptr || span.from < later->from) later = &span;
    } else if (span.until >= time) {
      covering = &span;
    } else if (earlier == nullptr || span.until >= earlier->until) {
      earlier = &span;
    }
  }
  if (covering != nullptr) return covering;
  const bool is_continuous = std::ranges::any_of(spans, [](const Span& span) { return !span.chain.empty(); });
  if (earlier != nullptr && !is_continuous) return earlier;
  std::string text = absl::StrCat(repository.name(), " does not cover ", FormatTimestamp(time), ".");
  if (earlier != nullptr) absl::StrAppend(&text, " The nearest earlier time is ", FormatTimestamp(earlier->until), ".");
  if (later != nullptr) absl::StrAppend(&text, " The nearest later time is ", FormatTimestamp(later->from), ".");
  return absl::NotFoundError(text + " Pass such a time to --before, or omit it for the latest");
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
    if (before && TimeOfObject(object) > before) continue;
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

}  // namespace

absl::Status WithLastReachable(const absl::Status& error, Timestamp reached) {
  return {error.code(), absl::StrCat(error.message(), ". The last reachable time is ", FormatTimestamp(reached),
                                     "; pass it to --before")};
}

absl::StatusOr<RestorePlan> PlanRestore(const Repository& repository, const Catalog& catalog,
                                        std::optional<Timestamp> before) {
  const std::vector<Span> spans = catalog.Spans();
  absl::StatusOr<const Span*> found = absl::NotFoundError(repository.name() + " holds no finished backup");
  if (!spans.empty()) found = before ? SpanAt(repository, spans, *before) : &LatestSpan(spans);
  if (!found.ok()) {
    DAYBOOK_RETURN_IF_ERROR(CheckNoneIsUnreadable(catalog, nullptr, before));
    return found.status();
  }
  const Span& span = **found;
  RestorePlan plan = {.base = span.backups.front(), .until = std::min(before.value_or(span.until), span.until)};
  for (const FoundBackup* const base : span.backups) {
    if (TimeOf(*base) <= plan.until) plan.base = base;
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNoneIsUnreadable(catalog, plan.base, before));
  if (!before) DAYBOOK_RETURN_IF_ERROR(CheckNoBaseIsMissing(repository, catalog, spans, plan.until));
  DAYBOOK_RETURN_IF_ERROR(AddSegments(repository, catalog, span, plan));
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
