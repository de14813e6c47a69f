#include "daybook/api/internal/lists/list_pages.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/lists/external_scan.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/api/internal/lists/list_cursors.h"
#include "daybook/api/internal/lists/list_index.h"
#include "daybook/api/internal/lists/list_scans.h"
#include "daybook/api/internal/pipeline_access.h"
#include "daybook/api/internal/stored_rows.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kRowsReadMax = 2'000;     // for one page, of those that the caller may read
constexpr std::size_t kPageBytesMax = 4 << 20;  // as stored
// A page skips between this many and twice as many other rows; each KiB of a row counts as one more. With a fixed
// limit, a caller could find a hidden key by trying cursors.
constexpr std::size_t kRowsSkippedMin = 50'000;

// A total reads at most this many rows that the caller may read but has not asked for, and this many bytes.
constexpr std::size_t kUncountedRowsMax = 10'000;
constexpr std::size_t kCountedBytesMax = 64 << 20;

// A sorted page sorts this many matching rows in memory at once, or after a walk has failed to fill it.
constexpr std::size_t kRowsSortedFirstMax = 200;
constexpr std::size_t kRowsSortedMax = 10'000;

// A walk through one client's rows gives way to the index once this many more have missed than matched.
constexpr std::size_t kDenseMissesMin = 4;

// A growing buffer copies the page about once more. So the first rows give an estimate of the page's size.
constexpr std::size_t kRowsSampled = 2;
void ReserveForPage(std::string* buffer, std::size_t limit) {
  constexpr std::size_t kReservedBytesMax = 256 << 10;
  if (buffer != nullptr) buffer->reserve(std::min(buffer->size() / kRowsSampled * limit * 5 / 4, kReservedBytesMax));
}

bool NamesUnreadableClient(const RowKey& key, const Condition& condition) {
  return std::any_of(key.parts.begin(), key.parts.end(), [&](const auto& part) {
    return part.first == condition.owner_field() && !condition.caller().readable.Contains(part.second);
  });
}

// Limits the hidden rows that one scan skips.
class SkipBudget {
 public:
  bool IsSpent() const { return skipped_ >= kRowsSkippedMin + extra_.value_or(0); }

  // Random bytes are costly, and few scans come near the limit.
  void Spend(std::size_t rows) {
    skipped_ += rows;
    if (!extra_ && IsSpent()) extra_ = Hash64(daybook::internal::RandomBytes(8)) % kRowsSkippedMin;
  }

 private:
  std::size_t skipped_ = 0;
  std::optional<std::size_t> extra_;
};

// Lists or counts those candidates that the caller may read and has asked for.
struct PageFiller {
  using Rows = projection::internal::PositionCursor;

  // Parses the next row that the caller may read. Returns false at the end, or once the budget is spent.
  absl::StatusOr<bool> NextReadable(Rows& rows, SkipBudget& budget, ListedRow& row) const {
    while (!budget.IsSpent()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows.Next());
      if (!more) break;
      const std::string_view key = rows.key(), value = rows.value();
      if (withheld.Has(key)) continue;
      if (row.HasType(value)) {
        DAYBOOK_RETURN_IF_ERROR(row.Load(value));
        if (condition.Admits(row.message()) && key.starts_with(request.prefix.text)) return true;
      }
      budget.Spend(1 + value.size() / 1024);
    }
    return false;
  }

  bool IsWanted(std::string_view key, const ListedRow& row) const {
    return !IsOfOtherPath(*route.part, request.prefix, key, row.message()) &&
           criteria.Admits(row.message(), row.exact());
  }

  absl::StatusOr<Page> From(Rows& rows) const {
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<Page> page, Fill(rows, Matches::kAny));
    return *std::move(page);
  }

  enum class Matches : bool { kAny, kDense };

  // With kDense, it returns nullopt as soon as most rows turn out to be unwanted.
  absl::StatusOr<std::optional<Page>> Fill(Rows& rows, Matches matches) const {
    // A cursor then promises another match, as it does where an index has found the rows.
    const bool looks_ahead = matches == Matches::kDense || route.part->filters;
    SkipBudget budget;
    Page page;
    std::string last;
    ListedRow row(*route.part, route.shown, cache);
    items.Clear();
    for (std::size_t read = 0, bytes = 0;;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, NextReadable(rows, budget, row));
      if (budget.IsSpent()) {
        DAYBOOK_ASSIGN_OR_RETURN(page.next_cursor, cursors.SealedAfter(rows.position()));
      }
      if (!found) return page;
      if (read == kRowsReadMax || bytes > kPageBytesMax) break;
      const bool is_wanted = IsWanted(rows.key(), row);
      if (page.size == request.limit && (is_wanted || !looks_ahead)) break;
      last = rows.position();
      ++read;
      bytes += rows.value().size();
      if (is_wanted) {
        row.NoteSent();
        DAYBOOK_RETURN_IF_ERROR(items.Add(row));
        if (++page.size == kRowsSampled) ReserveForPage(items.buffer(), request.limit);
      } else if (matches == Matches::kDense && read > 2 * page.size + kDenseMissesMin) {
        return std::nullopt;
      }
    }
    page.next_cursor = cursors.After(last);
    return page;
  }

  absl::StatusOr<Total> Count(Rows& rows) const {
    SkipBudget budget;
    Total total;
    ListedRow row(*route.part, route.shown, cache);
    for (std::size_t uncounted = 0, bytes = 0; uncounted <= kUncountedRowsMax && bytes <= kCountedBytesMax;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, NextReadable(rows, budget, row));
      if (!found) return Total{total.rows, !budget.IsSpent()};
      bytes += rows.value().size();
      if (!IsWanted(rows.key(), row)) {
        ++uncounted;
      } else if (total.rows == *route.part->total_max) {
        break;
      } else {
        ++total.rows;
      }
    }
    return total;
  }

  const ViewRoute& route;
  const Condition& condition;
  const PageRequest& request;
  const ListCriteria& criteria;
  const ListCursors& cursors;
  const WithheldRows& withheld;
  ParsedRowCache& cache;
  PageItems& items;
};

// A walk is cheap if many rows match the other filters, and a sort in memory if few do. Both have the same positions,
// so each page chooses for itself.
absl::StatusOr<Page> ReadSortedPage(const ListScans& scans, const PageFiller& filler) {
  DAYBOOK_RETURN_IF_ERROR(scans.CheckAllRowsSorted());
  DAYBOOK_ASSIGN_OR_RETURN(const ListScans::Cursor few, scans.SortInMemory(kRowsSortedFirstMax));
  if (few != nullptr) return filler.From(*few);
  DAYBOOK_ASSIGN_OR_RETURN(Page walked, filler.From(*scans.Walk()));
  if (walked.size == filler.request.limit || walked.next_cursor.empty()) return walked;
  DAYBOOK_ASSIGN_OR_RETURN(const ListScans::Cursor many, scans.SortInMemory(kRowsSortedMax));
  if (many != nullptr) return filler.From(*many);
  return walked;
}

// A row costs several times as much through an index as in a walk, so the index pays only if most rows do not match.
absl::StatusOr<Page> ReadUnsortedPage(const ListScans& scans, const PageFiller& filler) {
  const Condition& condition = filler.condition;
  const auto is_owner = [&](const auto& part) { return part.first == condition.owner_field(); };
  if (condition.unmet().empty() && std::ranges::any_of(filler.request.prefix.parts, is_owner) && scans.UsesIndex()) {
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<Page> page, filler.Fill(*scans.WalkTable(), PageFiller::Matches::kDense));
    if (page) return *std::move(page);
  }
  return filler.From(*scans.Walk());
}

// `ways` returns the alternatives of ListScans::WaysToCount.
absl::StatusOr<Page> AddTotal(Page page, const PageFiller& filler,
                              absl::FunctionRef<absl::StatusOr<std::vector<ListScans::Cursor>>()> ways) {
  const std::optional<std::size_t>& total_max = filler.route.part->total_max;
  if (!total_max || !filler.request.wants_total) return page;
  if (filler.request.cursor.empty() && page.next_cursor.empty() && page.size <= *total_max) {
    page.total = {page.size, true};
    return page;
  }
  Total& total = page.total.emplace(Total{std::min(page.size, *total_max)});
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ListScans::Cursor> alternatives, ways());
  for (const ListScans::Cursor& rows : alternatives) {
    DAYBOOK_ASSIGN_OR_RETURN(const Total counted, filler.Count(*rows));
    if (counted.rows >= total.rows) total = counted;
    if (counted.is_exact || counted.rows == *total_max) break;
  }
  return page;
}

absl::StatusOr<Page> ReadExternalPage(const projection::internal::ExternalRows& rows, const std::string& begin,
                                      const PageFiller& filler) {
  const auto scan = [&](const std::string& from) {
    return ScanExternal(rows, filler.request.prefix.text, from, kPageLimitMax + 1);
  };
  DAYBOOK_ASSIGN_OR_RETURN(Page page, filler.From(*scan(begin)));
  return AddTotal(std::move(page), filler, [&] {
    std::vector<ListScans::Cursor> ways;
    ways.push_back(scan(""));
    return ways;
  });
}

}  // namespace

absl::StatusOr<Page> ReadPage(const Api& api, const ViewRoute& route, const Caller& caller, const PageRequest& request,
                              PageItems& items, ExternalSnapshot external) {
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  const ViewPart& view = *route.part;
  const WithheldRows withheld(api.engine, view);
  DAYBOOK_RETURN_IF_ERROR(withheld.CheckModel());
  DAYBOOK_RETURN_IF_ERROR(PipelineAccess(api.pipeline).CheckCaughtUp(view.model));
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(api, view, condition, external));
  DAYBOOK_RETURN_IF_ERROR(CheckLimit(request.limit));
  DAYBOOK_ASSIGN_OR_RETURN(ListCriteria criteria, ListCriteria::Parse(route.fields, request.filters));
  const ListCursors cursors(api.engine, view, request, criteria);
  DAYBOOK_ASSIGN_OR_RETURN(std::string begin, cursors.Begin());
  const PageFiller filler = {route, condition, request, criteria, cursors, withheld, *api.parsed_rows, items};
  if (NamesUnreadableClient(request.prefix, condition) || request.prefix.text.starts_with('\0')) {
    return Page{0, "", view.total_max ? std::optional(Total{0, true}) : std::nullopt};
  }
  if (external != nullptr) return ReadExternalPage(*external, begin, filler);
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, api.engine.models().Model(view.model));
  const ListScans scans(model, view, criteria, condition, request.prefix.text, std::move(begin));
  DAYBOOK_ASSIGN_OR_RETURN(Page page, criteria.order ? ReadSortedPage(scans, filler) : ReadUnsortedPage(scans, filler));
  return AddTotal(std::move(page), filler, [&] { return scans.WaysToCount(); });
}

absl::Status ApplyFilterRequest(const ViewRoute& route, const Caller& caller, const Message& request,
                                PageRequest& page) {
  const std::string client = ClientOf(request, route.required.owner_field);
  if (!client.empty() && !caller.readable.Contains(client)) return Denied();
  page.filters = route.part->filters->to_filters(request);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<projection::internal::Subject>> SubjectsOfPage(const ViewRoute& route, const Caller& caller,
                                                                          const PageRequest& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  DAYBOOK_ASSIGN_OR_RETURN(const ListCriteria criteria, ListCriteria::Parse(route.fields, request.filters));
  const std::optional<std::vector<std::string>> terms = TermsOfReadableRows(criteria, condition);
  if (!terms) return std::vector{projection::internal::SubjectOfPrefix(request.prefix.text)};
  std::vector<projection::internal::Subject> subjects;
  for (const std::string& term : *terms) subjects.push_back(projection::internal::SubjectOfTerm(term));
  return subjects;
}

}  // namespace daybook::app::internal
