#ifndef DAYBOOK_RUNTIME_INTERNAL_STORED_TAGS_H_
#define DAYBOOK_RUNTIME_INTERNAL_STORED_TAGS_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/codec/event_codec.h"
#include "daybook/core/aggregate.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/commit_point.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// An aggregate whose events have tags. Thread safety: const.
struct TaggedCategory {
  std::string category;
  std::function<absl::StatusOr<std::vector<std::string>>(std::string_view type, std::string_view data)> tags_of;
  std::vector<std::string> types = {};  // that have tags, also by upcasting; a new one has the log read again
};

namespace internal {

template <class A, class... Es>
std::vector<std::string> TaggedTypes(const std::variant<Es...>* /*events*/, const codec::Upcasters& upcasters) {
  std::vector<std::string> types = {(daybook::internal::TagsEvent<A, Es> ? codec::TypeName<Es>() : std::string())...};
  std::erase(types, std::string());
  for (const std::string& old : upcasters.OldTypes()) {
    const std::vector<std::string> current = upcasters.CurrentTypes(old);
    if (std::find_first_of(types.begin(), types.end(), current.begin(), current.end()) == types.end()) continue;
    types.push_back(old);
  }
  return types;
}

}  // namespace internal

template <Aggregate A>
  requires kHasTags<A>
TaggedCategory TaggedCategoryOf(codec::Upcasters upcasters = {}) {
  return {std::string(A::kCategory),
          [codec = codec::EventCodec<typename A::Event>(upcasters)](
              std::string_view type, std::string_view data) -> absl::StatusOr<std::vector<std::string>> {
            typename A::Event event;
            std::vector<std::string> all;
            DAYBOOK_RETURN_IF_ERROR(codec.DecodeEach(type, data, event, [&](std::uint32_t /*part*/) {
              std::vector<std::string> tags;
              DAYBOOK_RETURN_IF_ERROR(
                  internal::GuardUserCode("TagsOf", [&] { tags = daybook::internal::TagsOf<A>(event); }));
              all.insert(all.end(), tags.begin(), tags.end());
              return internal::CheckTagLimits(tags);
            }));
            return all;
          },
          internal::TaggedTypes<A>(static_cast<const typename A::Event*>(nullptr), upcasters)};
}

// Tags stored events that lack their tags, so that decisions find them: those from before their type had TagsOf, and
// those that a release without it has written since. It reads the whole log once for each category, and again when a
// type gets TagsOf or is upcast to one that has it. Otherwise it reads on from the last start with tags, and only if
// another program has written since.
// Returns the epoch to write under. app::Engine does this when it opens.
//
//   DAYBOOK_ASSIGN_OR_RETURN(options.epoch, TagStoredEvents(*store, {TaggedCategoryOf<Payee>()}));
//   DAYBOOK_ASSIGN_OR_RETURN(auto partition, Partition::Start(options, *store));
//
// Precondition: nothing else writes to the store meanwhile, and all that is written under this epoch has its tags.
// Errors as EventStore::CheckTags; an event that cannot be read or tagged, with its position.
absl::StatusOr<WriterEpoch> TagStoredEvents(store::EventStore& store, const std::vector<TaggedCategory>& categories);

// The same for a partition with several replicas: each tags its own copy when it takes the partition over, because an
// instance of another release may have been the owner until then. Events that were committed with their tags are not
// read. app::Engine does this in a cluster.
//
//   options.prepare_term = TagAtTakeover({TaggedCategoryOf<Payee>()});
//
// Errors of the function: as TagStoredEvents, and those of the commit point.
std::function<absl::Status(store::EventStore&, CommitPoint&, WriterEpoch)> TagAtTakeover(
    std::vector<TaggedCategory> categories);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_STORED_TAGS_H_
