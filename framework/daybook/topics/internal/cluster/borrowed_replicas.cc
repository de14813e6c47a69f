#include "daybook/topics/internal/cluster/borrowed_replicas.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::topics::internal {
namespace {

constexpr std::size_t kTicketBytes = 16;
constexpr absl::Duration kLeaseRenewal = absl::Seconds(1);
constexpr absl::Duration kPeerCheckpointMax = absl::Minutes(20);
constexpr absl::Duration kPeerPieceMax = absl::Seconds(50);

using HeldReplicas = absl::StatusOr<std::vector<forwarding::ReplicaState>>;  // of one instance, by partition

// Returns whether this holder's replica has failed, while a peer has a sound one.
bool HasBetterHolder(const HeldReplicas& holder, std::uint32_t partition,
                     const std::map<std::string, HeldReplicas>& peers) {
  const auto holds = [partition](const HeldReplicas& copies) {
    return copies.ok() && partition < copies->size() &&
           (*copies)[partition].kind != forwarding::ReplicaState::Kind::kNone;
  };
  if (!holder.ok() || partition >= holder->size() || (*holder)[partition].health.ok()) return false;
  return std::ranges::any_of(
      peers, [&](const auto& peer) { return holds(peer.second) && (*peer.second)[partition].health.ok(); });
}

}  // namespace

BorrowedReplicas& BorrowedReplicas::Start(const ClusterLog& peers, app::Host& host) {
  BorrowedReplicas& self = host.Keep(std::unique_ptr<BorrowedReplicas>(new BorrowedReplicas(peers)));
  self.renewer_.emplace(kLeaseRenewal, [&self] { self.RenewOrRelease(); });
  host.BeforeStop([&self] {
    self.stop_.request_stop();
    self.renewer_.reset();
    self.reads_.End();
  });
  host.pages().Add(
      http::Method::kPost, "/checkpoints/{name}/peer_file", [&self](http::Request request, http::Responder responder) {
        self.reads_.Run([&self, request = std::move(request),
                         responder = std::move(responder)](const absl::Status& admitted) mutable {
          if (!admitted.ok()) return responder.Send(admitted);
          absl::StatusOr<std::string> piece = self.ReadPiece(request);
          if (!piece.ok()) return responder.Send(app::ForOperators(piece.status()));
          responder.Send(http::Response(http::StatusCode::kOk, "application/octet-stream", *std::move(piece)));
        });
      });
  return self;
}

absl::StatusOr<std::map<std::string, v1::BackupResponse>> BorrowedReplicas::Ask(const std::set<std::string>& addresses,
                                                                                const v1::BackupRequest& request,
                                                                                absl::Duration timeout) const {
  std::map<std::string, std::string> requests;
  for (const std::string& address : addresses) requests[address] = request.SerializeAsString();
  auto all = AskAll(peers_, ClusterLog::kBackup, requests, timeout, stop_.get_token());
  std::map<std::string, v1::BackupResponse> responses;
  for (const auto& [address, bytes] : all.replies) {
    if (!responses[address].ParseFromString(bytes)) all.absent[address] = absl::DataLossError("its reply is malformed");
  }
  if (all.absent.empty()) return responses;
  return absl::UnavailableError(absl::StrJoin(all.absent, "; ", [](std::string* out, const auto& peer) {
    absl::StrAppend(out, "the instance ", peer.first, " failed: ", peer.second.message());
  }));
}

// Returns the lease.
absl::StatusOr<std::string> BorrowedReplicas::Register(const std::string& checkpoint,
                                                       const std::set<std::string>& peers) {
  const Backup backup = {UuidSource::System().New(Clock::System().Now()).ToString(),
                         absl::BytesToHexString(daybook::internal::RandomBytes(kTicketBytes)), peers};
  const absl::MutexLock lock(&mu_);
  if (!backups_.emplace(checkpoint, backup).second)
    return absl::FailedPreconditionError("This checkpoint has been used. Create another.");
  DAYBOOK_RETURN_IF_ERROR(
      daybook::internal::ReplaceFile(checkpoint + "/" + store::internal::kBackupTicketFile, backup.ticket));
  return backup.lease;
}

absl::StatusOr<bool> BorrowedReplicas::Borrow(const std::string& checkpoint) {
  std::set<std::uint32_t> missing;
  const auto stored = store::internal::StoredLogs::Open(checkpoint);
  const HeldReplicas own = peers_.instance()->ReplicaStates();
  std::map<std::string, HeldReplicas> others = peers_.instance()->PeerReplicas();
  for (std::uint32_t i = 0; i < stored.logs.size(); ++i) {
    if (absl::IsNotFound(stored.logs[i].status) || HasBetterHolder(own, i, others)) missing.insert(i);
  }
  if (missing.empty()) return false;
  const std::set<std::string> peers = peers_.Peers();  // in a fixed order, so that backups can share their files
  v1::BackupRequest request;
  DAYBOOK_ASSIGN_OR_RETURN(*request.mutable_lease(), Register(checkpoint, peers));
  for (const std::uint32_t partition : missing) {
    std::error_code error;
    std::filesystem::remove_all(std::filesystem::path(checkpoint) / stored.logs[partition].folder, error);
    if (error)
      return absl::UnavailableError(absl::StrCat(checkpoint, ": ", error.message(), ". Back up another instance."));
  }
  std::string failures;
  for (const std::string& address : peers) {
    request.mutable_hold()->Clear();
    for (const std::uint32_t partition : missing) {
      if (!HasBetterHolder(others[address], partition, others)) request.mutable_hold()->add_partitions(partition);
    }
    const auto response = Ask({address}, request, kPeerCheckpointMax);
    if (!response.ok()) absl::StrAppend(&failures, "; ", response.status().message());
    if (!response.ok() || response->at(address).held().empty()) continue;
    for (const std::uint32_t partition : response->at(address).held()) missing.erase(partition);
    const absl::MutexLock lock(&mu_);
    backups_[checkpoint].lenders.insert(address);
    if (missing.empty()) return true;
  }
  return absl::UnavailableError(absl::StrCat("No running instance has supplied partition ",
                                             absl::StrJoin(missing, ", "), failures,
                                             ". No backup was made. Repeat it when the cluster is ready."));
}

absl::StatusOr<boost::json::array> BorrowedReplicas::Advance(const std::string& checkpoint,
                                                             const std::vector<bus::Offset>& ends,
                                                             absl::Status& reached) {
  Backup backup;
  {
    const absl::MutexLock lock(&mu_);
    backup = backups_[checkpoint];
  }
  v1::BackupRequest request;
  request.set_lease(backup.lease);
  v1::BackupRequest::Advance& advance = *request.mutable_advance();
  for (const bus::Offset end : ends) advance.add_ends(end.value());
  boost::json::array files;
  const auto responses = Ask(backup.lenders, request, kPeerCheckpointMax);
  if (!responses.ok()) return Annotate(responses.status(), "No backup was made, so repeat it");
  for (const auto& [address, response] : *responses) {
    if (!response.cause().empty())
      reached.Update(absl::UnavailableError(absl::StrCat("on the instance ", address, ": ", response.cause())));
    const absl::MutexLock lock(&mu_);
    for (const v1::BackupResponse::File& file : response.files()) {
      backups_[checkpoint].files[file.path()] = address;
      files.push_back(
          boost::json::object{{"path", file.path()}, {"bytes", file.bytes()}, {"modified", file.modified_ns()}});
    }
  }
  return files;
}

absl::StatusOr<std::string> BorrowedReplicas::ReadPiece(const http::Request& request) {
  const std::vector<std::string> words = absl::StrSplit(ToAbsl(request.body()), absl::MaxSplits(' ', 2));
  std::uint64_t offset = 0;
  if (words.size() != 3 || !absl::SimpleAtoi(words[1], &offset))
    return absl::InvalidArgumentError("The body must be TICKET OFFSET PATH.");
  v1::BackupRequest read;
  read.mutable_read()->set_offset(offset);
  read.mutable_read()->set_path(words[2]);
  std::string lender;
  {
    const absl::MutexLock lock(&mu_);
    for (const auto& [checkpoint, backup] : backups_) {
      // The hashes keep the duration of the comparison from revealing a prefix.
      const bool has_ticket =
          !backup.ticket.empty() && Hash64(words[0]) == Hash64(backup.ticket) && words[0] == backup.ticket;
      if (!has_ticket || !checkpoint.ends_with(request.PathParam("name")) || !backup.files.contains(words[2])) continue;
      read.set_lease(backup.lease);
      lender = backup.files.at(words[2]);
    }
  }
  if (lender.empty()) return absl::PermissionDeniedError("No running backup has this ticket and this file.");
  DAYBOOK_ASSIGN_OR_RETURN(auto responses, Ask({lender}, read, kPeerPieceMax));
  return std::move(*responses[lender].mutable_piece());
}

void BorrowedReplicas::RenewOrRelease() {
  std::vector<std::pair<std::set<std::string>, v1::BackupRequest>> calls;
  {
    const absl::MutexLock lock(&mu_);
    for (auto backup = backups_.begin(); backup != backups_.end();) {
      v1::BackupRequest request;
      request.set_lease(backup->second.lease);
      if (std::error_code error; !std::filesystem::exists(backup->first, error)) request.set_release(true);
      calls.emplace_back(backup->second.asked, request);
      backup = request.release() ? backups_.erase(backup) : std::next(backup);
    }
  }
  for (const auto& [addresses, request] : calls) {
    [[maybe_unused]] const auto responses = Ask(addresses, request, kLeaseRenewal);  // otherwise the lease expires
  }
}

}  // namespace daybook::topics::internal
