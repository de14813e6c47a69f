#ifndef DAYBOOK_APP_INTERNAL_SHARED_LOG_H_
#define DAYBOOK_APP_INTERNAL_SHARED_LOG_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::app {

// The log of a service that runs as several instances, each with a replica (topics/cluster.h).
//
// Thread safety: the engine calls the methods from one thread, in the order of their declaration.
class SharedLog {
 public:
  virtual ~SharedLog() = default;

  virtual std::size_t partitions() const = 0;

  // Brings the replicas in `stores`, one per partition, up to date. Returns the partition that accepts all commands,
  // which this object owns. `each` has the limits, clock and ids. The stores must outlive this object.
  virtual absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                                   const std::vector<store::EventStore*>& stores) = 0;

  // Joins the cluster and leads a share of the partitions. The router knows the commands of all aggregates, and must
  // outlive this object.
  virtual absl::Status Start(const bus::CommandRouter& router) = 0;

  // Hands its partitions over to the other instances. It still accepts commands, and forwards them.
  virtual void Leave() = 0;
  // Like Leave, and then stops.
  virtual void Stop(absl::Duration grace) = 0;

  // Returns false if this instance may lack a replica of some partition. The engine then calls MakeStores before Open,
  // and owns the result: one store per partition, which reads missing data from other instances.
  virtual bool has_all_partitions() const { return true; }
  virtual std::vector<std::unique_ptr<store::EventStore>> MakeStores() { return {}; }
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_SHARED_LOG_H_
