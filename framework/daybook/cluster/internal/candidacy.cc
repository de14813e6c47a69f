#include "daybook/cluster/internal/candidacy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kAdmissionWait = absl::Seconds(2);
constexpr absl::Duration kAdmissionPoll = absl::Milliseconds(20);
constexpr absl::Duration kListTimeout = absl::Seconds(3);
constexpr absl::Duration kListWhileCalm = absl::Minutes(1);
constexpr absl::Duration kJoinAgain = absl::Seconds(5);

}  // namespace

Candidacy::Candidacy(Options options)
    : options_(std::move(options)), eligibility_(options_.group.name, options_.group.session_timeout) {}

absl::Status Candidacy::Start() {
  ListMembers();
  const absl::Duration until = MonotonicNow() + kAdmissionWait;
  while (true) {
    Observe(absl::ZeroDuration());
    if (eligibility_.standing() == LeaderEligibility::Standing::kMember || MonotonicNow() >= until) break;
    options_.peers.PollNow();
    daybook::internal::Sleep(kAdmissionPoll);
  }
  DAYBOOK_RETURN_IF_ERROR(Apply());
  thread_ = daybook::internal::StartThread("candidacy", [this](const std::stop_token& stop) { Run(stop); });
  return absl::OkStatus();
}

void Candidacy::Leave() {
  const absl::MutexLock lock(&leave_mu_);
  thread_ = {};
  if (const std::shared_ptr<Member> joined = member()) joined->Leave();
}

void Candidacy::Run(const std::stop_token& stop) {
  absl::Duration observed_at = MonotonicNow();
  absl::Status joined;
  while (!daybook::internal::WaitForStop(stop, joined.ok() ? options_.peers.interval() : kJoinAgain)) {
    const absl::Duration now = MonotonicNow();
    // A process that was frozen has observed nothing meanwhile.
    Observe(std::min(now - std::exchange(observed_at, now), options_.group.session_timeout / 3));
    joined = Apply();
  }
}

bool Candidacy::NeedsMembers(const PeerStates& peers) const {
  const auto has_broken_link = [](const auto& peer) {
    return peer.second.is_unreachable() || (peer.second.report && !peer.second.report->unreachable().empty());
  };
  const bool is_listed_once = !members_ || members_->count(options_.group.name) == 1;
  const bool is_calm = eligibility_.standing() == LeaderEligibility::Standing::kMember && is_listed_once &&
                       std::ranges::none_of(peers, has_broken_link);
  return MonotonicNow() - listed_at_ >= (is_calm ? kListWhileCalm : options_.peers.interval());
}

void Candidacy::ListMembers() {
  const absl::StatusOr<std::vector<std::string>> names = options_.admin.ListMembers(options_.group.group, kListTimeout);
  listed_at_ = MonotonicNow();
  members_.reset();
  if (names.ok()) members_.emplace(names->begin(), names->end());
  if (std::exchange(has_warned_of_listing_, !names.ok()) || names.ok()) return;
  Log(LogLevel::kWarning,
      "the group's members cannot be listed. Until they can, a leader that its peers cannot reach stays",
      {{"error", names.status().ToString()}});
}

void Candidacy::Observe(absl::Duration elapsed) {
  const JournalWatch::Contact contact = options_.journal.contact();
  if (!contact.is_reached) {
    members_.reset();
  } else if (NeedsMembers(options_.peers.states())) {
    ListMembers();
  }
  Observation seen = {.peers = options_.peers.states(),
                      .members = members_,
                      .reaches_brokers = contact.is_reached,
                      .journal = options_.producer.CheckDeliveries(2 * options_.peers.interval()),
                      .next_offsets = {}};
  std::set<std::string> watched;
  if (members_) watched.insert(members_->begin(), members_->end());
  for (const PartitionState& known : options_.partitions()) {
    watched.insert(known.term.address);
    seen.next_offsets.push_back(known.kind == forwarding::ReplicaState::Kind::kNone ? -1 : known.copy.next.value());
    if (contact.is_reached || known.copy.connection.ok()) continue;
    seen.journal.Update(
        absl::UnavailableError(absl::StrCat("it cannot reach Kafka (", known.copy.connection.message(), ")")));
  }
  eligibility_.Observe(seen, elapsed);

  v1::PeerReport report;
  report.set_address(options_.group.name);
  report.set_can_lead(eligibility_.can_lead() && health().ok());
  report.set_is_isolated(!isolation().ok());
  report.set_journal_checks(contact.checks);
  report.mutable_next_offsets()->Add(seen.next_offsets.begin(), seen.next_offsets.end());
  options_.peers.SetReport(std::move(report));
  options_.peers.Watch(watched);
}

void Candidacy::PublishIsolation() {
  absl::Status isolation;
  if (eligibility_.standing() != LeaderEligibility::Standing::kMember) {
    isolation = WithReason(absl::UnavailableError(eligibility_.cause()), "INSTANCE_ISOLATED");
  }
  if (eligibility_.standing() != LeaderEligibility::Standing::kNew) options_.on_resignation(isolation);
  const absl::MutexLock lock(&mu_);
  if (std::exchange(isolation_, isolation).ok() == isolation.ok()) return;
  if (isolation.ok()) return Log(LogLevel::kInfo, "this instance is no longer isolated, and joins the group");
  Log(LogLevel::kWarning, "this instance is isolated, and leaves the partitions to the others until the cause ends",
      {{"cause", eligibility_.cause()}});
}

absl::Status Candidacy::Apply() {
  PublishIsolation();  // first, because leaving can take seconds
  const std::shared_ptr<Member> before = member();
  if ((eligibility_.standing() == LeaderEligibility::Standing::kMember) == (before != nullptr)) return absl::OkStatus();
  if (before != nullptr) {
    const absl::MutexLock lock(&mu_);
    member_.reset();
    return absl::OkStatus();  // `before` leaves as it is destroyed, without the lock
  }
  absl::StatusOr<std::unique_ptr<Member>> joined = options_.join();
  listed_at_ = -absl::InfiniteDuration();
  const absl::MutexLock lock(&mu_);
  join_error_ = joined.status();
  if (joined.ok()) member_ = *std::move(joined);
  return join_error_;
}

std::shared_ptr<Member> Candidacy::member() const {
  const absl::MutexLock lock(&mu_);
  return member_;
}

absl::Status Candidacy::isolation() const {
  const absl::MutexLock lock(&mu_);
  return isolation_;
}

absl::Status Candidacy::health() const {
  const absl::MutexLock lock(&mu_);
  return member_ == nullptr ? join_error_ : member_->health();
}

}  // namespace daybook::cluster::internal
