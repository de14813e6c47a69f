// An instance of a cluster, and its callers in the same process, for ./dev bench cluster. It takes the settings of
// every service. It measures whenever a line on its standard input asks for it, ends with its input, and answers in
// JSON:
//   send COUNT 0             one command to each of so many aggregates
//   load IN_FLIGHT SECONDS   each answer starts the next command
//   rate A_SECOND SECONDS    commands that are due at even times
#include <poll.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "daybook/app/app.h"
#include "daybook/base/internal/check.h"
#include "daybook/topics/cluster.h"
#include "harness/closed_loop.h"
#include "harness/open_loop.h"
#include "scenarios/command_side.h"
#include "scenarios/notes.h"

namespace daybook::bench {
namespace {

constexpr int kSentTogether = 4096;
constexpr int kStopIntervalMs = 50;

// The next line of standard input; nullopt at its end, or once it is to stop.
std::optional<std::string> ReadLine(const std::stop_token& stop) {
  std::string line;
  while (!stop.stop_requested()) {
    pollfd input = {STDIN_FILENO, POLLIN, 0};
    if (poll(&input, 1, kStopIntervalMs) <= 0) continue;
    char next = 0;
    if (read(STDIN_FILENO, &next, 1) <= 0) return std::nullopt;
    if (next == '\n') return line;
    line.push_back(next);
  }
  return std::nullopt;
}

class Callers {
 public:
  explicit Callers(runtime::Executor<Notes>& notes)
      : notes_(notes), next_(static_cast<std::uint64_t>(absl::ToUnixMicros(absl::Now()))) {}

  void Run(const std::stop_token& stop) {
    while (const std::optional<std::string> order = ReadLine(stop)) {
      std::istringstream words(*order);
      std::string work;
      std::uint64_t number = 0;
      double seconds = 0;
      DAYBOOK_CHECK(static_cast<bool>(words >> work >> number >> seconds), "expected WORK NUMBER SECONDS");
      Carry(work, number, absl::Seconds(seconds));
    }
    if (!stop.stop_requested()) std::raise(SIGTERM);
  }

 private:
  void Carry(const std::string& work, std::uint64_t number, absl::Duration duration) {
    const std::uint64_t first = next_;
    const StartWork to_any = [this](std::uint64_t i, auto done) { Execute(i, NotesNumber(i), std::move(done)); };
    OpenLoopResult result;
    if (work == "rate") {
      result = RunOpenLoop(first, static_cast<double>(number), duration, to_any);
    } else if (work == "load") {
      static_cast<LoopResult&>(result) = RunClosedLoop(first, static_cast<int>(number), duration, to_any);
    } else {
      DAYBOOK_CHECK(work == "send", "unknown workload: " + work);
      const auto to_each = [&](std::uint64_t i, auto done) { Execute(i, i - first, std::move(done)); };
      static_cast<LoopResult&>(result) = RunClosedLoop(first, kSentTogether, absl::Hours(1), to_each, number);
    }
    next_ += result.count;
    std::cout << absl::StrFormat(
                     "{\"per_second\":%.1f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"max_us\":%.1f,\"count\":%d,\"errors\":%d}",
                     result.per_second, result.p50_us, result.p99_us, result.max_us, result.count, result.errors)
              << std::endl;
  }

  void Execute(std::uint64_t number, std::uint64_t aggregate, std::function<void(bool ok)> done) {
    daybook_bench::v1::AddNote command;
    const std::string_view text = NoteText(number);
    command.set_text(text.data(), text.size());
    notes_.Execute(absl::StrCat("aggregate-", aggregate), command, {.id = IdOf(number)},
                   [done = std::move(done)](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
                     if (!outcome.ok()) std::cerr << outcome.status() << std::endl;
                     done(outcome.ok());
                   });
  }

  runtime::Executor<Notes>& notes_;
  std::uint64_t next_;  // number of the next command; another process began with another number
};

class CallersExtension final : public app::Extension {
  absl::Status Start(app::Engine& engine, app::Host& host) override {
    thread_ = std::jthread([&engine](const std::stop_token& stop) { Callers(engine.executor<Notes>()).Run(stop); });
    host.AtStop([this] { thread_ = {}; });
    return absl::OkStatus();
  }

  std::jthread thread_;
};

int Main(int argc, char** argv) {
  App app({.name = "notes", .about = "One instance of the cluster benchmark.", .version = "1"});
  app.Add<Notes>();
  app.With(topics::Cluster());
  app.With(std::make_unique<CallersExtension>());
  return app.Main(argc, argv);
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) { return daybook::bench::Main(argc, argv); }
