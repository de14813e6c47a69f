#ifndef DAYBOOK_BASE_INTERNAL_PROCESS_LIMITS_H_
#define DAYBOOK_BASE_INTERNAL_PROCESS_LIMITS_H_

#include <cstddef>
#include <optional>
#include <string>

namespace daybook::internal {

struct ProcessLimits {
  std::size_t files = 0;
  // The lowest of the machine's memory, the cgroup's limit and half of RLIMIT_AS. The other half of the address space
  // goes to code, stacks and the allocator's reserves.
  std::size_t memory_bytes = 0;
};

// Returns the limits. Unless Daybook is embedded, it first raises the soft limit on open files to the hard one, and
// keeps glibc's arenas within RLIMIT_AS. Thread safety: any thread.
ProcessLimits PrepareProcessLimits();

// Returns the lowest memory limit of a process's cgroup and its ancestors, in version 1 or 2. `membership_file` is like
// /proc/self/cgroup, and `mount` like /sys/fs/cgroup.
std::optional<std::size_t> CgroupMemoryLimit(const std::string& membership_file, const std::string& mount);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_PROCESS_LIMITS_H_
