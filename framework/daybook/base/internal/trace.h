#ifndef DAYBOOK_BASE_INTERNAL_TRACE_H_
#define DAYBOOK_BASE_INTERNAL_TRACE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "daybook/core/timestamp.h"

namespace daybook {

enum class SpanKind { kInternal = 1, kServer = 2, kClient = 3, kProducer = 4, kConsumer = 5 };  // as in OpenTelemetry

struct SpanAttribute {
  std::string_view name;  // a literal
  std::variant<std::string, std::int64_t> value;
};

// One step of a trace. The next step learns of it by its `context`, a W3C traceparent, which travels in the headers of
// requests and records, and in the metadata of events.
//
//   std::optional<Span> step = NextSpan(traceparent, SpanKind::kServer, "GET /payees/{id}", Clock::System().Now());
//   if (step) traceparent = step->context;
//   …
//   if (step) EndSpan(*std::move(step));
//
// Thread safety: a value type.
struct Span {
  std::string context;
  std::string parent;  // the id of the step before; "" = this is the first one
  SpanKind kind = SpanKind::kInternal;
  std::string name;  // the same for all steps of its sort: what tells them apart is an attribute
  Timestamp start;
  Timestamp end;
  std::vector<SpanAttribute> attributes;
  std::string error;  // "" = it went well

  std::string_view trace_id() const { return std::string_view(context).substr(3, 32); }
  std::string_view id() const { return std::string_view(context).substr(36, 16); }
};

namespace internal {
extern std::atomic<bool> is_tracing;
}  // namespace internal

// Whether this process records spans. While it does not, nothing else here costs more than this question.
inline bool IsTracing() { return internal::is_tracing.load(std::memory_order_relaxed); }

// The step that follows from the one in `traceparent`. nullopt: nothing is recorded, neither here nor of that trace.
std::optional<Span> NextSpan(std::string_view traceparent, SpanKind kind, std::string name, Timestamp start);

// The first step of a trace of its own. nullopt: nothing is recorded, or this one is not within the share. `cause`
// tells traces apart: the same one gives the same ids, and is always recorded or never. "" = a new trace at each call.
std::optional<Span> FirstSpan(std::string_view cause, SpanKind kind, std::string name, Timestamp start);

// The step that a request is. It follows from the caller's, if that names one, and else begins a trace.
std::optional<Span> RequestSpan(std::string_view traceparent, std::string name, Timestamp start);

// Records the step, which ends now unless `end` is set. Never waits: if too many spans wait already, it is dropped.
void EndSpan(Span span);

// For Span::error: the code and the reason, but not the message, which may hold personal data. "" = OK.
std::string ErrorOf(const absl::Status& status);

// Whether the text is a traceparent of version 00.
bool IsTraceparent(std::string_view text);
// For log lines: "" if it names no trace.
std::string TraceIdOf(std::string_view traceparent);

// ---- For whoever collects the spans of this process. One at a time. ----

struct TracingOptions {
  double share = 1;                 // of the traces that begin here: 0 to 1
  std::size_t waiting_max = 16384;  // spans that nobody has taken yet; more are dropped
};
void StartTracing(const TracingOptions& options);
void StopTracing();

// All spans that were recorded since the last call.
std::vector<Span> TakeSpans();
// How many were dropped since the process began.
std::uint64_t DroppedSpans();

}  // namespace daybook

#endif  // DAYBOOK_BASE_INTERNAL_TRACE_H_
