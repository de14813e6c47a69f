#ifndef DAYBOOK_OBSERVE_INTERNAL_OTLP_JSON_H_
#define DAYBOOK_OBSERVE_INTERNAL_OTLP_JSON_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "daybook/base/internal/trace.h"

namespace daybook::observe {

struct TracedProcess {
  std::string name;  // "beneficiary": service.name
  std::string version;
  std::map<std::string, std::string> attributes = {};  // further attributes of the resource
};

// Spans as a collector takes them at /v1/traces: application/json (OTLP 1, ExportTraceServiceRequest). Thread safety: a
// free function.
std::string ToOtlpJson(const TracedProcess& process, std::span<const Span> spans);

// What a collector did not keep of a message.
struct RefusedSpans {
  std::uint64_t count = 0;
  std::string reason;
};
// Of the collector's answer to a message that it took (ExportTraceServiceResponse). An answer without such a part, or
// that is no JSON, refuses nothing.
RefusedSpans ReadRefusedSpans(std::string_view answer);

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_OTLP_JSON_H_
