#ifndef DAYBOOK_TOOL_REPOSITORY_REPOSITORY_H_
#define DAYBOOK_TOOL_REPOSITORY_REPOSITORY_H_

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/repository/object_store.h"

// A repository holds one service's backups as objects, in a bucket or a folder. docs/internals/formats/backup.md
// describes them.
//
// Invariants:
//   1. An object never changes, and its name has the time at which it was written.
//   2. A manifest is written after a listing has shown all its files, and is removed before them.
//   3. An erasure is stored before any manifest or segment that counts it.
//   4. A receipt is written after its manifest or segment, and is removed before it.
namespace daybook::tool {

inline constexpr char kManifestObjects[] = "backups/";
inline constexpr char kFileObjects[] = "files/";
inline constexpr char kRegisterObjects[] = "erasures/";
inline constexpr char kSegmentObjects[] = "segments/";
// A receipt is an empty object, named after a recent manifest or segment. It reveals the loss of that object, and tells
// a follower of other writers.
inline constexpr char kReceiptObjects[] = "receipts/";

// An error that lasts until an operator acts, so a continuous backup does not retry it.
absl::Status BackupRefusal(absl::string_view message);
bool IsBackupRefusal(const absl::Status& status);

// "2026-03-01T12-00-00.000000Z". The parser reads the start of the last part of an object's name.
std::string TimeInName(Timestamp time);
std::optional<Timestamp> TimeOfObject(std::string_view name);

// Checks the result of each operation on its objects. Thread safety: a value type; every method from any thread.
class Repository {
 public:
  enum class IfEmpty : std::uint8_t { kRefuse, kCreate };
  // Gets the downloaded file, whose size is as listed, or the reason why there is none.
  using Visitor = absl::FunctionRef<absl::Status(std::size_t index, const absl::StatusOr<std::filesystem::path>& file)>;

  // Whether this is "rclone:REMOTE:PATH", or a folder that holds a repository.
  static bool IsNamedBy(const std::string& name);
  // A wrong encryption password and a missing mount both look empty, so creating one must be explicit.
  static absl::StatusOr<Repository> Open(const std::string& name, IfEmpty if_empty = IfEmpty::kRefuse,
                                         std::stop_token stop = {});

  Repository(std::string name, std::shared_ptr<ObjectStore> objects);

  const std::string& name() const { return name_; }
  bool is_folder() const;
  // Names an object in messages.
  std::string PathOf(const std::string& object) const;

  absl::StatusOr<Listing> List() const;
  absl::Status Put(const std::string& object, std::string_view bytes) const;
  absl::StatusOr<Listing> ListReceipts() const;
  // Writes the receipt for a stored object, and returns all receipts.
  absl::StatusOr<Listing> PutReceipt(const std::string& object) const;
  // Lists only these objects, as far as they exist.
  absl::StatusOr<Listing> Find(const std::vector<std::string>& objects) const;
  // Shows progress. The caller checks the result with CheckStored.
  absl::Status Upload(const std::map<std::string, std::filesystem::path>& files) const;
  // Checks that `listing` has the expected objects, with their sizes.
  absl::Status CheckStored(const Listing& expected, const Listing& listing) const;
  absl::Status Remove(const std::vector<std::string>& objects) const;
  // For objects that do no harm if the storage has locked them. Reports a failure on standard error.
  bool TryToRemove(const std::vector<std::string>& objects) const;

  // Visits the objects in order, and stops at the visitor's first error. They are downloaded in batches, into a scratch
  // folder in `room`. Shows progress.
  absl::Status ForEach(const std::vector<std::string>& objects, const Listing& listing, Visitor visit,
                       const std::filesystem::path& room = {}) const;

 private:
  absl::Status Create() const;
  absl::Status CheckVersion(const Listing& listing) const;
  absl::Status CheckMarked(const Listing& listing) const;
  absl::StatusOr<std::filesystem::path> CheckDownload(const std::string& object, const Listing& listing,
                                                      const std::filesystem::path& folder,
                                                      absl::Status downloaded) const;

  std::string name_;
  std::shared_ptr<ObjectStore> objects_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_REPOSITORY_H_
