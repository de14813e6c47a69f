#include "daybook/cluster/internal/merged_logs.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::cluster::internal {
namespace {

// The whole table of tags is read for each window of so many events, and only their tags are kept in memory.
constexpr std::uint64_t kWindow = 1'000'000;

}  // namespace

absl::StatusOr<std::vector<std::string>> TagsByPosition::At(Position position) {
  std::vector<std::string> found;
  if (!has_tags_) return found;
  if (position >= end_) DAYBOOK_RETURN_IF_ERROR(Load(position));
  while (next_ < tags_.size() && tags_[next_].first < position) ++next_;
  for (; next_ < tags_.size() && tags_[next_].first == position; ++next_) {
    found.push_back(std::move(tags_[next_].second));
  }
  return found;
}

absl::Status TagsByPosition::Load(Position from) {
  end_ = from.Plus(kWindow);
  tags_.clear();
  next_ = 0;
  has_tags_ = false;
  DAYBOOK_RETURN_IF_ERROR(log_.ForEachTag([&](std::string_view tag, Position last) {
    has_tags_ = true;
    if (last >= from && last < end_) tags_.emplace_back(last, tag);
    return absl::OkStatus();
  }));
  std::sort(tags_.begin(), tags_.end());
  return absl::OkStatus();
}

MergedLogs::MergedLogs(const std::vector<const store::RocksEventReader*>& logs) {
  for (const store::RocksEventReader* const log : logs) {
    logs_.push_back({log->ReadAll(Position(1)), TagsByPosition(*log)});
  }
}

absl::Status MergedLogs::Advance(Log& log) const {
  DAYBOOK_ASSIGN_OR_RETURN(const bool more, log.cursor->Next());
  log.at_end = !more;
  if (!more || logs_.size() == 1) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(log.cursor->event().envelope));
  log.recorded_at = metadata.recorded_at;
  return absl::OkStatus();
}

absl::StatusOr<bool> MergedLogs::Next() {
  if (current_ == nullptr) {
    for (Log& log : logs_) DAYBOOK_RETURN_IF_ERROR(Advance(log));
  } else {
    const bool is_inside_command = event().index + 1 < event().count;
    DAYBOOK_RETURN_IF_ERROR(Advance(*current_));
    if (is_inside_command) {
      if (current_->at_end) return absl::DataLossError("the log ends inside a command");
      return true;
    }
  }
  current_ = nullptr;
  for (Log& log : logs_) {
    if (log.at_end) continue;
    if (current_ == nullptr || log.recorded_at < current_->recorded_at) current_ = &log;
  }
  return current_ != nullptr;
}

}  // namespace daybook::cluster::internal
