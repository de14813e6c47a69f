#ifndef DAYBOOK_ERASURE_INTERNAL_RULES_H_
#define DAYBOOK_ERASURE_INTERNAL_RULES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/app/internal/service_parts.h"
#include "daybook/base/strings.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {

using app::internal::AggregatePart;

// Knows which stored events erase, and which fields they erase. Thread safety: const.
class Rules {
 public:
  // The aggregates outlive it.
  explicit Rules(const std::vector<AggregatePart>& aggregates);

  // Returns whether the event's type, or a type that it is upcast to, has the option `erases`.
  bool Erases(const store::EventView& event) const;
  // Returns whether an erasure can change an event of this type, or whether the type erases.
  bool IsPersonal(std::string_view type) const { return personal_.contains(type); }
  bool IsErasingType(std::string_view type) const { return categories_.contains(type); }
  bool has_erasing_types() const { return !categories_.empty(); }
  bool has_processes() const { return has_processes_; }
  // Changes whenever a sweep may remove something that earlier sweeps have left.
  std::uint64_t hash() const { return hash_; }
  const std::vector<AggregatePart>& aggregates() const { return aggregates_; }
  // Returns null if the service has no aggregate with the stream's category.
  const AggregatePart* AggregateOf(std::string_view stream) const;
  // Returns whether the stream's aggregate has an erasing type.
  bool IsErasable(std::string_view stream) const { return erasable_.contains(stream.substr(0, stream.find('/'))); }

 private:
  const std::vector<AggregatePart>& aggregates_;
  StringMap<std::vector<std::string>> categories_;  // by erasing type
  StringSet erasable_;                              // categories
  StringSet personal_;                              // stored and current types
  bool has_processes_ = false;
  std::uint64_t hash_ = 0;
};

inline bool IsSaga(const AggregatePart& process) { return process.fold.saga_data != nullptr; }

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_RULES_H_
