#ifndef DAYBOOK_TOPICS_TESTS_TOPIC_SERVICE_H_
#define DAYBOOK_TOPICS_TESTS_TOPIC_SERVICE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/engine.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/publish/topic_stages.h"

namespace daybook::topics {

// Returns the required configuration of the topics that a service with one partition consumes and publishes.
inline std::vector<bus::TopicSpec> TopicsOf(const App& app, const KafkaTopics& topics) {
  const internal::ServiceTopics service = internal::ServiceTopicsOf(app, topics);
  std::vector<bus::TopicSpec> specs = internal::ConsumedTopics(service.command_topics, 1);
  const std::vector<bus::TopicSpec> published = internal::PublishedTopics(service.routes, 1, 1);
  specs.insert(specs.end(), published.begin(), published.end());
  return specs;
}

// An app's engine between its topics, as with --consume_commands and --publish_events, but on any bus and without
// servers. The bus must outlive it.
class TopicService {
 public:
  // Without `data_dir`, the log is in memory.
  TopicService(const App& app, const KafkaTopics& topics, bus::Bus& bus, const std::string& data_dir = "")
      : engine_(app.Open({.data_dir = data_dir, .hooks = {.is_gated = true}}).value()) {
    const internal::TopicStagesOptions options = {
        .service = internal::ServiceTopicsOf(app, topics), .consumes = true, .publishes = true};
    stages_ = internal::TopicStages::Start(options, bus, *engine_).value();
  }
  ~TopicService() { Stop(absl::ZeroDuration()); }
  TopicService(const TopicService&) = delete;
  TopicService& operator=(const TopicService&) = delete;

  void Stop(absl::Duration grace) {
    stages_->StopConsuming(grace);
    engine_->Stop(grace);
    stages_->StopPublishing(grace);
  }

  app::Engine& engine() const { return *engine_; }
  const internal::TopicStages& stages() const { return *stages_; }
  const bus::CommandConsumer& consumer() const { return stages_->consuming()->consumer(); }
  const bus::EventPublisher& publisher() const { return stages_->publishing()->publisher(0); }

 private:
  std::unique_ptr<app::Engine> engine_;
  std::unique_ptr<internal::TopicStages> stages_;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_TOPIC_SERVICE_H_
