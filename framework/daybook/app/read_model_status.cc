#include "daybook/app/read_model_status.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/app/json_text.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/process/todo_list.h"

namespace daybook::app {

namespace {

void AppendText(std::string_view text, std::string& out) { AppendJsonString(ReplaceInvalidUtf8(text), out); }

// First the reason, by which documents name what is wrong.
std::string Told(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return absl::StrCat(reason, reason.empty() ? "" : ": ", status.message());
}

void AppendError(std::string_view name, const absl::Status& status, std::string& out) {
  absl::StrAppend(&out, ",\"", ToAbsl(name), "\":");
  if (status.ok()) {
    out += "null";
  } else {
    AppendText(Told(status), out);
  }
}

std::string Millis(absl::Duration lag) { return absl::StrFormat("%.3f", absl::ToDoubleMilliseconds(lag)); }

void AppendStages(const LagBoard& board, const LagBoard::Model& lags, std::string& out) {
  out += ",\"stages\":[";
  bool first = true;
  for (std::size_t i = 0; i < kStages; ++i) {
    const LagBoard::Lag& lag = lags.stages[i];
    if (lag.samples == 0) continue;
    absl::StrAppend(&out, first ? "" : ",", "{\"stage\":\"", board.NameOf(static_cast<Stage>(i)),
                    "\",\"samples\":", lag.samples, ",\"last_ms\":", Millis(lag.last), ",\"p50_ms\":", Millis(lag.p50),
                    ",\"p99_ms\":", Millis(lag.p99), ",\"max_ms\":", Millis(lag.max),
                    ",\"recent_max_ms\":", Millis(lag.recent_max), "}");
    first = false;
  }
  out.push_back(']');
}

// Where the read model is in each log, if there are several.
void AppendPartitions(const projection::ProjectionStatus& status, std::string& out) {
  if (status.partitions.size() == 1) return;
  out += ",\"partitions\":[";
  for (const projection::PartitionProgress& one : status.partitions) {
    absl::StrAppend(&out, out.back() == '[' ? "" : ",", "{\"partition\":", one.partition.value(),
                    ",\"position\":", one.position.value(), ",\"log_end\":", one.log_end.value(), "}");
  }
  out.push_back(']');
}

std::string AsJson(const projection::ProjectionRunner& runner, const LagBoard& board, const Clock& clock,
                   const std::string& data_dir) {
  std::string out = absl::StrCat("{\"at\":\"", FormatTimestamp(clock.Now()),
                                 "\",\"ready\":", runner.Readiness().ok() ? "true" : "false");
  if (!data_dir.empty()) absl::StrAppend(&out, ",\"data_dir\":", data_dir);
  out += ",\"models\":[";
  bool first = true;
  for (const projection::ProjectionStatus& status : runner.Status()) {
    const LagBoard::Model lags = board.Of(status.name);
    out += first ? "{\"name\":" : ",{\"name\":";
    first = false;
    AppendText(status.name, out);
    absl::StrAppend(&out, ",\"position\":", status.position.value(), ",\"log_end\":", status.log_end.value(),
                    ",\"lag_events\":", status.lag_events, ",\"events\":", status.events,
                    ",\"caught_up\":", status.caught_up ? "true" : "false");
    AppendPartitions(status, out);
    absl::StrAppend(&out, ",\"served\":", status.served ? "true" : "false", ",\"seconds_left\":",
                    status.time_left ? absl::StrFormat("%.0f", absl::ToDoubleSeconds(*status.time_left)) : "null");
    AppendError("error", status.error, out);
    AppendError("waiting", status.waiting, out);
    absl::StrAppend(
        &out, ",\"parked_events\":", status.parked.events, ",\"parked_keys\":", status.parked.keys,
        ",\"oldest_parked_at\":",
        status.parked.oldest ? absl::StrCat("\"", FormatTimestamp(*status.parked.oldest), "\"") : std::string("null"));
    absl::StrAppend(&out, ",\"commands_shown\":", lags.commands, ",\"last_shown_at\":");
    absl::StrAppend(&out, lags.last_shown_at ? absl::StrCat("\"", FormatTimestamp(*lags.last_shown_at), "\"")
                                             : std::string("null"));
    AppendStages(board, lags, out);
    out.push_back('}');
  }
  out += "]}\n";
  return out;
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

observe::AdminEndpoints::Endpoint StatusPage(const projection::ProjectionRunner& runner, const LagBoard& lags,
                                             const Clock& clock, std::string data_dir) {
  return {"/status", [&runner, &lags, &clock, data_dir = std::move(data_dir)](std::string_view raw_query) {
            if (raw_query == "text") {
              return observe::AdminAnswer{200, "text/plain; charset=utf-8", AsText(runner, lags, clock)};
            }
            return observe::AdminAnswer{200, "application/json", AsJson(runner, lags, clock, data_dir)};
          }};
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
    if (status.caught_up || !status.served) continue;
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
