#ifndef DAYBOOK_ENGINE_INTERNAL_STORED_LOG_H_
#define DAYBOOK_ENGINE_INTERNAL_STORED_LOG_H_

#include <memory>
#include <string>
#include <vector>

#include "daybook/engine/internal/log_backend.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::app::internal {

// The startup that local and replicated logs share. Its order protects the data: the stores are checked before the
// partitions start and write to them.
class StoredLog : public LogBackend {
 public:
  LogPlaces Ends() const final;
  absl::Status Open(ServiceParts& parts, const EngineOptions& options, History& history) override;
  std::unique_ptr<projection::ProjectionRunner> NewRunner(projection::ProjectorOptions options) final;
  absl::Status Prepare(const ServiceParts& parts, const EngineOptions& options) final;

 protected:
  enum class Logs { kExisting, kMissing };

  // Sets the directory, the folders and the event stores. It is not called if the engine is in memory.
  virtual absl::Status OpenDirectory(const EngineOptions& options) = 0;
  virtual absl::StatusOr<runtime::Partition*> StartPartitions(const ServiceParts& parts, const EngineOptions& options,
                                                              runtime::PartitionOptions each, History& history) = 0;

  absl::Status OpenLogs(Logs which, store::Durability durability, const EngineOptions& options);
  // Returns the end of the longest open log.
  Position LongestEnd() const;
  std::vector<store::EventStore*> logs() const;
  static std::vector<runtime::TaggedCategory> TaggedCategoriesOf(const ServiceParts& parts);

  std::vector<std::string> folders_;  // by partition; none in memory

 private:
  absl::Status OpenStores(const EngineOptions& options);
  absl::Status CheckProgram(const ServiceParts& parts, const EngineOptions& options);
  absl::Status CheckSchemas(const ServiceParts& parts, const EngineOptions& options) const;
  absl::StatusOr<runtime::PartitionOptions> OptionsOfEach(const ServiceParts& parts, const EngineOptions& options);
  absl::Status FollowTimelines(History& history) const;

  std::unique_ptr<const Clock> event_clock_;  // shared by several partitions
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_STORED_LOG_H_
