#include "daybook/engine/internal/upgrade/fold_sample.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/engine/internal/upgrade/log_sample.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/store/internal/split_streams.h"

namespace daybook::app::internal {
namespace {

using runtime::internal::StateBox;

constexpr std::uint64_t kFoldSampleRuns = 2048;  // of all logs
constexpr std::size_t kStreamsPerEventType = 50;
constexpr std::uint64_t kStreamEventsMax = 1'000'000;
constexpr std::uint64_t kSampleEventsMax = 2'000'000;

struct SampledStream {
  StreamId id;
  store::EventStore* log = nullptr;
};
using SampledStreams = std::map<std::uint64_t, SampledStream>;  // by hash, so the first ones are a random choice

// A change often concerns one rare event type, so each type gets its share.
SampledStreams ChooseStreams(const FoldSample& sample, absl::Status& unread) {
  const std::string prefix = sample.aggregate.category + "/";
  std::map<std::string, SampledStreams> by_type;
  for (store::EventStore* const log : sample.logs) {
    unread.Update(SampleLog(*log, kFoldSampleRuns / sample.logs.size(), [&](const store::EventView& event) {
      if (!event.stream.starts_with(prefix)) return;
      SampledStreams& streams = by_type[std::string(event.type)];
      streams[Hash64(event.stream)] = {StreamId::Parse(event.stream).value_or(StreamId()), log};
      if (streams.size() > kStreamsPerEventType) streams.erase(streams.rbegin()->first);
    }));
  }
  SampledStreams all;
  for (auto& [type, streams] : by_type) all.merge(streams);
  return all;
}

// Folds the events after `folded` into the state, up to `last`.
absl::Status FoldUpTo(const FoldSample& sample, const SampledStream& stream, Revision folded, Revision last,
                      StateBox& state) {
  const auto cursor = stream.log->ReadStream(stream.id, folded.Next(), store::Direction::kForwards);
  for (; folded < last; folded = folded.Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) return absl::UnavailableError("the log is behind a stored state of " + stream.id.text());
    DAYBOOK_RETURN_IF_ERROR(sample.ops.Fold(cursor->event().type, cursor->event().data, state));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<StateBox>> RefoldTo(const FoldSample& sample, const SampledStream& stream,
                                                   Revision last) {
  std::unique_ptr<StateBox> state = sample.ops.NewState();
  DAYBOOK_RETURN_IF_ERROR(FoldUpTo(sample, stream, Revision(), last, *state));
  return state;
}

// A snapshot from before `erasure` is evolved up to there first, as a load would do.
absl::StatusOr<bool> HasOtherSnapshot(const FoldSample& sample, const SampledStream& stream, Revision erasure) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto loaded, LoadSnapshot(*stream.log, sample.ops, stream.id));
  if (!loaded) return false;
  if (loaded->revision < erasure)
    DAYBOOK_RETURN_IF_ERROR(FoldUpTo(sample, stream, loaded->revision, erasure, *loaded->state));
  DAYBOOK_ASSIGN_OR_RETURN(const auto refolded, RefoldTo(sample, stream, std::max(loaded->revision, erasure)));
  return sample.ops.SerializeState(*loaded->state) != sample.ops.SerializeState(*refolded);
}

// Returns the revision of the stream's last erasing event, or 0.
absl::StatusOr<Revision> FindLastErasure(store::EventStore& log, const StreamId& stream,
                                         const codec::Upcasters& upcasters) {
  bus::internal::ErasingTypes types;
  Revision erasure;
  const auto cursor = log.ReadStream(stream, Revision(), store::Direction::kBackwards);
  DAYBOOK_RETURN_IF_ERROR(store::internal::ForEachEvent(*cursor, [&](const store::EventView& event) {
    if (types.Has(event.type, upcasters)) erasure = event.revision;
    return erasure == Revision();
  }));
  return erasure;
}

// Adds an error to `unread`, except for damage and an Evolve that throws. Those are reported where the stream is used.
void NoteUnread(const absl::Status& error, absl::Status& unread) {
  if (!absl::IsDataLoss(error) && !absl::IsInternal(error) && !absl::IsNotFound(error)) unread.Update(error);
}

// Returns where the stream has another state, or "". Rows from before `erasure` are left out. A model that cannot be
// read is not asked again.
std::string FindOtherState(const FoldSample& sample, const SampledStream& stream, Revision erasure,
                           std::map<std::string, absl::Status>& unread) {
  const absl::StatusOr<bool> in_snapshot = HasOtherSnapshot(sample, stream, erasure);
  if (in_snapshot.value_or(false)) return "its snapshot";
  NoteUnread(in_snapshot.status(), unread[""]);
  Revision row_revision;
  const auto refold = [&](Revision revision) -> absl::StatusOr<std::unique_ptr<Message>> {
    row_revision = revision;
    DAYBOOK_ASSIGN_OR_RETURN(const auto state, RefoldTo(sample, stream, revision));
    return sample.MessageOf(*state);
  };
  for (const FoldSample::Rows& rows : sample.rows) {
    if (!unread[rows.model].ok()) continue;
    const absl::StatusOr<bool> in_row = rows.has_other_state(stream.id, refold);
    if (in_row.value_or(false) && row_revision >= erasure) return "the read model " + rows.model;
    NoteUnread(in_row.status(), unread[rows.model]);
  }
  return "";
}

absl::StatusOr<std::string> CompareStreams(const FoldSample& sample, const SampledStreams& streams,
                                           std::optional<std::uint64_t> events_left, const std::stop_token& stop) {
  std::map<std::string, absl::Status> unread;  // by model; "" stands for the logs
  for (const auto& [hash, stream] : streams) {
    if (stop.stop_requested()) return absl::CancelledError("the service is stopping");
    if (sample.pause) sample.pause();
    if (events_left) {
      const absl::StatusOr<store::StreamHead> head = stream.log->Head(stream.id);
      NoteUnread(head.status(), unread[""]);
      if (!head.ok() || head->revision.value() > std::min(*events_left, kStreamEventsMax)) continue;
      *events_left -= head->revision.value();
    }
    for (Revision erasure;;) {
      const std::string place = FindOtherState(sample, stream, erasure, unread);
      if (place.empty() || (sample.skips && sample.skips(stream.id))) break;
      // This comes last, to see an erasure in between.
      DAYBOOK_ASSIGN_OR_RETURN(const Revision last,
                               FindLastErasure(*stream.log, stream.id, sample.aggregate.upcasters));
      if (last <= erasure) return sample.Describe(stream.id, place);
      erasure = last;
    }
  }
  for (const auto& [model, error] : unread) DAYBOOK_RETURN_IF_ERROR(error);
  return "";
}

}  // namespace

absl::StatusOr<bool> HasErasure(store::EventStore& log, const StreamId& stream, const codec::Upcasters& upcasters) {
  DAYBOOK_ASSIGN_OR_RETURN(const Revision erasure, FindLastErasure(log, stream, upcasters));
  return erasure != Revision();
}

std::unique_ptr<Message> FoldSample::MessageOf(const StateBox& state) const {
  std::unique_ptr<Message> message(aggregate.fold.empty->New());
  message->CopyFrom(ops.UseOf(state, nullptr).state);
  return message;
}

std::string FoldSample::Describe(const StreamId& stream, const std::string& place) const {
  return absl::StrCat("the snapshots and state rows of ", aggregate.category, ": this program's Evolve gives ",
                      stream.text(), " another state than ", place, " has",
                      takes_all ? "" : ", but kFoldVersion is unchanged. Raise it with each such change");
}

absl::StatusOr<std::string> FoldSample::FindDifference(const std::stop_token& stop) const {
  absl::Status unread;
  DAYBOOK_ASSIGN_OR_RETURN(std::string difference,
                           CompareStreams(*this, ChooseStreams(*this, unread), kSampleEventsMax, stop));
  for (store::EventStore* const log : logs) {
    const Position end = takes_all && !rows.empty() ? log->DurableWatermark() : Position();
    for (Position after; after < end && difference.empty(); after = after.Plus(kLogPageEvents)) {
      DAYBOOK_ASSIGN_OR_RETURN(difference, ComparePage(*log, after, stop));
    }
  }
  if (difference.empty()) DAYBOOK_RETURN_IF_ERROR(unread);
  return difference;
}

absl::StatusOr<std::string> FoldSample::ComparePage(store::EventStore& log, Position after,
                                                    const std::stop_token& stop) const {
  const std::string prefix = aggregate.category + "/";
  SampledStreams streams;
  DAYBOOK_RETURN_IF_ERROR(ReadLogPage(log, after, [&](const store::EventView& event) {
    if (event.revision == Revision(1) && event.stream.starts_with(prefix))
      streams[Hash64(event.stream)] = {StreamId::Parse(event.stream).value_or(StreamId()), &log};
  }));
  return CompareStreams(*this, streams, std::nullopt, stop);
}

std::vector<std::string> ModelsFolding(const ServiceParts& parts, const std::string& category) {
  std::vector<std::string> names;
  for (const ModelPart& model : parts.models) {
    if (model.is_external || !model.process.empty() || (model.is_wanted && !model.is_wanted())) continue;
    if (std::ranges::any_of(model.folded, [&](const auto& one) { return one.first == category; }))
      names.push_back(model.name);
  }
  return names;
}

}  // namespace daybook::app::internal
