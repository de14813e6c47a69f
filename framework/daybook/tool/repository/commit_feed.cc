#include "daybook/tool/repository/commit_feed.h"

#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

using store::internal::CommitBuffer;

absl::StatusOr<CommitFeed> CommitFeed::Open(const std::string& address) {
  const absl::StatusOr<boost::json::value> page = AskAdminForJson(address, http::Method::kGet, "/continuous_backup");
  if (absl::IsNotFound(page.status())) {
    return BackupRefusal(absl::StrCat(
        "the process at ", address, " does not run with --continuous_backup. Restart a single instance with that ",
        "setting. For a cluster, a query service or a gateway, omit --follow, and schedule this command"));
  }
  DAYBOOK_RETURN_IF_ERROR(page.status());
  const std::filesystem::path folder = std::string(page->at("folder").as_string());
  const absl::StatusOr<std::string> ticket = ReadFile(folder / store::internal::kBackupTicketFile);
  if (!ticket.ok()) {
    return BackupRefusal(absl::StrCat(ticket.status().message(), ". Run this command on the service's machine, as its ",
                                      "user or as root, with its data directory at the same path"));
  }
  CommitFeed feed;
  feed.address_ = address;
  feed.ticket_ = *ticket;
  DAYBOOK_ASSIGN_OR_RETURN(feed.lock_, LockFolder(folder, Sharing::kExclusive));
  if (feed.lock_ != nullptr) return feed;
  return BackupRefusal(absl::StrCat("another `daybook backup --follow` already follows ", address,
                                    ". Stop it first. For a second destination, omit --follow"));
}

absl::StatusOr<CommitFeed::State> CommitFeed::Poll(const std::string& chain, std::uint64_t offset,
                                                   CommitBuffer::Base base) const {
  const char* const without_base = base == CommitBuffer::Base::kRefused ? " refused" : " early";
  const std::string body =
      absl::StrCat(ticket_, " ", chain, " ", offset, base == CommitBuffer::Base::kStored ? " based" : without_base);
  DAYBOOK_ASSIGN_OR_RETURN(
      const boost::json::value page,
      AskAdminForJson(address_, http::Method::kPost, "/continuous_backup/poll", absl::Minutes(1), body));
  const auto end = store::internal::ChainPlace::Parse(std::string(page.at("end").as_string()));
  if (!end)
    return BackupRefusal(absl::StrCat("the service at ", address_, " needs the daybook command of its release"));
  return State{
      {page.at("begin").to_number<std::uint64_t>(), *end, absl::Seconds(page.at("age_seconds").to_number<double>())},
      page.at("stopping").as_bool()};
}

absl::StatusOr<std::string> CommitFeed::Read(const CommitBuffer::Backlog& backlog) const {
  const std::uint64_t size = backlog.end.offset - backlog.begin;
  std::string commits;
  while (commits.size() < size) {
    DAYBOOK_ASSIGN_OR_RETURN(
        const std::string piece,
        AskAdmin(address_, http::Method::kPost, "/continuous_backup/read", absl::Minutes(1),
                 absl::StrCat(ticket_, " ", backlog.end.chain, " ", backlog.begin + commits.size())));
    if (piece.empty()) return absl::UnavailableError("the service returns fewer commits than it has announced");
    commits.append(piece, 0, size - commits.size());
  }
  return commits;
}

}  // namespace daybook::tool
