#include "daybook/erasure/internal/peers/peer_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::erasure::internal {
namespace {

constexpr absl::Duration kSurveyTimeout = absl::Seconds(10);
constexpr absl::Duration kGreetPoll = absl::Milliseconds(500);
constexpr absl::Duration kGreetAgain = absl::Minutes(1);

absl::Status DescribeAbsence(const std::vector<std::string>& instances) {
  return absl::UnavailableError(
      absl::StrCat("no report from the instance ", absl::StrJoin(instances, "; from "),
                   ". Start it. If its data directory is deleted, run `daybook erasures --forget=ADDRESS`"));
}

}  // namespace

absl::Status PeerSurvey::Start(app::internal::PeerChannel& channel, const app::Engine& engine, Respond respond) {
  channel_ = &channel;
  const Roster::Kind kind = engine.has_whole_log() ? Roster::Kind::kFull : Roster::Kind::kPartial;
  DAYBOOK_RETURN_IF_ERROR(roster_.Open(engine.directory().path, channel.address(), kind));
  channel.Serve(app::internal::PeerChannel::kErasure,
                [this, respond = std::move(respond)](const std::string& bytes) -> absl::StatusOr<std::string> {
                  v1::ErasureQuery query;
                  if (!query.ParseFromString(bytes)) return absl::InvalidArgumentError("the query is malformed");
                  DAYBOOK_RETURN_IF_ERROR(roster_.Merge(query.roster()));
                  DAYBOOK_ASSIGN_OR_RETURN(v1::ErasureReply reply, respond(query));
                  *reply.mutable_roster() = roster_.Snapshot();
                  reply.set_rules(rules_);
                  return reply.SerializeAsString();
                });
  greeter_.emplace(kGreetPoll, [this] { Greet(); });
  return absl::OkStatus();
}

void PeerSurvey::Stop() {
  stop_.request_stop();
  greeter_.reset();
  if (channel_ != nullptr) channel_->Serve(app::internal::PeerChannel::kErasure, nullptr);
}

void PeerSurvey::Greet() {
  if (MonotonicNow() - greeted_at_ < kGreetAgain && std::ranges::includes(greeted_, channel_->Peers())) return;
  greeted_.clear();
  v1::ErasureQuery query;
  *query.mutable_roster() = roster_.Snapshot();
  for (const auto& [address, reply] : CallAll(query.SerializeAsString(), channel_->Peers())) {
    if (reply.ok()) greeted_.insert(address);
  }
  greeted_at_ = MonotonicNow();
}

absl::StatusOr<v1::ErasureReply> PeerSurvey::Accept(const std::string& bytes) {
  v1::ErasureReply reply;
  if (!reply.ParseFromString(bytes)) return absl::DataLossError("its reply is malformed");
  DAYBOOK_RETURN_IF_ERROR(roster_.Merge(reply.roster()));
  return reply;
}

// A reply can name further instances, so there may be several rounds.
PeerSurvey::Replies PeerSurvey::CallAll(const std::string& query, std::set<std::string> addresses) {
  for (Replies replies;;) {
    for (const RosterEntry& other : roster_.Others()) {
      if (is_active()) addresses.insert(other.address());
    }
    addresses.erase(channel_->address());
    std::map<std::string, std::string> requests;
    for (const std::string& address : addresses) {
      if (!replies.contains(address)) requests[address] = query;
    }
    if (requests.empty()) return replies;
    const auto round =
        AskAll(*channel_, app::internal::PeerChannel::kErasure, requests, kSurveyTimeout, stop_.get_token());
    replies.insert(round.absent.begin(), round.absent.end());
    for (const auto& [address, bytes] : round.replies) replies[address] = Accept(bytes);
  }
}

Survey PeerSurvey::Ask(v1::ErasureQuery query) {
  Survey survey;
  if (!is_active()) return survey;
  *query.mutable_roster() = roster_.Snapshot();
  const std::set<std::string> running = channel_->Peers();
  Replies replies = CallAll(query.SerializeAsString(), running);
  survey.absent = roster_.Others();
  for (auto& [address, reply] : replies) {
    if (reply.ok()) {
      std::erase_if(survey.absent, [&id = reply->roster().own_id()](const RosterEntry& one) { return one.id() == id; });
      if (reply->rules() != rules_) {
        survey.obstacle = absl::UnavailableError(
            absl::StrCat("the instance ", address,
                         " has other personal fields, erasing events or process managers. Finish the upgrade"));
      }
      survey.replies[address] = *std::move(reply);
    } else if (running.contains(address) && std::ranges::count(survey.absent, address, &RosterEntry::address) == 0) {
      survey.absent.emplace_back().set_address(address);
    }
  }
  std::vector<std::string> names;
  for (const RosterEntry& absent : survey.absent) {
    const auto reply = replies.find(absent.address());
    const bool is_replaced = reply == replies.end() || reply->second.ok();
    names.push_back(absl::StrCat(NameOf(absent), ": ",
                                 is_replaced ? "another one has its address" : reply->second.status().message()));
  }
  if (!names.empty()) survey.obstacle = DescribeAbsence(names);
  return survey;
}

absl::Status PeerSurvey::Forget(const std::string& address) {
  std::vector<RosterEntry> absent = Ask({}).absent;
  std::erase_if(absent, [&](const RosterEntry& one) { return one.address() != address || one.id().empty(); });
  if (absent.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("No stopped instance has the cluster address ", address,
                                                      ". `daybook erasures` lists the absent instances."));
  }
  for (const RosterEntry& instance : absent) {
    DAYBOOK_RETURN_IF_ERROR(roster_.Forget(instance.id()));
    Log(LogLevel::kWarning, "erasures no longer wait for an instance, whose data must have been deleted",
        {{"instance", NameOf(instance)}});
  }
  Ask({});  // tells the others
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
