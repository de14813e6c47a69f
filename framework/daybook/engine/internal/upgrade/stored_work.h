#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_STORED_WORK_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_STORED_WORK_H_

#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::app::internal {

// Finds the waiting work of a process manager or outbox, which need not be running. It reads the to-do list, the end
// of each local log that the list has not seen, and the streams of the instances that these name.
//
// Thread safety: one thread at a time.
struct StoredWork {
  using Visitor = absl::FunctionRef<void(const StreamId& instance, const process::internal::InstanceWork&)>;

  // Visits at least the instances with a waiting command, timer or call.
  absl::Status Visit(Visitor visit) const;
  // Visits every instance, including those that have ended, with each local log. Only one of them holds it.
  absl::Status VisitInstances(absl::FunctionRef<void(store::EventStore& log, const StreamId& instance)> visit) const;
  // Returns the keys of the instances with any work, including deadlines and unhandled events. `source` is the category
  // of an outbox's aggregate, or "".
  absl::StatusOr<std::set<std::string>> BusyKeys(const std::string& source) const;
  // Returns whether the list knows an instance that has started, even if it has ended since.
  absl::StatusOr<bool> HasInstances() const;

  const std::vector<store::EventStore*>& logs;
  store::KeyValue& tables;
  std::string list;  // an existing table
  std::string category;
  process::internal::InstanceKind kind = process::internal::InstanceKind::kProcess;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_STORED_WORK_H_
