#include "daybook/cluster/internal/known_terms.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"

namespace daybook::cluster::internal {
namespace {

// Ended terms let an instance that lags and its peers still recognise each other.
constexpr std::size_t kEndedTermsKept = 4096;
constexpr std::size_t kEndedTermsNamed = 32;

absl::Status WrongCluster(const std::string& why) { return WithReason(absl::UnavailableError(why), "WRONG_CLUSTER"); }

}  // namespace

std::uint64_t HashOfTerm(const Uuid& writer) { return Hash64(writer.raw()); }

void KnownTerms::Note(const std::vector<Uuid>& current) {
  std::vector<std::uint64_t> hashes;
  for (const Uuid& term : current) {
    if (term != Uuid()) hashes.push_back(HashOfTerm(term));
  }
  const absl::MutexLock lock(&mu_);
  if (hashes == current_) return;
  for (const std::uint64_t term : current_) {
    if (std::ranges::find(hashes, term) == hashes.end()) ended_.push_front(term);
  }
  if (ended_.size() > kEndedTermsKept) ended_.resize(kEndedTermsKept);
  current_ = std::move(hashes);
}

void KnownTerms::Name(v1::LogName& name) const {
  name.set_journal(journal_);
  const absl::MutexLock lock(&mu_);
  for (const std::uint64_t term : current_) name.add_terms(term);
  for (std::size_t i = 0; i < std::min(ended_.size(), kEndedTermsNamed); ++i) name.add_terms(ended_[i]);
}

bool KnownTerms::Knows(std::uint64_t term) const {
  return std::ranges::find(current_, term) != current_.end() || std::ranges::find(ended_, term) != ended_.end();
}

absl::Status KnownTerms::Check(const v1::LogName& callers) const {
  if (callers.journal() != journal_) {
    return WrongCluster(absl::StrCat("it belongs to another cluster, whose journal is ", journal_));
  }
  if (callers.terms().empty()) return absl::OkStatus();
  const absl::MutexLock lock(&mu_);
  for (const std::uint64_t term : callers.terms()) {
    if (Knows(term)) return absl::OkStatus();
  }
  return WrongCluster(absl::StrCat("it knows other leaders of ", journal_,
                                   ", so it belongs to another cluster, or one of the two instances is far behind"));
}

}  // namespace daybook::cluster::internal
