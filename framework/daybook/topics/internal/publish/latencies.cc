#include "daybook/topics/internal/publish/latencies.h"

#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::topics::internal {

namespace {

// Histograms by topic; there are few.
class ByTopic {
 public:
  ByTopic(observe::Metrics& metrics, std::string name, std::string help)
      : metrics_(metrics), name_(std::move(name)), help_(std::move(help)) {}

  void Observe(std::string_view topic, absl::Duration value) {
    absl::MutexLock lock(&mu_);
    auto found = histograms_.find(topic);
    if (found == histograms_.end()) {
      found = histograms_
                  .emplace(std::string(topic), metrics_.GetHistogram(name_, help_, observe::Metrics::LatencyBounds(),
                                                                     {{"topic", std::string(topic)}}))
                  .first;
    }
    found->second.Observe(absl::ToDoubleSeconds(value));
  }

 private:
  observe::Metrics& metrics_;
  const std::string name_;
  const std::string help_;
  absl::Mutex mu_;
  std::map<std::string, observe::Histogram, std::less<>> histograms_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

std::function<void(const bus::AnsweredCommand&)> CommandLatencies(const std::string& captured,
                                                                  observe::Metrics& metrics) {
  const auto& bounds = observe::Metrics::LatencyBounds();
  return [topic = metrics.GetHistogram("command_topic_to_decided_seconds",
                                       "Time from a command's record on its topic to its durable outcome", bounds),
          source = metrics.GetHistogram(captured + "_to_decided_seconds",
                                        "Time from the commit in the captured database to the durable outcome",
                                        bounds)](const bus::AnsweredCommand& answered) mutable {
    if (answered.duplicate) return;
    topic.Observe(absl::ToDoubleSeconds(answered.since_sent));
    if (answered.since_source.has_value()) source.Observe(absl::ToDoubleSeconds(*answered.since_source));
  };
}

std::function<void(const bus::PublishedRecord&)> PublishLatencies(observe::Metrics& metrics) {
  const auto durable = std::make_shared<ByTopic>(
      metrics, "durable_to_topic_seconds", "Time from reading an event from the log until its topic acknowledges it");
  const auto decided = std::make_shared<ByTopic>(metrics, "decided_to_topic_seconds",
                                                 "Time from the decision on an event until its topic acknowledges it");
  return [durable, decided](const bus::PublishedRecord& published) {
    durable->Observe(published.topic, published.since_read);
    decided->Observe(published.topic, published.since_recorded);
  };
}

}  // namespace daybook::topics::internal
