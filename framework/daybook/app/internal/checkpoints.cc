#include "daybook/app/internal/checkpoints.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <map>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::app {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kWaitingMax = 16;

// Whether a process reads what is in this folder.
bool IsRead(const fs::path& folder) {
  const int file = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) return false;
  const bool free = flock(file, LOCK_EX | LOCK_NB) == 0;
  close(file);
  return !free;
}

http::Response Json(std::string body) { return http::Response(http::StatusCode::kOk, http::kJson, std::move(body)); }

}  // namespace

struct Checkpoints::Impl {
  Impl(fs::path where, std::vector<store::OpenStore> what, const Clock& with, absl::Duration time)
      : folder(std::move(where)), stores(std::move(what)), clock(with), time_to_begin(time) {}
  ~Impl() {
    absl::MutexLock lock(&mu);
    stopping = true;
  }

  bool is_partial() const {
    return std::ranges::any_of(stores, [](const store::OpenStore& one) {
      return one.events != nullptr && store::MovableLog::Of(*one.events) != nullptr;
    });
  }
  // Whether there are others.
  bool RemoveUnread() const;
  absl::StatusOr<http::Response> Make();
  void Start(http::Responder responder);
  // Answers the waiting requests, one after the other, and removes what they leave: a reader may have been interrupted.
  void MakeAll();
  void AnswerFirst();
  absl::StatusOr<http::Response> Remove(const http::Request& request) const;

  const fs::path folder;
  const std::vector<store::OpenStore> stores;
  const Clock& clock;
  const absl::Duration time_to_begin;
  std::vector<std::function<void()>> updates;     // constant after AddPages
  std::map<std::string, absl::Duration> made_at;  // by path; used by the maker only

  absl::Mutex mu;
  std::deque<http::Responder> waiting ABSL_GUARDED_BY(mu);
  bool busy ABSL_GUARDED_BY(mu) = false;
  bool stopping ABSL_GUARDED_BY(mu) = false;
  std::jthread maker ABSL_GUARDED_BY(mu);
};

bool Checkpoints::Impl::RemoveUnread() const {
  std::error_code error;
  bool others = false;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const auto made = made_at.find(entry.path().string());
    const bool may_be_read_soon = made != made_at.end() && clock.Monotonic() - made->second < time_to_begin;
    if (may_be_read_soon || IsRead(entry.path())) {
      others = true;
      continue;
    }
    fs::remove_all(entry.path(), error);
    if (error) {
      Log(LogLevel::kWarning, "an old checkpoint takes up space, and cannot be removed",
          {{"folder", entry.path().string()}, {"error", error.message()}});
    }
  }
  return others;
}

absl::StatusOr<http::Response> Checkpoints::Impl::Make() {
  RemoveUnread();
  const std::string taken_at = FormatTimestamp(clock.Now());
  const std::string path = (folder / absl::StrReplaceAll(taken_at, {{":", "-"}})).string();
  const absl::Duration begun = clock.Monotonic();
  // Read before the logs are copied, so that it is not ahead of them.
  const auto history = store::internal::ReadHistoryFile(folder.parent_path().string());
  DAYBOOK_ASSIGN_OR_RETURN(const store::Checkpoint made, store::MakeCheckpoint(stores, path));
  if (is_partial()) {
    std::error_code error;
    store::internal::CreatePrivateFolders(path, error);  // there may be no store here
    fs::copy(folder.parent_path() / store::internal::kSomePartitionsFile, path, error);
    if (error) return absl::UnavailableError(absl::StrCat("cannot mark ", path, " as partial: ", error.message()));
  }
  if (history.ok() && (history->starts_timeline || !history->logs.empty())) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::WriteHistoryFile(path, *history));
  }
  for (const auto& update : updates) update();
  DAYBOOK_RETURN_IF_ERROR(store::internal::CopyOwnRegister(folder.parent_path(), path));
  for (const char* const file : {codec::kSchemasFile, store::internal::kObsoleteModelsFile, store::internal::kFoldsFile,
                                 store::internal::kRowSampleFile}) {
    std::error_code none;  // not every process keeps it
    fs::copy_file(folder.parent_path() / file, fs::path(path) / file, none);
  }
  made_at[path] = clock.Monotonic();
  boost::json::array logs;
  for (const store::LogEnd& end : made.logs) {
    logs.push_back(boost::json::object{{"folder", end.folder}, {"position", end.position.value()}});
  }
  Log(LogLevel::kInfo, "the stores were copied, for a backup or another command",
      {{"seconds", absl::ToDoubleSeconds(clock.Monotonic() - begun)},
       {"writers_waited_seconds", absl::ToDoubleSeconds(made.writers_waited)}});
  const boost::json::object body = {{"path", ReplaceInvalidUtf8(path)}, {"taken_at", taken_at}, {"logs", logs}};
  return Json(boost::json::serialize(body) + "\n");
}

void Checkpoints::Impl::Start(http::Responder responder) {
  absl::MutexLock lock(&mu);
  if (waiting.size() >= kWaitingMax) {
    return responder.Send(absl::UnavailableError("Too many checkpoints are being made. Try again later."));
  }
  waiting.push_back(std::move(responder));
  if (busy) return;
  busy = true;
  maker = daybook::internal::StartThread("backup", [this] { MakeAll(); });
}

void Checkpoints::Impl::AnswerFirst() {
  absl::StatusOr<http::Response> made = Make();
  absl::MutexLock lock(&mu);
  http::Responder responder = std::move(waiting.front());
  waiting.pop_front();
  if (made.ok()) {
    responder.Send(*std::move(made));
  } else {
    responder.Send(ForOperators(made.status()));
  }
}

void Checkpoints::Impl::MakeAll() {
  const auto has_work = [this] {
    mu.AssertReaderHeld();
    return stopping || !waiting.empty();
  };
  while (true) {
    bool is_asked = false;
    {
      absl::MutexLock lock(&mu);
      mu.AwaitWithTimeout(absl::Condition(&has_work), time_to_begin);
      is_asked = !waiting.empty();
      if (!is_asked && stopping) return;
    }
    if (is_asked) {
      AnswerFirst();
    } else if (!RemoveUnread()) {
      absl::MutexLock lock(&mu);
      busy = !waiting.empty();
      if (!busy) return;
    }
  }
}

absl::StatusOr<http::Response> Checkpoints::Impl::Remove(const http::Request& request) const {
  const fs::path name = request.PathParam("name");
  std::error_code error;
  if (name != name.filename() || name == "." || name == ".." || !fs::is_directory(folder / name, error)) {
    return absl::NotFoundError(absl::StrCat("There is no checkpoint ", name.string(), "."));
  }
  fs::remove_all(folder / name, error);
  if (error) return absl::UnavailableError(absl::StrCat((folder / name).string(), ": ", error.message()));
  return Json("{\"removed\":true}\n");
}

Checkpoints::Checkpoints(const std::string& data_dir, std::vector<store::OpenStore> stores, const Clock& clock,
                         absl::Duration time_to_begin)
    : impl_(std::make_unique<Impl>(fs::absolute(data_dir) / store::kCheckpointsFolder, std::move(stores), clock,
                                   time_to_begin)) {
  impl_->RemoveUnread();
}

Checkpoints::~Checkpoints() = default;

void Checkpoints::BeforeCopyingFiles(std::function<void()> update) { impl_->updates.push_back(std::move(update)); }

void Checkpoints::AddPages(http::Router& router) {
  router.Add(http::Method::kPost, "/checkpoints",
             AdminAction([impl = impl_.get()](const http::Request& request, http::Responder responder) {
               // An earlier tool would take the checkpoint for the whole log.
               if (impl->is_partial() && request.raw_query() != "partial=true") {
                 return responder.Send(
                     absl::FailedPreconditionError("This instance has --copies, so its checkpoints lack partitions. "
                                                   "Use the daybook command of its release, or add ?partial=true."));
               }
               impl->Start(std::move(responder));
             }));
  router.Add(http::Method::kDelete, "/checkpoints/{name}",
             AdminAction(http::Answering(
                 [impl = impl_.get()](const http::Request& request) { return impl->Remove(request); })));
}

}  // namespace daybook::app
