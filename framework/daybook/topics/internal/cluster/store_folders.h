#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_STORE_FOLDERS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_STORE_FOLDERS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::topics {

// Makes folders with a copy of this instance's stores, from which a new instance can begin
// (cluster/internal/instance_copy.h).
//
//   instance_options.make_folder = [folders] { return folders->Make(); };
//   …
//   folders->Open(data_dir, engine.stores(), health);
//
// Thread safety: every method from any thread.
class StoreFolders {
 public:
  // Until then, Make says that the instance is starting. `health`: an error if the stores should not be copied. Stores
  // and health outlive every Make.
  void Open(const std::string& data_dir, std::vector<store::OpenStore> stores, std::function<absl::Status()> health)
      ABSL_LOCKS_EXCLUDED(mu_);

  // The folder is removed with the last copy of the pointer. Errors as store::MakeCheckpoint.
  absl::StatusOr<std::shared_ptr<const std::string>> Make() ABSL_LOCKS_EXCLUDED(mu_);

  // The same with the files of one log, directly in the folder.
  static absl::StatusOr<std::shared_ptr<const std::string>> MakeOf(const std::string& data_dir, store::EventStore& log);

 private:
  absl::Mutex mu_;  // one is made at a time
  std::string data_dir_ ABSL_GUARDED_BY(mu_);
  std::vector<store::OpenStore> stores_ ABSL_GUARDED_BY(mu_);
  std::function<absl::Status()> health_ ABSL_GUARDED_BY(mu_);
  std::uint64_t made_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_STORE_FOLDERS_H_
