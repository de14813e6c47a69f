#include "daybook/topics/internal/followed_history.h"

#include <algorithm>
#include <utility>

#include "daybook/base/status.h"

namespace daybook::topics::internal {

absl::Status FollowedHistory::FromTopics(std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(store::internal::Timelines timelines, store::internal::Timelines::Parse(text));
  const absl::MutexLock lock(&mu_);
  of_topics_ = std::move(timelines);
  Update();
  return absl::OkStatus();
}

absl::Status FollowedHistory::FromCommandService(std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(store::internal::Timelines timelines, store::internal::Timelines::Parse(text));
  const absl::MutexLock lock(&mu_);
  if (timelines == of_service_) return absl::OkStatus();
  of_service_ = std::move(timelines);
  Update();
  return absl::OkStatus();
}

void FollowedHistory::Mirror(app::History* other) {
  const absl::MutexLock lock(&mu_);
  mirror_ = other;
  Update();
}

void FollowedHistory::Update() {
  const auto& shown = of_topics_.starts();
  const auto& told = of_service_.starts();
  const bool continues = std::mismatch(shown.begin(), shown.end(), told.begin(), told.end()).first == shown.end();
  if (mirror_ != nullptr) mirror_->Follow(PartitionId(0), continues ? of_service_ : of_topics_, nullptr);
}

}  // namespace daybook::topics::internal
