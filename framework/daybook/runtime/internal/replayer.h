#ifndef DAYBOOK_RUNTIME_INTERNAL_REPLAYER_H_
#define DAYBOOK_RUNTIME_INTERNAL_REPLAYER_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// What is kept of an event's place after the cursor has moved on.
struct ReplayPlace {
  std::string key;
  Revision revision;
  Position position;
};

absl::Status ReplayError(const absl::Status& error, std::string_view category, const ReplayPlace& place);
absl::Status RevisionGap(Revision last);
absl::Status PositionGap(Position expected, Position found);

// The loop behind Replay. It decodes a group of events, then finds their states, then evolves them. The states rarely
// fit into the processor's cache, and in short loops the waits for memory overlap.
template <Aggregate A, class Entry>
class Replayer {
 public:
  Replayer(codec::Upcasters upcasters, StringMap<Entry>& aggregates)
      : codec_(std::move(upcasters)), aggregates_(aggregates) {}

  absl::Status Run(store::EventCursor& events) {
    std::vector<Pending> group(kGroupEvents);
    std::size_t size = 0;
    for (Position expected(1);; expected = expected.Next()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, events.Next());
      if (!more) return Fold(std::span(group).first(size));
      const store::EventView& event = events.event();
      if (event.position != expected) [[unlikely]]
        return PositionGap(expected, event.position);
      if (!IsOfCategory(event.stream)) continue;
      DAYBOOK_RETURN_IF_ERROR(Decode(event, group[size]));
      if (++size < kGroupEvents) continue;
      DAYBOOK_RETURN_IF_ERROR(Fold(group));
      size = 0;
    }
  }

 private:
  static constexpr std::size_t kGroupEvents = 64;
  static constexpr std::string_view kCategory = A::kCategory;

  struct Pending {
    ReplayPlace place;
    typename A::Event event;
    std::optional<std::vector<typename A::Event>> parts;  // instead of `event`, if that is split or dropped
    Entry* aggregate = nullptr;
  };

  static bool IsOfCategory(std::string_view stream) {
    return stream.size() > kCategory.size() && stream.starts_with(kCategory) && stream[kCategory.size()] == '/';
  }

  absl::Status Decode(const store::EventView& event, Pending& pending) {
    const std::string_view key = event.stream.substr(kCategory.size() + 1);
    aggregates_.prefetch(key);
    pending.place.key.assign(key);
    pending.place.revision = event.revision;
    pending.place.position = event.position;
    pending.parts.reset();
    absl::Status decoded = codec_.DecodeInto(event.type, event.data, pending.event);
    if (decoded.ok()) [[likely]]
      return decoded;
    auto parts = codec_.DecodeAll(event.type, event.data);
    if (!parts.ok()) return ReplayError(parts.status(), kCategory, pending.place);
    pending.parts = *std::move(parts);
    return absl::OkStatus();
  }

  static void Evolve(const Pending& pending) {
    if (!pending.parts) [[likely]]
      return TypedOps<A>::Apply(pending.event, pending.aggregate->state);
    for (const auto& part : *pending.parts) TypedOps<A>::Apply(part, pending.aggregate->state);
  }

  absl::Status Fold(std::span<Pending> group) {
    aggregates_.reserve(aggregates_.size() + group.size());  // so that no entry moves while the group points to it
    for (Pending& pending : group) pending.aggregate = &aggregates_[pending.place.key];
    for (const Pending& pending : group) {
      Revision& last = pending.aggregate->revision;
      if (pending.place.revision != last.Next()) [[unlikely]]
        return ReplayError(RevisionGap(last), kCategory, pending.place);
      last = pending.place.revision;
    }
    std::size_t done = 0;
    const absl::Status evolved = GuardUserCode("Evolve", [&] {
      for (; done < group.size(); ++done) Evolve(group[done]);
    });
    return evolved.ok() ? evolved : ReplayError(evolved, kCategory, group[done].place);
  }

  const codec::EventCodec<typename A::Event> codec_;
  StringMap<Entry>& aggregates_;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_REPLAYER_H_
