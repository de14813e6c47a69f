#include "daybook/base/internal/trace.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"

namespace daybook {

namespace internal {
std::atomic<bool> is_tracing = false;
}  // namespace internal

namespace {

constexpr std::size_t kTraceparentSize = 55;

struct Recorder {
  absl::Mutex mu;
  std::vector<Span> spans ABSL_GUARDED_BY(mu);
  std::size_t waiting_max ABSL_GUARDED_BY(mu) = 0;
  std::uint64_t dropped ABSL_GUARDED_BY(mu) = 0;
  std::atomic<double> share = 0;
};

// Never destroyed: threads may record until the process has ended.
Recorder& TheRecorder() {
  static Recorder* const recorder = new Recorder;
  return *recorder;
}

bool IsRecorded(std::string_view traceparent) {
  const char last = traceparent.back();  // of the flags: its lowest bit says so
  return ((last <= '9' ? last - '0' : last - 'a' + 10) & 1) != 0;
}

std::string NewName() { return std::string(UuidSource::System().New(Clock::System().Now()).raw()); }

std::string SpanIdOf(std::string_view name) {
  std::string id;
  AppendBigEndian64(id, std::max<std::uint64_t>(1, Hash64(name)));  // 0 is no id
  return ToHex(id);
}

Span MakeSpan(std::string_view trace_id, std::string_view parent, std::string_view id_name, SpanKind kind,
              std::string name, Timestamp start) {
  Span span;
  span.context = absl::StrCat("00-", ToAbsl(trace_id), "-", SpanIdOf(id_name), "-01");
  span.parent = std::string(parent);
  span.kind = kind;
  span.name = std::move(name);
  span.start = start;
  return span;
}

}  // namespace

std::string ErrorOf(const absl::Status& status) {
  if (status.ok()) return "";
  const std::string reason = ReasonOf(status);
  return absl::StrCat(absl::StatusCodeToString(status.code()), reason.empty() ? "" : " ", reason);
}

bool IsTraceparent(std::string_view text) {
  if (text.size() != kTraceparentSize || !text.starts_with("00-") || text[35] != '-' || text[52] != '-') return false;
  const auto is_hex = [](std::string_view part) {
    return part.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  };
  const auto is_id = [&](std::string_view part) {
    return is_hex(part) && part.find_first_not_of('0') != std::string_view::npos;
  };
  return is_id(text.substr(3, 32)) && is_id(text.substr(36, 16)) && is_hex(text.substr(53, 2));
}

std::string TraceIdOf(std::string_view traceparent) {
  const std::string known = internal::ReadTraceparent(traceparent);
  return known.empty() ? known : known.substr(3, 32);
}

std::optional<Span> NextSpan(std::string_view traceparent, SpanKind kind, std::string name, Timestamp start) {
  if (!IsTracing()) return std::nullopt;
  const std::string known = internal::ReadTraceparent(traceparent);
  if (known.empty() || !IsRecorded(known)) return std::nullopt;
  return MakeSpan(traceparent.substr(3, 32), traceparent.substr(36, 16), NewName(), kind, std::move(name), start);
}

std::optional<Span> FirstSpan(std::string_view cause, SpanKind kind, std::string name, Timestamp start) {
  if (!IsTracing()) return std::nullopt;
  const std::string unique = cause.empty() ? NewName() : std::string(cause);
  const std::array<std::uint8_t, 16> hash = Hash128(unique);
  const std::string_view trace_id(reinterpret_cast<const char*>(hash.data()), hash.size());
  // The last bytes decide, as in OpenTelemetry's own samplers.
  const double place = std::ldexp(static_cast<double>(ReadBigEndian64(trace_id.data() + 8)), -64);
  if (place >= TheRecorder().share.load(std::memory_order_relaxed)) return std::nullopt;
  return MakeSpan(ToHex(trace_id), "", unique, kind, std::move(name), start);
}

std::optional<Span> RequestSpan(std::string_view traceparent, std::string name, Timestamp start) {
  if (!TraceIdOf(traceparent).empty()) return NextSpan(traceparent, SpanKind::kServer, std::move(name), start);
  return FirstSpan("", SpanKind::kServer, std::move(name), start);
}

void EndSpan(Span span) {
  if (span.end == Timestamp()) span.end = Clock::System().Now();
  span.end = std::max(span.start, span.end);  // clocks of two machines may differ
  Recorder& recorder = TheRecorder();
  absl::MutexLock lock(&recorder.mu);
  if (recorder.spans.size() < recorder.waiting_max) {
    recorder.spans.push_back(std::move(span));
  } else {
    ++recorder.dropped;
  }
}

void StartTracing(const TracingOptions& options) {
  Recorder& recorder = TheRecorder();
  absl::MutexLock lock(&recorder.mu);
  recorder.waiting_max = options.waiting_max;
  recorder.share = options.share;
  internal::is_tracing = true;
}

void StopTracing() {
  internal::is_tracing = false;
  Recorder& recorder = TheRecorder();
  absl::MutexLock lock(&recorder.mu);
  recorder.waiting_max = 0;
  recorder.dropped += recorder.spans.size();
  recorder.spans.clear();
}

std::vector<Span> TakeSpans() {
  Recorder& recorder = TheRecorder();
  std::vector<Span> taken;
  absl::MutexLock lock(&recorder.mu);
  taken.swap(recorder.spans);
  return taken;
}

std::uint64_t DroppedSpans() {
  Recorder& recorder = TheRecorder();
  absl::MutexLock lock(&recorder.mu);
  return recorder.dropped;
}

}  // namespace daybook
