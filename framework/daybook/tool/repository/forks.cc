#include "daybook/tool/repository/forks.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/backup_history.h"

namespace daybook::tool {
namespace {

using store::internal::Lineage;

// Copies of an empty log have no first event in common.
bool MayBeCopies(const BackupList& next, const Span& span, const std::vector<Span>& spans) {
  if (span.last().timeline() != next.timeline() || span.last().logs.size() != next.logs.size()) return false;
  const auto began_empty = [](const Span& one) { return one.backups.front()->list.events() == 0; };
  return HaveSameOrigin(next, span.last()) || (next.identity != 0 && next.identity == span.last().identity) ||
         span.last().events() == 0 || (next.events() > 0 && std::ranges::any_of(spans, began_empty));
}

bool AreUnrelated(const BackupList& one, const BackupList& other) {
  return one.identity != 0 && other.identity != 0 && one.identity != other.identity && !HaveSameOrigin(one, other);
}

std::uint64_t EventsOf(const Span& span) {
  std::uint64_t events = 0;
  for (const auto& [partition, mark] : span.end) events += mark.position.value();
  return events;
}

}  // namespace

absl::StatusOr<Succession> FindSuccession(const FoundBackup& next, const std::vector<Span>& spans) {
  DAYBOOK_ASSIGN_OR_RETURN(const BackupLogs logs, BackupLogs::Open(next));
  Succession found = {.rival_span = &spans.back()};
  Rival& rival = found.rival;
  bool is_superseded = false;  // a log can have lost the repository although it has all its events
  bool has_diverged = false;
  const Span* shared = nullptr;
  for (const Span& span : spans) {
    const bool is_comparable = MayBeCopies(next.list, span, spans);
    Lineage lineage = span.is_superseded ? Lineage::kDiverged : Lineage::kContinues;
    if (is_comparable) {
      DAYBOOK_ASSIGN_OR_RETURN(lineage, logs.Compare(span.end));
    }
    if (lineage == Lineage::kContinues) {
      is_superseded = is_superseded || span.is_superseded;
      if (is_comparable && (shared == nullptr || EventsOf(span) >= EventsOf(*shared))) shared = &span;
      for (const FoundBackup* const backup : span.backups) found.others.push_back(*backup);
      continue;
    }
    found.superseded.push_back(ManifestOf(*span.backups.back()));
    if (span.is_superseded) continue;
    found.rival_span = &span;
    rival.relation = AreUnrelated(next.list, span.last()) ? Rival::Relation::kExplained : Rival::Relation::kDisputed;
    const std::string& first = span.backups.front()->list.ordered_at;
    if (rival.since.empty() || first < rival.since) rival.since = first;
    has_diverged = has_diverged || lineage == Lineage::kDiverged;
  }
  std::ranges::sort(found.others, {}, &ManifestOf);
  found.is_behind = rival.relation == Rival::Relation::kDisputed && !has_diverged;
  if (is_superseded) rival.relation = Rival::Relation::kExplained;
  rival.name = found.rival_span->name();
  rival.end = found.rival_span->end;
  if (shared != nullptr) rival.shared = shared->name();
  return found;
}

absl::StatusOr<const Span*> FindUncontinued(const FoundBackup& backup, const std::vector<const Span*>& spans) {
  DAYBOOK_ASSIGN_OR_RETURN(const BackupLogs logs, BackupLogs::Open(backup));
  const Span* last = nullptr;
  for (const Span* const span : spans) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_continued, logs.Continue(span->end));
    if (!is_continued) last = span;
  }
  return last;
}

absl::Status TwoHistories(const Repository& repository, const Span& one, const Span& other) {
  return absl::FailedPreconditionError(absl::StrCat(
      repository.name(), " has two histories: ", one.Describe(), " and ", other.Describe(),
      ". A copy of the service has written to it, or a clock step hides their order. To restore one of them, add ",
      "--span=", one.name(), " or --span=", other.name(), ". If the right service still runs, back it up instead"));
}

absl::Status OpenConflict(const Repository& repository, const Conflict& conflict, const std::vector<Span>& spans,
                          const Span& span) {
  const Span* accepted = &span;
  for (const Span& other : spans) {  // if both sides have written at once, `span` can be of the refused one
    const bool is_rival = !other.is_superseded && other.name() != conflict.shared &&
                          other.last().timeline() == conflict.timeline && other.last().ordered_at >= conflict.since;
    if (span.name() == conflict.shared && is_rival) accepted = &other;
  }
  std::string text = absl::StrCat(conflict.Describe(repository.name()), ". If the real service is lost, restore with ",
                                  "--span=", accepted->name(), " for the side that went on backing up");
  if (!conflict.shared.empty()) absl::StrAppend(&text, ", or with --span=", conflict.shared, " for the refused side");
  if (span.last().timeline() == spans.back().last().timeline()) {
    absl::StrAppend(&text, ". ", conflict.HowToSettle(repository.name()));
  }
  return absl::FailedPreconditionError(text);
}

}  // namespace daybook::tool
