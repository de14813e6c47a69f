// The example `transfers` without HTTP, for ./dev bench transfers: the real store, aggregates, process manager and read
// models, with banks that answer each call at once. It says that it is ready, then measures whenever a line
// `transfer IN_FLIGHT SECONDS` on its standard input asks for it. What it says are lines of JSON.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/engine.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/process/call.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "harness/closed_loop.h"
#include "transfers/account.h"
#include "transfers/clearing.h"
#include "transfers/fspiop.h"
#include "transfers/service.h"
#include "transfers/tests/bodies.h"
#include "transfers/tests/plan.h"
#include "transfers/transfer.h"
#include "transfers/v1/transfers.pb.h"

ABSL_FLAG(std::string, directory, "", "data directory; must be new or empty");
ABSL_FLAG(bool, atomic, false, "book transfers as the service does with --atomic_transfers");
ABSL_FLAG(std::size_t, log_partitions, 1, "number of partitions of the log");
ABSL_FLAG(std::size_t, packet_characters, transfers::tests::Mix().packet_characters, "length of each ILP packet");

namespace daybook::bench {
namespace {

namespace banks = transfers::tests;
namespace pb = transfers::v1;
using transfers::Clearing;

constexpr int kInFlightMax = 1024;  // as many as the service's calls
constexpr absl::Duration kExpiration = absl::Minutes(30);

void CheckAccepted(const absl::StatusOr<runtime::CommandOutcome>& outcome) {
  DAYBOOK_CHECK(outcome.ok(), outcome.status().ToString());
  DAYBOOK_CHECK(!outcome->rejection, outcome->rejection->reason);
}

// The headers that the service stores with a message.
std::string StoredHeaders(const banks::Plan& plan, banks::Party sender) {
  std::string lines;
  for (const auto& [name, value] : HeadersOf(plan, sender)) {
    if (name == "FSPIOP-Destination" || (name == "Content-Type" && sender == banks::Party::kPayee)) continue;
    absl::StrAppend(&lines, name, ": ", value, "\n");
  }
  return lines;
}

// Banks inside the service's process. A transfer is finished when its payer is called. Any failure ends the program.
class InnerBanks {
 public:
  InnerBanks(app::Engine& engine, const banks::Mix& mix) : engine_(engine), mix_(mix) {
    for (const std::string_view whom : {Clearing::kPayer, Clearing::kPayee}) {
      engine.processes().AnswerCalls<pb::Notice, pb::Told>(
          whom, {.in_flight_max = kInFlightMax},
          [this](const process::OutsideCall& call, const pb::Notice& notice, process::AnswerOf<pb::Told> done) {
            done(pb::Told());
            notice.is_request() ? Fulfil(call.process_key) : Finish(call.process_key);
          });
    }
    for (std::size_t bank = 0; bank < mix.banks; ++bank) {
      pb::Open open;
      open.set_net_debit_cap(LimitOf(mix, bank));
      open.set_endpoint("unused");
      CheckAccepted(engine.executor<transfers::Account>().ExecuteAndWait(banks::BankName(bank) + ".USD", open, {}));
    }
  }
  ~InnerBanks() { engine_.Stop(absl::Seconds(1)); }

  void Send(std::size_t number, std::function<void(bool ok)> done) {
    const banks::Plan plan = PlanOf(mix_, number);
    const Timestamp expiration = FromAbslTime(ToAbslTime(Clock::System().Now()) + kExpiration);
    pb::Prepare command;
    pb::Terms& terms = *command.mutable_terms();
    terms.set_payer(banks::BankName(plan.payer));
    terms.set_payee(banks::BankName(plan.payee));
    terms.set_currency("USD");
    terms.set_amount(plan.amount);
    terms.set_condition(ConditionOf(mix_, number));
    terms.set_expires_at_us(expiration.micros());
    command.set_request(RequestBody(mix_, number, plan, FormatTimestamp(expiration)));
    command.set_headers(StoredHeaders(plan, banks::Party::kPayer));
    command.set_fspiop_version(transfers::kLatestVersion);
    command.set_is_atomic(is_atomic_);
    AppendBigEndian64(*command.mutable_attachments_hash(), Hash64(command.request()));
    {
      const absl::MutexLock lock(&mu_);
      open_.emplace(number, std::move(done));
    }
    engine_.executor<transfers::Transfer>().Execute(IdOf(mix_, number), std::move(command), {}, CheckAccepted);
  }

  std::uint64_t fulfilled() const { return fulfilled_; }

 private:
  std::size_t NumberOf(const std::string& id) const {
    const std::optional<std::size_t> number = banks::NumberOf(mix_, id);
    DAYBOOK_CHECK(number.has_value(), "a call names an unknown transfer");
    return *number;
  }

  void Fulfil(const std::string& id) {
    const std::size_t number = NumberOf(id);
    const banks::Plan plan = PlanOf(mix_, number);
    pb::Fulfil command;
    command.set_reported(pb::TransferState::COMMITTED);
    command.set_fulfilment(FulfilmentOf(mix_, number));
    command.set_answer(AnswerBody(plan, command.fulfilment(), FormatTimestamp(Clock::System().Now())));
    command.set_headers(StoredHeaders(plan, banks::Party::kPayee));
    ++fulfilled_;
    engine_.executor<transfers::Transfer>().Execute(id, std::move(command), {}, CheckAccepted);
  }

  void Finish(const std::string& id) {
    absl::ReleasableMutexLock lock(&mu_);
    const auto found = open_.extract(NumberOf(id));
    lock.Release();
    if (found) found.mapped()(true);  // a call may be repeated
  }

  app::Engine& engine_;
  const banks::Mix mix_;
  const bool is_atomic_ = absl::GetFlag(FLAGS_atomic);
  std::atomic<std::uint64_t> fulfilled_{0};
  absl::Mutex mu_;
  std::unordered_map<std::size_t, std::function<void(bool ok)>> open_ ABSL_GUARDED_BY(mu_);
};

// Sums the batches and the events of all partitions.
runtime::PartitionStats TotalsOf(const app::Engine& engine) {
  runtime::PartitionStats totals;
  for (const runtime::Partition* partition : engine.partitions()) {
    const runtime::PartitionStats stats = partition->stats();
    totals.batches += stats.batches;
    totals.events += stats.events;
  }
  return totals;
}

// Returns the number of transfers, once the read models have caught up.
std::uint64_t Measure(app::Engine& engine, InnerBanks& senders, std::uint64_t first, int in_flight, double seconds) {
  const runtime::PartitionStats before = TotalsOf(engine);
  const LoopResult result = RunClosedLoop(first, in_flight, absl::Seconds(seconds),
                                          [&](std::uint64_t i, auto done) { senders.Send(i, std::move(done)); });
  DAYBOOK_CHECK(senders.fulfilled() >= first + result.count, "transfers ended before their payees were asked");
  const absl::Status shown = engine.models().WaitUntil(engine.models().Names(), engine.LogEnds(), absl::Minutes(1));
  DAYBOOK_CHECK(shown.ok(), shown.ToString());
  const runtime::PartitionStats after = TotalsOf(engine);
  std::cout << absl::StrFormat(R"({"per_second":%.1f,"p50_us":%.0f,"p99_us":%.0f,"count":%d,"syncs":%d,"events":%d})",
                               result.per_second, result.p50_us, result.p99_us, result.count,
                               after.batches - before.batches, after.events - before.events)
            << std::endl;
  return result.count;
}

int Main() {
  app::EngineOptions options;
  options.data_dir = absl::GetFlag(FLAGS_directory);
  options.partitions = absl::GetFlag(FLAGS_log_partitions);
  if (options.data_dir.empty()) {
    std::cerr << "transfer_engine: --directory is required\n";
    return 2;
  }
  const App service = transfers::MakeService();
  const absl::StatusOr<std::unique_ptr<app::Engine>> engine = service.Open(std::move(options));
  DAYBOOK_CHECK(engine.ok(), engine.status().ToString());
  InnerBanks senders(**engine, {.packet_characters = absl::GetFlag(FLAGS_packet_characters)});
  std::cout << R"({"reached":"ready"})" << std::endl;
  std::string work;
  int in_flight = 0;
  double seconds = 0;
  for (std::uint64_t sent = 0; std::cin >> work >> in_flight >> seconds;) {
    DAYBOOK_CHECK(work == "transfer" && in_flight > 0, "expected: transfer IN_FLIGHT SECONDS");
    sent += Measure(**engine, senders, sent, in_flight, seconds);
  }
  return 0;
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage(
      "Runs transfers without HTTP, as requested by each line `transfer IN_FLIGHT SECONDS` on standard input.");
  absl::ParseCommandLine(argc, argv);
  return daybook::bench::Main();
}
