#ifndef DAYBOOK_OBSERVE_INTERNAL_TRACE_EXPORTER_H_
#define DAYBOOK_OBSERVE_INTERNAL_TRACE_EXPORTER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/trace.h"
#include "daybook/observe/internal/otlp_json.h"

namespace daybook::observe {

struct TraceExporterOptions {
  TracedProcess process;
  // Gives a message to the collector, and returns its answer. It must not wait long, because Stop waits too. After an
  // error with a hint (WithRetryAfter in base/reason.h), the message is sent again when that time has passed.
  std::function<absl::StatusOr<std::string>(std::string otlp_json)> send;
  absl::Duration interval = absl::Milliseconds(200);  // between messages
  std::size_t spans_max = 1000;                       // of one message
  absl::Duration stop_limit = absl::Seconds(2);       // after it, Stop drops what is left
};

// Takes the spans that this process records (base/internal/trace.h) to a collector, on a thread of its own. Each is
// also a log line of the level debug, with the trace's id.
//
//   TraceExporter exporter({.process = {"payee", "1.2"}, .send = …});
//   StartTracing({.share = 0.01});
//
// Thread safety: every method from any thread.
// Invariant: whoever records a span never waits for the collector. What it does not take is dropped and counted.
class TraceExporter {
 public:
  explicit TraceExporter(TraceExporterOptions options);
  // As Stop().
  ~TraceExporter();

  // Sends what was recorded until now, as far as the collector takes it within stop_limit, and ends. Idempotent.
  void Stop();

  std::uint64_t sent() const { return sent_; }
  // Spans that were dropped since the process began: because the collector did not take them, or too many waited.
  std::uint64_t dropped() const { return refused_ + DroppedSpans(); }

 private:
  void Run();
  void Export(std::vector<Span> spans);
  // Sends one message, and again as long as the collector asks for that and the process does not stop.
  absl::StatusOr<std::string> Send(const std::string& message);
  bool IsLate() const;
  void Drop(const RefusedSpans& refused);

  const TraceExporterOptions options_;
  std::atomic<std::uint64_t> sent_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
  bool is_dropping_ = false;  // its thread only

  mutable absl::Mutex mu_;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration stop_by_ ABSL_GUARDED_BY(mu_) = absl::InfiniteDuration();  // monotonic
  absl::Mutex join_mu_;
  std::jthread thread_ ABSL_GUARDED_BY(join_mu_);
};

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_TRACE_EXPORTER_H_
