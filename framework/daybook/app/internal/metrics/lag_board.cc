#include "daybook/app/internal/metrics/lag_board.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/strings.h"
#include "daybook/observe/metrics.h"

namespace daybook::app {

using projection::Shown;

namespace {

using Lags = std::array<std::optional<absl::Duration>, kStages>;

std::size_t IndexOf(Stage stage) { return static_cast<std::size_t>(stage); }

// From `begin` to `end`, where both are known.
std::optional<absl::Duration> Between(std::optional<Timestamp> begin, std::optional<Timestamp> end) {
  if (!begin || !end || *begin == Timestamp() || *end == Timestamp()) return std::nullopt;
  return std::max(absl::ZeroDuration(), absl::Microseconds(end->micros() - begin->micros()));
}

Lags LagsOf(const Shown& shown) {
  const std::optional<Timestamp> source = shown.metadata.source_time;
  const std::optional<Timestamp> decided = shown.metadata.recorded_at;
  Lags lags;
  lags[IndexOf(Stage::kSourceToCommand)] = Between(source, decided);
  lags[IndexOf(Stage::kCommandToTopic)] = Between(decided, shown.arrival.published);
  lags[IndexOf(Stage::kTopicToQuery)] = Between(shown.arrival.published, shown.arrival.received);
  lags[IndexOf(Stage::kQueryToModel)] = Between(shown.arrival.received, shown.shown);
  lags[IndexOf(Stage::kCommandToModel)] = Between(decided, shown.shown);
  lags[IndexOf(Stage::kSourceToModel)] = Between(source, shown.shown);
  return lags;
}

// The way into the read model as a step of the command's trace: from the topic, or else from the decision.
void TraceShown(const Shown& shown) {
  std::optional<Span> span =
      NextSpan(shown.metadata.traceparent, SpanKind::kConsumer, absl::StrCat("read model ", ToAbsl(shown.projection)),
               shown.arrival.published.value_or(shown.metadata.recorded_at));
  if (!span) return;
  span->end = shown.shown;
  span->attributes = {{"daybook.position", static_cast<std::int64_t>(shown.position.value())}};
  EndSpan(*std::move(span));
}

// The longest of the last ten to twenty seconds, however many there are.
class RecentMax {
 public:
  void Add(absl::Duration lag, Timestamp at) {
    const absl::Duration age = absl::Microseconds(at.micros() - began_.micros());
    if (age >= kSpan) {
      before_ = age < 2 * kSpan ? now_ : absl::ZeroDuration();
      now_ = absl::ZeroDuration();
      began_ = at;
    }
    now_ = std::max(now_, lag);
  }
  absl::Duration value() const { return std::max(before_, now_); }

 private:
  static constexpr absl::Duration kSpan = absl::Seconds(10);
  Timestamp began_;
  absl::Duration before_;
  absl::Duration now_;
};

// The latest of one stage.
class Ring {
 public:
  void Add(absl::Duration lag, Timestamp at) {
    recent_.Add(lag, at);
    if (lags_.size() < LagBoard::kSamples) {
      lags_.push_back(lag);
      last_ = lags_.size() - 1;
    } else {
      last_ = (last_ + 1) % lags_.size();
      lags_[last_] = lag;
    }
  }
  LagBoard::Lag Summary() const {
    LagBoard::Lag out;
    if (lags_.empty()) return out;
    std::vector<absl::Duration> sorted = lags_;
    std::sort(sorted.begin(), sorted.end());
    out.samples = sorted.size();
    out.last = lags_[last_];
    out.p50 = sorted[sorted.size() / 2];
    out.p99 = sorted[sorted.size() * 99 / 100];
    out.max = sorted.back();
    out.recent_max = recent_.value();
    return out;
  }

 private:
  std::vector<absl::Duration> lags_;
  std::size_t last_ = 0;
  RecentMax recent_;
};

}  // namespace

std::string LagBoard::NameOf(Stage stage) const {
  switch (stage) {
    case Stage::kSourceToCommand:
      return source_ + "_to_command";
    case Stage::kCommandToTopic:
      return "command_to_topic";
    case Stage::kTopicToQuery:
      return "topic_to_query";
    case Stage::kQueryToModel:
      return "query_to_model";
    case Stage::kCommandToModel:
      return "command_to_model";
    case Stage::kSourceToModel:
      return source_ + "_to_model";
  }
  return "";
}

struct LagBoard::Window {
  Window(std::string model, const LagBoard& board)
      : name(std::move(model)),
        whole(board.metrics_.GetHistogram(board.source_ + "_to_query_seconds",
                                          "Time from the commit in the source until the read model shows it",
                                          observe::Metrics::LatencyBounds(), {{"model", name}})) {
    for (std::size_t i = 0; i < kStages; ++i) {
      stages.push_back(board.metrics_.GetHistogram(
          "query_stage_seconds", "Time from the commit in the source until the read model shows it, by stage",
          observe::Metrics::LatencyBounds(), {{"model", name}, {"stage", board.NameOf(static_cast<Stage>(i))}}));
    }
  }

  const std::string name;
  observe::Histogram whole;
  std::vector<observe::Histogram> stages;
  std::array<Ring, kStages> rings;
  std::uint64_t commands = 0;
  Timestamp last_shown_at;
};

LagBoard::LagBoard(observe::Metrics& metrics, std::string source) : metrics_(metrics), source_(std::move(source)) {}
LagBoard::~LagBoard() = default;

projection::ShownHandler LagBoard::handler() {
  return [this](const Shown& shown) {
    Note(shown);
    if (IsTracing()) TraceShown(shown);
  };
}

void LagBoard::Note(const Shown& shown) {
  const Lags lags = LagsOf(shown);
  absl::MutexLock lock(&mu_);
  auto window =
      std::find_if(windows_.begin(), windows_.end(), [&](const auto& w) { return w->name == shown.projection; });
  if (window == windows_.end()) {
    window = windows_.insert(window, std::make_unique<Window>(std::string(shown.projection), *this));
  }
  ++(*window)->commands;
  (*window)->last_shown_at = shown.shown;
  for (std::size_t i = 0; i < kStages; ++i) {
    if (!lags[i]) continue;
    (*window)->rings[i].Add(*lags[i], shown.shown);
    (*window)->stages[i].Observe(absl::ToDoubleSeconds(*lags[i]));
  }
  if (const auto& whole = lags[IndexOf(Stage::kSourceToModel)]) (*window)->whole.Observe(absl::ToDoubleSeconds(*whole));
}

LagBoard::Model LagBoard::Of(std::string_view model) const {
  Model out;
  out.name = model;
  absl::MutexLock lock(&mu_);
  for (const auto& window : windows_) {
    if (window->name != model) continue;
    out.commands = window->commands;
    out.last_shown_at = window->last_shown_at;
    for (std::size_t i = 0; i < kStages; ++i) out.stages[i] = window->rings[i].Summary();
  }
  return out;
}

}  // namespace daybook::app
