#include "daybook/topics/internal/query/followed_history.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "daybook/base/status.h"

namespace daybook::topics::internal {

absl::Status FollowedHistory::FromTopics(PartitionId partition, std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(store::internal::Timelines timelines, store::internal::Timelines::Parse(text));
  const absl::MutexLock lock(&mu_);
  of_topics_[partition.value()] = std::move(timelines);
  Update(partition);
  return absl::OkStatus();
}

absl::Status FollowedHistory::FromCommandService(PartitionId partition, std::string_view text,
                                                 const store::internal::LogIdentity& identity) {
  DAYBOOK_ASSIGN_OR_RETURN(store::internal::Timelines timelines, store::internal::Timelines::Parse(text));
  const absl::MutexLock lock(&mu_);
  RemoteHistory& known = of_service_[partition.value()];
  if (timelines == known.timelines && identity.id == known.identity.id) return absl::OkStatus();
  known = {std::move(timelines), identity};
  Update(partition);
  return absl::OkStatus();
}

void FollowedHistory::SetForeignLogs(std::vector<std::uint64_t> ids) {
  const absl::MutexLock lock(&mu_);
  if (ids == foreign_) return;
  foreign_ = std::move(ids);
  if (mirror_ != nullptr) mirror_->SetForeignLogs(foreign_);
}

RemoteHistory FollowedHistory::OfCommandService(PartitionId partition) const {
  const absl::MutexLock lock(&mu_);
  return of_service_[partition.value()];
}

void FollowedHistory::Mirror(app::History* other) {
  const absl::MutexLock lock(&mu_);
  mirror_ = other;
  if (mirror_ != nullptr) mirror_->SetForeignLogs(foreign_);
  for (std::uint32_t i = 0; i < of_topics_.size(); ++i) Update(PartitionId(i));
}

void FollowedHistory::Update(PartitionId partition) {
  const store::internal::Timelines& of_topics = of_topics_[partition.value()];
  const RemoteHistory& of_service = of_service_[partition.value()];
  const auto& shown = of_topics.starts();
  const auto& told = of_service.timelines.starts();
  const bool continues = std::mismatch(shown.begin(), shown.end(), told.begin(), told.end()).first == shown.end();
  if (mirror_ != nullptr)
    mirror_->FollowRemote(partition, continues ? of_service.timelines : of_topics, of_service.identity);
}

}  // namespace daybook::topics::internal
