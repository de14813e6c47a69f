#include "daybook/tool/repository/follower.h"

#include <algorithm>
#include <exception>
#include <optional>
#include <set>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/repository/commit_feed.h"
#include "daybook/tool/repository/prune.h"
#include "daybook/tool/repository/segment.h"

namespace daybook::tool {
namespace {

using store::internal::ChainPlace;
using store::internal::CommitBuffer;

constexpr absl::Duration kFeedPoll = absl::Milliseconds(250);
constexpr absl::Duration kErrorRetry = absl::Seconds(1);
constexpr absl::Duration kRefusalRetry = absl::Seconds(10);
constexpr absl::Duration kFirstBaseRetry = absl::Seconds(3);
constexpr absl::Duration kLastUploadMax = absl::Seconds(20);  // after the request to stop
constexpr absl::Duration kLongRetry = absl::Minutes(1);
constexpr absl::Duration kRegisterDelay = absl::Seconds(2);  // the service registers an erasure within a second
constexpr std::uint64_t kSegmentBytes = std::uint64_t{16} << 20;
constexpr int kIdleListingEvery = 5;  // times --upload_every
constexpr std::size_t kReceiptsRemovedTogether = 32;

// What a checkpoint that has passed the repository's checks tells the uploader of segments.
struct AcceptedChain {
  std::string chain;
  std::string register_path;
  StoredRegister stored_register;
  std::set<std::string> receipts;
};

// Makes one base backup and prunes the repository, on its own thread.
class BaseJob {
 public:
  struct News {
    std::optional<AcceptedChain> accepted;
    std::string warning;
    std::optional<Backup> stored;
    std::optional<absl::Status> end;
    absl::StatusOr<Pruned> pruned = Pruned();
  };

  // It makes no backup of a service that is still at `last_base`.
  BaseJob(const FollowOptions& options, ChainPlace last_base)
      : thread_(daybook::internal::StartThread(
            "base-backup", [this, &options, last_base = std::move(last_base)](const std::stop_token& stop) {
              absl::Status end;
              try {
                end = Run(options, last_base, stop);
              } catch (const std::exception& error) {  // from the file system or from Boost.JSON
                end = absl::UnavailableError(error.what());
              }
              const absl::MutexLock lock(&mu_);
              news_.end = std::move(end);
            })) {}

  News TakeNews() {
    const absl::MutexLock lock(&mu_);
    return std::exchange(news_, {});
  }

 private:
  absl::Status Run(const FollowOptions& options, const ChainPlace& last_base, const std::stop_token& stop) {
    DAYBOOK_ASSIGN_OR_RETURN(const Repository repository,
                             Repository::Open(options.repository, Repository::IfEmpty::kRefuse, stop));
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Upload> upload, Upload::Prepare(repository, options.upload));
    const ChainPlace place = upload->present();
    {
      const absl::MutexLock lock(&mu_);
      news_.accepted = {place.chain, upload->register_path(), upload->stored_register(), upload->known_receipts()};
      news_.warning = upload->warning();
    }
    if (place.chain != last_base.chain || place.offset != last_base.offset) {
      DAYBOOK_ASSIGN_OR_RETURN(Backup made, upload->Finish());
      const absl::MutexLock lock(&mu_);
      news_.stored = std::move(made);
    }
    upload.reset();
    absl::StatusOr<Pruned> pruned = Prune(repository, options.keep_for, place);
    const absl::MutexLock lock(&mu_);
    news_.pruned = std::move(pruned);
    return absl::OkStatus();
  }

  absl::Mutex mu_;
  News news_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

class Follower {
 public:
  enum class Urgency : std::uint8_t { kWhenDue, kNow };

  Follower(FollowOptions options, std::stop_token give_up, std::ostream& out)
      : options_(std::move(options)), give_up_(std::move(give_up)), out_(out) {
    options_.upload.starts_chain = true;
  }

  absl::Status Step(Urgency when) {
    if (!repository_) {
      DAYBOOK_ASSIGN_OR_RETURN(repository_, Repository::Open(options_.repository, options_.if_empty, give_up_));
    }
    DAYBOOK_RETURN_IF_ERROR(CollectBase());
    DAYBOOK_ASSIGN_OR_RETURN(const CommitFeed::State state, Poll());
    const CommitBuffer::Backlog& backlog = state.backlog;
    if (when == Urgency::kWhenDue) StartBaseIfDue();
    if (accepted_.chain != backlog.end.chain) return absl::OkStatus();
    const std::uint64_t bytes = backlog.end.offset - backlog.begin;
    const bool is_urgent = when == Urgency::kNow || state.is_stopping || bytes >= kSegmentBytes;
    if (bytes == 0 || (!is_urgent && backlog.age < options_.upload_every)) {
      DAYBOOK_RETURN_IF_ERROR(AddErasures());
      return MonotonicNow() < listing_due_ ? absl::OkStatus() : NoticeOtherWriters(repository_->ListReceipts());
    }
    // A service that stops has registered all erasures.
    DAYBOOK_RETURN_IF_ERROR(UploadSegment(backlog, state.is_stopping ? absl::ZeroDuration() : kRegisterDelay));
    return Poll().status();
  }

  // Uploads the last commits. If the service has already stopped, its last report tells whether any are missing.
  absl::Status Finish() {
    const absl::Status last = Step(Urgency::kNow);
    if (has_base() && ((last.ok() && is_accepted()) || stored_.offset == reported_end_)) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat(
        "the last writes are not backed up: ", last.ok() ? "the base backup was unfinished" : last.message(),
        ". Keep the data directory, and run daybook backup again"));
  }

  // Prints an error once, and again every minute while it lasts.
  void Report(const absl::Status& status) {
    if (status.ok() ? !is_failing_ : is_failing_ && MonotonicNow() < reported_at_ + kLongRetry) return;
    Say(status.ok() ? "following again" : absl::StrCat(status.message(), ". Retrying"));
    is_failing_ = !status.ok();
    reported_at_ = MonotonicNow();
  }

 private:
  void Say(const std::string& text) { out_ << FormatTimestamp(Clock::System().Now()) << " " << text << std::endl; }

  bool has_base() const { return !base_.chain.empty() && base_.chain == stored_.chain; }
  bool is_accepted() const { return !accepted_.chain.empty() && accepted_.chain == stored_.chain; }

  // Reports what is stored, and notices a new chain.
  absl::StatusOr<CommitFeed::State> Poll() {
    if (!feed_) {
      DAYBOOK_ASSIGN_OR_RETURN(feed_, CommitFeed::Open(options_.upload.service));
    }
    absl::StatusOr<CommitFeed::State> state = feed_->Poll(
        stored_.chain, stored_.offset, has_base() ? CommitBuffer::Base::kStored : CommitBuffer::Base::kPending);
    if (!state.ok()) {
      feed_.reset();
      if (!absl::IsPermissionDenied(state.status())) return state;
      return absl::UnavailableError("the service has restarted");  // it has a new ticket
    }
    const CommitBuffer::Backlog& backlog = state->backlog;
    reported_end_ = backlog.end.offset;
    if (backlog.end.chain == stored_.chain && backlog.begin == stored_.offset) return state;
    // Within one chain, this means that another follower has taken commits meanwhile.
    if (!stored_.chain.empty())
      Say("the service has restarted, its clock was stepped, or its buffer has overflowed: a new base is needed");
    if (backlog.end.chain != stored_.chain && !own_receipts_.empty())
      own_receipts_.pop_back();  // it marks that chain's end
    stored_ = {backlog.end.chain, backlog.begin};
    if (base_.chain == stored_.chain && base_.offset < stored_.offset) base_ = {};
    base_due_ = MonotonicNow();
    return state;
  }

  void StartBaseIfDue() {
    if (job_ != nullptr || MonotonicNow() < base_due_) return;
    job_ = std::make_unique<BaseJob>(options_, base_);
    base_due_ = MonotonicNow() + options_.base_every;
  }

  absl::Status CollectBase() {
    if (job_ == nullptr) return absl::OkStatus();
    BaseJob::News news = job_->TakeNews();
    if (news.accepted) {
      accepted_ = *std::move(news.accepted);
      known_receipts_.merge(accepted_.receipts);
    }
    if (!news.warning.empty()) Say("Warning: " + news.warning);
    if (news.stored) {
      const FoundBackup& made = news.stored->backup;
      base_ = made.list.chain.value_or(ChainPlace());
      listing_due_ = MonotonicNow();
      Say(absl::StrCat(made.path.string(), ": ", made.list.Describe(), "; ", SizeText(made.list.bytes()), ", of which ",
                       SizeText(news.stored->copied_bytes), " had to be uploaded"));
    }
    const Pruned pruned = news.pruned.value_or(Pruned());
    if (!news.pruned.ok()) Say(absl::StrCat(news.pruned.status().message(), ". Retrying after the next base"));
    if (pruned.removed > 0) Say(absl::StrCat("old backups removed: ", pruned.removed));
    if (!pruned.note.empty()) Say(pruned.note);
    if (!news.end) return absl::OkStatus();
    job_.reset();
    const bool is_refused = IsBackupRefusal(*news.end);
    const bool is_following = has_base() && is_accepted();
    if (!news.end->ok() || !is_following) {
      base_due_ = MonotonicNow() + (is_following || is_refused ? kLongRetry : kFirstBaseRetry);
    }
    if (is_refused) {
      accepted_ = {};
      base_ = {};
      // The lag must grow even if nobody writes.
      if (feed_ && !feed_->Poll(stored_.chain, stored_.offset, CommitBuffer::Base::kRefused).ok()) feed_.reset();
      if (!options_.retries_refusals) return *news.end;
    }
    if (!news.end->ok()) Say(absl::StrCat(news.end->message(), ". Retrying"));
    return absl::OkStatus();
  }

  // Another writer may be a copy of the service. Only a new checkpoint can tell.
  absl::Status NoticeOtherWriters(const absl::StatusOr<Listing>& receipts) {
    DAYBOOK_RETURN_IF_ERROR(receipts.status());
    DAYBOOK_RETURN_IF_ERROR(CollectBase());  // its manifest may be among them
    listing_due_ = MonotonicNow() + std::max(kIdleListingEvery * options_.upload_every, kErrorRetry);
    const auto is_known = [this](const auto& receipt) { return known_receipts_.contains(receipt.first); };
    if (std::ranges::all_of(*receipts, is_known) || !is_accepted()) return absl::OkStatus();
    Say("another process has written to the repository: checking that this service continues it");
    job_.reset();
    accepted_ = {};
    base_due_ = MonotonicNow();
    return absl::OkStatus();
  }

  // Only the newest receipt of a chain is needed. Those that the storage has locked stay until the chain is pruned.
  void RemoveOldReceipts() {
    if (own_receipts_.size() <= kReceiptsRemovedTogether) return;
    std::vector<std::string> old = std::exchange(own_receipts_, {own_receipts_.back()});
    old.pop_back();
    if (!repository_->TryToRemove(old)) return;
    for (const std::string& receipt : old) known_receipts_.erase(receipt);
  }

  absl::Status AddErasures() {
    if (accepted_.register_path.empty()) return absl::OkStatus();
    return accepted_.stored_register.Add(*repository_, accepted_.register_path);
  }

  absl::Status UploadSegment(const CommitBuffer::Backlog& backlog, absl::Duration register_delay) {
    DAYBOOK_ASSIGN_OR_RETURN(std::string commits, feed_->Read(backlog));
    // A stored erasure must also be in the register, or a restore to an earlier time would undo it.
    if (!accepted_.register_path.empty()) daybook::internal::Sleep(register_delay);
    DAYBOOK_RETURN_IF_ERROR(AddErasures());
    DAYBOOK_RETURN_IF_ERROR(NoticeOtherWriters(repository_->ListReceipts()));
    if (!is_accepted()) return absl::OkStatus();
    const Segment segment = {
        backlog.end.chain, backlog.begin, backlog.end.offset, backlog.end.time, accepted_.stored_register.size(),
        has_base()};
    DAYBOOK_RETURN_IF_ERROR(segment.Put(*repository_, std::move(commits)));
    const std::string receipt = kReceiptObjects + segment.object();
    known_receipts_.insert(receipt);
    DAYBOOK_RETURN_IF_ERROR(NoticeOtherWriters(repository_->PutReceipt(segment.object())));
    if (!is_accepted()) return absl::OkStatus();
    stored_ = backlog.end;
    own_receipts_.push_back(receipt);
    RemoveOldReceipts();
    return absl::OkStatus();
  }

  FollowOptions options_;
  const std::stop_token give_up_;
  std::ostream& out_;
  std::optional<Repository> repository_;
  std::optional<CommitFeed> feed_;
  ChainPlace stored_;  // the end of the uploaded segments
  ChainPlace base_;    // the last base that this process has stored
  std::uint64_t reported_end_ = 0;
  AcceptedChain accepted_;
  std::set<std::string> known_receipts_;
  std::vector<std::string> own_receipts_;  // of segments, in order
  absl::Duration base_due_;
  absl::Duration listing_due_;
  bool is_failing_ = false;
  absl::Duration reported_at_;
  std::unique_ptr<BaseJob> job_;  // last, because its thread reads options_
};

}  // namespace

absl::Status Follow(const FollowOptions& options, const std::function<bool()>& should_stop, std::ostream& out) {
  std::stop_source give_up;
  const std::jthread timer = daybook::internal::StartThread("stop-timer", [&](const std::stop_token& done) {
    while (!should_stop()) {
      if (daybook::internal::WaitForStop(done, kFeedPoll)) return;
    }
    if (!daybook::internal::WaitForStop(done, kLastUploadMax)) give_up.request_stop();
  });
  Follower follower(options, give_up.get_token(), out);
  while (!should_stop()) {
    const absl::Status status = follower.Step(Follower::Urgency::kWhenDue);
    if (IsBackupRefusal(status) && !options.retries_refusals) return status;
    follower.Report(status);
    const absl::Duration pause = IsBackupRefusal(status) ? kRefusalRetry : kErrorRetry;
    const absl::Duration next = MonotonicNow() + (status.ok() ? kFeedPoll : pause);
    while (MonotonicNow() < next && !should_stop()) daybook::internal::Sleep(kFeedPoll);
  }
  return follower.Finish();
}

}  // namespace daybook::tool
