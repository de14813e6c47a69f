#include "daybook/process/internal/runner/trace_of.h"

#include <atomic>

#include "absl/status/statusor.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

namespace {

constexpr int kTracedStepsMax = 32;
std::atomic<bool> has_traced_inputs = false;

std::string TraceIn(const store::EventView& event) {
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(event.envelope);
  return metadata.ok() ? daybook::internal::ReadTraceparent(metadata->traceparent) : std::string();
}

std::string TraceAt(const LogPlace& place, runtime::Partition& partition) {
  const auto logs = partition.parts();
  if (place.partition.value() >= logs.size()) return "";
  const auto cursor = logs[place.partition.value()]->store().ReadAll(place.position);
  return cursor->Next().value_or(false) ? TraceIn(cursor->event()) : "";
}

}  // namespace

std::string TraceOf(std::string_view row, runtime::Partition& partition) {
  return IsTracing() && !row.starts_with(kDeadlines) ? TraceAt(ReadPlace(row), partition) : "";
}

void NoteTracedInput() { has_traced_inputs.store(true, std::memory_order_relaxed); }

std::string TraceOfCall(std::string_view row, const StreamId& process, runtime::Partition& partition) {
  if (!IsTracing() && !has_traced_inputs.load(std::memory_order_relaxed)) return "";
  const auto steps = partition.store().ReadStream(process, Revision(), store::Direction::kBackwards);
  for (int i = 0; i < kTracedStepsMax && steps->Next().value_or(false); ++i) {
    const store::EventView& event = steps->event();
    if (event.position > ReadPlace(row).position) continue;
    if (std::string own = TraceIn(event); !own.empty()) return own;
    v1::ProcessAdvanced step;
    if (!step.ParseFromArray(event.data.data(), static_cast<int>(event.data.size()))) break;
    if (step.position() != 0) return TraceAt(Unpack(step.position()), partition);
  }
  return "";
}

}  // namespace daybook::process::internal
