#include "daybook/cluster/internal/redundancy.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::cluster::internal {
namespace {

std::size_t CountSound(const Shares& all, int partition) {
  return static_cast<std::size_t>(
      absl::c_count_if(all, [partition](const auto& one) { return IsSound(one.second.partitions(partition)); }));
}

std::set<std::string> KeptPartitions(const v1::Share& own) {
  std::set<std::string> numbers;
  for (int i = 0; i < own.partitions_size(); ++i) {
    if (own.partitions(i).is_wanted() && own.partitions(i).has_files()) numbers.insert(std::to_string(i));
  }
  return numbers;
}

absl::Status ReplicasMissing(const std::string& why) {
  return WithReason(absl::UnavailableError(why), "REPLICAS_MISSING");
}

}  // namespace

void NoteShortages(const Shares& all, std::size_t wanted, Timestamp now, v1::Share& own) {
  if (own.generation() < 0) return;
  Shares members = all;  // an isolated instance's replicas fall behind, and it sees too few of the others'
  std::erase_if(members, [](const auto& one) { return one.second.generation() < 0; });
  for (int i = 0; i < own.partitions_size(); ++i) {
    std::int64_t since = now.micros();
    for (const auto& [address, member] : members) {
      if (const std::int64_t theirs = member.partitions(i).short_since_us(); theirs != 0)
        since = std::min(since, theirs);
    }
    own.mutable_partitions(i)->set_short_since_us(CountSound(members, i) < wanted ? since : 0);
  }
}

absl::StatusOr<bool> ShareGate::Open(const v1::Share& own) {
  has_share_ = own.copies() == 0;
  if (has_share_) return false;
  recorded_ = daybook::internal::ReadTextFile(file_).value_or("");
  const std::set<std::string> listed = absl::StrSplit(recorded_, '\n', absl::SkipEmpty());
  const std::set<std::string> kept = KeptPartitions(own);
  is_filling_ = kept.empty() || !std::ranges::includes(kept, listed);
  if (!is_filling_ || file_.empty()) return is_filling_;
  recorded_ = "pending\n";  // no partition has this name
  std::error_code error;
  store::internal::CreatePrivateFolders(std::filesystem::path(file_).parent_path(), error);
  DAYBOOK_RETURN_IF_ERROR(daybook::internal::ReplaceFile(file_, recorded_));
  return true;
}

void ShareGate::Record(const v1::Share& own) {
  if (own.copies() == 0 || file_.empty() || is_writing_) return;
  const std::string text = absl::StrJoin(KeptPartitions(own), "\n") + "\n";
  if (std::exchange(recorded_, text) == text) return;
  is_writing_ = true;
  writer_ = daybook::internal::StartThread("record-share", [this, text] {
    const absl::Status written = daybook::internal::ReplaceFile(file_, text);
    if (!written.ok())
      Log(LogLevel::kWarning, "this instance could not record its share", {{"error", written.ToString()}});
    is_writing_ = false;
  });
}

bool ShareGate::WaitsFor(int partition, const v1::Share& own, const Shares& all, Heard heard) const {
  const v1::Share::Partition& held = own.partitions(partition);
  const std::size_t sound = CountSound(all, partition);
  if (held.is_wanted() && held.is_damaged()) return sound > 0 || heard == Heard::kSome;  // the last one still serves
  if (held.is_wanted() && !held.is_complete()) return is_filling_ || held.has_files();
  if (!is_filling_ || sound == 0) return false;
  // Some of its predecessor's replicas may have gone to other members.
  return sound < own.copies() && absl::c_any_of(
                                     all,
                                     [partition](const auto& one) {
                                       const v1::Share::Partition& theirs = one.second.partitions(partition);
                                       return theirs.is_wanted() && !IsSound(theirs);
                                     });
}

absl::Status ShareGate::Check(const v1::Share& own, const Shares& all, Heard heard) {
  if (has_share_) {
    Record(own);
    return absl::OkStatus();
  }
  if (own.is_new()) return ReplicasMissing("it has not been given its share of the replicas yet");
  std::vector<int> missing;
  for (int i = 0; i < own.partitions_size(); ++i) {
    if (WaitsFor(i, own, all, heard)) missing.push_back(i);
  }
  if (!missing.empty()) {
    return ReplicasMissing(absl::StrCat(
        "it waits for replicas of ", missing.size() == 1 ? "partition " : "partitions ", absl::StrJoin(missing, ", "),
        ". If that lasts, /cluster names the cause. Replace no other instance meanwhile"));
  }
  has_share_ = true;
  Record(own);
  return absl::OkStatus();
}

}  // namespace daybook::cluster::internal
