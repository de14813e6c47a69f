// The load for ./dev bench transfers. It opens accounts at the service, sends it some transfers, and says that it is
// ready. With the next line of its standard input, it measures. What it says are lines of JSON.
#include <algorithm>
#include <cmath>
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
#include "daybook/base/check.h"
#include "daybook/base/clock.h"
#include "transfers/tests/banks.h"

ABSL_FLAG(std::vector<std::string>, services, {}, "host:port of each instance of the service");
ABSL_FLAG(double, rate, 1000, "transfers per second");
ABSL_FLAG(double, seconds, 10, "how long to send");
ABSL_FLAG(bool, bursts, false, "send each second's transfers in one burst instead of evenly spaced");
ABSL_FLAG(double, from_first, 0, "fraction of transfers that one bank pays, such as 0.7");
ABSL_FLAG(double, unhappy, 0, "fraction of transfers that are refused, rejected or get no response, such as 0.1");

namespace daybook::bench {
namespace {

using transfers::tests::Banks;
using transfers::tests::Seen;

constexpr std::size_t kWarmUp = 500;
constexpr double kWarmUpRate = 500;
// How long to wait for transfers that are still open at the end, and those that nobody answers expire after two.
constexpr absl::Duration kPatience = absl::Seconds(4);

// Sends transfers that are due at even times, or at the beginning of each second. It does not wait for answers.
void Send(Banks& banks, std::size_t first, std::size_t count, double rate, bool in_bursts) {
  absl::Mutex mu;
  const absl::MutexLock lock(&mu);
  absl::CondVar nobody_signals;
  const absl::Duration began = MonotonicNow();
  for (std::size_t i = 0; i < count; ++i) {
    const double after = static_cast<double>(i) / rate;
    const absl::Duration due = began + absl::Seconds(in_bursts ? std::floor(after) : after);
    for (absl::Duration now = MonotonicNow(); now < due; now = MonotonicNow()) {
      nobody_signals.WaitWithTimeout(&mu, due - now);
    }
    banks.Send(first + i, due);
  }
}

double At(double share, const std::vector<double>& sorted) {
  if (sorted.empty()) return 0;
  return sorted[static_cast<std::size_t>(share * static_cast<double>(sorted.size() - 1))];
}

void Report(const std::vector<Seen>& transfers, absl::Duration began, double seconds) {
  const absl::Duration now = MonotonicNow();
  std::vector<double> commits_us;  // of those that are open, as far as they have come
  std::vector<double> ends_us;
  std::size_t committed = 0;
  std::size_t aborted = 0;
  std::size_t in_time = 0;  // committed while others were sent
  for (std::size_t i = kWarmUp; i < transfers.size(); ++i) {
    const Seen& one = transfers[i];
    const bool is_committed = one.committed > absl::ZeroDuration();
    if (one.payer_heard_abort || (!one.is_accepted && one.requests == 0)) {
      ++aborted;
      continue;
    }
    if (is_committed) ++committed;
    if (is_committed && one.due + one.committed <= began + absl::Seconds(seconds)) ++in_time;
    commits_us.push_back(absl::ToDoubleMicroseconds(is_committed ? one.committed : now - one.due));
    ends_us.push_back(absl::ToDoubleMicroseconds(one.payer_heard_commit ? one.ended : now - one.due));
  }
  std::sort(commits_us.begin(), commits_us.end());
  std::sort(ends_us.begin(), ends_us.end());
  const auto slow = commits_us.end() - std::upper_bound(commits_us.begin(), commits_us.end(), 1e6);
  const auto tried = static_cast<double>(std::max<std::size_t>(commits_us.size(), 1));
  std::cout << absl::StrFormat(
                   R"({"per_second":%.1f,"p50_us":%.0f,"p95_us":%.0f,"p99_us":%.0f,"slow":%.5f,"told_p99_us":%.0f,)"
                   R"("committed":%d,"aborted":%d,"open":%d})",
                   static_cast<double>(in_time) / seconds, At(0.5, commits_us), At(0.95, commits_us),
                   At(0.99, commits_us), static_cast<double>(slow) / tried, At(0.99, ends_us), committed, aborted,
                   commits_us.size() - committed)
            << std::endl;
}

void Main() {
  const double rate = absl::GetFlag(FLAGS_rate);
  const double seconds = absl::GetFlag(FLAGS_seconds);
  const auto count = static_cast<std::size_t>(rate * seconds);
  Banks banks({.services = absl::GetFlag(FLAGS_services),
               .mix = {.from_first = absl::GetFlag(FLAGS_from_first), .unhappy = absl::GetFlag(FLAGS_unhappy)},
               .transfers = kWarmUp + count});
  Send(banks, 0, kWarmUp, kWarmUpRate, false);
  DAYBOOK_CHECK(banks.AwaitOpen(0, absl::Minutes(1)), "the first transfers did not finish");
  std::cout << R"({"reached":"ready"})" << std::endl;
  std::string line;
  if (!std::getline(std::cin, line)) return;
  const absl::Duration began = MonotonicNow();
  Send(banks, kWarmUp, count, rate, absl::GetFlag(FLAGS_bursts));
  banks.AwaitOpen(0, kPatience);
  Report(banks.transfers(), began, seconds);
  for (const std::string& fault : banks.faults()) std::cerr << fault << "\n";
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage("Sends transfers to the `transfers` example and reports their latency.");
  absl::ParseCommandLine(argc, argv);
  daybook::bench::Main();
}
