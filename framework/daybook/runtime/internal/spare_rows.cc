#include "daybook/runtime/internal/spare_rows.h"

#include <cstddef>
#include <utility>

#include "daybook/base/internal/prefetch.h"
#include "daybook/runtime/internal/work.h"

namespace daybook::runtime::internal {
namespace {

using daybook::internal::Access;
using daybook::internal::Prefetch;

constexpr std::size_t kSpareRowsMin = 80;  // for a chunk of commands, and for those that are prefetched
constexpr std::size_t kSpareRowsMax = 1024;
constexpr std::size_t kSpareRowBytesMax = 2048;

std::size_t MemoryOf(const store::OutcomeRow& row) { return row.value.capacity(); }

std::size_t MemoryOf(const store::StreamAppend& row) {
  std::size_t bytes = row.events.capacity() * sizeof(store::EventData);
  for (const store::EventData& event : row.events) {
    bytes += event.envelope.capacity() + event.data.capacity() + event.tags.size() * store::kTagBytesMax;
  }
  return bytes;
}

template <class Row>
void KeepSmall(std::vector<Row>& rows, std::vector<Row>& kept) {
  std::erase_if(rows, [](const Row& row) { return MemoryOf(row) > kSpareRowBytesMax; });
  if (kept.size() + rows.size() > kSpareRowsMax) rows.resize(kSpareRowsMax - kept.size());
  MoveBehind(kept, rows);
}

// The row that is taken after so many others; null if there are fewer.
template <class Row>
const Row* RowAfter(const std::vector<Row>& rows, std::size_t others) {
  return others < rows.size() ? &rows[rows.size() - 1 - others] : nullptr;
}

}  // namespace

void SpareRows::Keep(store::Batch& batch) {
  absl::MutexLock lock(&mu_);
  KeepSmall(batch.appends, kept_.appends);
  KeepSmall(batch.outcomes, kept_.outcomes);
}

void SpareRows::Refill() {
  if (ready_.appends.size() >= kSpareRowsMin && ready_.outcomes.size() >= kSpareRowsMin) return;
  absl::MutexLock lock(&mu_);
  if (ready_.appends.size() < kSpareRowsMin) MoveBehind(ready_.appends, kept_.appends);
  if (ready_.outcomes.size() < kSpareRowsMin) MoveBehind(ready_.outcomes, kept_.outcomes);
}

store::StreamAppend& SpareRows::NextAppend() {
  return ready_.appends.empty() ? ready_.appends.emplace_back() : ready_.appends.back();
}

store::StreamAppend SpareRows::TakeAppend() {
  store::StreamAppend row = std::move(NextAppend());
  ready_.appends.pop_back();
  if (const store::StreamAppend* const later = RowAfter(ready_.appends, 2)) {
    Prefetch<Access::kWrite>(later->events.data(), later->events.size() * sizeof(store::EventData));
    Prefetch<Access::kWrite>(later->stream.text());
  }
  if (const store::StreamAppend* const soon = RowAfter(ready_.appends, 1)) {
    for (const store::EventData& event : soon->events) {
      Prefetch<Access::kWrite>(event.type);
      Prefetch<Access::kWrite>(event.envelope.data(), event.envelope.capacity());
      Prefetch<Access::kWrite>(event.data);
    }
  }
  return row;
}

store::OutcomeRow SpareRows::TakeOutcome() {
  if (ready_.outcomes.empty()) return {};
  store::OutcomeRow row = std::move(ready_.outcomes.back());
  ready_.outcomes.pop_back();
  if (const store::OutcomeRow* const soon = RowAfter(ready_.outcomes, 1)) Prefetch<Access::kWrite>(soon->value);
  return row;
}

}  // namespace daybook::runtime::internal
