// expect: TagsOf must be: static std::vector<std::string> TagsOf(const E&)
// expect-gcc: Closed>
// expect-clang: CheckTagsOf<Door, Closed>
#include "door.h"

struct Door : DoorTypes {
  static std::vector<std::string> TagsOf(const Opened&);
#ifdef FIXED
  static std::vector<std::string> TagsOf(const Closed&);
#else
  static std::string TagsOf(const Closed&);
#endif
};
static_assert(daybook::kHasTags<Door>);
