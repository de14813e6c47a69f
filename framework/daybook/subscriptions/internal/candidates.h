#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_CANDIDATES_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_CANDIDATES_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "daybook/subscriptions/internal/catalog.h"

namespace daybook::subscriptions::internal {

// A new event that is not a process manager's.
struct Candidate {
  Position position;
  const Catalog::StoredType* type = nullptr;  // null if it is unknown
  std::string_view stream;
};

// A batch of new events, indexed so that a waiting subscriber costs a few lookups instead of a scan.
//
// Thread safety: one thread at a time. The events outlive its use.
class Candidates {
 public:
  using Test = absl::FunctionRef<bool(const Candidate&)>;

  void Assign(const Catalog& catalog, const std::vector<store::EventView>& events);

  // The distinct types of the events.
  const std::vector<const Catalog::StoredType*>& types() const { return types_; }
  // These return whether one of the selected events passes the test.
  bool AnyOfStream(std::string_view stream, Test test) const;
  bool AnyWithPrefix(std::string_view prefix, Test test);

 private:
  struct Entry {
    Candidate event;
    const Entry* next = nullptr;  // in the same bucket
  };

  std::size_t BucketOf(std::string_view stream) const;

  std::vector<Entry> entries_;
  std::vector<const Entry*> buckets_;  // its size is a power of two
  std::vector<const Catalog::StoredType*> types_;
  std::vector<Candidate> by_stream_;  // sorted, once a prefix needs it
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_CANDIDATES_H_
