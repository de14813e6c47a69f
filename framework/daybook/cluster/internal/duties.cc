#include "daybook/cluster/internal/duties.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/runtime/input_progress.h"

namespace daybook::cluster::internal {
namespace {

// Unlike daybook.processes, it lacks the managers that were retired, or removed under an earlier release.
constexpr char kRequiredProcesses[] = "daybook.processes.required";

}  // namespace

absl::StatusOr<std::set<std::string>> RequiredProcesses(store::EventStore& log) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> note, log.FindInputPosition(kRequiredProcesses));
  return std::set<std::string>(absl::StrSplit(note.value_or(""), ' ', absl::SkipEmpty()));
}

absl::Status RequireProcessesOf(const v1::Share& instance, runtime::Partition& term) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<std::string> before, RequiredProcesses(term.store()));
  std::set<std::string> required = before;
  required.insert(instance.processes().begin(), instance.processes().end());
  for (const std::string& process : instance.retired()) required.erase(process);
  if (required == before) return absl::OkStatus();
  bus::internal::StoreInputLater(term, {kRequiredProcesses, absl::StrJoin(required, " ")},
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

std::set<std::string> MissingDuties(const v1::Share& instance, const Shares& all) {
  std::set<std::string> missing;
  const auto check = [&](const std::string& process) {
    if (!Covers(instance, process)) missing.insert("the process manager " + process);
  };
  for (const auto& [address, other] : all) {
    absl::c_for_each(other.processes(), check);
    for (const v1::Share::Partition& partition : other.partitions()) absl::c_for_each(partition.required(), check);
    for (const std::string& role : other.roles()) {
      if (!absl::c_linear_search(instance.roles(), role)) missing.insert(role);
    }
  }
  return missing;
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
  if (by_copies.size() > 1) {
    for (const auto& [copies, addresses] : by_copies) {
      sentences.push_back(absl::StrCat("--copies is ", copies, " at ", absl::StrJoin(addresses, ", "), "."));
    }
    sentences.emplace_back("The highest value applies, and an instance with 0 keeps every partition.");
  }
  return absl::StrJoin(sentences, " ");
}

}  // namespace daybook::cluster::internal
