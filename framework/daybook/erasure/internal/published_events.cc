// Decides which events a publisher takes from the filtered log.
//
// A reader that has a stream's original events needs the later ones unchanged too, because it may find its copies by
// their values. So a stream is filtered only if it is erased before its first event is published, or if a restore has
// undone its erasure.
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::erasure::internal {
namespace {

class PublishedEvents final : public bus::internal::EventFilter {
 public:
  PublishedEvents(app::Engine& engine, const std::vector<AggregatePart>& aggregates, PartitionId partition)
      : engine_(engine),
        rules_(aggregates),
        partition_(*engine.partitions()[partition.value()]),
        filtered_(engine.log(partition)),
        lost_(app::internal::EngineCore::Of(engine).withheld()),
        source_(absl::StrCat("daybook.filtered.", partition.value(), "-of-", engine.partitions().size())) {}

  absl::Status Resume() override {
    DAYBOOK_ASSIGN_OR_RETURN(const auto stored, partition_.store().FindInputPosition(source_));
    std::uint64_t end = 0;
    if (stored && absl::SimpleAtoi(*stored, &end) && Position(end) > noted_end_) inherited_end_ = Position(end);
    return absl::OkStatus();
  }

  void BeginBatch() override { replacements_.clear(); }

  absl::Status Apply(store::EventView& event) override {
    if (!rules_.IsErasable(event.stream) || (event.revision != Revision(1) && !IsFiltered(event))) {
      return absl::OkStatus();
    }
    const StreamId stream = StreamId::Parse(event.stream).value_or(StreamId());
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, app::internal::EngineCore::Of(engine_).HidesValuesOf(stream));
    if (!is_erased) return absl::OkStatus();
    if (event.revision == Revision(1) || IsLost(event)) NoteFiltered(stream);
    return Replace(stream, event);
  }

  store::EventStore& LogOf(const store::EventView& event) override {
    return IsFiltered(event) ? filtered_ : partition_.store();
  }

 private:
  bool IsLost(const store::EventView& event) const { return lost_ != nullptr && lost_->streams.contains(event.stream); }

  bool IsFiltered(const store::EventView& event) const {
    if (event.position <= inherited_end_ || IsLost(event)) return true;
    const auto end = ends_.find(event.stream);
    return end != ends_.end() && event.position <= end->second;
  }

  void NoteFiltered(const StreamId& stream) {
    const Position end = partition_.store().DurableWatermark();
    ends_[stream.text()] = end;
    if (end <= noted_end_) return;
    noted_end_ = end;
    bus::internal::StoreInputLater(partition_, {source_, absl::StrCat(end.value())});
  }

  absl::Status Replace(const StreamId& stream, store::EventView& event) {
    const auto cursor = filtered_.ReadStream(stream, event.revision, store::Direction::kForwards);
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
    if (!has_event) return absl::DataLossError(absl::StrCat(stream.text(), " lacks an event of the log"));
    const store::EventView& shown = cursor->event();
    if (shown.data.empty() && !event.data.empty()) DAYBOOK_RETURN_IF_ERROR(CheckRewritable(event));
    replacements_.push_back({std::string(shown.type), std::string(shown.data)});
    event.type = replacements_.back().type;
    event.data = replacements_.back().data;
    return absl::OkStatus();
  }

  // The filtered log empties an event that it cannot rewrite. On a topic, its other fields would be lost for good.
  absl::Status CheckRewritable(const store::EventView& event) const {
    absl::Status result;
    const absl::Status thrown = runtime::internal::GuardUserCode("an upcaster", [&] {
      result = app::internal::WithoutPersonalData(*rules_.AggregateOf(event.stream), event).status();
    });
    result.Update(thrown);
    return Annotate(result, absl::StrCat(ToAbsl(event.stream), " cannot be published without its erased values"));
  }

  app::Engine& engine_;
  const Rules rules_;
  runtime::Partition& partition_;
  store::EventStore& filtered_;
  const std::shared_ptr<const app::internal::Withheld> lost_;  // as of the start; may be null
  const std::string source_;                                   // of the input row that holds noted_end_

  StringMap<Position> ends_;  // by stream: its events are filtered up to here
  Position noted_end_;        // the highest of ends_
  Position inherited_end_;    // that of an earlier publisher, whose streams are unknown, so all are filtered
  std::deque<store::internal::EventReplacement> replacements_;
};

}  // namespace

std::unique_ptr<bus::internal::EventFilter> NewPublisherFilter(app::Engine& engine,
                                                               const std::vector<AggregatePart>& aggregates,
                                                               PartitionId partition) {
  if (&engine.log(partition) == &app::internal::EngineCore::Of(engine).raw_log(partition)) return nullptr;
  return std::make_unique<PublishedEvents>(engine, aggregates, partition);
}

}  // namespace daybook::erasure::internal
