#include "daybook/forwarding/internal/page_writer.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::forwarding {

LogPageWriter::LogPageWriter(store::EventStore& log, std::uint64_t bytes_max, Events& page)
    : log_(log), bytes_max_(std::clamp<std::uint64_t>(bytes_max, 1, kBytesMax)), page_(page) {}

absl::Status LogPageWriter::AddAfter(Position after, std::uint64_t events_max, absl::Duration timeout,
                                     const Types& skipped) {
  const auto reader = log_.Subscribe(after.Next());
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, reader->NextBatch({events_max, bytes_max_, &codec::IsPart}, timeout));
  const auto is_skipped = [&skipped](const store::EventView& event) {
    return absl::c_linear_search(skipped, event.type);
  };
  for (auto first = events.begin(); first != events.end();) {
    const auto end = std::find_if(first + 1, events.end(), [](const auto& event) { return event.index == 0; });
    if (end == events.end() || !std::all_of(first, end, is_skipped)) {
      std::for_each(first, end, [this](const store::EventView& event) { Add(event); });
    }
    first = end;
  }
  return absl::OkStatus();
}

absl::Status LogPageWriter::AddByIndex(store::FeedIndex::Needed needed) {
  needed.events.push_back(needed.until);
  for (const Position position : needed.events) {
    if (position <= last_) continue;
    if (is_full()) break;
    DAYBOOK_RETURN_IF_ERROR(AddCommandAt(position));
  }
  return absl::OkStatus();
}

absl::Status LogPageWriter::AddCommandAt(Position position) {
  while (true) {
    const auto reader = log_.Subscribe(position);
    DAYBOOK_ASSIGN_OR_RETURN(const auto events, reader->NextBatch({.events_max = 1}, absl::ZeroDuration()));
    if (events.empty()) return absl::UnavailableError("its replica is behind its read models");
    if (events.front().index == 0) {
      for (const store::EventView& event : events) Add(event);
      return absl::OkStatus();
    }
    position = Position(position.value() - events.front().index);
  }
}

v1::ReadAnswer::Event& LogPageWriter::AddUnnamed(const store::EventView& event) {
  v1::ReadAnswer::Event& sent = *page_.Add();
  sent.set_revision(event.revision.value());
  sent.set_position(event.position.value());
  sent.set_index(event.index);
  sent.set_count(event.count);
  sent.mutable_type()->assign(event.type);
  sent.mutable_envelope()->assign(event.envelope);
  sent.mutable_data()->assign(event.data);
  bytes_ += event.envelope.size() + event.data.size();
  last_ = event.position;
  return sent;
}

}  // namespace daybook::forwarding
