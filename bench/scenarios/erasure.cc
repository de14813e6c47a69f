// Erases 1,000 streams whose events are spread over a log of 10 million, so that the sweep must rewrite every file.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/app/app.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/erasure/sweep.h"
#include "daybook/http/clients.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook_bench/v1/person.pb.h"
#include "harness/open_loop.h"
#include "scenarios/engine_access.h"
#include "scenarios/notes.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

constexpr std::uint64_t kPeople = 1'000'000;
constexpr std::uint64_t kPeopleEvents = 10'000'000;
constexpr std::uint64_t kErasedPeople = 1'000;
constexpr double kWritesPerSecond = 5'000;

struct Person {
  static constexpr std::string_view kCategory = "person";
  using State = daybook_bench::v1::PersonState;
  using Command = std::variant<daybook_bench::v1::ForgetPerson>;
  using Event = std::variant<daybook_bench::v1::PersonRecorded, daybook_bench::v1::PersonForgotten>;

  static Decision<Event> Decide(const State& /*state*/, const daybook_bench::v1::ForgetPerson& /*command*/,
                                const Context& /*context*/) {
    return Emit(daybook_bench::v1::PersonForgotten());
  }
  static void Evolve(State& state, const daybook_bench::v1::PersonRecorded& event) { state.set_name(event.name()); }
  static void Evolve(State& state, const daybook_bench::v1::PersonForgotten& /*event*/) { state.clear_name(); }
};

// Returns the keys.
std::vector<std::string> FillWithPeople(const std::string& directory) {
  std::filesystem::create_directories(directory + "/events");
  const auto log = store::OpenRocksEventStore({.path = directory + "/events/0"});
  DAYBOOK_CHECK(log.ok(), log.status().ToString());
  const auto new_id = [] { return UuidSource::System().New(Clock::System().Now()); };
  std::vector<std::string> keys(kPeople);
  for (std::string& key : keys) key = new_id().ToString();
  store::Batch batch;
  daybook_bench::v1::PersonRecorded event;
  for (std::uint64_t i = 0; i < kPeopleEvents; ++i) {
    EventMetadata metadata{.command_id = CommandId(new_id()), .actor = "payments-frontend"};
    metadata.event_id = codec::EventIdOf(metadata.command_id, 0);
    metadata.recorded_at = Clock::System().Now();
    event.mutable_name()->assign(NoteText(~i, 32));
    event.mutable_details()->assign(NoteText(i, kEventBytes - 32));
    store::StreamAppend& append = batch.appends.emplace_back();
    append.stream = StreamId(Person::kCategory, keys[i * 7919 % kPeople]);
    append.events.push_back({std::string(event.GetTypeName()), "", event.SerializeAsString()});
    codec::EncodeEnvelope(metadata, append.events.back().envelope);
    if (batch.appends.size() < 2000) continue;
    const auto appended = (*log)->Append(std::exchange(batch, {}));
    DAYBOOK_CHECK(appended.ok(), appended.status().ToString());
    if ((i + 1) % 1'000'000 == 0) absl::FPrintF(stderr, "  %d events stored\n", i + 1);
  }
  return keys;
}

std::string AskAdmin(std::uint16_t port, http::Method method, const std::string& target) {
  std::promise<absl::StatusOr<http::ClientResponse>> promise;
  http::Clients clients;
  clients.Send(absl::StrCat("127.0.0.1:", port), {method, target},
               [&](absl::StatusOr<http::ClientResponse> response) { promise.set_value(std::move(response)); });
  const absl::StatusOr<http::ClientResponse> response = promise.get_future().get();
  DAYBOOK_CHECK(response.ok(), response.status().ToString());
  return response->body;
}

double SecondsOf(const std::function<void()>& work) {
  const absl::Duration began = MonotonicNow();
  work();
  return absl::ToDoubleSeconds(MonotonicNow() - began);
}

void SweepAndWait(std::uint16_t port, int number) {
  AskAdmin(port, http::Method::kPost, "/erasures/sweep");
  const std::string ended = absl::StrCat("\"sweeps\":", number, ",");
  while (!absl::StrContains(AskAdmin(port, http::Method::kGet, "/erasures/sweep"), ended)) {
    absl::Notification().WaitForNotificationWithTimeout(absl::Milliseconds(200));
  }
  const std::string report = AskAdmin(port, http::Method::kGet, "/erasures?limit=1");
  DAYBOOK_CHECK(absl::StrContains(report, "\"pending\":0,"), report);
}

// The least that rewriting every file can cost.
void CopyTables(const std::string& from, const std::string& to) {
  for (const auto& file : std::filesystem::directory_iterator(from)) {
    std::error_code compacted;
    if (file.path().extension() != ".sst" || !std::filesystem::copy_file(file.path(), to, compacted)) continue;
    const int copy = ::open(to.c_str(), O_WRONLY | O_CLOEXEC);
    DAYBOOK_CHECK(::fsync(copy) == 0 && ::close(copy) == 0 && std::filesystem::remove(to), "the copy failed");
  }
}

// Writes at a fixed rate while `work` runs, and adds the latencies.
void WriteDuring(const std::function<void()>& work, app::Engine& engine, std::vector<double>& latencies_us) {
  absl::Mutex mu;
  const StartWork write = [&](std::uint64_t i, std::function<void(bool)> done) {
    daybook_bench::v1::AddNote note;
    note.mutable_text()->assign(NoteText(i));
    engine.executor<Notes>().Execute(NotesKey(i), std::move(note), {},
                                     [&, began = MonotonicNow(), done = std::move(done)](const auto& outcome) {
                                       {
                                         const absl::MutexLock lock(&mu);
                                         latencies_us.push_back(absl::ToDoubleMicroseconds(MonotonicNow() - began));
                                       }
                                       done(outcome.ok());
                                     });
  };
  const std::jthread writer([&](const std::stop_token& stop) {
    for (std::uint64_t first = 0; !stop.stop_requested(); first += static_cast<std::uint64_t>(kWritesPerSecond)) {
      DAYBOOK_CHECK(RunOpenLoop(first, kWritesPerSecond, absl::Seconds(1), write).errors == 0, "a command failed");
    }
  });
  work();
}

Row LatencyRow(const std::string& when, std::vector<double> latencies_us) {
  std::ranges::sort(latencies_us);
  return {.scenario = "5,000 commands/s " + when,
          .unit = "ms, slowest",
          .value = latencies_us.back() / 1000,
          .p50_us = latencies_us[latencies_us.size() / 2],
          .p99_us = latencies_us[latencies_us.size() * 99 / 100]};
}

}  // namespace

void BenchErasure(const Settings& settings, Report& report) {
  const std::string directory = NewDirectory(settings);
  const std::vector<std::string> keys = FillWithPeople(directory);
  app::Engine* engine = nullptr;
  App app({.name = "erasure", .about = "Erasure.", .version = "1"});
  app.Add<Person>().Add<Notes>().With(std::make_unique<EngineAccess>(engine));
  std::ofstream(directory + ".register").close();
  app.With(erasure::Sweep({absl::Hours(24), directory + ".register"}));
  const auto running = app.Start(app::Settings::ForTests(directory));
  DAYBOOK_CHECK(running.ok(), running.status().ToString());

  int sweeps = 0;
  std::vector<double> during_sweep;
  std::vector<double> without_sweep;
  const auto sweep = [&] {
    for (auto i = static_cast<std::uint64_t>(sweeps++); i < kPeople; i += kPeople / kErasedPeople) {
      std::promise<bool> is_executed;
      engine->executor<Person>().Execute(keys[i], daybook_bench::v1::ForgetPerson(), {},
                                         [&](const auto& outcome) { is_executed.set_value(outcome.ok()); });
      DAYBOOK_CHECK(is_executed.get_future().get(), "a command failed");
    }
    WriteDuring([&] { absl::Notification().WaitForNotificationWithTimeout(5 * settings.duration); }, *engine,
                without_sweep);
    double seconds = 0;
    const auto timed = [&] { seconds = SecondsOf([&] { SweepAndWait((*running)->admin_port(), sweeps); }); };
    WriteDuring(timed, *engine, during_sweep);
    absl::FPrintF(stderr, "  the sweep took %.1f s\n", seconds);
    return kPeopleEvents / seconds;
  };
  const auto copy = [&] {
    return kPeopleEvents / SecondsOf([&] { CopyTables(directory + "/events/0", directory + ".copy"); });
  };
  const Row row = {
      .scenario = "sweep of 1,000 streams in 10 million events", .unit = "events/s", .floor = "copying the files"};
  report.Add(MeasurePairs(row, settings.rounds, sweep, copy));
  report.Add(LatencyRow("without a sweep", std::move(without_sweep)));
  report.Add(LatencyRow("during the sweep", std::move(during_sweep)));
}

}  // namespace daybook::bench
