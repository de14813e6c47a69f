#include "daybook/base/internal/process_limits.h"

#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/embedding.h"

namespace daybook::internal {
namespace {

constexpr rlim_t kOpenFilesMax = rlim_t{1} << 20U;  // some systems allow a billion

std::size_t PrepareFileLimit() {
  rlimit files = {.rlim_cur = 1024, .rlim_max = 1024};
  getrlimit(RLIMIT_NOFILE, &files);
  const rlimit raised = {.rlim_cur = std::min(files.rlim_max, kOpenFilesMax), .rlim_max = files.rlim_max};
  if (raised.rlim_cur > files.rlim_cur && !IsEmbedded() && setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  return std::min(files.rlim_cur, kOpenFilesMax);
}

// Each arena reserves 64 MiB of address space, and glibc makes up to eight for each core.
void LimitArenas([[maybe_unused]] rlim_t address_space_bytes) {
#ifdef M_ARENA_MAX
  constexpr rlim_t kBytesPerArena = rlim_t{1} << 30U;
  constexpr rlim_t kArenasMax = 64;
  const auto arenas = static_cast<int>(std::clamp<rlim_t>(address_space_bytes / kBytesPerArena, 1, kArenasMax));
  if (!IsEmbedded()) mallopt(M_ARENA_MAX, arenas);  // NOLINT(concurrency-mt-unsafe): it takes the arena's lock
#endif
}

// A thread reserves its whole stack, which is usually 8 MiB, and a service has fifty threads or more.
void LimitStacks() {
  constexpr std::size_t kStackBytes = std::size_t{2} << 20U;
  pthread_attr_t defaults;
  if (IsEmbedded() || pthread_getattr_default_np(&defaults) != 0) return;
  if (pthread_attr_setstacksize(&defaults, kStackBytes) == 0) pthread_setattr_default_np(&defaults);
  pthread_attr_destroy(&defaults);
}

}  // namespace

std::optional<std::size_t> CgroupMemoryLimit(const std::string& membership_file, const std::string& mount) {
  std::optional<std::size_t> lowest;
  std::ifstream membership(membership_file);
  for (std::string line; std::getline(membership, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3 || !fields[2].starts_with('/')) continue;
    const bool is_version_2 = fields[1].empty();
    if (!is_version_2 && !absl::StrContains(fields[1], "memory")) continue;
    // In a container, the mount's root may be the process's own group.
    for (std::string group = fields[2];; group.resize(group.rfind('/'))) {
      std::ifstream file(is_version_2 ? absl::StrCat(mount, group, "/memory.max")
                                      : absl::StrCat(mount, "/memory", group, "/memory.limit_in_bytes"));
      if (std::size_t bytes = 0; file >> bytes) lowest = std::min(bytes, lowest.value_or(bytes));
      if (group.empty()) break;
    }
  }
  return lowest;
}

ProcessLimits PrepareProcessLimits() {
  std::size_t memory =
      static_cast<std::size_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  memory = std::min(memory, CgroupMemoryLimit("/proc/self/cgroup", "/sys/fs/cgroup").value_or(memory));
  if (rlimit space = {}; getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
    memory = std::min<std::size_t>(memory, space.rlim_cur / 2);
    LimitArenas(space.rlim_cur);
    LimitStacks();
  }
  return {.files = PrepareFileLimit(), .memory_bytes = memory};
}

}  // namespace daybook::internal
