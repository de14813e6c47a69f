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

using projection::internal::EventExample;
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

bool IsSampled(const EventExample& chosen, Revision revision) {
  return revision.value() <= chosen.last &&
         (revision.value() <= kEdgeEvents || revision.value() + kEdgeEvents > chosen.last);
}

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

absl::Status WriteRowSample(const Engine& engine, const v1::RowSample& sample) {
  return daybook::internal::ReplaceFile(RowSamplePath(engine), sample.SerializeAsString());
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
absl::StatusOr<std::vector<EventExample>> ChooseRowStreams(Engine& engine, const std::stop_token& stop) {
  EngineCore& core = EngineCore::Of(engine);
  std::map<std::string, std::map<std::uint64_t, EventExample>> by_type;  // by hash, so the choice is random
  for (PartitionId partition; partition.value() < engine.partitions().size(); partition = partition.Next()) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    const auto offer = [&](const store::EventView& event) {
      if (SampledAggregateOf(engine, event.stream) == nullptr) return;
      auto& streams = by_type[std::string(event.type)];
      streams[Hash64(absl::StrCat(ToAbsl(event.stream), ToAbsl(event.type)))] = EventExample::Of(event, partition);
      if (streams.size() > kRowStreamsPerType) streams.erase(streams.rbegin()->first);
    };
    DAYBOOK_RETURN_IF_ERROR(core.has_external_events() ? VisitFirstEvents(engine, partition, stop, offer)
                                                       : SampleLog(core.raw_log(partition),
                                                                   kRowSampleRuns / engine.partitions().size(), offer));
  }
  std::vector<EventExample> chosen;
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

SampleStream EmptyStreamFor(const EventExample& chosen) {
  SampleStream stream;
  stream.set_id(chosen.stream);
  stream.set_partition(chosen.partition.value());
  stream.set_chosen_for(chosen.type);
  return stream;
}

bool HasStreamFor(const v1::RowSample& sample, const std::string& type) {
  return std::ranges::contains(sample.streams(), type, &SampleStream::chosen_for);
}

absl::Status ReadFromLog(Engine& engine, const EventExample& chosen, SampleStream& stream) {
  store::EventStore& log = EngineCore::Of(engine).raw_log(chosen.partition);
  const StreamId id = StreamId::Parse(chosen.stream).value_or(StreamId());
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
absl::StatusOr<std::vector<SampleStream>> ReadChosen(Engine& engine, const std::vector<EventExample>& chosen,
                                                     const std::stop_token& stop) {
  std::vector<SampleStream> streams(chosen.size());
  std::multimap<std::string_view, std::size_t> numbers;
  const bool has_log = !EngineCore::Of(engine).has_external_events();
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    streams[i] = EmptyStreamFor(chosen[i]);
    numbers.emplace(chosen[i].stream, i);
    if (has_log) DAYBOOK_RETURN_IF_ERROR(ReadFromLog(engine, chosen[i], streams[i]));
  }
  for (PartitionId partition; !has_log && partition.value() < engine.partitions().size();
       partition = partition.Next()) {
    DAYBOOK_RETURN_IF_ERROR(VisitFirstEvents(engine, partition, stop, [&](const store::EventView& event) {
      for (auto [one, end] = numbers.equal_range(event.stream); one != end; ++one) {
        if (IsSampled(chosen[one->second], event.revision)) AddToSample(engine, event, streams[one->second]);
      }
    }));
  }
  return streams;
}

// Returns false if this build has marked a field as personal, or reads an event differently.
bool WouldSampleAlike(Engine& engine, const SampleStream& stream) {
  SampleStream again;
  for (const store::EventView& event : ViewsOf(stream)) AddToSample(engine, event, again);
  return std::ranges::equal(again.events(), stream.events(), [](const auto& one, const auto& other) {
    return one.type() == other.type() && one.data() == other.data();
  });
}

}  // namespace

absl::Status RenewRowSample(Engine& engine, const std::stop_token& stop) {
  const v1::RowSample last = ReadRowSample(engine);
  v1::RowSample sample;
  for (const LogPlace& end : engine.LogEnds()) sample.set_log_events(sample.log_events() + end.position.value());
  const bool has_models = !projection::internal::DryRun(engine.models(), PartitionId(), {}).empty();
  if (!has_models || sample.log_events() == 0 || sample.log_events() == last.log_events()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<EventExample> chosen, ChooseRowStreams(engine, stop));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<SampleStream> streams, ReadChosen(engine, chosen, stop));
  std::size_t bytes = 0;
  for (SampleStream& stream : streams) {
    DAYBOOK_RETURN_IF_ERROR(CheckNotStopping(stop));
    bytes += stream.ByteSizeLong();
    if (bytes > kRowSampleBytesMax) break;
    SetDigests(engine, stream);
    *sample.add_streams() = std::move(stream);
  }
  for (const SampleStream& stream : last.streams()) {
    if (!HasStreamFor(sample, stream.chosen_for())) *sample.add_streams() = stream;
  }
  return sample.streams().empty() ? absl::OkStatus() : WriteRowSample(engine, sample);
}

absl::Status ExtendRowSample(Engine& engine, std::size_t& known_types) {
  const std::vector<EventExample> examples = Rebuilds::Of(engine.models()).runner().first_events.examples();
  if (examples.size() == known_types) return absl::OkStatus();
  v1::RowSample sample = ReadRowSample(engine);
  const int streams = sample.streams_size();
  absl::Status read;
  for (const EventExample& example : examples) {
    if (!read.ok() || HasStreamFor(sample, example.type) || SampledAggregateOf(engine, example.stream) == nullptr)
      continue;
    SampleStream stream = EmptyStreamFor(example);
    read = ReadFromLog(engine, example, stream);
    if (!read.ok()) continue;
    SetDigests(engine, stream);
    *sample.add_streams() = std::move(stream);
  }
  if (sample.streams_size() > streams) DAYBOOK_RETURN_IF_ERROR(WriteRowSample(engine, sample));
  if (!absl::IsUnavailable(read)) known_types = examples.size();
  return read;
}

absl::Status CheckRowSample(Engine& engine, absl::FunctionRef<void(const std::string& model)> on_rebuild) {
  const v1::RowSample last = ReadRowSample(engine);
  if (last.streams().empty()) return absl::OkStatus();
  v1::RowSample sample;  // without log_events, so it is renewed soon
  std::set<std::string> changed;
  for (const SampleStream& earlier : last.streams()) {
    if (!WouldSampleAlike(engine, earlier)) continue;
    SampleStream& stream = *sample.add_streams() = earlier;
    SetDigests(engine, stream);
    for (const auto& [model, digest] : stream.digests()) {
      if (earlier.digests().contains(model) && earlier.digests().at(model) != digest) changed.insert(model);
    }
  }
  Rebuilds& rebuilds = Rebuilds::Of(engine.models());
  for (const std::string& model : changed) {
    if (!rebuilds.ServesEarlierRows(model)) continue;
    if (const absl::Status readable = rebuilds.CheckFirstEvents(); absl::IsFailedPrecondition(readable))
      return Annotate(readable, absl::StrCat("this program produces different rows for the read model ", model));
    DAYBOOK_RETURN_IF_ERROR(rebuilds.Request(model, Rebuilds::OldRows::kWrong));
    on_rebuild(model);
  }
  return WriteRowSample(engine, sample);
}

}  // namespace daybook::app::internal
