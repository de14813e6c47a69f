#include "beneficiary/migration/switch/switch_metrics.h"

#include <array>
#include <cmath>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace beneficiary::switching {

namespace observe = daybook::observe;

namespace {

const std::vector<double>& LagBounds() {
  static const std::vector<double> bounds = {0.025, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60};
  return bounds;
}

// The handles, made once: every label has few values.
struct Handles {
  explicit Handles(observe::Metrics& metrics)
      : unanswered(metrics.GetCounter("switch_unanswered_total", "Requests that neither side served")),
        lag(metrics.GetHistogram("switch_lag_seconds", "Duration of differences that resolved themselves",
                                 LagBounds())) {
    for (const Mode mode : kModes) {
      for (const Side side : {Side::kBos, Side::kDaybook}) {
        requests.push_back(
            metrics.GetCounter("switch_requests_total", "Requests served, by mode and by the side that served them",
                               {{"mode", std::string(ModeName(mode))}, {"answered_by", std::string(SideName(side))}}));
      }
    }
    for (const Side side : {Side::kBos, Side::kDaybook}) {
      const std::string name(SideName(side));
      seconds.push_back(metrics.GetHistogram("switch_side_seconds", "Response time of each side",
                                             observe::Metrics::LatencyBounds(), {{"side", name}}));
      for (std::size_t i = 0; i < kFallbackReasons; ++i) {
        fallbacks.push_back(metrics.GetCounter(
            "switch_fallbacks_total", "Requests that fell back to the other side, by failed side and reason",
            {{"from", name}, {"reason", std::string(FallbackReasonName(FallbackReason(i)))}}));
      }
    }
    for (std::size_t i = 0; i < kVerdicts; ++i) {
      verdicts.push_back(metrics.GetCounter("switch_comparisons_total", "Comparisons, by result",
                                            {{"verdict", std::string(VerdictName(Verdict(i)))}}));
    }
  }

  observe::Counter unanswered;
  observe::Histogram lag;
  std::vector<observe::Counter> requests;
  std::vector<observe::Counter> fallbacks;
  std::vector<observe::Counter> verdicts;
  std::vector<observe::Histogram> seconds;
};

}  // namespace

EvidenceObserver CountingObserver(observe::Metrics& metrics) {
  const auto handles = std::make_shared<Handles>(metrics);
  EvidenceObserver observer;
  observer.on_served = [handles](const Served& served) {
    if (served.answered_by) {
      handles->requests[static_cast<std::size_t>(served.mode) * 2 + static_cast<std::size_t>(*served.answered_by)]
          .Increment();
    } else {
      handles->unanswered.Increment();
    }
    if (!served.fallback) return;
    const auto from = static_cast<std::size_t>(ChosenSide(served.mode));
    handles->fallbacks[from * kFallbackReasons + static_cast<std::size_t>(*served.fallback)].Increment();
  };
  observer.on_latency = [handles](Side side, absl::Duration latency) {
    handles->seconds[static_cast<std::size_t>(side)].Observe(absl::ToDoubleSeconds(latency));
  };
  observer.on_finding = [handles](const Finding& finding) {
    handles->verdicts[static_cast<std::size_t>(finding.verdict)].Increment(static_cast<double>(finding.weight));
    if (finding.verdict == Verdict::kLag) handles->lag.Observe(absl::ToDoubleSeconds(finding.lag));
  };
  return observer;
}

void ExposeSwitch(const ModeTable& modes, const Switch& parallel, observe::Metrics& metrics) {
  for (const Mode mode : kModes) {
    metrics.AddCallback("switch_mode", "1 for the default mode, which applies to clients without a mode of their own",
                        {{"mode", std::string(ModeName(mode))}},
                        [&modes, mode] { return modes.Current()->for_all == mode ? 1.0 : 0.0; });
  }
  const auto add = [&](const char* name, const char* help, auto value) {
    metrics.AddCallback(name, help, {}, [&parallel, value] { return static_cast<double>(value(parallel.stats())); });
  };
  metrics.AddCallback("switch_clients_with_mode", "Clients that have a mode of their own", {},
                      [&modes] { return static_cast<double>(modes.Current()->for_clients.size()); });
  metrics.AddCallback("switch_mode_changes", "Mode changes since the data directory was created", {},
                      [&modes] { return static_cast<double>(modes.Current()->change_count); });
  add("switch_comparisons_in_flight", "Comparisons in flight or queued",
      [](const SwitchStats& stats) { return stats.comparer.in_flight; });
  add("switch_settling", "Differences being watched", [](const SwitchStats& stats) { return stats.comparer.settling; });
  add("switch_bos_in_flight", "Requests in flight to BOS",
      [](const SwitchStats& stats) { return stats.bos.in_flight; });
  add("switch_daybook_in_flight", "Requests in flight to Daybook",
      [](const SwitchStats& stats) { return stats.daybook.in_flight; });
  add("switch_bos_suspended", "1 while Daybook serves requests because BOS keeps failing",
      [](const SwitchStats& stats) { return stats.bos_suspended ? 1 : 0; });
  add("switch_daybook_suspended", "1 while BOS serves requests because Daybook keeps failing",
      [](const SwitchStats& stats) { return stats.daybook_suspended ? 1 : 0; });
}

void ExposeWrites(const Writes& writes, observe::Metrics& metrics) {
  metrics.AddCallback("switch_writes_in_daybook", "1 if writes go to Daybook by default, 0 if they go to BOS", {},
                      [&writes] { return writes.modes().Current()->for_all == Mode::kDaybook ? 1.0 : 0.0; });
  metrics.AddCallback("switch_clients_with_write_mode", "Clients whose writes have a mode of their own", {},
                      [&writes] { return static_cast<double>(writes.modes().Current()->for_clients.size()); });
  metrics.AddCallback("switch_writes_held", "Writes held while their client's writes are being moved", {},
                      [&writes] { return static_cast<double>(writes.gate().held()); });
}

void ExposeHealth(const Evidence& evidence, const std::function<Following()>& following, observe::Metrics& metrics) {
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    metrics.AddCallback("switch_side_failing_seconds",
                        "How long all requests to a side have been failing; 0 = some succeed",
                        {{"side", std::string(SideName(side))}}, [&evidence, side] {
                          const auto failing = evidence.recent().failing_for[static_cast<std::size_t>(side)];
                          return failing ? absl::ToDoubleSeconds(*failing) : 0.0;
                        });
  }
  metrics.AddCallback("switch_daybook_follows", "1 if Daybook follows BOS, 0 if it does not; NaN if unknown", {},
                      [following] {
                        const Following::State state = following().state;
                        if (state == Following::State::kUnknown) return std::nan("");
                        return state == Following::State::kFollows ? 1.0 : 0.0;
                      });
}

Writes::OnResult CountingWrites(observe::Metrics& metrics) {
  std::vector<observe::Counter> writes;
  std::vector<observe::Counter> failures;
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const observe::Labels labels = {{"side", std::string(SideName(side))}};
    writes.push_back(metrics.GetCounter("switch_writes_total", "Writes, by side", labels));
    failures.push_back(metrics.GetCounter("switch_write_failures_total",
                                          "Writes that got no response, or a status of 500 or above, by side", labels));
  }
  return [writes, failures](Side side, const WriteResult& result) mutable {
    writes[static_cast<std::size_t>(side)].Increment();
    if (result.kind == WriteResult::Kind::kFailed) failures[static_cast<std::size_t>(side)].Increment();
  };
}

void ExposeWriteHealth(const std::function<WriteHealth()>& writes, observe::Metrics& metrics) {
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    metrics.AddCallback("switch_writes_failing", "1 while the writes to a side fail",
                        {{"side", std::string(SideName(side))}},
                        [writes, side] { return writes().failing[static_cast<std::size_t>(side)] ? 1.0 : 0.0; });
  }
  metrics.AddCallback("switch_writer_down", "1 while writes go to Daybook and no writer is ready; NaN if unknown", {},
                      [writes] {
                        const WriteHealth health = writes();
                        if (!health.is_known) return std::nan("");
                        return health.writer ? 1.0 : 0.0;
                      });
  metrics.AddCallback("switch_writes_refused", "Beneficiaries with acknowledged changes that BOS has refused", {},
                      [writes] { return static_cast<double>(writes().backlog.refused); });
}

}  // namespace beneficiary::switching
