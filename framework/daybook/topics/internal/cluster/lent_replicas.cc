#include "daybook/topics/internal/cluster/lent_replicas.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/uuid.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kLoanLifetime = absl::Minutes(1);
constexpr std::size_t kLoansMax = 16;
constexpr std::size_t kLentPieceBytes = std::size_t{4} << 20U;

// One checkpoint. Its folder is locked, so that app::Checkpoints leaves it alone. Thread safety: any thread.
class Loan {
 public:
  Loan(BackupSource instance, const std::string& lease)
      : folder_(std::filesystem::path(instance.replicas.data_dir) / store::kCheckpointsFolder / ("backup-" + lease)),
        copy_(std::move(instance)) {
    copy_.replicas.data_dir = folder_ / "stores";
  }
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;
  ~Loan() {
    std::error_code ignored;  // app::Checkpoints reports what is left
    std::filesystem::remove_all(folder_, ignored);
    if (lock_ >= 0) close(lock_);
  }

  absl::Status Hold(std::vector<store::OpenStore> stores, const v1::BackupRequest::Hold& wanted,
                    v1::BackupResponse& response) {
    const absl::MutexLock lock(&mu_);
    std::map<std::string, std::uint32_t> partitions;  // by folder
    const std::vector<std::string> folders = store::internal::DataLayout::ForNew(copy_.replicas.partitions).logs;
    for (const std::uint32_t partition : wanted.partitions()) {
      if (partition < folders.size()) partitions[folders[partition]] = partition;
    }
    std::erase_if(stores, [&](const store::OpenStore& store) { return !partitions.contains(store.folder); });
    std::error_code error;
    store::internal::CreatePrivateFolders(folder_, error);
    if (lock_ < 0) lock_ = open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (flock(lock_, LOCK_SH | LOCK_NB) != 0) return absl::UnavailableError(folder_.string() + " cannot be created");
    DAYBOOK_ASSIGN_OR_RETURN(const store::Checkpoint made, store::MakeCheckpoint(stores, copy_.replicas.data_dir));
    if (made.logs.empty()) return absl::OkStatus();
    for (const store::LogEnd& log : made.logs) {
      response.add_held(partitions[log.folder]);
      DAYBOOK_ASSIGN_OR_RETURN(const auto replica,
                               OpenReplicaStore(copy_.replicas, PartitionId(partitions[log.folder])));
      DAYBOOK_RETURN_IF_ERROR(erasure::internal::DistrustSweeps(*replica));
    }
    return store::internal::MarkPartial(copy_.replicas.data_dir, copy_.journal, copy_.replicas.partitions);
  }

  absl::Status Advance(const v1::BackupRequest::Advance& cut, const std::stop_token& stop,
                       v1::BackupResponse& response) {
    const absl::MutexLock lock(&mu_);
    if (!cut.ends().empty()) {
      const std::vector<bus::Offset> ends(cut.ends().begin(), cut.ends().end());
      const auto bus = copy_.connect();
      const absl::Status advanced = bus.ok() ? AdvanceCheckpoint(copy_, ends, **bus, stop) : bus.status();
      if (!advanced.ok()) response.set_cause(ReplaceInvalidUtf8(advanced.ToString()));
    }
    const std::filesystem::path directory = copy_.replicas.data_dir;
    std::error_code error;
    std::filesystem::recursive_directory_iterator entry(directory / store::internal::kEventsFolder, error);
    for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
      struct stat found = {};
      if (stat(entry->path().c_str(), &found) != 0)
        return absl::UnavailableError(entry->path().string() + " cannot be read");
      if (!S_ISREG(found.st_mode)) continue;
      v1::BackupResponse::File& file = *response.add_files();
      file.set_path(entry->path().lexically_relative(directory).string());
      file.set_bytes(static_cast<std::uint64_t>(found.st_size));
      file.set_modified_ns(absl::ToUnixNanos(absl::TimeFromTimespec(found.st_mtim)));
      files_.insert(file.path());
    }
    return error ? absl::UnavailableError(directory.string() + ": " + error.message()) : absl::OkStatus();
  }

  absl::Status Read(const v1::BackupRequest::Read& wanted, std::string& piece) {
    const absl::MutexLock lock(&mu_);
    if (!files_.contains(wanted.path())) return absl::NotFoundError("the checkpoint has no such file");
    std::ifstream file(std::filesystem::path(copy_.replicas.data_dir) / wanted.path(), std::ios::binary);
    piece.resize(kLentPieceBytes);
    file.seekg(static_cast<std::streamoff>(wanted.offset())).read(piece.data(), kLentPieceBytes);
    if (file.bad() || file.gcount() == 0) return absl::UnavailableError(wanted.path() + " cannot be read");
    piece.resize(static_cast<std::size_t>(file.gcount()));
    AppendBigEndian64(piece, Hash64(piece));
    return absl::OkStatus();
  }

 private:
  const std::filesystem::path folder_;
  BackupSource copy_;  // constant
  absl::Mutex mu_;
  int lock_ ABSL_GUARDED_BY(mu_) = -1;
  std::set<std::string> files_ ABSL_GUARDED_BY(mu_);
};

class Lender {
 public:
  Lender(BackupSource instance, std::vector<store::OpenStore> stores)
      : instance_(std::move(instance)), stores_(std::move(stores)) {}

  absl::StatusOr<std::string> Respond(const std::string& bytes) {
    v1::BackupRequest request;
    if (!request.ParseFromString(bytes) || !Uuid::Parse(request.lease()))
      return absl::InvalidArgumentError("the request is malformed");
    DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<Loan> loan, LoanOf(request));
    v1::BackupResponse response;
    absl::Status done;
    if (request.has_hold()) done = loan->Hold(stores_, request.hold(), response);
    if (request.has_advance()) done = loan->Advance(request.advance(), stop_.get_token(), response);
    if (request.has_read()) done = loan->Read(request.read(), *response.mutable_piece());
    if (!done.ok()) return absl::UnavailableError(done.message());  // other codes lose their text on the way
    return response.SerializeAsString();
  }

  void Cancel() { stop_.request_stop(); }

 private:
  struct Lease {
    std::shared_ptr<Loan> loan;
    absl::Duration expiry;  // monotonic
  };

  absl::StatusOr<std::shared_ptr<Loan>> LoanOf(const v1::BackupRequest& request) {
    const absl::MutexLock lock(&mu_);
    if (!leases_.contains(request.lease())) {
      if (!request.has_hold()) return absl::UnavailableError("it has restarted, or its checkpoint has expired");
      if (leases_.size() >= kLoansMax) return absl::UnavailableError("it is busy with other backups");
      leases_[request.lease()].loan = std::make_shared<Loan>(instance_, request.lease());
    }
    Lease& lease = leases_[request.lease()];
    lease.expiry = MonotonicNow() + kLoanLifetime;
    std::shared_ptr<Loan> loan = lease.loan;
    if (request.release()) leases_.erase(request.lease());
    return loan;
  }

  void Expire() {
    const absl::MutexLock lock(&mu_);
    std::erase_if(leases_, [](const auto& one) { return one.second.expiry < MonotonicNow(); });
  }

  const BackupSource instance_;
  const std::vector<store::OpenStore> stores_;
  std::stop_source stop_;
  absl::Mutex mu_;
  std::map<std::string, Lease> leases_ ABSL_GUARDED_BY(mu_);
  daybook::internal::PeriodicTask expiry_{kLoanLifetime / 6, [this] { Expire(); }};
};

}  // namespace

void LendReplicas(BackupSource instance, std::vector<store::OpenStore> stores, app::internal::PeerChannel& peers,
                  app::Host& host) {
  Lender& lender = host.Keep(std::make_unique<Lender>(std::move(instance), std::move(stores)));
  peers.Serve(app::internal::PeerChannel::kBackup, std::bind_front(&Lender::Respond, &lender));
  host.BeforeStop([&lender, &peers] {
    lender.Cancel();
    peers.Serve(app::internal::PeerChannel::kBackup, nullptr);
  });
}

}  // namespace daybook::topics::internal
