#include "daybook/forwarding/internal/folder_copy.h"

#include <grpc/support/time.h>
#include <grpcpp/grpcpp.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/channel.h"
#include "daybook/forwarding/internal/log_name.h"
#include "daybook/forwarding/internal/secret_check.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {
namespace {

constexpr int kConnectSeconds = 5;

bool Connects(::grpc::Channel& channel) {
  const gpr_timespec limit =
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_seconds(kConnectSeconds, GPR_TIMESPAN));
  while (true) {
    const grpc_connectivity_state state = channel.GetState(true);
    if (state == GRPC_CHANNEL_READY) return true;
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || !channel.WaitForStateChange(state, limit)) return false;
  }
}

}  // namespace

absl::Status CopyFolder(const FolderCopyOptions& options,
                        absl::FunctionRef<absl::Status(const FolderPiece& piece)> take) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto credentials, CredentialsOf(options.tls));
  const auto channel = ::grpc::CreateCustomChannel(options.address, credentials, ChannelArgumentsOfInstances());
  if (!Connects(*channel)) return absl::UnavailableError(absl::StrCat("no instance responds at ", options.address));
  const std::unique_ptr<v1::Copying::Stub> stub = v1::Copying::NewStub(channel);
  ::grpc::ClientContext context;
  v1::LogName log;
  log.set_journal(options.journal);
  log.mutable_terms()->Add(options.terms.begin(), options.terms.end());
  NameLog(log, context);
  SendSecret(options.secret, context);
  v1::CopyRequest request;
  if (options.partition) {
    request.set_partition(options.partition->value());
  } else {
    request.set_journal(options.journal);
  }
  const std::unique_ptr<::grpc::ClientReader<v1::CopiedPiece>> pieces = stub->Copy(&context, request);
  v1::CopiedPiece piece;
  absl::Status taken;
  while (taken.ok() && pieces->Read(&piece)) {
    if (Hash64(piece.bytes()) != piece.checksum()) {
      taken = absl::DataLossError(absl::StrCat(piece.path(), " was altered in transit"));
    } else {
      taken = take({piece.path(), piece.bytes(), piece.folder_bytes()});
    }
  }
  if (!taken.ok()) context.TryCancel();
  const ::grpc::Status ended = pieces->Finish();
  return taken.ok() ? rpc::FromGrpc(ended) : taken;
}

}  // namespace daybook::forwarding
