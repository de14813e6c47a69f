#include "daybook/app/internal/read_model_status.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/app/internal/status_registry.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/internal/partial_progress.h"

namespace daybook::app {

namespace {

// First the reason, by which documents name what is wrong.
std::string Told(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return absl::StrCat(reason, reason.empty() ? "" : ": ", status.message());
}

boost::json::value ErrorOrNull(const absl::Status& status) {
  return status.ok() ? boost::json::value() : boost::json::value(Told(status));
}

boost::json::value TimeOrNull(const std::optional<Timestamp>& time) {
  return time ? boost::json::value(FormatTimestamp(*time)) : boost::json::value();
}

std::string Millis(absl::Duration lag) { return absl::StrFormat("%.3f", absl::ToDoubleMilliseconds(lag)); }

boost::json::array StagesJson(const LagBoard& board, const LagBoard::Model& lags) {
  const auto ms = [](absl::Duration lag) { return std::round(absl::ToDoubleMicroseconds(lag)) / 1000; };
  boost::json::array stages;
  for (std::size_t i = 0; i < kStages; ++i) {
    const LagBoard::Lag& lag = lags.stages[i];
    if (lag.samples == 0) continue;
    stages.push_back(boost::json::object{{"stage", board.NameOf(static_cast<Stage>(i))},
                                         {"samples", lag.samples},
                                         {"last_ms", ms(lag.last)},
                                         {"p50_ms", ms(lag.p50)},
                                         {"p99_ms", ms(lag.p99)},
                                         {"max_ms", ms(lag.max)},
                                         {"recent_max_ms", ms(lag.recent_max)}});
  }
  return stages;
}

boost::json::object ModelStatusJson(const projection::ProjectionStatus& status, const LagBoard& board) {
  const LagBoard::Model lags = board.Of(status.name);
  boost::json::object model = {{"name", status.name},
                               {"position", status.position.value()},
                               {"log_end", status.log_end.value()},
                               {"lag_events", status.lag_events},
                               {"events", status.events},
                               {"caught_up", status.caught_up}};
  if (status.partitions.size() != 1) {
    boost::json::array& partitions = model["partitions"].emplace_array();
    for (const projection::PartitionProgress& one : status.partitions) {
      partitions.push_back(boost::json::object{
          {"partition", one.partition.value()}, {"position", one.position.value()}, {"log_end", one.log_end.value()}});
    }
  }
  model["served"] = status.served;
  model["seconds_left"] = nullptr;
  if (status.time_left) model["seconds_left"] = std::llround(absl::ToDoubleSeconds(*status.time_left));
  model["error"] = ErrorOrNull(status.error);
  model["waiting"] = ErrorOrNull(status.waiting);
  model["parked_events"] = status.parked.events;
  model["parked_keys"] = status.parked.keys;
  model["oldest_parked_at"] = TimeOrNull(status.parked.oldest);
  model["commands_shown"] = lags.commands;
  model["last_shown_at"] = TimeOrNull(lags.last_shown_at);
  model["stages"] = StagesJson(board, lags);
  return model;
}

std::string AsText(const projection::ProjectionRunner& runner, const LagBoard& board, const Clock& clock) {
  const absl::Status ready = runner.Readiness();
  std::string out = absl::StrCat(FormatTimestamp(clock.Now()), "  ",
                                 ready.ok() ? "ready" : absl::StrCat("not ready: ", ready.message()), "\n");
  for (const projection::ProjectionStatus& status : runner.Status()) {
    const LagBoard::Model lags = board.Of(status.name);
    absl::StrAppendFormat(&out, "\n%s  at position %d of %d (%d behind)", status.name, status.position.value(),
                          status.log_end.value(), status.lag_events);
    if (lags.last_shown_at) absl::StrAppend(&out, ", last change ", FormatTimestamp(*lags.last_shown_at));
    if (!status.served) out += ", not served";
    if (status.time_left) {
      absl::StrAppend(&out, ", built in about ", absl::FormatDuration(absl::Ceil(*status.time_left, absl::Seconds(1))));
    }
    out.push_back('\n');
    for (const projection::PartitionProgress& one : status.partitions) {
      if (status.partitions.size() == 1 || one.position >= one.log_end) continue;
      absl::StrAppendFormat(&out, "  partition %d: at position %d of %d\n", one.partition.value(), one.position.value(),
                            one.log_end.value());
    }
    if (!status.error.ok()) absl::StrAppend(&out, "  STOPPED: ", Told(status.error), "\n");
    if (status.parked.events > 0) {
      absl::StrAppendFormat(&out, "  %d events of %d keys are parked, see /models/%s/parked\n", status.parked.events,
                            status.parked.keys, status.name);
    }
    if (!status.waiting.ok()) absl::StrAppend(&out, "  waiting: ", status.waiting.message(), "\n");
    if (lags.commands == 0) {
      out += "  no changes since the start\n";
      continue;
    }
    absl::StrAppendFormat(&out, "  %-18s %8s %10s %10s %10s %10s\n", "stage, ms", "samples", "last", "p50", "p99",
                          "max");
    for (std::size_t i = 0; i < kStages; ++i) {
      const LagBoard::Lag& lag = lags.stages[i];
      if (lag.samples == 0) continue;
      absl::StrAppendFormat(&out, "  %-18s %8d %10s %10s %10s %10s\n", board.NameOf(static_cast<Stage>(i)), lag.samples,
                            Millis(lag.last), Millis(lag.p50), Millis(lag.p99), Millis(lag.max));
    }
  }
  return out;
}

void ExposePartitions(const projection::ProjectionRunner& runner, const std::string& name, observe::Metrics& metrics) {
  for (std::size_t i = 0; i < runner.partitions(); ++i) {
    metrics.AddCallback("projection_partition_lag_events",
                        "Events between the end of a partition's log and the read model",
                        {{"projection", name}, {"partition", std::to_string(i)}}, [&runner, name, i] {
                          for (const auto& status : runner.Status()) {
                            if (status.name != name) continue;
                            const projection::PartitionProgress& one = status.partitions[i];
                            return static_cast<double>(one.log_end.value()) - static_cast<double>(one.position.value());
                          }
                          return 0.0;
                        });
  }
}

bool IsTodoList(const std::string& name) { return name.starts_with(process::kTodoListPrefix); }

}  // namespace

void internal::AddModelStatus(const projection::ProjectionRunner& runner, const LagBoard& lags, const Clock& clock,
                              StatusRegistry& status) {
  status.Add("", [&runner, &lags, &clock] {
    boost::json::object page = {{"at", FormatTimestamp(clock.Now())}, {"ready", runner.Readiness().ok()}};
    boost::json::array& models = page["models"].emplace_array();
    for (const projection::ProjectionStatus& model : runner.Status()) models.push_back(ModelStatusJson(model, lags));
    return page;
  });
  status.AddText([&runner, &lags, &clock] { return AsText(runner, lags, clock); });
}

std::vector<std::string> NamesForCallers(const projection::ProjectionRunner& runner) {
  std::vector<std::string> names = runner.ServedNames();
  std::erase_if(names, IsTodoList);
  return names;
}

absl::Status ReadinessForCallers(const projection::ProjectionRunner& runner) {
  absl::Status all = runner.Readiness();
  if (!absl::IsUnavailable(all)) return all;  // ready, or one has stopped
  bool todo_list_is_behind = false;
  for (const projection::ProjectionStatus& status : runner.Status()) {
    if (projection::internal::HasAllReachable(status) || !status.served || status.is_external) continue;
    if (!IsTodoList(status.name)) return all;
    todo_list_is_behind = true;
  }
  return todo_list_is_behind ? absl::OkStatus() : all;
}

absl::Status CheckFollowing(const projection::ProjectionRunner& runner, const LagBoard& lags, observe::LagWatch& lag,
                            const Clock& clock) {
  std::uint64_t position = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t end = 0;
  for (const projection::ProjectionStatus& status : runner.Status()) {
    if (status.is_external) continue;
    if (!status.served || IsTodoList(status.name) || !status.error.ok()) continue;  // an error is told elsewhere
    if (!status.waiting.ok()) return Annotate(status.waiting, status.name);
    position = std::min(position, status.position.value());
    end = std::max(end, status.log_end.value());
    // Topics do not say how much is still unread, but the last change that was shown says how old it was.
    const LagBoard::Model shown = lags.Of(status.name);
    const absl::Duration late = shown.stages[static_cast<std::size_t>(Stage::kTopicToQuery)].last +
                                shown.stages[static_cast<std::size_t>(Stage::kQueryToModel)].last;
    const bool is_recent = shown.last_shown_at && clock.Now().micros() - shown.last_shown_at->micros() <
                                                      absl::ToInt64Microseconds(observe::LagWatch::kPatience);
    if (!is_recent || late <= observe::LagWatch::kPatience) continue;
    return WithReason(absl::UnavailableError(absl::StrCat(status.name, " shows changes only ",
                                                          absl::ToInt64Seconds(late), " s after they were published")),
                      "FALLEN_BEHIND");
  }
  return position > end ? absl::OkStatus() : lag.Check(position, end, clock.Monotonic());
}

void ExposeReadModels(const projection::ProjectionRunner& runner, observe::Metrics& metrics, const Clock& clock) {
  for (const std::string& name : runner.Names()) {
    const auto add = [&](std::string_view metric, std::string_view help, auto value) {
      metrics.AddCallback(metric, help, {{"projection", name}}, [&runner, name, value] {
        for (const auto& status : runner.Status()) {
          if (status.name == name) return static_cast<double>(value(status));
        }
        return 0.0;
      });
    };
    using Status = projection::ProjectionStatus;
    add("projection_position", "The position that the read model shows",
        [](const Status& s) { return s.position.value(); });
    add("projection_lag_events", "Events between the log's end and the read model",
        [](const Status& s) { return s.lag_events; });
    if (runner.partitions() > 1) ExposePartitions(runner, name, metrics);
    add("projection_stopped", "1 if the read model has stopped at an event",
        [](const Status& s) { return s.error.ok() ? 0 : 1; });
    add("projection_waiting", "1 if the read model is waiting for events that are unavailable",
        [](const Status& s) { return s.waiting.ok() ? 0 : 1; });
    add("projection_served", "1, or 0 if another version of the read model is served instead",
        [](const Status& s) { return s.served ? 1 : 0; });
    add("projection_seconds_left", "Estimated time until the read model has caught up after a start; 0 once it has",
        [](const Status& s) { return absl::ToDoubleSeconds(s.time_left.value_or(absl::ZeroDuration())); });
    add("projection_parked_events", "Events that the read model failed to apply, and later events queued behind them",
        [](const Status& s) { return s.parked.events; });
    add("projection_parked_keys", "Keys whose events are parked", [](const Status& s) { return s.parked.keys; });
    add("projection_oldest_parked_seconds", "Age of the oldest parked event; 0 if there is none",
        [&clock](const Status& s) {
          if (!s.parked.oldest) return 0.0;
          return absl::ToDoubleSeconds(absl::Microseconds(clock.Now().micros() - s.parked.oldest->micros()));
        });
  }
}

}  // namespace daybook::app
