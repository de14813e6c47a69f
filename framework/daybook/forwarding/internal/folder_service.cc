#include "daybook/forwarding/internal/folder_service.h"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/status.h"

namespace daybook::forwarding {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kPieceBytes = 1 << 20;
constexpr char kDomain[] = "daybook";

// As far as it can be read: it only tells people how long a copy will take.
std::uint64_t BytesIn(const std::string& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  auto entry = fs::recursive_directory_iterator(folder, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (!entry->is_regular_file(error)) continue;
    const std::uintmax_t size = entry->file_size(error);
    if (!error) bytes += size;
  }
  return bytes;
}

}  // namespace

// One copy. gRPC destroys it when it has ended.
class FolderService::Call final : public ::grpc::ServerWriteReactor<v1::CopiedPiece> {
 public:
  // Returns when the connection has taken it. False: it is broken.
  bool Write(const v1::CopiedPiece& piece) ABSL_LOCKS_EXCLUDED(mu_) {
    {
      absl::MutexLock lock(&mu_);
      is_writing_ = true;
    }
    StartWrite(&piece);
    absl::MutexLock lock(&mu_);
    const auto is_written = [this] {
      mu_.AssertReaderHeld();
      return !is_writing_;
    };
    mu_.Await(absl::Condition(&is_written));
    return is_connected_;
  }

 private:
  void OnWriteDone(bool ok) override ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    is_writing_ = false;
    is_connected_ = ok;
  }
  void OnDone() override { delete this; }

  absl::Mutex mu_;
  bool is_writing_ ABSL_GUARDED_BY(mu_) = false;
  bool is_connected_ ABSL_GUARDED_BY(mu_) = true;
};

::grpc::ServerWriteReactor<v1::CopiedPiece>* FolderService::Copy(::grpc::CallbackServerContext* context,
                                                                 const v1::CopyRequest* request) {
  auto* const call = new Call();
  absl::Status refused = rpc::FromGrpc(CheckLog(check_log_, *context));
  absl::MutexLock lock(&mu_);
  const MakeFolder make = MakerFor(*request);
  if (make == nullptr) {
    refused = absl::NotFoundError(absl::StrCat("this instance has no replica of ", request->journal()));
  } else if (refused.ok() && is_sending_) {
    refused = absl::Status(request->has_partition() ? absl::StatusCode::kAborted : absl::StatusCode::kUnavailable,
                           "this instance is sending its data to another one");
  }
  if (!refused.ok()) {
    call->Finish(rpc::ToGrpc(refused, kDomain));
    return call;
  }
  is_sending_ = true;
  sender_ = daybook::internal::StartThread("copy-sender", [this, call, make] {  // the last one has finished
    const absl::Status sent = Send(make, *call);
    {
      absl::MutexLock ended(&mu_);
      is_sending_ = false;
    }
    call->Finish(rpc::ToGrpc(sent, kDomain));
  });
  return call;
}

MakeFolder FolderService::MakerFor(const v1::CopyRequest& request) const {
  if (request.has_partition() && make_partition_)
    return std::bind_front(make_partition_, PartitionId(request.partition()));
  return request.journal() == journal_ ? make_ : nullptr;
}

absl::Status FolderService::Send(const MakeFolder& make, Call& call) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<const std::string> folder, make());
  const std::uint64_t folder_bytes = BytesIn(*folder);
  std::error_code error;
  auto entry = fs::recursive_directory_iterator(*folder, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (!entry->is_regular_file(error)) continue;
    std::ifstream file(entry->path(), std::ios::binary);
    v1::CopiedPiece piece;
    piece.set_path(entry->path().lexically_relative(*folder).string());
    piece.set_folder_bytes(folder_bytes);
    do {  // an empty file has one piece, too
      std::string& bytes = *piece.mutable_bytes();
      bytes.resize(kPieceBytes);
      file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
      if (file.bad() || (!file && !file.eof())) {
        return absl::UnavailableError(absl::StrCat(piece.path(), " cannot be read"));
      }
      bytes.resize(static_cast<std::size_t>(file.gcount()));
      piece.set_checksum(Hash64(bytes));
      if (!call.Write(piece)) return absl::CancelledError("the other instance is gone");
    } while (!file.eof());
  }
  if (error) return absl::UnavailableError(absl::StrCat(*folder, ": ", error.message()));
  return absl::OkStatus();
}

}  // namespace daybook::forwarding
