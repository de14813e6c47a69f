#include "daybook/api/internal/event_history.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {

namespace {

constexpr std::size_t kHistoryPageBytesMax = 1 << 20;  // as stored; a page has at least one event
constexpr ReplayLimits kStateAtLimits = {.events_max = 100'000, .bytes_max = 64 << 20};

absl::Status CheckHistoryCaller(const Api& api, const HistoryRoute& route, const Caller& caller) {
  DAYBOOK_RETURN_IF_ERROR(Condition::Bind(route.required, caller).status());
  if (api.write_refusal.ok()) return absl::OkStatus();
  return WithReason(absl::UnimplementedError("This process has no log to read a history from. Ask the command "
                                             "service, or start both with --writes_address."),
                    "NOT_SERVED_HERE");
}

absl::Status CheckHistoryRequest(const Api& api, const HistoryRoute& route, const Caller& caller,
                                 const PageRequest& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckHistoryCaller(api, route, caller));
  if (!request.filters.empty()) return BadParameter(request.filters.front().first, "there is no such parameter here.");
  return CheckLimit(request.limit);
}

absl::Status ReplicaIsBehind() {
  return WithReason(absl::UnavailableError("This replica has not caught up with the stream. Try again."),
                    "NOT_YET_SHOWN");
}

// Returns the current state of a stream, given a head that it has reached.
using CurrentStateLoader = absl::FunctionRef<absl::StatusOr<std::unique_ptr<Message>>(Revision head)>;

// Returns the stream's last revision, if the caller may read it.
absl::StatusOr<Revision> ReadableHead(Engine& engine, const StreamId& stream, const Condition& condition,
                                      CurrentStateLoader load) {
  DAYBOOK_RETURN_IF_ERROR(engine.CheckStream(stream));
  store::StreamHead head;
  if (stream.IsValid()) {
    DAYBOOK_ASSIGN_OR_RETURN(head, engine.store().Head(stream));
  }
  if (!condition.ReadsAll()) {
    if (!stream.IsValid()) return Denied();
    // The state is loaded after the head, so a former owner never gets the next owner's events.
    DAYBOOK_ASSIGN_OR_RETURN(const auto state, load(head.revision));
    DAYBOOK_RETURN_IF_ERROR(condition.CheckState(stream.key(), *state));
  }
  if (head.revision == Revision()) return WithReason(absl::NotFoundError("No resource has this id."), "NOT_FOUND");
  return head.revision;
}

// A cursor is this prefix and the last revision of its page, in base64.
std::string CursorPrefixOf(const StreamId& stream) { return stream.text() + "@"; }

absl::StatusOr<Revision> RevisionBefore(const std::string& cursor, const StreamId& stream, Revision head) {
  if (cursor.empty()) return Revision();
  const std::string prefix = CursorPrefixOf(stream);
  std::string text;
  std::uint64_t revision = 0;
  if (absl::WebSafeBase64Unescape(cursor, &text) && text.starts_with(prefix) &&
      absl::SimpleAtoi(text.substr(prefix.size()), &revision) && revision <= head.value()) {
    return Revision(revision);
  }
  return BadParameter("cursor", "it is not a next_cursor of this history. Start without a cursor.");
}

absl::Status AddItems(const HistoryRoute& route, const store::EventView& stored, HistoryPage& page) {
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(stored.envelope));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::unique_ptr<Message>> events, route.decode(stored.type, stored.data));
  for (std::unique_ptr<Message>& event : events) {
    page.items.push_back({stored.revision, metadata.source_time.value_or(metadata.recorded_at), metadata.recorded_at,
                          metadata.actor, std::move(event)});
  }
  return absl::OkStatus();
}

absl::StatusOr<HistoryPage> ReadHistoryPage(Engine& engine, const HistoryRoute& route, const Caller& caller,
                                            const PageRequest& request) {
  const StreamId stream(route.part->category, request.prefix.text);
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  const auto load = [&](Revision /*head*/) {
    return EngineCore::Of(engine).command_handler(stream.category()).Load(stream.key());
  };
  DAYBOOK_ASSIGN_OR_RETURN(const Revision head, ReadableHead(engine, stream, condition, load));
  DAYBOOK_ASSIGN_OR_RETURN(Revision last, RevisionBefore(request.cursor, stream, head));
  const auto events = engine.store().ReadStream(stream, last.Next(), store::Direction::kForwards);
  HistoryPage page;
  for (std::size_t read = 0, bytes = 0; read < request.limit && last < head; ++read) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more) break;  // another replica, which is a little behind
    const store::EventView& stored = events->event();
    bytes += stored.envelope.size() + stored.data.size();
    if (read > 0 && bytes > kHistoryPageBytesMax) break;
    if (const absl::Status added = AddItems(route, stored, page); !added.ok()) {
      // An unknown type is kNotFound, which would tell the caller that the aggregate does not exist.
      return absl::DataLossError(
          absl::StrCat(stream.text(), " revision ", stored.revision.value(), " cannot be read: ", added.message()));
    }
    last = stored.revision;
  }
  if (last < head) page.next_cursor = absl::WebSafeBase64Escape(absl::StrCat(CursorPrefixOf(stream), last.value()));
  return page;
}

const AggregatePart& AggregateOfStream(Engine& engine, const StreamId& stream) {
  return *std::ranges::find(EngineCore::Of(engine).aggregates(), stream.category(), &AggregatePart::category);
}

absl::Status StateTooCostly(std::string_view cause) {
  return WithReason(absl::InvalidArgumentError(ToAbsl(cause)), "QUERY_TOO_LARGE");
}

// Without a replica, each read of a stream first searches all of it for its last erasure.
bool NeedsErasureSearch(Engine& engine, const StreamId& stream) {
  const absl::StatusOr<PartitionId> partition = engine.partition().PartitionOf(stream);
  return partition.ok() && !EngineCore::Of(engine).backend().IsLocal(*partition) &&
         !ErasingTypesOf({AggregateOfStream(engine, stream)}).empty();
}

// `head` is a revision that the stream has reached. The point is not beyond it.
absl::StatusOr<PastState> ReadWithinLimits(Engine& engine, const StreamId& stream, const StatePoint& point,
                                           Revision head) {
  if (head.value() > kStateAtLimits.events_max && NeedsErasureSearch(engine, stream)) {
    return StateTooCostly("This stream has more than 100,000 events. Ask an instance that stores its partition.");
  }
  absl::StatusOr<PastState> past = ReadPastState(engine, stream, point, kStateAtLimits);
  if (past.ok() || !ReasonOf(past.status()).empty()) return past;
  switch (past.status().code()) {
    case absl::StatusCode::kNotFound:
      if (!point.time) return ReplicaIsBehind();
      return WithReason(absl::NotFoundError("The resource did not exist yet at that time."), "NOT_FOUND");
    case absl::StatusCode::kOutOfRange:
      return ReplicaIsBehind();
    case absl::StatusCode::kInvalidArgument:
      return WithReason(past.status(), "BAD_PARAMETER");
    case absl::StatusCode::kResourceExhausted:
      return StateTooCostly(
          "This state needs more than 100,000 events or 64 MiB. Ask for an early revision, or let an operator run "
          "`daybook state`.");
    default:
      return past;
  }
}

// Sets the fields that projection::States sets.
void SetIdAndVersion(std::string_view key, Revision revision, Message& state) {
  const google::protobuf::Reflection& fields = *state.GetReflection();
  const FieldDescriptor* const id = state.GetDescriptor()->FindFieldByName("id");
  if (id != nullptr && !id->is_repeated() && id->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
    fields.SetString(&state, id, std::string(key));
  }
  const FieldDescriptor* const version = state.GetDescriptor()->FindFieldByName("version");
  if (version == nullptr || version->is_repeated()) return;
  switch (version->cpp_type()) {
    case FieldDescriptor::CPPTYPE_UINT64:
      return fields.SetUInt64(&state, version, revision.value());
    case FieldDescriptor::CPPTYPE_INT64:
      return fields.SetInt64(&state, version, static_cast<std::int64_t>(revision.value()));
    case FieldDescriptor::CPPTYPE_UINT32:
      return fields.SetUInt32(&state, version, static_cast<std::uint32_t>(revision.value()));
    case FieldDescriptor::CPPTYPE_INT32:
      return fields.SetInt32(&state, version, static_cast<std::int32_t>(revision.value()));
    default:
      return;
  }
}

absl::StatusOr<PastState> ReadPermittedState(Engine& engine, const HistoryRoute& route, const Caller& caller,
                                             const StreamId& stream, const StatePoint& point) {
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  const auto load = [&](Revision head) -> absl::StatusOr<std::unique_ptr<Message>> {
    if (head == Revision()) return std::unique_ptr<Message>(AggregateOfStream(engine, stream).fold.empty->New());
    DAYBOOK_ASSIGN_OR_RETURN(PastState current, ReadWithinLimits(engine, stream, {}, head));
    if (current.revision < head) return ReplicaIsBehind();
    return std::move(current.state);
  };
  DAYBOOK_ASSIGN_OR_RETURN(const Revision head, ReadableHead(engine, stream, condition, load));
  if (point.revision > head) {
    return BadParameter("revision", absl::StrCat("the latest revision is ", head.value(),
                                                 ". After a write, send its Consistency-Token."));
  }
  DAYBOOK_ASSIGN_OR_RETURN(PastState past,
                           ReadWithinLimits(engine, stream, {point.revision.value_or(head), point.time}, head));
  SetIdAndVersion(stream.key(), past.revision, *past.state);
  return past;
}

// Waits for the write in a service without read models. A remote partition may be read from a follower, which has only
// reached the end that is known here.
absl::Status AwaitLogEnds(Engine& engine, const LogPlaces& places) {
  constexpr absl::Duration kWaitMax = absl::Milliseconds(200);  // other histories wait for this thread
  constexpr absl::Duration kPollInterval = absl::Milliseconds(2);
  const LogBackend& backend = EngineCore::Of(engine).backend();
  const absl::Duration deadline = MonotonicNow() + kWaitMax;
  for (const LogPlace& place : places) {
    while (!backend.RequestUpTo(place)) {
      DAYBOOK_RETURN_IF_ERROR(backend.CheckReachable(place.partition));
      if (MonotonicNow() >= deadline) {
        return WithReason(
            absl::UnavailableError("This replica has not caught up with the consistency token. Try again."),
            "NOT_YET_SHOWN");
      }
      daybook::internal::Sleep(kPollInterval);
    }
  }
  return absl::OkStatus();
}

// Only a replica, or the source of a query service, can lack a write that was acknowledged.
void WhenLogHas(const Api& api, const LogPlaces& places, absl::AnyInvocable<void(absl::Status)> done) {
  Engine& engine = api.engine;
  if (!engine.is_shared() || places.empty()) return done(absl::OkStatus());
  const LogPlaces ends = engine.LogEnds();
  const auto is_there = [&](const LogPlace& place) { return ends[place.partition.value()].position >= place.position; };
  if (std::ranges::all_of(places, is_there)) return done(absl::OkStatus());
  const std::vector<std::string> models = NamesForCallers(engine.models());
  if (models.empty()) {
    return api.long_reads->Run([&engine, places, done = std::move(done)](const absl::Status& admitted) mutable {
      done(admitted.ok() ? AwaitLogEnds(engine, places) : admitted);
    });
  }
  // The log has the write once any read model has reached it.
  api.pipeline.WhenFresh(models.front(), places, Pipeline::kTokenWait,
                         [done = std::move(done)](const absl::Status& fresh) mutable {
                           done(ReasonOf(fresh) == "CHANGES_PARKED" ? absl::OkStatus() : fresh);
                         });
}

// Runs `read` once the log here has the tokens' writes to the stream's partition, or calls it with an error.
void QueueStreamRead(const Api& api, const StreamId& stream, const std::vector<std::string_view>& tokens,
                     LongReads::Read read) {
  absl::StatusOr<LogPlaces> places = api.pipeline.PlacesOf(tokens);
  if (!places.ok()) return read(places.status());
  const auto own = api.engine.partition().PartitionOf(stream);
  std::erase_if(*places, [&](const LogPlace& place) { return own.ok() && place.partition != *own; });
  // The read can wait for the disk or for another instance, so it leaves the I/O threads.
  WhenLogHas(api, *places, [queue = api.long_reads, read = std::move(read)](const absl::Status& fresh) mutable {
    if (!fresh.ok()) return read(fresh);
    queue->Run(std::move(read));
  });
}

}  // namespace

void ReadHistory(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                 PageRequest request, const std::vector<std::string_view>& tokens, HistoryHandler done) {
  if (const absl::Status checked = CheckHistoryRequest(*api, route, caller, request); !checked.ok()) {
    return done(checked);
  }
  request.prefix.text = route.path.Canonical("id", std::move(request.prefix.text));
  const StreamId stream(route.part->category, request.prefix.text);
  auto read = [api, &route, caller, request = std::move(request),
               done = std::move(done)](const absl::Status& admitted) mutable {
    if (!admitted.ok()) return done(admitted);
    done(ReadHistoryPage(api->engine, route, caller, request));
  };
  QueueStreamRead(*api, stream, tokens, std::move(read));
}

void ReadStateAt(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                 std::string_view key, const StatePoint& point, const std::vector<std::string_view>& tokens,
                 PastStateHandler done) {
  if (const absl::Status checked = CheckHistoryCaller(*api, route, caller); !checked.ok()) return done(checked);
  if (point.revision && point.time) return done(BadParameter("revision", "must not be given together with `at`."));
  if (point.revision == Revision()) return done(BadParameter("revision", "the first revision is 1."));
  const StreamId stream(route.part->category, route.path.Canonical("id", std::string(key)));
  auto read = [api, &route, caller, stream, point, done = std::move(done)](const absl::Status& admitted) mutable {
    if (!admitted.ok()) return done(admitted);
    done(ReadPermittedState(api->engine, route, caller, stream, point));
  };
  QueueStreamRead(*api, stream, tokens, std::move(read));
}

}  // namespace daybook::app::internal
