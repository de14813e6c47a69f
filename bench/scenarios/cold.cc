// What a command costs if its aggregate is new or not cached, by CPU time, beside a command on a cached aggregate.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook_bench/v1/note.pb.h"
#include "harness/closed_loop.h"
#include "harness/idle.h"
#include "harness/report.h"
#include "scenarios/command_side.h"
#include "scenarios/notes.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

// The store writes its index to files after so many commands, so each measurement includes the same share of that.
constexpr std::uint64_t kCommandsPerIndexRun = 64 * 1024;
// A prime: steps of this size reach each aggregate once, far from its neighbours in the log.
constexpr std::uint64_t kStride = 1'000'003;

// A partition whose aggregates have random UUIDs as keys.
class UuidNotes {
 public:
  // Returns the number of the aggregate that command `i` goes to.
  using Choose = std::function<std::uint64_t(std::uint64_t i)>;

  UuidNotes(const std::string& path, runtime::PartitionOptions options) {
    auto store = store::OpenRocksEventStore({.path = path + "/events"});
    DAYBOOK_CHECK(store.ok(), store.status().ToString());
    store_ = *std::move(store);
    options.spill_directory = path;
    auto partition = runtime::Partition::Start(options, *store_);
    DAYBOOK_CHECK(partition.ok(), partition.status().ToString());
    partition_ = *std::move(partition);
    notes_.emplace(*partition_);
  }

  // Returns the commands per second of CPU time, including the background work that they cause.
  double Send(std::uint64_t count, const Choose& choose) {
    constexpr int kInFlight = 256;
    const std::clock_t before = std::clock();
    const auto start = [&](std::uint64_t i, auto done) { Execute(sent_ + i, choose(i), std::move(done)); };
    RunClosedLoop(0, kInFlight, absl::Hours(1), start, count);
    AwaitIdle();
    sent_ += count;
    return static_cast<double>(count) * CLOCKS_PER_SEC / static_cast<double>(std::clock() - before);
  }

  // The same for commands of which none may find its state in the cache.
  double SendUncached(std::uint64_t count, const Choose& choose) {
    const std::uint64_t before = partition_->stats().states_loaded;
    const double rate = Send(count, choose);
    DAYBOOK_CHECK(partition_->stats().states_loaded - before == count, "some states were cached");
    return rate;
  }

 private:
  void Execute(std::uint64_t number, std::uint64_t aggregate, std::function<void(bool ok)> done) {
    daybook_bench::v1::AddNote command;
    *command.mutable_text() = NoteText(number);
    runtime::CommandOptions options;
    options.id = IdOf(number);
    notes_->Execute(Uuid(Hash128(absl::StrCat(aggregate))).ToString(), std::move(command), std::move(options),
                    [done = std::move(done)](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
                      DAYBOOK_CHECK(outcome.ok(), outcome.status().ToString());
                      done(true);
                    });
  }

  std::unique_ptr<store::EventStore> store_;
  std::unique_ptr<runtime::Partition> partition_;
  std::optional<runtime::Executor<Notes>> notes_;
  std::uint64_t sent_ = 0;
};

}  // namespace

// A longer duration means more aggregates and a larger cache. The cache holds about a quarter of the aggregates of one
// measurement.
void BenchCold(const Settings& settings, Report& report) {
  const std::uint64_t count = kCommandsPerIndexRun * std::max<std::int64_t>(1, settings.duration / absl::Seconds(2));
  UuidNotes hot(NewDirectory(settings), {});
  UuidNotes cold(NewDirectory(settings), {.state_cache_bytes_max = count * 192});
  const auto send_hot = [&] { return hot.Send(count, [](std::uint64_t i) { return NotesNumber(i); }); };
  const auto measure = [&](std::string name, double times_max, const std::function<double()>& send) {
    Row row;
    row.scenario = std::move(name) + ", by CPU time";
    row.unit = "commands/s";
    row.floor = "cached aggregate";
    row.target = 1 / times_max;
    report.Add(MeasurePairs(std::move(row), settings.rounds, send, send_hot));
  };
  std::uint64_t created = 0;
  const auto create = [&] {
    created += count;
    return cold.SendUncached(count, [&](std::uint64_t i) { return created - count + i; });
  };
  const auto revisit = [&](std::uint64_t first) {
    return cold.SendUncached(count, [&](std::uint64_t i) { return first + i * kStride % count; });
  };

  send_hot();
  create();  // fills the cache, so that each new aggregate evicts another
  measure("new aggregate", 1.5, create);

  std::uint64_t round = 0;
  measure("evicted aggregate, 1 event", 2, [&] { return revisit(count * round++); });

  // A stream's events are thousands of positions apart. Each round adds one more.
  constexpr std::uint64_t kGroup = 4096;
  const std::uint64_t first = created;
  cold.Send(10 * count, [&](std::uint64_t i) { return first + i / (10 * kGroup) * kGroup + i % kGroup; });
  created += count;
  create();  // evicts the last of them
  measure("evicted aggregate, 10 events", 2, [&] { return revisit(first); });
}

}  // namespace daybook::bench
