#include "daybook/topics/internal/cluster/store_folders.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::topics {

namespace fs = std::filesystem;

namespace {

// A folder that is locked, so that nobody takes it for one that was left (app/internal/checkpoints.h), and removed at
// the end.
class OwnFolder {
 public:
  explicit OwnFolder(fs::path path) : path_(std::move(path)) {
    std::error_code error;
    store::internal::CreatePrivateFolders(path_, error);
    file_ = open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    is_locked_ = file_ >= 0 && flock(file_, LOCK_SH | LOCK_NB) == 0;
  }
  OwnFolder(const OwnFolder&) = delete;
  OwnFolder& operator=(const OwnFolder&) = delete;
  ~OwnFolder() {
    std::error_code error;
    fs::remove_all(path_, error);
    if (file_ >= 0) close(file_);
  }
  bool is_locked() const { return is_locked_; }

  std::string stores;  // where they are

 private:
  const fs::path path_;
  int file_ = -1;
  bool is_locked_ = false;
};

absl::StatusOr<std::shared_ptr<OwnFolder>> CheckpointIn(const std::string& data_dir, const std::string& name,
                                                        const std::vector<store::OpenStore>& stores) {
  const fs::path path = fs::path(data_dir) / store::kCheckpointsFolder / name;
  auto folder = std::make_shared<OwnFolder>(path);
  if (!folder->is_locked()) return absl::UnavailableError(absl::StrCat(path.string(), " cannot be created"));
  folder->stores = (path / "stores").string();
  DAYBOOK_RETURN_IF_ERROR(store::MakeCheckpoint(stores, folder->stores).status());
  return folder;
}

}  // namespace

void StoreFolders::Open(const std::string& data_dir, std::vector<store::OpenStore> stores,
                        std::function<absl::Status()> health) {
  absl::MutexLock lock(&mu_);
  data_dir_ = data_dir;
  stores_ = std::move(stores);
  health_ = std::move(health);
}

absl::StatusOr<std::shared_ptr<const std::string>> StoreFolders::Make() {
  absl::MutexLock lock(&mu_);
  if (stores_.empty()) return absl::UnavailableError("this instance is starting, or keeps its data in memory");
  DAYBOOK_RETURN_IF_ERROR(health_());
  DAYBOOK_ASSIGN_OR_RETURN(const auto folder, CheckpointIn(data_dir_, absl::StrCat("instance-", ++made_), stores_));
  return std::shared_ptr<const std::string>(folder, &folder->stores);
}

absl::StatusOr<std::shared_ptr<const std::string>> StoreFolders::MakeOf(const std::string& data_dir,
                                                                        store::EventStore& log) {
  static std::atomic<std::uint64_t> made = 0;
  DAYBOOK_ASSIGN_OR_RETURN(const auto folder,
                           CheckpointIn(data_dir, absl::StrCat("partition-", ++made), {{"log", &log}}));
  folder->stores += "/log";
  return std::shared_ptr<const std::string>(folder, &folder->stores);
}

}  // namespace daybook::topics
