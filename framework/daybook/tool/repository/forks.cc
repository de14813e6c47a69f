#include "daybook/tool/repository/forks.h"

#include <algorithm>
#include <map>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/data_source.h"

namespace daybook::tool {
namespace {

using LogsByPartition = std::map<PartitionId, std::unique_ptr<store::RocksEventReader>>;

absl::StatusOr<LogsByPartition> OpenByPartition(const FoundBackup& backup) {
  LogsByPartition logs;
  for (const BackedUpLog& log : backup.list.logs) {
    DAYBOOK_ASSIGN_OR_RETURN(logs[PartitionOf(log)], OpenLog(backup.path / log.folder));
  }
  return logs;
}

absl::StatusOr<bool> ContinuesSpan(const LogsByPartition& logs, const Span& span) {
  for (const auto& [partition, mark] : span.end) {
    if (!logs.contains(partition)) return false;
    DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(*logs.at(partition), mark));
    if (lineage != store::internal::Lineage::kContinues) return false;
  }
  return true;
}

// Copies of an empty log have no first event in common.
bool MayBeCopies(const BackupList& next, const Span& span, const std::vector<Span>& spans) {
  if (span.last().timeline() != next.timeline() || span.last().logs.size() != next.logs.size()) return false;
  const auto began_empty = [](const Span& one) { return one.backups.front()->list.events() == 0; };
  return HaveSameOrigin(next, span.last()) || span.last().events() == 0 ||
         (next.events() > 0 && std::ranges::any_of(spans, began_empty));
}

bool BeganBefore(const BackupList& next, const Span& rival, const std::vector<Span>& spans) {
  if (!next.chain) return false;
  return std::ranges::any_of(spans, [&](const Span& own) {
    return own.process() == ProcessOf(next.chain->chain) && !own.is_superseded &&
           ManifestOf(*own.backups.front()) < ManifestOf(*rival.backups.front());
  });
}

}  // namespace

absl::StatusOr<Succession> FindSuccession(const FoundBackup& next, const std::vector<Span>& spans) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogsByPartition logs, OpenByPartition(next));
  Succession found;
  bool is_disputed = false;  // a log can have lost the repository although it has all its events
  bool precedes_rivals = true;
  for (const Span& span : spans) {
    const bool is_comparable = MayBeCopies(next.list, span, spans);
    bool is_other = !span.is_superseded;
    if (is_comparable) {
      DAYBOOK_ASSIGN_OR_RETURN(is_other, ContinuesSpan(logs, span));
    }
    if (is_other) {
      is_disputed =
          is_disputed || span.is_superseded || (is_comparable && &span == &spans.back() && span.last().is_contested);
      for (const FoundBackup* const backup : span.backups) found.others.push_back(*backup);
    } else {
      found.superseded.push_back(ManifestOf(*span.backups.back()));
      if (span.is_superseded) continue;
      found.rival = &span;
      precedes_rivals = precedes_rivals && BeganBefore(next.list, span, spans);
    }
  }
  std::ranges::sort(found.others, {}, &ManifestOf);
  found.is_incumbent = found.rival != nullptr && precedes_rivals && !is_disputed;
  if (found.rival == nullptr && is_disputed) found.rival = &spans.back();
  return found;
}

absl::StatusOr<const Span*> FindUncontinued(const FoundBackup& backup, const std::vector<const Span*>& spans) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogsByPartition logs, OpenByPartition(backup));
  const Span* last = nullptr;
  for (const Span* const span : spans) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_continued, ContinuesSpan(logs, *span));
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

}  // namespace daybook::tool
