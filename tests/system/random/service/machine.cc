// A preloaded library through which the random test breaks one process's disk and clock, and redirects its
// connections.
// The test changes the file RANDOM_MACHINE, which both have mapped. RANDOM_DISK is the folder on that disk.
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <string>
#include <system_error>

namespace {

// machine.py has the same values and layout.
enum class Disk : std::uint16_t { kSound, kHanging, kFull, kFailingSync };
struct Machine {
  std::atomic<Disk> disk;
  std::atomic<std::uint16_t> disk_mib;                    // 0 = the real size
  std::array<std::atomic<std::uint16_t>, 65536> proxies;  // by destination port; 0 = none
  std::atomic<std::int16_t> clock_ahead_s;
};

const Machine* machine = nullptr;
const char* disk_folder = nullptr;
int (*real_clock_gettime)(clockid_t, timespec*) = nullptr;

__attribute__((constructor)) void Attach() {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const char* const path = std::getenv("RANDOM_MACHINE");
  disk_folder = std::getenv("RANDOM_DISK");
  if (path == nullptr || disk_folder == nullptr) std::abort();
  const void* const mapped = mmap(nullptr, sizeof(Machine), PROT_READ, MAP_SHARED, open(path, O_RDONLY), 0);
  if (mapped == MAP_FAILED) std::abort();
  real_clock_gettime = reinterpret_cast<decltype(real_clock_gettime)>(dlsym(RTLD_NEXT, "clock_gettime"));
  machine = static_cast<const Machine*>(mapped);
}

// Waits while the file's disk hangs, and returns its state afterwards.
Disk DiskOf(int file) {
  if (machine == nullptr || machine->disk == Disk::kSound) return Disk::kSound;
  std::error_code ignored;
  const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file), ignored);
  if (!path.native().starts_with(disk_folder)) return Disk::kSound;
  while (machine->disk == Disk::kHanging) usleep(20'000);
  return machine->disk;
}

int Fail(int error) {
  errno = error;
  return -1;
}

int Sync(int call, int file) {
  return DiskOf(file) == Disk::kFailingSync ? Fail(EIO) : static_cast<int>(syscall(call, file));
}

template <class Space>
int MeasureDisk(const char* function, const char* path, Space* space) {
  const int result = reinterpret_cast<int (*)(const char*, Space*)>(dlsym(RTLD_NEXT, function))(path, space);
  if (result != 0 || machine == nullptr) return result;
  if (const std::uint64_t mib = machine->disk_mib; mib > 0) {
    space->f_blocks = space->f_bfree = space->f_bavail = (mib << 20) / space->f_frsize;
  }
  if (machine->disk == Disk::kFull) space->f_bfree = space->f_bavail = 0;
  return 0;
}

}  // namespace

extern "C" {

ssize_t write(int file, const void* bytes, size_t size) {
  return DiskOf(file) == Disk::kFull ? Fail(ENOSPC) : syscall(SYS_write, file, bytes, size);
}
ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  return DiskOf(file) == Disk::kFull ? Fail(ENOSPC) : syscall(SYS_pwrite64, file, bytes, size, offset);
}
int fsync(int file) { return Sync(SYS_fsync, file); }
int fdatasync(int file) { return Sync(SYS_fdatasync, file); }
int statvfs(const char* path, struct statvfs* space) noexcept { return MeasureDisk("statvfs", path, space); }
int statvfs64(const char* path, struct statvfs64* space) noexcept { return MeasureDisk("statvfs64", path, space); }

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (machine == nullptr) return static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  const int result = real_clock_gettime(clock, time);
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += machine->clock_ahead_s;
  return result;
}

int connect(int socket, const sockaddr* address, socklen_t size) {
  sockaddr_in6 redirected = {};  // both families have the port at the same offset
  if (machine != nullptr && size <= sizeof(redirected) &&
      (address->sa_family == AF_INET || address->sa_family == AF_INET6)) {
    std::memcpy(&redirected, address, size);
    if (const std::uint16_t proxy = machine->proxies[ntohs(redirected.sin6_port)]; proxy != 0) {
      redirected.sin6_port = htons(proxy);
      return static_cast<int>(syscall(SYS_connect, socket, &redirected, size));
    }
  }
  return static_cast<int>(syscall(SYS_connect, socket, address, size));
}

}  // extern "C"
