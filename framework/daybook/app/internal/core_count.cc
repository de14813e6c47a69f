#include "daybook/app/internal/core_count.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>

namespace daybook::app::internal {

int HttpThreadsFor(int cores, std::string_view cpu_max) {
  constexpr std::int64_t kThreadsMax = 8;
  std::int64_t usable = cores;
  std::int64_t quota_us = 0;
  std::int64_t period_us = 0;
  std::istringstream limit{std::string(cpu_max)};
  if (limit >> quota_us >> period_us && period_us > 0) usable = std::min(usable, quota_us / period_us);
  return static_cast<int>(std::clamp<std::int64_t>(usable / 2, 1, kThreadsMax));
}

int AutomaticHttpThreads() {
  auto cores = static_cast<int>(std::thread::hardware_concurrency());
  if (cpu_set_t allowed; sched_getaffinity(0, sizeof allowed, &allowed) == 0) cores = CPU_COUNT(&allowed);
  std::string cpu_max;
  std::getline(std::ifstream("/sys/fs/cgroup/cpu.max"), cpu_max);
  return HttpThreadsFor(cores, cpu_max);
}

}  // namespace daybook::app::internal
