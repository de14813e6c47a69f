#ifndef DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_
#define DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// Compares the work that instances do for the partitions that they lead: their process managers and their roles.
//
// Thread safety: free functions.

using Shares = std::map<std::string, v1::Share>;  // by address

// Returns the process managers that a leader of this partition must run.
absl::StatusOr<std::set<std::string>> RequiredProcesses(store::EventStore& log);

// Adds the instance's managers to them, and removes those that it has retired. It does not wait for the commit.
absl::Status RequireProcessesOf(const v1::Share& instance, runtime::Partition& term);

// Returns whether the instance runs this manager, or has retired it.
bool Covers(const v1::Share& instance, const std::string& process);

// Describes each duty that `instance` lacks, although one of `all` has it or a log requires it.
std::set<std::string> MissingDuties(const v1::Share& instance, const Shares& all);

// Names the instances that lack a duty or differ in --copies, and the next step. Returns "" if all agree.
std::string DescribeDisagreement(const Shares& all);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_
