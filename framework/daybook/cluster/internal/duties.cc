#include "daybook/cluster/internal/duties.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/runtime/internal/input_progress.h"
#include "daybook/runtime/internal/leader_work.h"
#include "daybook/runtime/internal/noted_processes.h"

namespace daybook::cluster::internal {
namespace {

using PartitionsByCause = std::map<std::string, std::vector<int>>;

std::string DescribeCauses(const PartitionsByCause& causes) {
  return absl::StrJoin(causes, " ", [](std::string* out, const auto& cause) {
    const auto& [text, partitions] = cause;
    absl::StrAppend(out, partitions.size() == 1 ? "In partition " : "In partitions ", absl::StrJoin(partitions, ", "),
                    ", ", text);
  });
}

// During a handover, two instances report that they lead. Returns null if none does.
const Shares::value_type* FindLeader(const Shares& all, int partition) {
  const Shares::value_type* leader = nullptr;
  for (const Shares::value_type& one : all) {
    const v1::Share::Partition& held = one.second.partitions(partition);
    if (held.is_leader() && (leader == nullptr || held.epoch() > leader->second.partitions(partition).epoch()))
      leader = &one;
  }
  return leader;
}

// Returns "" unless the partition has holders, and none of them may lead it.
std::string ExplainWaitForHolder(const Shares& all, int partition) {
  std::set<std::string> missing;
  for (const auto& [address, instance] : all) {
    if (!instance.partitions(partition).has_files()) continue;
    std::set<std::string> lacked = MissingProcesses(instance, all, partition);
    if (lacked.empty()) return "";
    missing.merge(lacked);
  }
  if (missing.empty()) return "";
  return absl::StrCat("commands wait, because the holders lack ", absl::StrJoin(missing, " and "),
                      ". An instance with all process managers will copy the data. To remove a manager, name it in "
                      "--cluster_retired.");
}

// Returns "" if an instance may lead the partition.
std::string ExplainLackOfLeader(const v1::Share& own, const Shares& all, int partition) {
  const auto may_lead = [&](const auto& one) { return MissingProcesses(one.second, all, partition).empty(); };
  if (absl::c_any_of(all, may_lead)) return "";
  return absl::StrCat("no commands are accepted, because no running instance has all required process managers. ",
                      "This one lacks ", absl::StrJoin(MissingProcesses(own, all, partition), " and "),
                      ". Start an instance that has them, or name the removed ones in --cluster_retired.");
}

}  // namespace

absl::Status RequireProcessesOf(const v1::Share& instance, runtime::Partition& term) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<std::string> before, runtime::RequiredProcesses(term.store()));
  std::set<std::string> required = before;
  required.insert(instance.processes().begin(), instance.processes().end());
  for (const std::string& process : instance.retired()) required.erase(process);
  if (required == before) return absl::OkStatus();
  bus::internal::StoreInputLater(term, {runtime::kRequiredProcesses, absl::StrJoin(required, " ")},
                                 [](const absl::StatusOr<runtime::CommandOutcome>& stored) {
                                   if (stored.ok()) return;
                                   Log(LogLevel::kInfo, "the next leader records the partition's process managers",
                                       {{"reason", stored.status().ToString()}});
                                 });
  return absl::OkStatus();
}

bool Covers(const v1::Share& instance, const std::string& process) {
  return absl::c_linear_search(instance.processes(), process) || absl::c_linear_search(instance.retired(), process);
}

const v1::Share::Partition& LatestReplica(const Shares& all, int partition) {
  const auto epoch = [partition](const auto& one) { return one.second.partitions(partition).epoch(); };
  return std::ranges::max_element(all, {}, epoch)->second.partitions(partition);
}

std::set<std::string> MissingProcesses(const v1::Share& instance, const Shares& all, int partition) {
  std::set<std::string> missing;
  for (const std::string& process : LatestReplica(all, partition).required()) {
    if (!Covers(instance, process)) missing.insert(process);
  }
  return missing;
}

std::set<std::string> MissingDuties(const v1::Share& instance, const Shares& all) {
  std::set<std::string> missing;
  const auto check = [&](const std::string& process) {
    if (!Covers(instance, process)) missing.insert("the process manager " + process);
  };
  for (const auto& [address, other] : all) {
    absl::c_for_each(other.processes(), check);
    for (const v1::Share::Partition& partition : other.partitions()) absl::c_for_each(partition.required(), check);
    for (const std::string& role : other.roles()) {
      if (!absl::c_linear_search(instance.roles(), role) && !absl::c_linear_search(instance.retired(), role))
        missing.insert(role);
    }
    for (const std::string& work : instance.turned_off()) {
      if (absl::c_linear_search(other.work(), work)) missing.insert(work);
    }
  }
  return missing;
}

// Listeners run on the leader of partition 0.
bool Concerns(const std::string& duty, int partition) {
  return partition == 0 ||
         (!duty.starts_with("--listen") && !duty.starts_with(runtime::internal::LeaderWork::kListenerPrefix));
}

void NoteStartedRoles(const Shares& all, v1::Share& own) {
  std::set<std::string> roles;
  for (const auto& [address, instance] : all) roles.insert(instance.roles().begin(), instance.roles().end());
  for (int i = 0; i < own.partitions_size(); ++i) {
    v1::Share::Partition& held = *own.mutable_partitions(i);
    held.clear_started();
    for (const std::string& role : roles) {
      const auto remembers = [&](const auto& one) {
        return absl::c_linear_search(one.second.partitions(i).started(), role);
      };
      if ((held.is_leader() && absl::c_linear_search(own.roles(), role)) || absl::c_any_of(all, remembers))
        held.add_started(role);
    }
  }
}

std::string DescribeDisagreement(const Shares& all) {
  std::vector<std::string> sentences;
  std::map<std::uint32_t, std::vector<std::string>> by_copies;
  for (const auto& [address, instance] : all) {
    by_copies[instance.copies()].push_back(address);
    const std::set<std::string> missing = MissingDuties(instance, all);
    if (missing.empty()) continue;
    sentences.push_back(absl::StrCat("The instance at ", address, " lacks ", absl::StrJoin(missing, " and "), "."));
  }
  if (!sentences.empty()) {
    sentences.emplace_back(
        "Such an instance leaves the leadership to others. Give all instances the same program and modes, or name a "
        "removed process manager in --cluster_retired.");
  }
  for (const auto& [address, instance] : all) {
    for (const std::string& list : instance.stopped()) {
      sentences.push_back(
          absl::StrCat("The instance at ", address, " avoids leading, because its ", list, " has stopped."));
    }
  }
  if (by_copies.size() > 1) {
    for (const auto& [copies, addresses] : by_copies) {
      sentences.push_back(absl::StrCat("--copies is ", copies, " at ", absl::StrJoin(addresses, ", "), "."));
    }
    sentences.emplace_back("The highest value applies, and an instance with 0 keeps every partition.");
  }
  return absl::StrJoin(sentences, " ");
}

StalledWork FindStalledWork(const v1::Share& own, const Shares& all, Heard heard) {
  std::map<std::string, std::set<std::string>> missing;  // by address
  for (const auto& [address, instance] : all) missing[address] = MissingDuties(instance, all);
  StalledWork stalled;
  PartitionsByCause causes;
  for (int i = 0; i < own.partitions_size(); ++i) {
    const PartitionId partition(static_cast<std::uint32_t>(i));
    const Shares::value_type* const leader = FindLeader(all, i);
    if (leader == nullptr) {
      if (heard == Heard::kSome) continue;
      if (const std::string cause = ExplainLackOfLeader(own, all, i); !cause.empty()) {
        causes[cause].push_back(i);
        stalled.leaderless[partition] =
            WithReason(absl::UnavailableError(DescribeCauses({{cause, {i}}})), "PROCESS_MANAGER_MISSING");
      } else if (const std::string wait = ExplainWaitForHolder(all, i); !wait.empty()) {
        causes[wait].push_back(i);
      }
      continue;
    }
    std::set<std::string> work = missing[leader->first];
    std::erase_if(work, [i](const std::string& duty) { return !Concerns(duty, i); });
    if (!work.empty()) {
      const std::string cause = absl::StrCat("work waits, because the leader lacks ", absl::StrJoin(work, " and "),
                                             ". Finish the rollout, or give all instances the same program and modes.");
      causes[cause].push_back(i);
    }
    for (const std::string& list : leader->second.stopped()) {
      const std::string cause = absl::StrCat("processes wait, because the leader's ", list,
                                             " has stopped. Its /readyz?verbose has the cause.");
      causes[cause].push_back(i);
      work.insert(list);
    }
    for (const std::string& name : leader->second.partitions(i).stalled()) {
      const std::string cause =
          absl::StrCat(name, " makes no progress at ", leader->first, ", whose log has the cause.");
      causes[cause].push_back(i);
      stalled.without_progress.insert(partition);
    }
    if (!work.empty()) stalled.waiting[partition] = std::move(work);
  }
  stalled.description = DescribeCauses(causes);
  return stalled;
}

}  // namespace daybook::cluster::internal
