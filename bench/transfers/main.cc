// The load for ./dev bench transfers. It opens accounts at the service, sends it some transfers, and says that it is
// ready. With the next line of its standard input, it measures. What it says are lines of JSON.
#include <algorithm>
#include <cmath>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "transfers/kafka_banks.h"
#include "transfers/tests/banks.h"
#include "transfers/tests/plan.h"

ABSL_FLAG(std::vector<std::string>, services, {}, "host:port of each instance of the service");
ABSL_FLAG(std::string, brokers, "", "send transfers through the service's topics on these brokers; empty = over HTTP");
ABSL_FLAG(std::size_t, warm_ups, 1, "rounds of 500 transfers before the measurement");
ABSL_FLAG(double, rate, 1000, "transfers per second");
ABSL_FLAG(double, seconds, 10, "how long to send");
ABSL_FLAG(bool, bursts, false, "send each second's transfers in one burst instead of evenly spaced");
ABSL_FLAG(double, from_first, 0, "fraction of transfers that one bank pays, such as 0.7");
ABSL_FLAG(double, unhappy, 0, "fraction of transfers that are refused, rejected or get no response, such as 0.1");
ABSL_FLAG(std::size_t, packet_characters, transfers::tests::Mix().packet_characters, "length of each ILP packet");
ABSL_FLAG(int, progress_seconds, 0, "report the progress at this interval; 0 = never");

namespace daybook::bench {
namespace {

using transfers::tests::Mix;
using transfers::tests::Seen;

// Banks that use HTTP or Kafka. examples/transfers/tests/banks.h describes the methods.
template <class T>
concept Banks = requires(T& banks, std::size_t number, absl::Duration time) {
  banks.Send(number, time);
  { banks.AwaitOpen(number, time) } -> std::same_as<bool>;
  { banks.open() } -> std::same_as<std::size_t>;
  { banks.transfers(number, number) } -> std::same_as<std::vector<Seen>>;
  { banks.faults() } -> std::same_as<std::vector<std::string>>;
};

constexpr std::size_t kWarmUp = 500;  // transfers in a round
constexpr double kWarmUpRate = 500;
constexpr double kTicksPerSecond = 1000;  // of evenly spaced transfers; waking for each one would cost too much
constexpr double kBacklogSecondsMax = 30;
constexpr absl::Duration kSlow = absl::Seconds(1);
// How long to wait for one more transfer to end after the last was sent. Those that nobody answers expire after two.
constexpr absl::Duration kPatience = absl::Seconds(4);
constexpr absl::Duration kDrainMax = absl::Seconds(30);

struct Schedule {
  std::size_t first;  // the number of its first transfer
  double rate;
  double ticks_per_second;  // each tick's transfers are due together
  absl::Duration began = MonotonicNow();

  absl::Duration DueOf(std::size_t number) const {
    const double tick = std::floor(static_cast<double>(number - first) * ticks_per_second / rate);
    return began + absl::Seconds(tick / ticks_per_second);
  }
  // The number of the first transfer that is not due within so many seconds.
  std::size_t NumberAt(double seconds) const { return first + static_cast<std::size_t>(std::ceil(rate * seconds)); }
};

void SleepUntil(absl::Duration due) {
  absl::Mutex mu;
  const absl::MutexLock lock(&mu);
  absl::CondVar nobody_signals;
  for (absl::Duration now = MonotonicNow(); now < due; now = MonotonicNow()) {
    nobody_signals.WaitWithTimeout(&mu, due - now);
  }
}

// Sends each transfer when it is due. It does not wait for answers.
void Send(Banks auto& banks, const Schedule& schedule, std::size_t first, std::size_t end) {
  for (std::size_t number = first; number < end; ++number) {
    const absl::Duration due = schedule.DueOf(number);
    if (MonotonicNow() < due) SleepUntil(due);
    banks.Send(number, due);
  }
}

bool IsAborted(const Seen& one) { return one.payer_heard_abort || (!one.is_accepted && one.requests == 0); }

// Reports progress after each interval. Returns the number after the last transfer that was sent, which is below `end`
// if the service fell too far behind.
std::size_t SendWithProgress(Banks auto& banks, const Schedule& schedule, std::size_t end, int interval_seconds) {
  std::size_t sent = schedule.first;
  std::size_t judged = sent;
  for (int second = 1; sent < end; ++second) {
    const std::size_t old_enough = sent;  // the transfers before it have had a whole second
    sent = std::min(schedule.NumberAt(second), end);
    Send(banks, schedule, old_enough, sent);
    const auto open = static_cast<double>(banks.open());
    if (open > kBacklogSecondsMax * schedule.rate) break;
    if (interval_seconds == 0 || second % interval_seconds != 0) continue;
    SleepUntil(schedule.began + absl::Seconds(second));
    const std::vector<Seen> recent = banks.transfers(judged, old_enough);
    judged = old_enough;
    const auto slow = std::count_if(recent.begin(), recent.end(), [](const Seen& one) {
      return !IsAborted(one) && (!one.payer_heard_commit || one.ended > kSlow);
    });
    std::cout << absl::StrFormat(
                     R"({"at_second":%d,"sent":%d,"open":%d,"told_slow":%.5f})", second, sent - schedule.first,
                     banks.open(),
                     static_cast<double>(slow) / static_cast<double>(std::max<std::size_t>(recent.size(), 1)))
              << std::endl;
  }
  return sent;
}

// Waits for the open transfers for as long as some of them end.
void Drain(const Banks auto& banks) {
  const absl::Duration limit = MonotonicNow() + kDrainMax;
  std::size_t open = banks.open();
  while (!banks.AwaitOpen(0, kPatience) && banks.open() < open && MonotonicNow() < limit) open = banks.open();
}

double At(double share, const std::vector<double>& sorted) {
  if (sorted.empty()) return 0;
  return sorted[static_cast<std::size_t>(share * static_cast<double>(sorted.size() - 1))];
}

double SlowShare(const std::vector<double>& sorted_us) {
  const auto slow =
      sorted_us.end() - std::upper_bound(sorted_us.begin(), sorted_us.end(), absl::ToDoubleMicroseconds(kSlow));
  return static_cast<double>(slow) / static_cast<double>(std::max<std::size_t>(sorted_us.size(), 1));
}

// JSON members with what each bank must owe after the committed transfers, including those of the warm-up.
std::string Positions(const Mix& mix, const std::vector<Seen>& seen) {
  std::vector<std::int64_t> positions(mix.banks);
  for (std::size_t number = 0; number < seen.size(); ++number) {
    if (!seen[number].payer_heard_commit) continue;
    const transfers::tests::Plan plan = PlanOf(mix, number);
    positions[plan.payer] += plan.amount;
    positions[plan.payee] -= plan.amount;
  }
  std::string members;
  for (std::size_t bank = 0; bank < mix.banks; ++bank) {
    absl::StrAppendFormat(&members, R"(,"%s.USD":%d)", transfers::tests::BankName(bank), positions[bank]);
  }
  return members;
}

void Report(const Mix& mix, const Banks auto& banks, const Schedule& schedule, std::size_t end, double seconds) {
  const absl::Duration now = MonotonicNow();
  const std::vector<Seen> seen = banks.transfers(0, end);
  std::vector<double> commits_us;  // of those that are open, as far as they have come
  std::vector<double> ends_us;
  std::size_t committed = 0;
  std::size_t called_back = 0;  // committed, and both banks were called
  std::size_t in_time = 0;      // committed while others were sent
  for (std::size_t i = schedule.first; i < seen.size(); ++i) {
    const Seen& one = seen[i];
    if (IsAborted(one)) continue;
    const bool is_committed = one.committed > absl::ZeroDuration();
    if (is_committed) ++committed;
    if (is_committed && one.payee_was_asked && one.payer_heard_commit) ++called_back;
    if (is_committed && one.due + one.committed <= schedule.began + absl::Seconds(seconds)) ++in_time;
    commits_us.push_back(absl::ToDoubleMicroseconds(is_committed ? one.committed : now - one.due));
    ends_us.push_back(absl::ToDoubleMicroseconds(one.payer_heard_commit ? one.ended : now - one.due));
  }
  std::sort(commits_us.begin(), commits_us.end());
  std::sort(ends_us.begin(), ends_us.end());
  const std::vector<std::string> faults = banks.faults();
  for (const std::string& fault : faults) std::cerr << fault << "\n";
  std::cout << absl::StrFormat(
                   R"({"per_second":%.1f,"p50_us":%.0f,"p95_us":%.0f,"p99_us":%.0f,"slow":%.5f,"told_p99_us":%.0f,)"
                   R"("told_slow":%.5f,"committed":%d,"called_back":%d,"aborted":%d,"open":%d,"faults":%d%s})",
                   static_cast<double>(in_time) / seconds, At(0.5, commits_us), At(0.95, commits_us),
                   At(0.99, commits_us), SlowShare(commits_us), At(0.99, ends_us), SlowShare(ends_us), committed,
                   called_back, end - schedule.first - commits_us.size(), commits_us.size() - committed, faults.size(),
                   Positions(mix, seen))
            << std::endl;
}

// The transfers before `first` are the warm-up.
void Run(Banks auto&& banks, const Mix& mix, std::size_t first, std::size_t end) {
  for (std::size_t sent = 0; sent < first; sent += kWarmUp) {
    Send(banks, {.first = sent, .rate = kWarmUpRate, .ticks_per_second = kTicksPerSecond}, sent, sent + kWarmUp);
    DAYBOOK_CHECK(banks.AwaitOpen(0, absl::Minutes(1)), "the first transfers did not finish");
  }
  std::cout << R"({"reached":"ready"})" << std::endl;
  std::string line;
  if (!std::getline(std::cin, line)) return;
  const Schedule schedule = {.first = first,
                             .rate = absl::GetFlag(FLAGS_rate),
                             .ticks_per_second = absl::GetFlag(FLAGS_bursts) ? 1 : kTicksPerSecond};
  const std::size_t sent = SendWithProgress(banks, schedule, end, absl::GetFlag(FLAGS_progress_seconds));
  Drain(banks);
  Report(mix, banks, schedule, sent, absl::GetFlag(FLAGS_seconds));
}

void Main() {
  const std::size_t first = absl::GetFlag(FLAGS_warm_ups) * kWarmUp;
  const std::size_t end = first + static_cast<std::size_t>(absl::GetFlag(FLAGS_rate) * absl::GetFlag(FLAGS_seconds));
  const Mix mix = {.from_first = absl::GetFlag(FLAGS_from_first),
                   .unhappy = absl::GetFlag(FLAGS_unhappy),
                   .packet_characters = absl::GetFlag(FLAGS_packet_characters)};
  const transfers::tests::BankOptions options = {
      .services = absl::GetFlag(FLAGS_services), .mix = mix, .transfers = end};
  const std::string brokers = absl::GetFlag(FLAGS_brokers);
  if (brokers.empty()) return Run(transfers::tests::Banks(options), mix, first, end);
  Run(KafkaBanks(options, brokers), mix, first, end);
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage("Sends transfers to the `transfers` example and reports their latency.");
  absl::ParseCommandLine(argc, argv);
  daybook::bench::Main();
}
