#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_CATALOG_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_CATALOG_H_

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/app/internal/service_parts.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/store/event_store.h"
#include "daybook/subscriptions/serve.h"

namespace daybook::subscriptions::internal {

// The event types that a service stores, and the types that subscribers get for them.
//
// Thread safety: immutable after construction.
class Catalog {
 public:
  struct Aggregate {
    app::internal::AggregatePart part;
    codec::internal::TypeTable table;  // indexed like part.events
    StringMap<std::size_t> stored;     // from a stored type's name to its index in stored_types()
  };
  // A type that one aggregate's events are, or once were, stored as.
  struct StoredType {
    std::size_t index = 0;  // in stored_types()
    const Aggregate* aggregate = nullptr;
    std::vector<std::string> published;  // the types that it can become
    bool is_verbatim = false;            // subscribers get the stored bytes
    bool erases = false;
  };

  // Leaves out the aggregates of process managers. With a presenter, the published types are unknown.
  explicit Catalog(const std::vector<app::internal::AggregatePart>& parts, Presenter presenter = nullptr);
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Returns whether events of this type belong to a process manager, even one that the program no longer has.
  static bool IsProcessEvent(std::string_view type);
  // Returns null if the program does not know the event's aggregate or type.
  const StoredType* Find(const store::EventView& event) const;

  const Presenter& presenter() const { return presenter_; }
  const std::deque<Aggregate>& aggregates() const { return aggregates_; }
  const std::vector<StoredType>& stored_types() const { return stored_types_; }
  // The published types in alphabetical order, and a serialized FileDescriptorSet that defines them.
  const std::vector<std::string>& types() const { return types_; }
  const std::string& schemas() const { return schemas_; }

 private:
  void AddStoredType(Aggregate& aggregate, const std::string& name);

  Presenter presenter_;
  std::deque<Aggregate> aggregates_;
  std::vector<StoredType> stored_types_;
  std::vector<std::string> types_;
  std::string schemas_;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_CATALOG_H_
