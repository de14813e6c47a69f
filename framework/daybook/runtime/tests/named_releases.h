#ifndef DAYBOOK_RUNTIME_TESTS_NAMED_RELEASES_H_
#define DAYBOOK_RUNTIME_TESTS_NAMED_RELEASES_H_

#include <string>
#include <string_view>
#include <vector>

#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/tests/named.h"

namespace daybook::runtime {

// Named in a release in which only one event type has tags.
struct PartlyNamed : Named {
  static std::vector<std::string> TagsOf(const daybook_test::v1::Opened& e) { return Named::TagsOf(e); }
};

// Named in a release without tags.
struct Unnamed : Named {
  static void TagsOf() = delete;
};
static_assert(!kHasTags<Unnamed>);

// Adds 1 to `count` for each event whose tags are asked for. `count` outlives the category.
template <class Count>
void CountReads(TaggedCategory& category, Count& count) {
  category.tags_of = [&count, tags_of = category.tags_of](std::string_view type, std::string_view data) {
    ++count;
    return tags_of(type, data);
  };
}

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_TESTS_NAMED_RELEASES_H_
