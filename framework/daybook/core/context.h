#ifndef DAYBOOK_CORE_CONTEXT_H_
#define DAYBOOK_CORE_CONTEXT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/core/uuid.h"

namespace daybook {

namespace internal {
class Parts;
inline constexpr std::string_view kPinnedPrefix("\0partition ", 11);
}  // namespace internal

// Name-based ids (RFC 9562 version 5), given to the decider so that it needs no hash library of its own.
// Implemented by base/uuid_source.h. Thread safety: const and stateless.
class NameBasedIds {
 public:
  virtual ~NameBasedIds() = default;
  virtual Uuid Derive(const Uuid& name_space, std::string_view name) const = 0;
};

// An event as other streams' decisions find it, by a tag.
struct TaggedEvent {
  StreamId stream;
  std::string type;  // full message name
  Position position;
  std::string data = {};  // the serialized message, after upcasting and without erased values
  Timestamp recorded_at = {};

  // Parses the event. Returns nullopt if it is not an E.
  template <class E>
  std::optional<E> As() const {
    E event;
    if (type != event.GetTypeName() || !event.ParseFromString(data)) return std::nullopt;
    return event;
  }

  // Compares the fields that identify an event.
  friend bool operator==(const TaggedEvent& a, const TaggedEvent& b) {
    return a.stream == b.stream && a.type == b.type && a.position == b.position;
  }
};

// The events that have tags, as the command finds them. Thread safety: one thread, while Decide runs.
class TaggedEvents {
 public:
  virtual ~TaggedEvents() = default;
  // The last one with this tag; nullopt = there is none.
  virtual std::optional<TaggedEvent> Last(std::string_view tag) const = 0;
};

// Selects whose rights apply when a decision uses another aggregate.
enum class Acting {
  kAsCaller,   // the aggregate must be shared, or belong to one of the caller's clients
  kAsService,  // any aggregate; do not use it with a key that the caller may choose freely
};

// Returns the PlacementOf value that pins a stream to a partition, modulo their number. Every decision in that
// partition may use the stream, whatever its own PlacementOf value.
//
//   // "widget~3" is the stock that orders in partition 3 draw from.
//   static std::string PlacementOf(std::string_view key) { return daybook::InPartition(NumberIn(key)); }
inline std::string InPartition(PartitionId partition) {
  return std::string(internal::kPinnedPrefix).append(std::to_string(partition.value()));
}

// All that a decider may know besides its state and the command: it reads no clock, randomness, I/O or globals.
//
// The runtime fills one per command. Thread safety: const while Decide runs. Views and references live as long as the
// call.
struct Context {
  Timestamp now;                      // one value for the whole command, from the injected clock
  CommandId command_id;               // the same on every retry, so ids derived from it are too
  std::string actor;                  // who asks, as the edge established it; "" = unknown
  StreamId stream;                    // the aggregate's stream
  Revision revision;                  // of the state given; 0 = no events yet
  const NameBasedIds* ids = nullptr;  // never null in a running service or under testing::Spec

  const TaggedEvents* tagged = nullptr;  // likewise

  const std::vector<std::string>* processes = nullptr;  // see RunsProcess; nullptr = none

  internal::Parts* parts = nullptr;  // internal to the framework: serves Read and Try

  PartitionId partition = {};  // holds the stream; see InPartition
  std::size_t partitions = 1;  // of the service; an import can change both

  // Returns another aggregate's state before this command; the empty state if it has no events. No other command can
  // change that state until this one is decided. A command may read 1,000 times.
  //
  //   if (context.Read<Product>(line.sku()).price() != line.price()) return Reject{…, "PRICE_CHANGED"};
  //
  // If Read or Try fails, Decide continues with an empty state or a rejection, but its decision is discarded. The
  // caller gets the error, and nothing is stored. docs/guides/atomic-commands.md lists the errors.
  template <class A>
  const typename A::State& Read(std::string_view key, Acting acting = Acting::kAsCaller) const;

  // Lets another aggregate decide a command, as a part of this one. Returns its rejection, or nullopt if it accepts.
  //
  //   if (const std::optional<Reject> full = context.Try<Course>(command.course(), TakeSeat())) return *full;
  //   return Emit(enrolled);
  //
  // The part's events are committed with this decision's events, and are discarded if it emits none. A command has at
  // most 256 parts, each for a different aggregate. A part may call Read, but not Try. With several partitions, all
  // aggregates of a command must have the same PlacementOf value, or be pinned to its partition.
  template <class A>
  [[nodiscard]] std::optional<Reject> Try(std::string_view key, const typename A::Command& command,
                                          Acting acting = Acting::kAsCaller) const;

  // Declares that this command may name an aggregate repeatedly, as a basket may list an item twice. Each later Read
  // and Try sees the events of the earlier parts. Only the lead can declare it.
  void AllowRepeats() const;

  // Whether the service runs the process manager of this category. Settings can switch one off (App::ProcessIf), and a
  // decision must not leave work to a process manager that will not do it.
  bool RunsProcess(std::string_view category) const {
    if (processes == nullptr) return false;
    for (const std::string& process : *processes) {
      if (process == category) return true;
    }
    return false;
  }

  // The last event of any stream with this tag; nullopt = there is none. Events of commands that were decided before
  // this one count, durable or not, and no other event comes between. core/aggregate.h says how events get tags.
  std::optional<TaggedEvent> LastTagged(std::string_view tag) const { return tagged->Last(tag); }

  // UUIDv5 of `name` below `name_space`.
  Uuid DeriveId(const Uuid& name_space, std::string_view name) const { return ids->Derive(name_space, name); }
};

}  // namespace daybook

#endif  // DAYBOOK_CORE_CONTEXT_H_
