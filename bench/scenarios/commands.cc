#include <sys/resource.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/check.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "floors/bare_writer.h"
#include "floors/raw_log.h"
#include "harness/closed_loop.h"
#include "scenarios/command_side.h"
#include "scenarios/notes.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

LoopResult RunBareWriter(BareWriter& writer, std::uint64_t first, int in_flight, absl::Duration duration) {
  return RunClosedLoop(first, in_flight, duration, [&](std::uint64_t i, auto done) {
    writer.Append(NotesNumber(i), IdOf(i).uuid(), NoteText(i), std::move(done));
  });
}

LoopResult RunRawLog(RawLog& log, int in_flight, absl::Duration duration) {
  return RunClosedLoop(0, in_flight, duration,
                       [&](std::uint64_t i, auto done) { log.Append(NoteText(i), std::move(done)); });
}

// The median over the rounds of what each round measured.
struct Latencies {
  std::vector<double> p50, p99;
  void Add(const LoopResult& result) {
    p50.push_back(result.p50_us);
    p99.push_back(result.p99_us);
  }
  void Put(Row& row) const {
    row.p50_us = Median(p50);
    row.p99_us = Median(p99);
  }
};

void Measure(const Settings& settings, int in_flight, CommandSide& side, BareWriter& writer, RawLog& log,
             Report& report) {
  std::uint64_t first = 1'000'000'000ull * static_cast<std::uint64_t>(in_flight);
  Latencies latencies;
  const auto ours = [&] {
    const LoopResult result = side.Run(in_flight, settings.duration);
    latencies.Add(result);
    return result.per_second;
  };
  Row row;
  row.scenario = absl::StrCat("commands, ", in_flight, " in flight");
  row.unit = "commands/s";
  row.floor = "bare writer";
  if (in_flight > 1) row.target = 0.6;
  row = MeasurePairs(std::move(row), settings.rounds, ours, [&] {
    first += 10'000'000;
    return RunBareWriter(writer, first, in_flight, settings.duration).per_second;
  });
  latencies.Put(row);
  report.Add(row);

  Row raw;
  raw.scenario = row.scenario;
  raw.unit = row.unit;
  raw.floor = "write and fdatasync";
  if (in_flight == 1) raw.target = 0.77;  // at most 1.3 times as long
  report.Add(MeasurePairs(std::move(raw), settings.rounds, ours,
                          [&] { return RunRawLog(log, in_flight, settings.duration).per_second; }));
}

}  // namespace

void BenchCommands(const Settings& settings, Report& report) {
  CommandSide side({.path = NewDirectory(settings)});
  BareWriter writer(NewDirectory(settings), kAggregates);
  RawLog log(NewDirectory(settings) + "/log");
  // All states cached and all files of a steady size before the first figure.
  side.Run(1024, settings.duration);
  RunBareWriter(writer, 0, 1024, settings.duration);
  for (const int in_flight : {1, 64, 256, 1024}) Measure(settings, in_flight, side, writer, log, report);
}

// Of this process, in seconds.
double ProcessorTime() {
  rusage used = {};
  DAYBOOK_CHECK(getrusage(RUSAGE_SELF, &used) == 0, "getrusage");
  const auto seconds = [](const timeval& time) { return time.tv_sec + time.tv_usec * 1e-6; };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

void BenchFormats(const Settings& settings, Report& report) {
  CommandSide newer({.path = NewDirectory(settings), .format = 2});
  CommandSide older({.path = NewDirectory(settings), .format = 1});
  newer.Run(1024, settings.duration);
  older.Run(1024, settings.duration);
  for (const int in_flight : {1, 64, 256, 1024}) {
    Latencies latencies;
    std::vector<double> processor_time[2];  // commands for a second of it; format 2 first
    Row row;
    row.scenario = absl::StrCat("store format 2, ", in_flight, " in flight");
    row.unit = "commands/s";
    row.floor = "format 1";
    const auto run = [&](CommandSide& side) {
      const double before = ProcessorTime();
      const LoopResult result = side.Run(in_flight, settings.duration);
      const double commands = result.per_second * absl::ToDoubleSeconds(settings.duration);
      processor_time[&side == &newer ? 0 : 1].push_back(commands / (ProcessorTime() - before));
      if (&side == &newer) latencies.Add(result);
      return result.per_second;
    };
    row = MeasurePairs(
        std::move(row), settings.rounds, [&] { return run(newer); }, [&] { return run(older); });
    latencies.Put(row);
    report.Add(row);

    row.scenario += ", by CPU time";
    std::size_t next[2] = {0, 0};
    row = MeasurePairs(
        std::move(row), settings.rounds, [&] { return processor_time[0][next[0]++]; },
        [&] { return processor_time[1][next[1]++]; });
    report.Add(std::move(row));
  }
}

void BenchAppend(const Settings& settings, Report& report) {
  auto store = store::OpenRocksEventStore({.path = NewDirectory(settings)});
  DAYBOOK_CHECK(store.ok(), store.status().ToString());
  RawLog log(NewDirectory(settings) + "/log");
  std::uint64_t next = 0;
  Latencies latencies;
  Row row;
  row.scenario = "one synced append";
  row.unit = "appends/s";
  row.floor = "write and fdatasync";
  row = MeasurePairs(
      std::move(row), settings.rounds,
      [&] {
        const LoopResult result = RunClosedLoop(0, 1, settings.duration, [&](std::uint64_t, auto done) {
          store::Batch batch;
          store::StreamAppend& append = batch.appends.emplace_back();
          append.stream = StreamId("notes", NotesKey(next++));
          append.events.push_back({"daybook_bench.v1.NoteAdded", "", std::string(NoteText(next))});
          done((*store)->Append(batch).ok());
        });
        DAYBOOK_CHECK(result.errors == 0, "an append failed");
        latencies.Add(result);
        return result.per_second;
      },
      [&] { return RunRawLog(log, 1, settings.duration).per_second; });
  latencies.Put(row);
  report.Add(std::move(row));
}

}  // namespace daybook::bench
