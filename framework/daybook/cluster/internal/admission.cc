#include "daybook/cluster/internal/admission.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"

namespace daybook::cluster::internal {
namespace {

// With --copies, the replicas open after the start. A partition whose holders are all down must not keep everyone out.
bool KnowsRequirements(const v1::Share& own, const Shares& all, Heard heard) {
  int known = 0;
  for (int i = 0; i < own.partitions_size(); ++i) {
    if (absl::c_any_of(all, [i](const auto& one) { return one.second.partitions(i).is_complete(); })) {
      ++known;
    } else if (absl::c_any_of(all, [i](const auto& one) {
                 const v1::Share::Partition& held = one.second.partitions(i);
                 return held.has_files() && !held.is_damaged();
               })) {
      return false;
    }
  }
  return known == own.partitions_size() || (known > 0 && heard == Heard::kAll);
}

}  // namespace

Admission::Admission(std::string file) : file_(std::move(file)) {
  if (file_.empty()) return;
  const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(file_);
  if (text.ok()) recorded_ = std::set<std::string>(absl::StrSplit(*text, '\n', absl::SkipEmpty()));
}

absl::Status Admission::Check(const v1::Share& own, const Shares& all, Heard heard) {
  if (is_admitted_) return absl::OkStatus();
  std::set<std::string> missing;
  for (int i = 0; i < own.partitions_size(); ++i) missing.merge(MissingProcesses(own, all, i));
  std::erase_if(missing, [&](const std::string& process) { return IsBeingAdded(process, all); });
  if (!missing.empty()) {
    return WithReason(
        absl::FailedPreconditionError(absl::StrCat(
            "this instance lacks the process manager ", absl::StrJoin(missing, " and "),
            ", which the log requires. Add it, or restart with --cluster_retired=", absl::StrJoin(missing, ","))),
        "PROCESS_MANAGER_MISSING");
  }
  if (!KnowsRequirements(own, all, heard)) {
    return absl::UnavailableError("it waits for the replicas, which name the required process managers");
  }
  Admit(own);
  return absl::OkStatus();
}

void Admission::Admit(const v1::Share& own) {
  is_admitted_ = true;
  if (file_.empty()) return;
  const std::set<std::string> processes(own.processes().begin(), own.processes().end());
  if (recorded_ == processes) return;
  const absl::Status written = daybook::internal::ReplaceFile(file_, absl::StrJoin(processes, "\n") + "\n");
  if (written.ok()) return;
  Log(LogLevel::kWarning, "this instance could not record its process managers", {{"error", written.ToString()}});
}

bool Admission::IsBeingAdded(const std::string& process, const Shares& all) const {
  const auto runs = [&](const auto& one) { return absl::c_linear_search(one.second.processes(), process); };
  return recorded_ && !recorded_->contains(process) && absl::c_any_of(all, runs);
}

}  // namespace daybook::cluster::internal
