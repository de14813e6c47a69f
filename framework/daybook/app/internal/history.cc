#include "daybook/app/internal/history.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::app {
namespace {

using store::internal::TimelineId;

// Returns 0 if the log does not have the event.
absl::StatusOr<Position> PositionOfRevision(store::EventStore& log, const StreamId& stream, Revision revision) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, log.Head(stream));
  if (revision == Revision() || head.revision < revision) return Position();
  if (head.revision == revision) return head.position;
  const std::unique_ptr<store::EventCursor> events = log.ReadStream(stream, revision, store::Direction::kForwards);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
  return found ? events->event().position : Position();
}

void RemoveTagsUnless(absl::FunctionRef<bool(const TaggedRevision&)> is_held, Preconditions& conditions) {
  for (std::optional<EntityTags>* const header : {&conditions.if_match, &conditions.if_none_match}) {
    if (!header->has_value()) continue;
    EntityTags& tags = **header;
    std::vector<Revision> held;
    for (const std::string& text : tags.all) {
      const std::optional<TaggedRevision> tag = TaggedRevision::Parse(text);
      if (tag && is_held(*tag)) held.push_back(tag->revision);
    }
    std::sort(held.begin(), held.end());
    const auto is_lost = [&](Revision revision) { return !std::binary_search(held.begin(), held.end(), revision); };
    std::erase_if(tags.strong, is_lost);
    std::erase_if(tags.weak, is_lost);
  }
}

absl::Status TokenLost() {
  return WithReason(
      absl::InvalidArgumentError("The change that the consistency token names is not in the service's history: "
                                 "its data was restored or replaced. Read without the token, and send "
                                 "the write again if it is missing."),
      "CONSISTENCY_TOKEN_LOST");
}

absl::Status TimelineNotSeen() {
  return WithReason(absl::UnavailableError("This process has not seen the timeline of the consistency token yet. "
                                           "Try again."),
                    "NOT_YET_SHOWN");
}

}  // namespace

struct History::Impl {
  struct Log {
    store::internal::Timelines timelines;
    store::EventStore* store = nullptr;
    store::internal::LogIdentity identity;
  };

  // Where a revision is stored.
  struct Origin {
    const Log* log = nullptr;
    Position position;
  };

  // A damaged event counts as missing.
  absl::StatusOr<std::optional<Origin>> Find(const StreamId& stream, Revision revision) const
      ABSL_SHARED_LOCKS_REQUIRED(mu) {
    const absl::StatusOr<PartitionId> only = partition_of ? partition_of(stream) : absl::NotFoundError("");
    for (std::size_t i = 0; i < logs.size(); ++i) {
      if (logs[i].store == nullptr || (only.ok() && only->value() != i)) continue;
      const absl::StatusOr<Position> position = PositionOfRevision(*logs[i].store, stream, revision);
      if (absl::IsUnavailable(position.status())) return position.status();
      if (position.value_or(Position()) != Position()) return Origin{&logs[i], *position};
    }
    return std::nullopt;
  }

  absl::StatusOr<bool> Holds(const StreamId& stream, const TaggedRevision& tag) const {
    if (tag.timeline == current) return true;
    const absl::ReaderMutexLock lock(&mu);
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<Origin> origin, Find(stream, tag.revision));
    return origin && origin->log->timelines.Contains(tag.timeline, origin->position);
  }

  absl::Status Check(const ConsistencyToken& token) const {
    const absl::ReaderMutexLock lock(&mu);
    const auto is_another = [&](const Log& log) { return log.identity.id != 0 && log.identity.id != token.log; };
    if (token.log != 0 && std::any_of(logs.begin(), logs.end(), is_another)) return TokenLost();
    if (token.log != 0 && std::find(foreign.begin(), foreign.end(), token.log) != foreign.end()) return TokenLost();
    const auto is_repartitioned = [](const Log& log) { return log.identity.is_repartitioned(); };
    if (token.log == 0 && token.position != Position() && std::ranges::any_of(logs, is_repartitioned))
      return TokenLost();
    if (token.timeline == current) return absl::OkStatus();
    const bool has_log = std::any_of(logs.begin(), logs.end(), [](const Log& log) { return log.store != nullptr; });
    if (!has_log && token.timeline >> 32U > current >> 32U) return TimelineNotSeen();
    for (const LogPlace& place : token.places()) {
      const std::size_t partition = place.partition.value();
      if (partition >= logs.size() || !logs[partition].timelines.Contains(token.timeline, place.position)) {
        return TokenLost();
      }
    }
    return absl::OkStatus();
  }

  void Set(PartitionId partition, Log log) {
    const absl::MutexLock lock(&mu);
    if (logs.size() <= partition.value()) logs.resize(std::size_t{partition.value()} + 1);
    logs[partition.value()] = std::move(log);
    TimelineId latest = 0;
    for (const Log& one : logs) latest = std::max(latest, one.timelines.current());
    current = latest;
  }

  std::function<absl::StatusOr<PartitionId>(const StreamId&)> partition_of;
  std::atomic<TimelineId> current = 0;
  mutable absl::Mutex mu;
  std::vector<Log> logs ABSL_GUARDED_BY(mu);  // by partition
  std::vector<std::uint64_t> foreign ABSL_GUARDED_BY(mu);
};

History::History() : impl_(std::make_unique<Impl>()) {}
History::~History() = default;

std::uint64_t History::timeline() const { return impl_->current; }

void History::Follow(PartitionId partition, const store::internal::Timelines& timelines, store::EventStore* log) {
  // Without an identity, tokens are checked by their timeline alone.
  store::internal::LogIdentity identity;
  if (log != nullptr) identity = store::internal::ReadIdentity(*log).value_or(identity);
  impl_->Set(partition, {timelines, log, identity});
}

void History::LocateWith(std::function<absl::StatusOr<PartitionId>(const StreamId&)> partition_of) {
  impl_->partition_of = std::move(partition_of);
}

void History::FollowRemote(PartitionId partition, const store::internal::Timelines& timelines,
                           const store::internal::LogIdentity& identity) {
  impl_->Set(partition, {timelines, nullptr, identity});
}

void History::SetForeignLogs(std::vector<std::uint64_t> ids) {
  const absl::MutexLock lock(&impl_->mu);
  impl_->foreign = std::move(ids);
}

ConsistencyToken History::TokenOf(std::string_view category, const LogPlace& place) const {
  ConsistencyToken token{std::string(category), place.partition, place.position};
  token.timeline = impl_->current;
  const absl::ReaderMutexLock lock(&impl_->mu);
  if (place.partition.value() >= impl_->logs.size()) return token;
  // As when the event was written, so that a duplicate command gets the token of its first response.
  const Impl::Log& log = impl_->logs[place.partition.value()];
  token.timeline = log.timelines.At(place.position);
  if (place.position > log.identity.after) token.log = log.identity.id;
  return token;
}

absl::StatusOr<LogPlaces> History::PlacesOf(std::string_view category, std::size_t partitions,
                                            const std::vector<std::string_view>& tokens) const {
  DAYBOOK_ASSIGN_OR_RETURN(LogPlaces places, PlacesOfTokens(category, partitions, tokens));
  for (const std::string_view text : tokens) {
    if (const auto token = ConsistencyToken::Parse(text)) DAYBOOK_RETURN_IF_ERROR(impl_->Check(*token));
  }
  return places;
}

std::string History::TagOf(const StreamId& stream, Revision revision, std::string_view model,
                           std::uint64_t first) const {
  return TagOf(std::span(&stream, 1), revision, model, first);
}

std::string History::TagOf(std::span<const StreamId> streams, Revision revision, std::string_view model,
                           std::uint64_t first) const {
  const TimelineId current = impl_->current;
  std::optional<TimelineId> latest;
  if (current != 0) {
    const absl::ReaderMutexLock lock(&impl_->mu);
    for (const StreamId& stream : streams) {
      const std::optional<Impl::Origin> origin = impl_->Find(stream, revision).value_or(std::nullopt);
      if (origin) latest = std::max(latest.value_or(0), origin->log->timelines.At(origin->position));
    }
  }
  return TaggedRevision{revision, latest.value_or(current)}.Encode(model, first);
}

absl::StatusOr<Preconditions> History::ResolveTags(Preconditions conditions, const StreamId& stream) const {
  absl::Status failure;
  const auto is_held = [&](const TaggedRevision& tag) {
    const absl::StatusOr<bool> held = failure.ok() ? impl_->Holds(stream, tag) : failure;
    failure = held.status();
    return held.value_or(false);
  };
  RemoveTagsUnless(is_held, conditions);
  DAYBOOK_RETURN_IF_ERROR(failure);
  return conditions;
}

}  // namespace daybook::app
