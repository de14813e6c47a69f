#ifndef DAYBOOK_TOOL_REPOSITORY_OBJECT_STORE_H_
#define DAYBOOK_TOOL_REPOSITORY_OBJECT_STORE_H_

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace daybook::tool {

// The sizes of objects, by name.
using Listing = std::map<std::string, std::uint64_t>;

// A bucket or a folder. An OK status proves little, because rclone also exits with 0 if an object is missing.
// Repository therefore checks each result.
//
// Thread safety: every method from any thread.
class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // `folder` is empty, or ends with a slash. The names include it.
  virtual absl::StatusOr<Listing> List(const std::string& folder) = 0;
  // Lists only these objects, as far as they exist.
  virtual absl::StatusOr<Listing> Find(const std::vector<std::string>& names) = 0;
  // The object appears whole, or not at all.
  virtual absl::Status Put(const std::string& name, std::string_view bytes) = 0;
  // Stores each file under its key. An interruption can leave a shorter object.
  virtual absl::Status Upload(const std::map<std::string, std::filesystem::path>& files) = 0;
  // Makes the objects readable under their names in an empty folder. After an error, some may be there.
  // kDataLoss for one name: it has arrived completely, and cannot be decrypted. For several: one of them may be such.
  virtual absl::Status Download(const std::vector<std::string>& names, const std::filesystem::path& into) = 0;
  virtual absl::Status Remove(const std::vector<std::string>& names) = 0;
};

// Where objects on a file system are while they are written. Their names start with a time.
inline constexpr char kUnfinishedObjects[] = "unfinished/";
std::string NewUnfinishedName();

std::unique_ptr<ObjectStore> NewFolderObjects(const std::filesystem::path& folder);

// `remote` is a path of rclone, such as "vault:orders". A stop ends the running call with kCancelled.
std::unique_ptr<ObjectStore> NewRcloneObjects(std::string remote, std::stop_token stop);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_OBJECT_STORE_H_
