#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "beneficiary/domain/beneficiary.h"
#include "daybook/app/app.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/erasure/sweep.h"
#include "daybook/runtime/replay.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/v1/subscriptions.grpc.pb.h"
#include "harness/closed_loop.h"
#include "harness/idle.h"
#include "harness/open_loop.h"
#include "micro/samples.h"
#include "scenarios/engine_access.h"
#include "scenarios/notes.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

constexpr std::uint64_t kHistoryEvents = 500'000;
constexpr std::uint64_t kHistoryStreams = 50'000;
constexpr int kIdleSubscribers = 100;
// The disk drifts by more than the subscribers cost, so each round is divided into this many short pairs.
constexpr int kIdlePairsPerRound = 30;

// Stores registrations of beneficiaries with UUID keys, and the envelopes of traced requests.
void FillWithBeneficiaries(const std::string& directory) {
  const auto log = store::OpenRocksEventStore({.path = directory + "/events/0"});
  DAYBOOK_CHECK(log.ok(), log.status().ToString());
  const auto new_id = [] { return UuidSource::System().New(Clock::System().Now()); };
  std::vector<std::string> keys(kHistoryStreams);
  for (std::string& key : keys) key = new_id().ToString();
  const beneficiary::events::v1::BeneficiaryRegistered event = SampleRegistered();
  store::Batch batch;
  for (std::uint64_t i = 0; i < kHistoryEvents; ++i) {
    EventMetadata metadata{.command_id = CommandId(new_id()), .actor = "payments-frontend"};
    metadata.event_id = codec::EventIdOf(metadata.command_id, 0);
    metadata.traceparent = absl::StrCat("00-", ToHex(metadata.event_id.raw()), "-00f067aa0ba902b7-01");
    metadata.recorded_at = Clock::System().Now();
    store::StreamAppend& append = batch.appends.emplace_back();
    append.stream = StreamId(beneficiary::Beneficiary::kCategory, keys[i * 7919 % kHistoryStreams]);
    append.events.push_back({std::string(event.GetTypeName()), "", event.SerializeAsString()});
    codec::EncodeEnvelope(metadata, append.events.back().envelope);
    if (batch.appends.size() < 1000) continue;
    const auto appended = (*log)->Append(std::exchange(batch, {}));
    DAYBOOK_CHECK(appended.ok(), appended.status().ToString());
  }
}

// A gRPC subscriber on its own connection.
class SubscriberClient {
 public:
  SubscriberClient(std::uint16_t port, const std::string& after, const std::string& subject) {
    ::grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    const auto channel =
        ::grpc::CreateCustomChannel(absl::StrCat("127.0.0.1:", port), ::grpc::InsecureChannelCredentials(), arguments);
    v1::FollowRequest request;
    request.set_after(after);
    request.add_subjects(subject);
    stream_ = v1::Events::NewStub(channel)->Follow(&context_, request);
    DAYBOOK_CHECK(Next(), "the subscription was refused");
  }
  ~SubscriberClient() { Cancel(); }

  bool Next() { return stream_->Read(&page_); }
  void Cancel() { context_.TryCancel(); }
  const v1::Page& page() const { return page_; }

 private:
  ::grpc::ClientContext context_;
  std::unique_ptr<::grpc::ClientReader<v1::Page>> stream_;
  v1::Page page_;
};

double HistoryRate(const std::function<std::uint64_t()>& read) {
  const auto began = std::chrono::steady_clock::now();
  DAYBOOK_CHECK(read() == kHistoryEvents, "some events are missing");
  return kHistoryEvents / std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
}

Row MeasureCatchUp(const Settings& settings, std::uint16_t port, store::EventStore& log) {
  const auto subscribe = [&] {
    SubscriberClient client(port, "", "*");
    std::uint64_t events = 0;
    do {
      events += static_cast<std::uint64_t>(client.page().events_size());
    } while (!client.page().caught_up() && client.Next());
    return events;
  };
  const auto replay = [&] {
    const auto states = runtime::Replay<beneficiary::Beneficiary>(*log.ReadAll(Position(1)));
    DAYBOOK_CHECK(states.ok(), states.status().ToString());
    std::uint64_t events = 0;
    for (const auto& [key, state] : *states) events += state.revision.value();
    return events;
  };
  const Row row = {.scenario = absl::StrCat("catch-up over gRPC, ", SampleRegistered().ByteSizeLong(), " B events"),
                   .unit = "events/s",
                   .floor = "Replay in the service"};
  return MeasurePairs(
      row, settings.rounds, [&] { return HistoryRate(subscribe); }, [&] { return HistoryRate(replay); });
}

// Measures from the decision, so the latency includes the commit's fsync.
Row MeasureDelivery(const Settings& settings, std::uint16_t port, const StartWork& write) {
  SubscriberClient client(port, "end", "*");
  std::vector<double> latencies_us;
  std::jthread reader([&] {
    while (client.Next()) {
      const std::int64_t now_us = Clock::System().Now().micros();
      for (const v1::Event& event : client.page().events()) {
        const std::int64_t decided_us =
            event.recorded_time().seconds() * 1'000'000 + event.recorded_time().nanos() / 1000;
        latencies_us.push_back(static_cast<double>(now_us - decided_us));
      }
    }
  });
  const OpenLoopResult written = RunOpenLoop(0, 1000, settings.duration * settings.rounds, write);
  client.Cancel();
  reader.join();
  DAYBOOK_CHECK(written.errors == 0 && !latencies_us.empty(), "no events were delivered");
  std::sort(latencies_us.begin(), latencies_us.end());
  return {.scenario = "decision to delivery, 1,000 commands/s",
          .unit = "commands/s",
          .value = written.per_second,
          .p50_us = latencies_us[latencies_us.size() / 2],
          .p99_us = latencies_us[latencies_us.size() * 99 / 100]};
}

// Each idle subscriber follows one stream of the written category, so its filter is tested against every event.
Row MeasureIdleSubscribers(const Settings& settings, std::uint16_t port, const StartWork& write) {
  const auto rate_with = [&](int subscribers) {
    std::vector<std::unique_ptr<SubscriberClient>> idle;
    for (int i = 0; i < subscribers; ++i) {
      idle.push_back(std::make_unique<SubscriberClient>(port, "end", absl::StrCat("notes/quiet-", i)));
    }
    AwaitIdle();  // connecting is not part of being idle
    const LoopResult result = RunClosedLoop(0, 256, settings.duration / kIdlePairsPerRound, write);
    DAYBOOK_CHECK(result.errors == 0, "a command failed");
    return result.per_second;
  };
  RunClosedLoop(0, 256, settings.duration, write);  // caches the states
  const Row row = {.scenario = absl::StrCat(kIdleSubscribers, " idle subscribers, 256 in flight"),
                   .unit = "commands/s",
                   .floor = "no subscribers",
                   .target = 0.95};
  return MeasurePairs(
      row, settings.rounds * kIdlePairsPerRound, [&] { return rate_with(kIdleSubscribers); },
      [&] { return rate_with(0); });
}

}  // namespace

void BenchSubscriptions(const Settings& settings, Report& report) {
  const std::string directory = NewDirectory(settings);
  std::filesystem::create_directories(directory + "/events");
  FillWithBeneficiaries(directory);
  app::Engine* engine = nullptr;
  App app({.name = "subscriptions", .about = "Subscriptions.", .version = "1"});
  app.Add<beneficiary::Beneficiary>().Add<Notes>().With(erasure::Sweep());
  app.With(subscriptions::Serve()).With(std::make_unique<EngineAccess>(engine));
  const auto running = app.Start(app::Settings::ForTests(directory));
  DAYBOOK_CHECK(running.ok(), running.status().ToString());
  const std::uint16_t port = (*running)->grpc_port();
  const StartWork write = [&notes = engine->executor<Notes>()](std::uint64_t i, std::function<void(bool)> done) {
    daybook_bench::v1::AddNote note;
    note.mutable_text()->assign(NoteText(i));
    notes.Execute(
        NotesKey(i), std::move(note), {},
        [done = std::move(done)](const absl::StatusOr<runtime::CommandOutcome>& outcome) { done(outcome.ok()); });
  };
  report.Add(MeasureCatchUp(settings, port, engine->store()));
  report.Add(MeasureDelivery(settings, port, write));
  report.Add(MeasureIdleSubscribers(settings, port, write));
}

}  // namespace daybook::bench
