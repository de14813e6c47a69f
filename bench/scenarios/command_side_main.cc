// Daybook's command side as a process of its own, for ./dev bench peers and ./dev bench growth. It says what it has
// reached, then measures whenever a line `command IN_FLIGHT SECONDS` on its standard input asks for it, and ends with
// its input. What it says are lines of JSON. The programs in bench/peers do the same.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <string>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/time/time.h"
#include "daybook/base/internal/check.h"
#include "scenarios/command_side.h"

ABSL_FLAG(std::string, directory, "", "event store directory; created if missing");
ABSL_FLAG(std::uint64_t, aggregates, 10'000, "number of aggregates that receive commands");
ABSL_FLAG(std::uint64_t, event_bytes, 230, "bytes of text per event");
ABSL_FLAG(std::uint64_t, events, 100'000, "number of events to store before measuring");

namespace daybook::bench {
namespace {

constexpr std::uint64_t kBytesInFlight = 16 << 20;  // while events are stored before the measurements

void Reached(const char* what, const CommandSide& side) {
  std::printf("{\"reached\":\"%s\",\"events\":%llu}\n", what, static_cast<unsigned long long>(side.events()));
  std::fflush(stdout);
}

void Fill(CommandSide& side) {
  const std::uint64_t events = absl::GetFlag(FLAGS_events);
  const std::uint64_t in_flight = kBytesInFlight / std::max<std::uint64_t>(absl::GetFlag(FLAGS_event_bytes), 4096);
  if (side.events() < events) side.Send(events - side.events(), static_cast<int>(in_flight));
}

void Main() {
  CommandSide side({.path = absl::GetFlag(FLAGS_directory),
                    .aggregates = absl::GetFlag(FLAGS_aggregates),
                    .event_bytes = absl::GetFlag(FLAGS_event_bytes)});
  Reached("open", side);
  side.Send(1, 1);
  Reached("answered", side);
  Fill(side);
  Reached("ready", side);
  std::string work;
  int in_flight = 0;
  double seconds = 0;
  while (std::cin >> work >> in_flight >> seconds) {
    DAYBOOK_CHECK(work == "command" && in_flight > 0, "expected: command IN_FLIGHT SECONDS");
    const LoopResult result = side.Run(in_flight, absl::Seconds(seconds));
    const char* const told =
        "{\"per_second\":%.1f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"count\":%llu,\"events\":%llu,\"event_bytes\":%zu}\n";
    std::printf(told, result.per_second, result.p50_us, result.p99_us, static_cast<unsigned long long>(result.count),
                static_cast<unsigned long long>(side.events()), side.BytesOfLastEvent());
    std::fflush(stdout);
  }
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage("Executes commands as requested by each line on standard input.");
  absl::ParseCommandLine(argc, argv);
  daybook::bench::Main();
}
