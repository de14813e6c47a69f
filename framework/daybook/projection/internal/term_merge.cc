#include "daybook/projection/internal/term_merge.h"

#include <algorithm>
#include <utility>

#include "daybook/base/status.h"

namespace daybook::projection::internal {

namespace {

constexpr int kStepsBeforeSeek = 16;       // a seek costs about as much as these steps
constexpr std::size_t kOpenTermsMax = 64;  // each open cursor pins blocks of the store

}  // namespace

void TermMerge::Add(std::string prefix) {
  terms_.push_back(std::make_unique<Term>(Term{std::move(prefix)}));
  std::push_heap(terms_.begin(), terms_.end(), IsLater);
}

absl::StatusOr<bool> TermMerge::Advance(Term& term, std::string_view from) {
  for (int step = 0; term.entries != nullptr && step < kStepsBeforeSeek; ++step) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, term.entries->Next());
    if (!more || term.entries->key().substr(term.prefix.size()) >= from) return more;
  }
  const std::string& end = scan_.end;
  if (!end.empty() && from >= end) return false;
  ++scan_.seeks;
  term.entries = scan_.model.Scan(term.prefix + std::string(from),
                                  end.empty() ? store::PrefixEnd(term.prefix) : term.prefix + end);
  return term.entries->Next();
}

absl::StatusOr<std::string_view> TermMerge::Seek(std::string_view from) {
  while (!terms_.empty() && (terms_.front()->position.empty() || terms_.front()->position < from)) {
    std::pop_heap(terms_.begin(), terms_.end(), IsLater);
    Term& term = *terms_.back();
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, Advance(term, from));
    if (!found) {
      terms_.pop_back();
      continue;
    }
    term.position = term.entries->key().substr(term.prefix.size());
    if (terms_.size() > kOpenTermsMax) {
      term.value = term.entries->value();
      term.entries.reset();
    }
    std::push_heap(terms_.begin(), terms_.end(), IsLater);
  }
  return terms_.empty() ? std::string_view() : std::string_view(terms_.front()->position);
}

}  // namespace daybook::projection::internal
