#include "daybook/observe/internal/trace_exporter.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"

namespace daybook::observe {

namespace {

void LogSteps(const std::vector<Span>& spans) {
  if (CurrentLogLevel() != LogLevel::kDebug) return;
  for (const Span& span : spans) {
    Log(LogLevel::kDebug, span.name,
        {{"trace_id", std::string(span.trace_id())},
         {"span_id", std::string(span.id())},
         {"ms", static_cast<double>(span.end.micros() - span.start.micros()) / 1000},
         {"error", span.error}});
  }
}

}  // namespace

TraceExporter::TraceExporter(TraceExporterOptions options)
    : options_(std::move(options)), thread_(daybook::internal::StartThread("trace-exporter", [this] { Run(); })) {}

TraceExporter::~TraceExporter() { Stop(); }

void TraceExporter::Stop() {
  {
    absl::MutexLock lock(&mu_);
    if (!stopping_) stop_by_ = MonotonicNow() + options_.stop_limit;
    stopping_ = true;
  }
  absl::MutexLock join(&join_mu_);
  if (thread_.joinable()) thread_.join();
}

void TraceExporter::Run() {
  bool is_last = false;
  while (!is_last) {
    {
      absl::MutexLock lock(&mu_);
      is_last = mu_.AwaitWithTimeout(absl::Condition(&stopping_), options_.interval);
    }
    Export(TakeSpans());
  }
}

void TraceExporter::Export(std::vector<Span> spans) {
  LogSteps(spans);
  std::span<const Span> left = spans;
  while (!left.empty()) {
    if (IsLate()) return Drop({left.size(), "the process stops"});
    const std::span<const Span> now = left.first(std::min(left.size(), options_.spans_max));
    const absl::StatusOr<std::string> answer = Send(ToOtlpJson(options_.process, now));
    if (!answer.ok()) return Drop({left.size(), answer.status().ToString()});
    RefusedSpans refused = ReadRefusedSpans(*answer);
    refused.count = std::min<std::uint64_t>(refused.count, now.size());
    sent_ += now.size() - refused.count;
    Drop(refused);
    left = left.subspan(now.size());
  }
}

absl::StatusOr<std::string> TraceExporter::Send(const std::string& message) {
  for (bool is_first = true;; is_first = false) {
    absl::StatusOr<std::string> answer = options_.send(message);
    const std::optional<absl::Duration> pause = RetryAfterOf(answer.status());
    if (!pause) return answer;
    if (is_first) {
      Log(LogLevel::kWarning, "the collector is throttling: spans are queued, and dropped if the queue is full",
          {{"reason", std::string(answer.status().message())}});
    }
    absl::MutexLock lock(&mu_);
    if (mu_.AwaitWithTimeout(absl::Condition(&stopping_), *pause)) return answer;
  }
}

bool TraceExporter::IsLate() const {
  absl::MutexLock lock(&mu_);
  return MonotonicNow() >= stop_by_;
}

// Tells when it begins and when it is over, and not each time.
void TraceExporter::Drop(const RefusedSpans& refused) {
  refused_ += refused.count;
  if (is_dropping_ == (refused.count > 0)) return;
  is_dropping_ = refused.count > 0;
  if (is_dropping_) {
    Log(LogLevel::kWarning, "the collector does not accept traces: they are dropped until it does",
        {{"reason", refused.reason}});
  } else {
    Log(LogLevel::kInfo, "the collector accepts traces again", {{"dropped", static_cast<std::int64_t>(dropped())}});
  }
}

}  // namespace daybook::observe
