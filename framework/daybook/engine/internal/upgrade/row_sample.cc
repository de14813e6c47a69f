#include "daybook/engine/internal/upgrade/row_sample.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/engine/internal/upgrade/log_sample.h"
#include "daybook/projection/internal/dry_run.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/v1/row_sample.pb.h"

namespace daybook::app::internal {
namespace {

using projection::internal::Rebuilds;
using SampleStream = v1::RowSample::Stream;
using EventVisitor = absl::FunctionRef<void(const store::EventView&)>;

constexpr std::uint64_t kRowSampleRuns = 512;      // of all logs
constexpr std::uint64_t kFirstEventsMax = 16'384;  // of all logs, if they cannot be read at other places
constexpr absl::Duration kFirstEventsWait = absl::Seconds(5);
constexpr std::size_t kRowStreamsPerType = 16;
constexpr std::uint64_t kEdgeEvents = 16;  // a long stream is represented by so many of its first and last events
constexpr std::uint64_t kRowSampleEventsMax = 2048;
constexpr std::size_t kRowSampleBytesMax = std::size_t{4} << 20;
constexpr std::size_t kSampledEventBytesMax = std::size_t{16} << 10;

struct ChosenStream {
  std::string id;
  PartitionId partition;
  std::uint64_t last = 0;  // the revision that ends the command with the chosen event

  bool Includes(Revision revision) const {
    return revision.value() <= last && (revision.value() <= kEdgeEvents || revision.value() + kEdgeEvents > last);
  }
};

absl::Status CheckNotStopping(const std::stop_token& stop) {
  return stop.stop_requested() ? absl::CancelledError("the service is stopping") : absl::OkStatus();
}

std::string RowSamplePath(const Engine& engine) {
  return absl::StrCat(engine.directory().path, "/", store::internal::kRowSampleFile);
}

// A missing or damaged file gives an empty sample.
v1::RowSample ReadRowSample(const Engine& engine) {
  std::ifstream file(RowSamplePath(engine), std::ios::binary);
  v1::RowSample sample;
  return sample.ParseFromIstream(&file) ? sample : v1::RowSample();
}

// Returns null for the streams of processes, whose personal values have no marks.
const AggregatePart* SampledAggregateOf(Engine& engine, std::string_view stream) {
  const std::vector<AggregatePart>& aggregates = EngineCore::Of(engine).aggregates();
  const auto found = std::ranges::find(aggregates, stream.substr(0, stream.find('/')), &AggregatePart::category);
  return found == aggregates.end() || found->fold.instance_state != nullptr ? nullptr : &*found;
}

// Adds the event without its personal values, unless it is large or cannot be read.
void AddToSample(Engine& engine, const store::EventView& event, SampleStream& stream) {
  const AggregatePart* const aggregate = SampledAggregateOf(engine, event.stream);
  if (aggregate == nullptr || event.envelope.size() + event.data.size() > kSampledEventBytesMax) return;
  absl::StatusOr<store::internal::EventReplacement> blank;
  const absl::Status thrown =
      runtime::internal::GuardUserCode("an upcaster", [&] { blank = WithoutPersonalData(*aggregate, event); });
  if (!thrown.ok() || !blank.ok()) return;
  v1::RowSample::Event& added = *stream.add_events();
  added.set_position(event.position.value());
  added.set_index(event.index);
  added.set_count(event.count);
  added.set_type(blank->type);
  added.set_envelope(std::string(event.envelope));
  added.set_data(blank->data);
}

std::vector<store::EventView> ViewsOf(const SampleStream& stream) {
  std::vector<store::EventView> views;
  for (const v1::RowSample::Event& event : stream.events()) {
    views.push_back({stream.id(), Revision(views.size() + 1), Position(event.position()), event.index(), event.count(),
                     event.type(), event.envelope(), event.data()});
  }
  return views;
}

void SetDigests(Engine& engine, SampleStream& stream) {
  const auto digests = projection::internal::DryRun(engine.models(), PartitionId(stream.partition()), ViewsOf(stream));
  stream.clear_digests();
  stream.mutable_digests()->insert(digests.begin(), digests.end());
}

// A query service can only follow its events from their start.
absl::Status VisitFirstEvents(Engine& engine, PartitionId partition, const std::stop_token& stop, EventVisitor visit) {
  projection::EventSource& source = *Rebuilds::Of(engine.models()).runner().sources[partition.value()];
  const Position end = std::min(source.end(), Position(kFirstEventsMax / engine.partitions().size()));
  DAYBOOK_ASSIGN_OR_RETURN(const auto feed, source.Open({}));
  const std::stop_callback cancel(stop, [&feed] { feed->Cancel(); });
  for (Position reached; reached < end;) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventView> events, feed->NextBatch({}, kFirstEventsWait));
    if (events.empty()) return absl::UnavailableError("the first events do not arrive");
    for (const store::EventView& event : events) visit(event);
    reached = events.back().position;
  }
  return absl::OkStatus();
}

// A change often concerns one rare event type, so the result begins with one stream of each type.
absl::StatusOr<std::vector<ChosenStream>> ChooseRowStreams(Engine& engine, const std::stop_token& stop) {
  EngineCore& core = EngineCore::Of(engine);
  std::map<std::string, std::map<std::uint64_t, ChosenStream>> by_type;  // by hash, so the choice is random
  for (PartitionId partition; partition.value() < engine.partitions().size(); partition = partition.Next()) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    const auto offer = [&](const store::EventView& event) {
      if (SampledAggregateOf(engine, event.stream) == nullptr) return;
      auto& streams = by_type[std::string(event.type)];
      streams[Hash64(absl::StrCat(ToAbsl(event.stream), ToAbsl(event.type)))] = {
          std::string(event.stream), partition, event.revision.value() + event.count - event.index - 1};
      if (streams.size() > kRowStreamsPerType) streams.erase(streams.rbegin()->first);
    };
    DAYBOOK_RETURN_IF_ERROR(core.has_external_events() ? VisitFirstEvents(engine, partition, stop, offer)
                                                       : SampleLog(core.raw_log(partition),
                                                                   kRowSampleRuns / engine.partitions().size(), offer));
  }
  std::vector<ChosenStream> chosen;
  std::uint64_t events = 0;
  for (std::size_t round = 0; round < kRowStreamsPerType; ++round) {
    for (auto& [type, streams] : by_type) {
      if (streams.empty() || events >= kRowSampleEventsMax) continue;
      chosen.push_back(std::move(streams.extract(streams.begin()).mapped()));
      events += std::min(chosen.back().last, 2 * kEdgeEvents);
    }
  }
  return chosen;
}

absl::Status ReadFromLog(Engine& engine, const ChosenStream& chosen, SampleStream& stream) {
  store::EventStore& log = EngineCore::Of(engine).raw_log(chosen.partition);
  const StreamId id = StreamId::Parse(chosen.id).value_or(StreamId());
  const auto read = [&](std::uint64_t first, std::uint64_t last) {
    const auto cursor = log.ReadStream(id, Revision(first), store::Direction::kForwards);
    return store::internal::ForEachEvent(*cursor, [&](const store::EventView& event) {
      AddToSample(engine, event, stream);
      return event.revision.value() < last;
    });
  };
  if (chosen.last <= 2 * kEdgeEvents) return read(1, chosen.last);
  DAYBOOK_RETURN_IF_ERROR(read(1, kEdgeEvents));
  return read(chosen.last - kEdgeEvents + 1, chosen.last);
}

// Returns the events of each chosen stream, in the same order.
absl::StatusOr<std::vector<SampleStream>> ReadChosen(Engine& engine, const std::vector<ChosenStream>& chosen,
                                                     const std::stop_token& stop) {
  std::vector<SampleStream> streams(chosen.size());
  std::multimap<std::string_view, std::size_t> numbers;
  const bool has_log = !EngineCore::Of(engine).has_external_events();
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    streams[i].set_id(chosen[i].id);
    streams[i].set_partition(chosen[i].partition.value());
    numbers.emplace(chosen[i].id, i);
    if (has_log) DAYBOOK_RETURN_IF_ERROR(ReadFromLog(engine, chosen[i], streams[i]));
  }
  for (PartitionId partition; !has_log && partition.value() < engine.partitions().size();
       partition = partition.Next()) {
    DAYBOOK_RETURN_IF_ERROR(VisitFirstEvents(engine, partition, stop, [&](const store::EventView& event) {
      for (auto [one, end] = numbers.equal_range(event.stream); one != end; ++one) {
        if (chosen[one->second].Includes(event.revision)) AddToSample(engine, event, streams[one->second]);
      }
    }));
  }
  return streams;
}

// Removes the values of fields that this build has marked as personal. The stream's digests are then unknown.
void BlankAgain(Engine& engine, SampleStream& stream) {
  SampleStream blank;
  for (const store::EventView& event : ViewsOf(stream)) AddToSample(engine, event, blank);
  const auto is_same = [](const v1::RowSample::Event& one, const v1::RowSample::Event& other) {
    return one.type() == other.type() && one.data() == other.data();
  };
  if (std::ranges::equal(blank.events(), stream.events(), is_same)) return;
  stream.mutable_events()->Swap(blank.mutable_events());
  stream.clear_digests();
}

}  // namespace

absl::Status RenewRowSample(Engine& engine, const std::stop_token& stop) {
  v1::RowSample sample;
  for (const LogPlace& end : engine.LogEnds()) sample.set_log_events(sample.log_events() + end.position.value());
  const bool has_models = !projection::internal::DryRun(engine.models(), PartitionId(), {}).empty();
  if (!has_models || sample.log_events() == 0 || sample.log_events() == ReadRowSample(engine).log_events())
    return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ChosenStream> chosen, ChooseRowStreams(engine, stop));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<SampleStream> streams, ReadChosen(engine, chosen, stop));
  std::size_t bytes = 0;
  for (SampleStream& stream : streams) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    bytes += stream.ByteSizeLong();
    if (bytes > kRowSampleBytesMax) break;
    SetDigests(engine, stream);
    *sample.add_streams() = std::move(stream);
  }
  if (sample.streams().empty()) return absl::OkStatus();
  return daybook::internal::ReplaceFile(RowSamplePath(engine), sample.SerializeAsString());
}

absl::Status CheckRowSample(Engine& engine, absl::FunctionRef<void(const std::string& model)> on_rebuild) {
  v1::RowSample sample = ReadRowSample(engine);
  if (sample.streams().empty()) return absl::OkStatus();
  std::set<std::string> changed;
  for (SampleStream& stream : *sample.mutable_streams()) {
    BlankAgain(engine, stream);
    const auto earlier = stream.digests();
    SetDigests(engine, stream);
    for (const auto& [model, digest] : stream.digests()) {
      if (earlier.contains(model) && earlier.at(model) != digest) changed.insert(model);
    }
  }
  Rebuilds& rebuilds = Rebuilds::Of(engine.models());
  for (const std::string& model : changed) {
    if (!rebuilds.ServesEarlierRows(model)) continue;
    if (const absl::Status readable = rebuilds.CheckFirstEvents(); absl::IsFailedPrecondition(readable))
      return Annotate(readable, absl::StrCat("this program makes other rows for the read model ", model));
    DAYBOOK_RETURN_IF_ERROR(rebuilds.Request(model, Rebuilds::OldRows::kWrong));
    on_rebuild(model);
  }
  return daybook::internal::ReplaceFile(RowSamplePath(engine), sample.SerializeAsString());
}

}  // namespace daybook::app::internal
