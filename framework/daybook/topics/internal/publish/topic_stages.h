#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_STAGES_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_STAGES_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/publish/consuming.h"
#include "daybook/topics/internal/publish/publishing.h"
#include "daybook/topics/internal/publish/service_topics.h"
#include "daybook/topics/internal/schemas_topic.h"

namespace daybook::topics::internal {

struct TopicStagesOptions {
  ServiceTopics service = {};
  bool consumes = false;
  bool publishes = false;
  std::string journal = {};  // see PublishingOptions
  // In a cluster, it is called when a publisher finds events on its topics that the log lacks. May be empty.
  std::function<void(const absl::Status&)> on_conflict = {};
  TopicRetention retention = {};
  bool creates_topics = true;
  int replication = 1;                                                 // see bus::TopicSpec
  std::size_t in_flight_max = 4096;                                    // see bus::CommandConsumerOptions
  std::vector<std::string> forget_positions = {};                      // see bus::CommandConsumerOptions
  std::function<void(const bus::AnsweredCommand&)> on_answered = {};   // may be empty
  std::function<void(const bus::PublishedRecord&)> on_published = {};  // may be empty
};

// Connects an engine to its topics. It creates them, consumes commands, publishes events and drives the engine's gate.
//
// Thread safety: every method from any thread. The bus and the engine outlive it.
// Invariant: the shutdown order is StopConsuming, Engine::Stop, StopPublishing, so the last events are published.
class TopicStages {
 public:
  // Does not wait for the brokers.
  static absl::StatusOr<std::unique_ptr<TopicStages>> Start(const TopicStagesOptions& options, bus::Bus& bus,
                                                            app::Engine& engine);
  ~TopicStages();

  void StopConsuming(absl::Duration grace);
  void StopPublishing(absl::Duration grace);

  // Null if the stage is disabled.
  Consuming* consuming() const { return consuming_.get(); }
  const Publishing* publishing() const { return publishing_.get(); }

  // Returns OK once the topics have the required configuration.
  absl::Status TopicsReadiness() const;
  // Returns the first error of the engine, the stages and the topics.
  absl::Status Readiness() const;

 private:
  explicit TopicStages(app::Engine& engine) : engine_(engine) {}

  absl::Status StartPublishing(const TopicStagesOptions& options, bus::Bus& bus);
  void PublishSchemas(const TopicStagesOptions& options, bus::Bus& bus);
  absl::Status StartConsuming(const TopicStagesOptions& options, bus::Bus& bus);
  void CreateTopics(bus::Admin& admin, const std::vector<bus::TopicSpec>& specs, const std::stop_token& stop);

  app::Engine& engine_;
  std::unique_ptr<Publishing> publishing_;
  std::unique_ptr<Consuming> consuming_;
  std::unique_ptr<SchemaPublisher> schemas_;

  mutable absl::Mutex mu_;
  absl::Status topics_ ABSL_GUARDED_BY(mu_);
  std::jthread topic_creator_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_STAGES_H_
