#ifndef DAYBOOK_CLUSTER_INTERNAL_KNOWN_TERMS_H_
#define DAYBOOK_CLUSTER_INTERNAL_KNOWN_TERMS_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/core/uuid.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// Returns a term's entry in v1::LogName.
std::uint64_t HashOfTerm(const Uuid& writer);

// Identifies a cluster by the leader terms in its journal. Their ids are random, so they tell two journals apart even
// if the topics and Kafka's cluster ids are equal, and nothing has to be stored.
//
// Thread safety: every method from any thread.
class KnownTerms {
 public:
  explicit KnownTerms(std::string journal) : journal_(std::move(journal)) {}

  // `current` has the term of each partition; nil = unknown.
  void Note(const std::vector<Uuid>& current);
  void Name(v1::LogName& name) const;
  // kUnavailable, reason WRONG_CLUSTER: the caller has another journal, or no term in common with this instance.
  absl::Status Check(const v1::LogName& callers) const;

 private:
  bool Knows(std::uint64_t term) const ABSL_SHARED_LOCKS_REQUIRED(mu_);

  const std::string journal_;
  mutable absl::Mutex mu_;
  std::vector<std::uint64_t> current_ ABSL_GUARDED_BY(mu_);
  std::deque<std::uint64_t> ended_ ABSL_GUARDED_BY(mu_);  // the latest first
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_KNOWN_TERMS_H_
