#include "beneficiary/migration/switch/mode_table.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "beneficiary/migration/switch/internal/files.h"
#include "beneficiary/migration/switch/internal/modes_json.h"
#include "beneficiary/migration/switch/internal/visible_text.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {

using internal::SystemError;
using internal::VisibleText;

namespace {

absl::Status ReplaceFile(const std::string& directory, const std::string& path, std::string_view bytes) {
  const std::string next = path + ".next";
  const int file = open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640);
  if (file < 0) return SystemError("open", next);
  absl::Status written = internal::WriteAll(file, bytes, next);
  if (written.ok() && fsync(file) != 0) written = SystemError("sync", next);
  close(file);
  DAYBOOK_RETURN_IF_ERROR(written);
  if (rename(next.c_str(), path.c_str()) != 0) return SystemError("rename to", path);
  const int folder = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return SystemError("open", directory);
  const bool synced = fsync(folder) == 0;
  close(folder);
  return synced ? absl::OkStatus() : SystemError("sync", directory);
}

// What the two tables of a directory are called.
struct Names {
  const char* file;
  const char* lock;
  const char* change;   // in the log
  const char* without;  // what counts without the file
};

const Names& NamesOf(ModesOf of) {
  static constexpr Names kReads = {"/modes.json", "/lock", "the mode has changed", "--initial_mode applies"};
  static constexpr Names kWrites = {"/writes.json", "/writes.lock", "writes have moved", "all writes go to BOS"};
  return of == ModesOf::kReads ? kReads : kWrites;
}

// The lock of the directory, which is created if it is not there. Closing it gives it up.
absl::StatusOr<int> Lock(const std::string& directory, ModesOf of) {
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  if (failed) return absl::UnavailableError(absl::StrCat("create ", directory, ": ", failed.message()));
  const std::string path = directory + NamesOf(of).lock;
  const int file = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  if (file < 0) return SystemError("open", path);
  if (flock(file, LOCK_EX | LOCK_NB) == 0) return file;
  close(file);
  return absl::FailedPreconditionError(absl::StrCat(directory, " belongs to another process: give this one its own"));
}

bool IsPrintable(std::string_view text) {
  return daybook::IsValidUtf8(text) && std::none_of(text.begin(), text.end(), [](char c) {
           return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
         });
}

absl::Status CheckRequest(const ModeChangeRequest& request, ModesOf of) {
  if (of == ModesOf::kWrites && request.to && Compares(*request.to)) {
    return absl::InvalidArgumentError("writes go to bos or to daybook");
  }
  if (request.client.empty() && !request.to) return absl::InvalidArgumentError("the default mode cannot be removed");
  // What has a mode already can lose it, whatever its name.
  const bool named = IsPrintable(request.client) && (!request.to || VisibleText(request.client) == request.client);
  if (request.client.size() > 64 || !named) {
    return absl::InvalidArgumentError("a client's name has at most 64 printable characters");
  }
  for (const std::string* text : {&request.by, &request.reason}) {
    if (text->size() > ModeTable::kTextBytesMax || !IsPrintable(*text)) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"by\" and \"reason\" have at most ", ModeTable::kTextBytesMax, " printable bytes"));
    }
  }
  return absl::OkStatus();
}

// What `request` makes of `before`.
absl::StatusOr<Modes> Changed(const Modes& before, const ModeChangeRequest& request, daybook::Timestamp now) {
  Modes after = before;
  // The record is shown and logged.
  ModeChange change{now,        VisibleText(request.client), before.for_all,
                    request.to, VisibleText(request.by),     VisibleText(request.reason)};
  for (const std::string& place : request.accepted) {
    if (change.accepted.size() < ModeTable::kAcceptedKept) change.accepted.push_back(VisibleText(place));
  }
  if (request.client.empty()) {
    after.for_all = *request.to;
  } else {
    const auto own = before.for_clients.find(request.client);
    change.from = own == before.for_clients.end() ? std::nullopt : std::optional<Mode>(own->second);
    if (request.to) {
      after.for_clients[request.client] = *request.to;
    } else {
      after.for_clients.erase(request.client);
    }
  }
  if (after.for_clients.size() > ModeTable::kClientsMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat(ModeTable::kClientsMax, " clients have a mode of their own: change the default mode instead"));
  }
  ++after.change_count;
  after.changes.push_back(std::move(change));
  if (after.changes.size() > ModeTable::kChangesKept) after.changes.erase(after.changes.begin());
  return after;
}

}  // namespace

struct ModeTable::Impl {
  Impl(std::string in, const daybook::Clock& at, ModesOf what)
      : directory(std::move(in)), of(what), path(directory + NamesOf(of).file), clock(at) {}
  ~Impl() {
    if (lock_file >= 0) close(lock_file);
  }

  const std::string directory;
  const ModesOf of;
  const std::string path;
  const daybook::Clock& clock;
  int lock_file = -1;

  absl::Mutex writing;  // held over a change; never by readers
  mutable absl::Mutex mu;
  std::shared_ptr<const Modes> current ABSL_GUARDED_BY(mu);
};

ModeTable::ModeTable(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ModeTable::~ModeTable() = default;

absl::StatusOr<std::unique_ptr<ModeTable>> ModeTable::Open(const std::string& directory, Mode initial,
                                                           const daybook::Clock& clock, ModesOf of) {
  auto impl = std::make_unique<Impl>(directory, clock, of);
  DAYBOOK_ASSIGN_OR_RETURN(impl->lock_file, Lock(directory, of));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, internal::ReadFile(impl->path));
  Modes modes;
  modes.for_all = initial;
  if (text) {
    absl::StatusOr<Modes> read = internal::ModesFromJson(*text);
    if (!read.ok()) {
      const absl::Status named = daybook::Annotate(read.status(), impl->path);
      return absl::Status(named.code(),
                          absl::StrCat(named.message(), "; correct it, or move it aside and keep it (without it, ",
                                       NamesOf(of).without, ")"));
    }
    modes = *std::move(read);
  }
  {
    absl::MutexLock lock_current(&impl->mu);
    impl->current = std::make_shared<const Modes>(std::move(modes));
  }
  return std::unique_ptr<ModeTable>(new ModeTable(std::move(impl)));
}

bool ModeTable::ExistsIn(const std::string& directory) {
  const auto has = [&directory](const char* name) {
    std::error_code error;
    return std::filesystem::exists(directory + name, error);
  };
  return has(NamesOf(ModesOf::kReads).lock) || has(NamesOf(ModesOf::kReads).file) ||
         has(NamesOf(ModesOf::kWrites).file);
}

absl::Status ModeTable::CheckIsFree(const std::string& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(const int lock_file, Lock(directory, ModesOf::kReads));
  close(lock_file);
  return absl::OkStatus();
}

std::shared_ptr<const Modes> ModeTable::Current() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->current;
}

absl::Status ModeTable::Check(const ModeChangeRequest& request) const {
  DAYBOOK_RETURN_IF_ERROR(CheckRequest(request, impl_->of));
  if (request.if_change_count && *request.if_change_count != Current()->change_count) {
    return absl::AbortedError("the modes were changed concurrently: reload and try again");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const Modes>> ModeTable::Change(const ModeChangeRequest& request) {
  absl::MutexLock writing(&impl_->writing);
  DAYBOOK_RETURN_IF_ERROR(Check(request));
  const std::shared_ptr<const Modes> before = Current();
  DAYBOOK_ASSIGN_OR_RETURN(Modes changed, Changed(*before, request, impl_->clock.Now()));
  const std::string text = boost::json::serialize(internal::ModesToJson(changed)) + "\n";
  DAYBOOK_RETURN_IF_ERROR(ReplaceFile(impl_->directory, impl_->path, text));
  auto after = std::make_shared<const Modes>(std::move(changed));
  const ModeChange& change = after->changes.back();
  const auto name = [](const std::optional<Mode>& mode) { return std::string(mode ? ModeName(*mode) : "-"); };
  daybook::Log(daybook::LogLevel::kInfo, NamesOf(impl_->of).change,
               {{"client", change.client.empty() ? "(all)" : change.client},
                {"from", name(change.from)},
                {"to", name(change.to)},
                {"by", change.by},
                {"reason", change.reason}});
  absl::MutexLock lock(&impl_->mu);
  impl_->current = after;
  return after;
}

}  // namespace beneficiary::switching
