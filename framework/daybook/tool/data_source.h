#ifndef DAYBOOK_TOOL_DATA_SOURCE_H_
#define DAYBOOK_TOOL_DATA_SOURCE_H_

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/tool/peer_files.h"

namespace daybook::tool {

// Whether this entry at the top of a data directory holds copies of stores, which are not the service's data.
bool HoldsCopies(const std::filesystem::path& entry);

// Whether this folder holds a replica that is arriving or being removed.
bool IsMovingReplica(const std::filesystem::path& entry);

// A store below a data directory.
struct StoreFolder {
  std::string folder;  // "events/0"
  bool is_log = false;
};

// The data that a command reads: of a running service, a stopped one, or a backup. In each case it is a directory that
// nobody writes to as long as this object lives.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto source, DataSource::Open("127.0.0.1:9091"));
//   for (const StoreFolder& store : source->stores()) Read(source->directory() / store.folder);
//
// Thread safety: one thread at a time.
class DataSource {
 public:
  // `name` is an --admin_address, a data directory, a backup, or a folder with backups, of which it takes the newest.
  // A running service makes a checkpoint (app/internal/checkpoints.h), which is removed with this object.
  //   kFailedPrecondition   a service uses the directory, and `if_in_use` says what to do; or the service's files
  //                         cannot be reached from here
  //   kUnavailable          a folder cannot be read
  static absl::StatusOr<std::unique_ptr<DataSource>> Open(
      const std::string& name,
      std::string_view if_in_use = "If the service runs, give its --admin_address instead of the directory");
  virtual ~DataSource() = default;

  // Asks a running instance of a cluster to advance its checkpoint to one instant of the journal. Returns why it could
  // not, or "". Other sources stay as they are.
  virtual absl::StatusOr<std::string> CatchUp() { return std::string(); }

  // After CatchUp: the files of logs_elsewhere(), or null if they cannot be had.
  virtual const PeerFiles* peer_files() const { return nullptr; }

  // Continues with the directory that GatherFiles has made.
  absl::Status SwitchTo(std::filesystem::path gathered);

  // The directory before SwitchTo.
  const std::filesystem::path& origin() const { return origin_; }
  const std::filesystem::path& directory() const { return directory_; }
  // The stores below it, sorted; without those in checkpoints of a running service. A log that is lost is listed even
  // if its folder is gone.
  const std::vector<StoreFolder>& stores() const { return stores_; }
  // The logs that this instance of a cluster has no copy of.
  const std::vector<std::string>& logs_elsewhere() const { return logs_elsewhere_; }
  // RFC 3339. Everything that was acknowledged before is there.
  const std::string& taken_at() const { return taken_at_; }

 protected:
  DataSource(std::filesystem::path directory, std::string taken_at);

 private:
  absl::Status FindStores();
  void AddStore(const std::filesystem::path& path);
  void AddMissingLogs();

  std::filesystem::path directory_;
  const std::filesystem::path origin_ = directory_;
  std::vector<StoreFolder> stores_;
  std::vector<std::string> logs_elsewhere_;
  const std::string taken_at_;
};

// An event log, to read. With `faults`, damage that leaves something to read is added there. kDataLoss also if the
// folder has lost its log.
absl::StatusOr<std::unique_ptr<store::RocksEventReader>> OpenLog(const std::filesystem::path& folder,
                                                                 std::vector<absl::Status>* faults = nullptr);
// The same for all logs of a source. With `faults`, a lost log is added there too, if another one can be read.
absl::StatusOr<std::vector<std::unique_ptr<store::RocksEventReader>>> OpenLogs(
    const DataSource& source, std::vector<absl::Status>* faults = nullptr);

// kFailedPrecondition if some logs are on other instances. `remedy` is a sentence.
absl::Status CheckHasAllLogs(const DataSource& source, const std::string& name, std::string_view remedy);

// kFailedPrecondition if `name`, which has these stores, is a folder inside a data directory.
absl::Status CheckIsWholeService(const std::vector<StoreFolder>& stores, const std::string& name);

// kFailedPrecondition if `directory` is an address or a backup.
absl::Status CheckMayChange(const std::string& directory);

// The stores in the data directory of a stopped service, for a command that changes them.
//   kFailedPrecondition   it is an address, a backup, or no data directory; or a service uses it
absl::StatusOr<std::vector<StoreFolder>> StoresToChange(const std::string& directory);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_DATA_SOURCE_H_
