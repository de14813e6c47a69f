#ifndef DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_
#define DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// Compares the work that instances do for the partitions that they lead: their process managers and their roles.
//
// Thread safety: free functions.

using Shares = std::map<std::string, v1::Share>;  // by address

// Returns whether a replica counts.
inline bool IsSound(const v1::Share::Partition& held) { return held.is_complete() && !held.is_damaged(); }

// Adds the instance's managers to runtime::RequiredProcesses, and removes those that it has retired. It does not wait
// for the commit.
absl::Status RequireProcessesOf(const v1::Share& instance, runtime::Partition& term);

// Returns whether the instance runs this manager, or has retired it.
bool Covers(const v1::Share& instance, const std::string& process);

// Returns the replica that knows the partition's latest term. Precondition: there is an instance.
const v1::Share::Partition& LatestReplica(const Shares& all, int partition);

// Returns the process managers that the partition requires, and that `instance` does not cover.
std::set<std::string> MissingProcesses(const v1::Share& instance, const Shares& all, int partition);

// Describes each duty that `instance` lacks, although one of `all` has it or a log requires it.
std::set<std::string> MissingDuties(const v1::Share& instance, const Shares& all);

// Returns whether this partition's leader has work to do for the duty.
bool Concerns(const std::string& duty, int partition);

// Updates each partition's started roles in `own`, from what it leads and from what `all` remember. `all` includes it.
void NoteStartedRoles(const Shares& all, v1::Share& own);

// Names the instances that lack a duty, have a stopped list or differ in --copies. Returns "" if all agree.
std::string DescribeDisagreement(const Shares& all);

// Whether the shares include all members of the group.
enum class Heard : std::uint8_t { kSome, kAll };

// Returns what stalls, as `own` sees it. `all` includes it. Only with Heard::kAll can a partition be leaderless.
StalledWork FindStalledWork(const v1::Share& own, const Shares& all, Heard heard);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_DUTIES_H_
