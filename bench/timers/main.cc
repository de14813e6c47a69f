// Prints the CPU time that it takes to store and fire N timers of one aggregate, for each argument N.
// The log is in memory.
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <cstdint>
#include <ctime>
#include <iostream>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/strings/numbers.h"
#include "daybook/app/app.h"
#include "daybook/testing/fake_clock.h"

namespace daybook::bench {
namespace {

using Count = google::protobuf::UInt64Value;
using Ring = google::protobuf::Empty;

struct Alarm {
  static constexpr std::string_view kCategory = "alarm";
  using State = Count;
  using Command = std::variant<Count, Ring>;
  using Event = Command;

  static Decision<Event> Decide(const State& /*state*/, const Count& count, const Context& /*context*/) {
    return Emit(count);
  }
  static Decision<Event> Decide(const State& /*state*/, const Ring& ring, const Context& /*context*/) {
    return Emit(ring);
  }
  static void Evolve(State& /*state*/, const Count& /*count*/) {}
  static void Evolve(State& /*state*/, const Ring& /*ring*/) {}
};

struct Timers {
  static constexpr std::string_view kCategory = "timers";
  using Input = std::variant<Count>;

  static void On(const Count& /*state*/, const Recorded<Count>& count, Outgoing& out) {
    const auto due =
        Timestamp::FromMicros(count.metadata.recorded_at.micros() + absl::ToInt64Microseconds(absl::Hours(1)));
    for (std::uint64_t i = 0; i < count.event.value(); ++i) out.Schedule(std::to_string(i), due, count.stream, Ring());
  }
};

absl::Status Measure(std::uint64_t timers) {
  testing::FakeClock clock(Clock::System().Now());
  app::EngineOptions options;
  options.clock = &clock;
  App app({.name = "alarms"});
  app.Add<Alarm>().Outbox<Timers, Alarm>();
  DAYBOOK_ASSIGN_OR_RETURN(const auto engine, app.Open(options));
  const auto await_events = [&](std::uint64_t events, absl::Duration tick) -> absl::Status {
    for (const auto last = engine->partition().store().Subscribe(Position(1 + events));; clock.Advance(tick)) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto batch, last->NextBatch({}, absl::Milliseconds(20)));
      if (!batch.empty()) return absl::OkStatus();
    }
  };
  const std::clock_t start = std::clock();
  Count count;
  count.set_value(timers);
  DAYBOOK_RETURN_IF_ERROR(engine->executor<Alarm>().ExecuteAndWait("a", count, {}).status());
  DAYBOOK_RETURN_IF_ERROR(await_events(1, absl::Seconds(5)));
  DAYBOOK_RETURN_IF_ERROR(await_events(timers, absl::Milliseconds(20)));
  clock.Advance(absl::Hours(1));
  // A timer is set, fires, causes an event, and gets its command's outcome.
  DAYBOOK_RETURN_IF_ERROR(await_events(4 * timers, absl::Milliseconds(20)));
  std::cout << timers << " timers: " << static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC << " CPU seconds\n";
  return absl::OkStatus();
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  for (const std::string& argument : std::vector<std::string>(argv + 1, argv + argc)) {
    std::uint64_t timers = 0;
    const absl::Status status = absl::SimpleAtoi(argument, &timers) && timers > 0
                                    ? daybook::bench::Measure(timers)
                                    : absl::InvalidArgumentError("usage: stored_timers 1000 10000");
    if (status.ok()) continue;
    std::cerr << status << '\n';
    return 1;
  }
  return 0;
}
