#ifndef DAYBOOK_TESTS_SYSTEM_CLUSTER_INSTANCE_H_
#define DAYBOOK_TESTS_SYSTEM_CLUSTER_INSTANCE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// An instance of a small service with one partition: a copy on disk that follows the journal and, while it owns the
// partition, clients that send commands all the time. Each answer is written to a file at once, so that it is
// known after a kill, too. A command without an answer is sent again, with the same id, when this instance owns the
// partition next time.
//
// Thread safety: one thread drives it.
class TestedInstance {
 public:
  // `directory` holds the copy, and the file `answers` with the ids of answered commands.
  static absl::StatusOr<std::unique_ptr<TestedInstance>> Open(const std::string& brokers, const std::string& topic,
                                                              const std::string& directory);
  ~TestedInstance();

  // Takes the partition over, and lets the clients begin.
  absl::Status Begin();
  // Ends this instance's term, if it has one.
  void End();
  // How many commands were answered since it was opened.
  std::uint64_t answered() const;
  // Of its copy, once it has read the journal to its end.
  absl::StatusOr<std::string> Digest();

 private:
  TestedInstance(std::unique_ptr<bus::Bus> bus, std::unique_ptr<store::EventStore> store, int answers)
      : answers_(answers), bus_(std::move(bus)), store_(std::move(store)) {}

  // Sends commands until the term is over.
  void SendCommands();
  void Answer(const Uuid& id, const absl::StatusOr<runtime::CommandOutcome>& outcome);

  const int answers_;  // the file
  const std::unique_ptr<bus::Bus> bus_;
  const std::unique_ptr<store::EventStore> store_;
  std::unique_ptr<Follower> follower_;
  std::unique_ptr<bus::Producer> producer_;

  mutable absl::Mutex mu_;
  std::map<Uuid, std::string> open_ ABSL_GUARDED_BY(mu_);  // commands without an answer, with their accounts
  int in_flight_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t answered_ ABSL_GUARDED_BY(mu_) = 0;

  // Of the present term.
  std::unique_ptr<JournalCommitPoint> commit_point_;
  std::unique_ptr<runtime::Partition> partition_;
  std::jthread clients_;
  std::jthread reader_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_TESTS_SYSTEM_CLUSTER_INSTANCE_H_
