#ifndef DAYBOOK_FORWARDING_INTERNAL_FOLDER_SERVICE_H_
#define DAYBOOK_FORWARDING_INTERNAL_FOLDER_SERVICE_H_

#include <grpcpp/grpcpp.h>

#include <string>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/forwarding/internal/log_name.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {

// Sends a folder to one other instance at a time.
//
// Thread safety: as a service of gRPC. Its server ends before it.
class FolderService final : public v1::Copying::CallbackService {
 public:
  // An empty `make`: there is nothing to copy.
  FolderService(std::string journal, MakeFolder make, MakePartitionFolder make_partition, LogCheck check_log)
      : journal_(std::move(journal)),
        make_(std::move(make)),
        make_partition_(std::move(make_partition)),
        check_log_(std::move(check_log)) {}

  ::grpc::ServerWriteReactor<v1::CopiedPiece>* Copy(::grpc::CallbackServerContext* context,
                                                    const v1::CopyRequest* request) override ABSL_LOCKS_EXCLUDED(mu_);

 private:
  class Call;

  // Returns an empty function if this instance lacks what is requested.
  MakeFolder MakerFor(const v1::CopyRequest& request) const;
  static absl::Status Send(const MakeFolder& make, Call& call);

  const std::string journal_;
  const MakeFolder make_;
  const MakePartitionFolder make_partition_;
  const LogCheck check_log_;
  absl::Mutex mu_;
  bool is_sending_ ABSL_GUARDED_BY(mu_) = false;
  std::jthread sender_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_FOLDER_SERVICE_H_
