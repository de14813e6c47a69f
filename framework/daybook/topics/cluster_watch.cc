#include "daybook/topics/cluster_watch.h"

#include <set>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"

namespace daybook::topics {
namespace {

constexpr absl::Duration kInterval = absl::Milliseconds(500);
constexpr absl::Duration kAnswerTimeout = absl::Seconds(1);

}  // namespace

ClusterWatch::ClusterWatch(const cluster::Instance& instance, std::unique_ptr<forwarding::CommandLinks> links)
    : instance_(instance), links_(std::move(links)), thread_([this](const std::stop_token& stop) { Run(stop); }) {}

ClusterView ClusterWatch::Look() const {
  ClusterView view = {instance_.address(),      instance_.health(),           instance_.Partitions(), {},
                      instance_.topic_health(), instance_.unused_partitions()};
  absl::MutexLock lock(&mu_);
  view.others = others_;
  view.lost = lost_;
  return view;
}

void ClusterWatch::TrackLost(const std::map<std::string, OtherCopies>& responses) {
  const Timestamp now = Clock::System().Now();
  for (const auto& [address, previous] : others_) {
    if (previous.ok()) lost_.emplace(address, now);
  }
  std::erase_if(lost_, [&](const auto& lost) {
    const bool responds = responses.contains(lost.first) && responses.at(lost.first).ok();
    return responds || absl::Microseconds(now.micros() - lost.second.micros()) > absl::Hours(1);
  });
}

void ClusterWatch::Run(const std::stop_token& stop) {
  do {
    std::map<std::string, OtherCopies> answers = Ask();
    absl::MutexLock lock(&mu_);
    TrackLost(answers);
    others_ = std::move(answers);
  } while (!daybook::internal::WaitForStop(stop, kInterval));
}

std::map<std::string, OtherCopies> ClusterWatch::Ask() const {
  std::set<std::string> owners;
  for (const cluster::PartitionState& known : instance_.Partitions()) {
    if (!known.is_owner && !known.term.address.empty()) owners.insert(known.term.address);
  }
  std::set<std::string> asked = owners;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [address, answer] : others_) {
      if (answer.ok()) asked.insert(address);
    }
  }
  asked.erase(instance_.address());
  std::map<std::string, OtherCopies> answers;
  for (const std::string& address : asked) {
    OtherCopies answer = links_->DescribeCopies(address, kAnswerTimeout);
    if (answer.ok() || owners.contains(address)) answers.emplace(address, std::move(answer));
  }
  return answers;
}

}  // namespace daybook::topics
