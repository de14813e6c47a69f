#ifndef DAYBOOK_APP_INTERNAL_CORE_COUNT_H_
#define DAYBOOK_APP_INTERNAL_CORE_COUNT_H_

#include <string_view>

namespace daybook::app::internal {

// Returns half of the usable cores, from 1 to 8. The other half decides, stores and projects. `cpu_max` is a cgroup's
// limit, such as "400000 100000" for four cores; any other text means that there is none.
int HttpThreadsFor(int cores, std::string_view cpu_max);

// The same for this process's CPU affinity and its container's limit.
int AutomaticHttpThreads();

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_CORE_COUNT_H_
