#include "daybook/app/internal/data_wait.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/app/internal/startup_probes.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::app {

namespace fs = std::filesystem;

namespace {

constexpr absl::Duration kBetweenLooks = absl::Milliseconds(50);

// The right to be the next one. A process that has waited keeps it until it ends. It is a lock on the directory itself,
// because closing a store's lock file would release the lock that the store holds.
class Turn {
 public:
  Turn() = default;
  ~Turn() {
    if (directory_ >= 0) close(directory_);
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  // kFailedPrecondition: another process has it. OK also if there is no directory yet.
  absl::Status Take(const std::string& data_dir) {
    if (directory_ >= 0) return absl::OkStatus();
    const int directory = open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0 && errno == ENOENT) return absl::OkStatus();
    if (directory < 0) {
      return absl::UnavailableError(
          absl::StrCat("the data directory ", data_dir, " cannot be opened: ", std::strerror(errno)));
    }
    if (flock(directory, LOCK_EX | LOCK_NB) == 0) {
      directory_ = directory;
      return absl::OkStatus();
    }
    const int error = errno;
    close(directory);
    if (error == EWOULDBLOCK) {
      return absl::FailedPreconditionError(absl::StrCat(data_dir, ": another process uses it, or is waiting for it"));
    }
    return absl::UnavailableError(absl::StrCat("the data directory ", data_dir, " cannot be locked: ",
                                               std::strerror(error), ". Start without --wait_for_data"));
  }

 private:
  int directory_ = -1;
};

absl::Status ListenWhileWaiting(internal::StartupProbes& probes, const std::string& address) {
  absl::Status listens = probes.Listen(address);
  if (!absl::IsFailedPrecondition(listens)) return listens;
  Log(LogLevel::kWarning,
      "this process waits without an admin address, because the one in its settings is still in use",
      {{"admin", address}, {"error", listens.ToString()}});
  return absl::OkStatus();
}

// False: the process was asked to end.
absl::StatusOr<bool> Wait(internal::StartupProbes& probes, const DataWait& wait, observe::ShutdownSignal& shutdown,
                          Turn& turn) {
  const auto check = [&]() -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(turn.Take(wait.data_dir));
    return wait.check ? wait.check(wait.data_dir) : CheckStoresAreFree(wait.data_dir);
  };
  absl::Status free = check();
  if (free.ok()) return true;
  if (!absl::IsFailedPrecondition(free)) return free;
  probes.health().Set("data_dir", absl::UnavailableError(absl::StrCat("another process has ", wait.data_dir,
                                                                      ": this one starts when that one has ended")));
  DAYBOOK_RETURN_IF_ERROR(ListenWhileWaiting(probes, wait.admin_address));
  Log(LogLevel::kInfo, "waiting until another process has ended",
      {{"data_dir", wait.data_dir}, {"admin", probes.address()}, {"reason", std::string(free.message())}});
  while (absl::IsFailedPrecondition(free)) {
    if (shutdown.WaitFor(kBetweenLooks)) return false;
    free = check();
  }
  DAYBOOK_RETURN_IF_ERROR(free);
  probes.health().Remove("data_dir");
  Log(LogLevel::kInfo, "the other process has ended: starting", {{"data_dir", wait.data_dir}});
  return true;
}

}  // namespace

absl::Status CheckStoresAreFree(const std::string& data_dir) {
  std::error_code error;
  fs::recursive_directory_iterator entry(data_dir, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (store::internal::SkipLostAndFound(entry)) continue;
    const std::string lock = entry->path() / "LOCK";
    if (!fs::exists(lock, error)) continue;
    entry.disable_recursion_pending();
    // If the lock cannot be written, opening the store says so; waiting would not help.
    if (access(lock.c_str(), W_OK) == 0) DAYBOOK_RETURN_IF_ERROR(store::LockStore(entry->path()).status());
  }
  if (!error || error == std::errc::no_such_file_or_directory) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(data_dir, ": cannot be read: ", error.message()));
}

absl::Status internal::WhenDataIsFree(StartupProbes& probes, const DataWait& wait, observe::ShutdownSignal& shutdown,
                                      absl::FunctionRef<absl::Status()> serve) {
  probes.UseTls(wait.admin_tls);
  Turn turn;
  if (!wait.data_dir.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_free, Wait(probes, wait, shutdown, turn));
    if (!is_free) return absl::OkStatus();
  }
  return serve();
}

}  // namespace daybook::app
