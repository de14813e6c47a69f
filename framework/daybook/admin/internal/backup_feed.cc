#include "daybook/admin/internal/backup_feed.h"

#include <boost/json.hpp>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/commit_tap.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::app::internal {
namespace {

constexpr char kBackupFeedFolder[] = "continuous-backup";  // holds the ticket; the follower locks it
// Writes since this file's modification time may be unprotected. A shutdown without such writes removes it.
constexpr char kProtectedUntilFile[] = "protected-until";
constexpr std::size_t kFeedTicketBytes = 16;
constexpr std::size_t kFeedPieceBytes = 1 << 20;  // commits wait while a piece is copied
constexpr absl::Duration kFollowerSilenceMax = absl::Seconds(15);
constexpr absl::Duration kLastUploadMax = absl::Seconds(10);
constexpr absl::Duration kBackupLagWarning = absl::Minutes(1);

http::Response FeedResponse(const boost::json::object& body) {
  return {http::StatusCode::kOk, http::kJson, boost::json::serialize(body) + "\n"};
}

}  // namespace

absl::StatusOr<BackupFeed*> BackupFeed::Add(const Settings& settings, const EngineOptions& options, Host& host) {
  if (options.shared_log != nullptr) {
    return absl::InvalidArgumentError(
        "--continuous_backup is only for a single instance: a cluster has its journal, and a query service has no log. "
        "Remove the setting, and schedule `daybook backup` instead");
  }
  if (settings.edges.admin_address.empty() || options.data_dir.empty()) {
    return absl::InvalidArgumentError("--continuous_backup needs --admin_address and --data_dir");
  }
  BackupFeed& feed = host.Keep(std::make_unique<BackupFeed>());
  host.AtStop([&feed] { feed.AwaitFollower(); });
  return &feed;
}

absl::Status BackupFeed::Serve(Engine& engine, Host& host) {
  const std::filesystem::path folder = std::filesystem::path(engine.directory().path) / kBackupFeedFolder;
  std::error_code error;
  store::internal::CreatePrivateFolders(folder, error);
  if (error) return absl::UnavailableError(absl::StrCat(folder.string(), ": ", error.message()));
  protected_until_ = folder / kProtectedUntilFile;
  DAYBOOK_RETURN_IF_ERROR(InheritLag());
  ticket_ = ToHex(daybook::internal::RandomBytes(kFeedTicketBytes));
  DAYBOOK_RETURN_IF_ERROR(daybook::internal::ReplaceFile(folder / store::internal::kBackupTicketFile, ticket_));
  for (const store::OpenStore& one : engine.stores()) {
    if (one.events != nullptr) DAYBOOK_RETURN_IF_ERROR(store::internal::BufferCommits(*one.events, buffer_));
  }
  const auto lag = [this] { return absl::ToDoubleSeconds(buffer_->Lag()); };
  host.metrics().AddCallback("backup_lag_seconds", "Age of the oldest write that the continuous backup cannot restore",
                             {}, lag);
  host.health().AddNote("continuous_backup", [this] { return Warning(); });
  http::Router& pages = host.pages();
  pages.Add(http::Method::kGet, "/continuous_backup", http::Answering([folder, lag](const http::Request& /*request*/) {
              return FeedResponse({{"folder", ReplaceInvalidUtf8(folder.string())}, {"lag_seconds", lag()}});
            }));
  pages.Add(http::Method::kPost, "/continuous_backup/poll", http::Answering(std::bind_front(&BackupFeed::Poll, this)));
  pages.Add(http::Method::kPost, "/continuous_backup/read", http::Answering(std::bind_front(&BackupFeed::Read, this)));
  return absl::OkStatus();
}

absl::Status BackupFeed::InheritLag() {
  std::error_code missing;
  const std::filesystem::file_time_type since = std::filesystem::last_write_time(protected_until_, missing);
  if (missing) return daybook::internal::ReplaceFile(protected_until_, "");
  buffer_->InheritLag(absl::FromChrono(std::chrono::file_clock::now() - since));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> BackupFeed::WordsOf(const http::Request& request, std::size_t count) const {
  std::vector<std::string> words =
      absl::StrSplit(ToAbsl(request.body()), absl::MaxSplits(' ', static_cast<int>(count)));
  // Hashes are compared, so that the response time reveals nothing about the ticket.
  if (words.size() != count + 1 || Sha256(words.front()) != Sha256(ticket_)) {
    return absl::PermissionDeniedError("The body lacks this process's ticket. Use `daybook backup --follow`.");
  }
  words.erase(words.begin());
  return words;
}

absl::StatusOr<http::Response> BackupFeed::Poll(const http::Request& request) {
  using enum store::internal::CommitBuffer::Base;
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> words, WordsOf(request, 3));
  std::uint64_t stored = 0;
  if (!absl::SimpleAtoi(words[1], &stored)) return absl::InvalidArgumentError("The offset must be a number.");
  const auto without_base = words[2] == "refused" ? kRefused : kPending;
  buffer_->Release(words[0], stored, words[2] == "based" ? kStored : without_base);
  std::error_code ignored;  // an earlier time only overstates the lag after a restart
  const std::filesystem::file_time_type now = std::chrono::file_clock::now();
  std::filesystem::last_write_time(protected_until_, now - absl::ToChronoNanoseconds(buffer_->Lag()), ignored);
  follower_until_s_ = absl::ToDoubleSeconds(MonotonicNow() + kFollowerSilenceMax);
  const store::internal::CommitBuffer::Backlog backlog = buffer_->backlog();
  return FeedResponse({{"begin", backlog.begin},
                       {"end", backlog.end.ToString()},
                       {"age_seconds", absl::ToDoubleSeconds(backlog.age)},
                       {"stopping", is_stopping_.load()}});
}

absl::StatusOr<http::Response> BackupFeed::Read(const http::Request& request) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> words, WordsOf(request, 2));
  std::uint64_t offset = 0;
  if (!absl::SimpleAtoi(words[1], &offset)) return absl::InvalidArgumentError("The offset must be a number.");
  std::optional<std::string> piece = buffer_->Read(words[0], offset, kFeedPieceBytes);
  if (!piece) return absl::AbortedError("The service no longer has these commits, because it has begun a new chain.");
  return http::Response(http::StatusCode::kOk, "application/octet-stream", *std::move(piece));
}

std::string BackupFeed::Warning() const {
  if (buffer_->Lag() < kBackupLagWarning) return "";
  return absl::ToDoubleSeconds(MonotonicNow()) < follower_until_s_
             ? "writes have been unprotected for over a minute. The output of `daybook backup --follow` says why."
             : "writes have been unprotected for over a minute. Check that `daybook backup --follow` runs, and that it "
               "reaches its repository.";
}

void BackupFeed::AwaitFollower() {
  is_stopping_ = true;
  const bool has_follower = absl::ToDoubleSeconds(MonotonicNow()) < follower_until_s_;
  if (ticket_.empty()) return;
  if (buffer_->AwaitRestorable(has_follower ? kLastUploadMax : absl::ZeroDuration())) {
    std::error_code ignored;
    std::filesystem::remove(protected_until_, ignored);
    return;
  }
  Log(LogLevel::kWarning, "the continuous backup lacks the last writes until the service runs again",
      {{"lag_seconds", absl::ToDoubleSeconds(buffer_->Lag())}});
}

}  // namespace daybook::app::internal
