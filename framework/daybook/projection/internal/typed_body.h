#ifndef DAYBOOK_PROJECTION_INTERNAL_TYPED_BODY_H_
#define DAYBOOK_PROJECTION_INTERNAL_TYPED_BODY_H_

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"
#include "daybook/projection/folding.h"
#include "daybook/projection/internal/fold_table.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/projection/states.h"
#include "daybook/store/event_store.h"

// The typed shells around the projection loop; the loop itself is compiled once (internal/worker.cc).
namespace daybook::projection::internal {

// Whether an aggregate has an event of that type.
using KnowsType = std::function<bool(std::string_view type)>;

template <class A>
KnowsType TypeChecker(codec::EventCodec<typename A::Event> codec) {
  auto shared = std::make_shared<const codec::EventCodec<typename A::Event>>(std::move(codec));
  return [shared](std::string_view type) { return shared->Knows(type); };
}

// One aggregate of a projection: its codec, and one event per type whose memory is used again and again.
template <class A>
class Reader {
 public:
  explicit Reader(codec::EventCodec<typename A::Event> codec) : codec_(std::move(codec)) {}

  bool Knows(std::string_view type) const { return codec_.Knows(type); }

  const codec::Upcasters& upcasters() const { return codec_.upcasters(); }
  const codec::EventCodec<typename A::Event>& event_codec() const { return codec_; }

  // Calls `visit` with each event that the stored one is read as, and with its number.
  template <class Visit>
  absl::Status Read(const store::EventView& event, Visit visit) {
    auto slot = slots_.find(event.type);
    if (slot == slots_.end()) slot = slots_.emplace(std::string(event.type), typename A::Event()).first;
    typename A::Event& decoded = slot->second;
    return codec_.DecodeEach(event.type, event.data, decoded, [&](std::uint32_t part) {
      std::visit([&](const auto& e) { visit(e, part); }, std::as_const(decoded));
      return absl::OkStatus();
    });
  }

 private:
  codec::EventCodec<typename A::Event> codec_;
  StringMap<typename A::Event> slots_;
};

// Events with this key are applied in the order of the log, or not at all; "" = all of them, so nothing can be parked.
template <class P, class... As>
std::string ParkingKeyOf(std::string_view stream) {
  if constexpr (requires { &P::ParkingKey; }) {
    const std::optional<StreamId> id = StreamId::Parse(stream);
    return id ? std::string(P::ParkingKey(*id)) : std::string();
  } else {
    // Rows that several aggregates share may need the order among their streams.
    return sizeof...(As) == 1 ? std::string(stream) : std::string();
  }
}

// P::kWriteInterval, if P declares it.
template <class P>
std::optional<absl::Duration> WriteIntervalOf() {
  if constexpr (requires { requires std::same_as<decltype(P::kWriteInterval), const absl::Duration>; }) {
    return P::kWriteInterval;
  } else {
    return std::nullopt;
  }
}

// What the loop knows of a projection. One thread at a time. User code may throw out of Apply: the loop guards it.
class ProjectionBody {
 public:
  virtual ~ProjectionBody() = default;

  virtual std::string_view name() const = 0;
  virtual bool Knows(std::string_view type) const = 0;
  virtual std::optional<absl::Duration> write_interval() const = 0;

  // Returns an error if the projection cannot take what an upcaster gives.
  virtual absl::Status CheckUpcasters() const { return absl::OkStatus(); }

  // Whether its rows take the place of the folded states.
  virtual bool has_states_in_rows() const { return false; }

  // Returns a body of the same projection that has applied nothing. From any thread.
  virtual std::unique_ptr<ProjectionBody> NewLikeThis() const = 0;

  // Removes what the projection does not keep of a state. From any thread. User code may throw out of it.
  virtual void Trim(google::protobuf::Message& /*state*/) const {}
  // Returns null unless it has its states in its rows. From any thread.
  virtual FoldTable::RowToState row_to_state() const { return nullptr; }

  // How much state to keep parsed between batches.
  virtual void LimitMemory(std::size_t bytes_max) = 0;

  // How many partitions the events come from.
  virtual void SetPartitions(std::uint32_t) {}

  // Applies one event of a type it knows. An error leaves the staged rows unspecified: the loop drops them.
  virtual absl::Status Apply(const store::EventView& event, PartitionId partition, StagedWriter& out) = 0;

  // Leaves out an event that is not to be applied, so that later ones of its stream can be.
  virtual absl::Status Skip(const store::EventView& event, StagedWriter& out) = 0;

  // See ParkingKeyOf.
  virtual std::string ParkingKey(std::string_view stream) const = 0;

  // Stages what it keeps in memory; after it the batch may be committed.
  virtual absl::Status Flush(StagedWriter& out) = 0;

  // Forgets all memory: the batch was not committed, or another one took its place.
  virtual void Reset() = 0;
};

// The stream's id; kDataLoss if the text is none.
absl::StatusOr<StreamId> StreamOf(const store::EventView& event);

// Shows every event to P::On(Recorded<E>).
template <class P, class... As>
class RecordedBody final : public ProjectionBody {
 public:
  explicit RecordedBody(codec::EventCodec<typename As::Event>... codecs)
      : arms_(Arm<As>{Reader<As>(std::move(codecs))}...) {}

  std::string_view name() const override { return P::kName; }
  std::optional<absl::Duration> write_interval() const override { return WriteIntervalOf<P>(); }
  bool Knows(std::string_view type) const override {
    return std::apply([&](const auto&... arm) { return (arm.reader.Knows(type) || ...); }, arms_);
  }
  absl::Status CheckUpcasters() const override {
    absl::Status status;
    if constexpr (requires { P::CheckUpcasters(codec::Upcasters()); }) {
      std::apply([&](const auto&... arm) { (status.Update(P::CheckUpcasters(arm.reader.upcasters())), ...); }, arms_);
    }
    return status;
  }
  std::unique_ptr<ProjectionBody> NewLikeThis() const override {
    return std::apply(
        [](const auto&... arm) {
          return std::unique_ptr<ProjectionBody>(new RecordedBody(arm.reader.event_codec()...));
        },
        arms_);
  }
  void LimitMemory(std::size_t) override {}
  void SetPartitions(std::uint32_t partitions) override { partitions_ = partitions; }

  absl::Status Apply(const store::EventView& event, PartitionId partition, StagedWriter& out) override {
    absl::Status result = absl::NotFoundError("no aggregate of this projection knows the type");
    std::apply(
        [&](auto&... arm) {
          (void)((arm.reader.Knows(event.type) && (result = ApplyWith(arm, event, partition, out), true)) || ...);
        },
        arms_);
    return result;
  }
  absl::Status Skip(const store::EventView&, StagedWriter&) override { return absl::OkStatus(); }
  std::string ParkingKey(std::string_view stream) const override { return ParkingKeyOf<P, As...>(stream); }
  absl::Status Flush(StagedWriter&) override { return absl::OkStatus(); }
  void Reset() override {}

 private:
  template <class A>
  struct Arm {
    Reader<A> reader;
  };

  template <class A>
  absl::Status ApplyWith(Arm<A>& arm, const store::EventView& event, PartitionId partition, StagedWriter& out) {
    DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, metadata_));
    DAYBOOK_ASSIGN_OR_RETURN(const StreamId stream, StreamOf(event));
    const Uuid stored_id = metadata_.event_id;
    return arm.reader.Read(event, [&]<class E>(const E& e, std::uint32_t part) {
      if (part > 0) metadata_.event_id = codec::internal::PartIdOf(stored_id, part);
      codec::internal::RowWriter rows(out, codec::internal::RowTypesOf<P>(), stream, e);
      P::On(Recorded<E>{e, stream, event.revision, event.position, partition, metadata_, partitions_}, rows.out());
    });
  }

  std::tuple<Arm<As>...> arms_;
  EventMetadata metadata_;
  std::uint32_t partitions_ = 1;
};

template <auto>
struct Constant {};

// Whether a row of P holds the whole state of A and its revision: P is States<A> as it is, and the state has a version.
// A field with presence may be part of a oneof, where setting it would replace another one.
template <class P, class A>
constexpr bool RowsAreStates() {
  if constexpr (std::is_base_of_v<States<A>, P>) {
    using State = typename A::State;
    const bool is_plain = requires { requires std::same_as<Constant<&P::On>, Constant<&States<A>::On>>; };
    const bool is_trimmed = requires(State state) { P::Trim(state); };
    const bool has_version = requires(State state) { requires std::same_as<decltype(state.version()), std::uint64_t>; };
    const bool id_has_presence = requires(State state) { state.has_id(); };
    const bool version_has_presence = requires(State state) { state.has_version(); };
    return is_plain && !is_trimmed && has_version && !id_has_presence && !version_has_presence;
  } else {
    return false;
  }
}

// Whether States<A>::On overwrites nothing that the aggregate has set.
template <class State>
bool LacksIdAndVersion(const State& state) {
  if constexpr (requires(State other) { other.set_id(std::string()); }) {
    if (!state.id().empty()) return false;
  }
  return state.version() == 0;
}

// Undoes States<A>::On, and returns the revision.
template <class State>
Revision RowToState(google::protobuf::Message& row) {
  auto& state = static_cast<State&>(row);
  const Revision revision(state.version());
  if constexpr (requires { state.set_id(std::string()); }) state.clear_id();
  state.clear_version();
  return revision;
}

// Folds every stream's events and shows the state to P::On(Folded<State>) at the end of each command.
template <class P, class... As>
class FoldingBody final : public ProjectionBody {
 public:
  explicit FoldingBody(codec::EventCodec<typename As::Event>... codecs)
      : arms_(Arm<As>{Reader<As>(std::move(codecs)), {}}...) {
    static_assert(
        !kRowsAreStates || !requires { std::variant_size<typename P::RowMessage>::value; },
        "the rows of States have one type, so its RowMessage cannot be a variant");
    if constexpr (kRowsAreStates) (table_.ReadStatesFromRows(&RowToState<typename As::State>), ...);
  }

  std::string_view name() const override { return P::kName; }
  std::optional<absl::Duration> write_interval() const override { return WriteIntervalOf<P>(); }
  bool Knows(std::string_view type) const override {
    return std::apply([&](const auto&... arm) { return (arm.reader.Knows(type) || ...); }, arms_);
  }
  bool has_states_in_rows() const override { return kRowsAreStates; }
  std::unique_ptr<ProjectionBody> NewLikeThis() const override {
    return std::apply(
        [](const auto&... arm) {
          return std::unique_ptr<ProjectionBody>(new FoldingBody(arm.reader.event_codec()...));
        },
        arms_);
  }
  void Trim(google::protobuf::Message& state) const override { (TrimIfIs<typename As::State>(state), ...); }
  FoldTable::RowToState row_to_state() const override { return table_.row_to_state(); }
  void LimitMemory(std::size_t bytes_max) override { table_.LimitMemory(bytes_max); }

  absl::Status Apply(const store::EventView& event, PartitionId partition, StagedWriter& out) override {
    absl::Status result = absl::NotFoundError("no aggregate of this projection knows the type");
    std::apply(
        [&](auto&... arm) {
          (void)((arm.reader.Knows(event.type) && (result = ApplyWith(arm, event, partition, out), true)) || ...);
        },
        arms_);
    return result;
  }
  absl::Status Skip(const store::EventView& event, StagedWriter& out) override {
    out.PutOwn(std::string(kDroppedPrefix).append(event.stream), "");
    absl::Status result = absl::NotFoundError("no aggregate of this projection knows the type");
    std::apply(
        [&](auto&... arm) {
          (void)((arm.reader.Knows(event.type) && (result = Advance(event, arm.empty, out).status(), true)) || ...);
        },
        arms_);
    return result;
  }
  std::string ParkingKey(std::string_view stream) const override { return ParkingKeyOf<P, As...>(stream); }
  absl::Status Flush(StagedWriter& out) override {
    if constexpr (kRowsAreStates) {
      for (FoldTable::Entry* const entry : table_.changed()) (StageDeferredRow<As>(*entry, out), ...);
    }
    return table_.Flush(out);
  }
  void Reset() override { table_.Reset(); }

 private:
  static constexpr bool kRowsAreStates = sizeof...(As) == 1 && (RowsAreStates<P, As>() && ...);

  template <class A>
  struct Arm {
    Reader<A> reader;
    typename A::State empty;
  };

  template <class State>
  static void TrimIfIs([[maybe_unused]] google::protobuf::Message& message) {
    if constexpr (requires(State& state) { P::Trim(state); }) {
      if (auto* const state = dynamic_cast<State*>(&message)) P::Trim(*state);
    }
  }

  // A kept state that does not fit is the table's fault, not the event's.
  absl::StatusOr<FoldTable::Entry*> Advance(const store::EventView& event, const google::protobuf::Message& empty,
                                            StagedWriter& out) {
    absl::StatusOr<FoldTable::Entry*> entry = table_.Advance(event, empty, out);
    if (entry.ok()) return entry;
    out.Break(entry.status());
    return out.status();
  }

  template <class A>
  absl::Status ApplyWith(Arm<A>& arm, const store::EventView& event, PartitionId partition, StagedWriter& out) {
    using State = typename A::State;
    DAYBOOK_ASSIGN_OR_RETURN(FoldTable::Entry * entry, Advance(event, arm.empty, out));
    auto& state = static_cast<State&>(*entry->state);
    const bool ends_command = event.index + 1 >= event.count;
    if (kRowsAreStates && !ends_command) StageDeferredRow<A>(*entry, out);  // A may not know the command's last event
    DAYBOOK_RETURN_IF_ERROR(arm.reader.Read(event, [&](const auto& e, std::uint32_t) { A::Evolve(state, e); }));
    if (!ends_command) return absl::OkStatus();

    DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, metadata_));
    if constexpr (kRowsAreStates) {
      entry->is_in_row = LacksIdAndVersion(state);
      // Flush stages the row once per batch. A row that may be too large must fail now, so that its event is parked.
      entry->deferred_row = event.revision;
      if (state.ByteSizeLong() > kValueBytesMax / 2) StageDeferredRow<A>(*entry, out);
      return absl::OkStatus();
    }
    codec::internal::RowWriter rows(out, codec::internal::RowTypesOf<P>(), entry->stream, state);
    P::On(Folded<State>{state, entry->stream, event.revision, event.position, partition, metadata_, entry->memo},
          rows.out());
    if constexpr (requires { P::Trim(state); }) P::Trim(state);
    return absl::OkStatus();
  }

  // States::On reads only the state, the stream and the revision.
  template <class A>
  void StageDeferredRow(FoldTable::Entry& entry, StagedWriter& out) {
    const std::optional<Revision> revision = std::exchange(entry.deferred_row, std::nullopt);
    if (!revision) return;
    using State = typename A::State;
    const auto& state = static_cast<const State&>(*entry.state);
    P::On(Folded<State>{state, entry.stream, *revision, Position(), PartitionId(), metadata_, entry.memo}, out);
  }

  std::tuple<Arm<As>...> arms_;
  EventMetadata metadata_;
  FoldTable table_;
};

template <class P, class Events>
struct HandlesEvents : std::false_type {};
template <class P, class... Es>
struct HandlesEvents<P, std::variant<Es...>> : std::bool_constant<(daybook::internal::ProjectsEvent<P, Es> && ...)> {};

template <class P, class... As>
std::unique_ptr<ProjectionBody> MakeBody(codec::EventCodec<typename As::Event>... codecs) {
  if constexpr (FoldingProjectionOf<P, As...>) {
    static_assert(!(NamesOnlyEvents<P, As> || ...),
                  "a projection takes either Folded<State> or Recorded<E>: this one would never get its events");
    static_assert((NamesState<P, As> || ...) || (NamesEvent<P, As> || ...),
                  "a projection whose only On takes anything does not say whether it gets events or states. Declare "
                  "its parameter as const Recorded<E>& or const Folded<State>&");
    return std::make_unique<FoldingBody<P, As...>>(std::move(codecs)...);
  } else if constexpr ((MeansToFold<P, As> || ...) && !(HandlesEvents<P, typename As::Event>::value && ...)) {
    static_assert(sizeof(P) == 0,
                  "a folding projection needs kName and, for each aggregate: "
                  "static void On(const Folded<State>&, ViewWriter&)");
    return nullptr;
  } else {
    static_assert(ProjectionOf<P, As...>);
    return std::make_unique<RecordedBody<P, As...>>(std::move(codecs)...);
  }
}

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_TYPED_BODY_H_
