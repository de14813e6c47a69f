#include "daybook/base/internal/trace_context.h"

#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/base/thread_annotations.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

constexpr std::size_t kVersionZeroSize = 55;
constexpr std::size_t kTraceStateBytesMax = 512;
constexpr std::size_t kTraceStatesKept = 8192;  // at least, and at most twice as many

struct TraceStates {
  absl::Mutex mu;
  StringMap<std::string> newer ABSL_GUARDED_BY(mu);  // by trace id
  StringMap<std::string> older ABSL_GUARDED_BY(mu);
};

// Never destroyed: threads may use it until the process has ended.
TraceStates& TheTraceStates() {
  static TraceStates* const states = new TraceStates;
  return *states;
}

}  // namespace

std::string ReadTraceparent(std::string_view text) {
  if (text.starts_with("00")) return IsTraceparent(text) ? std::string(text) : "";
  if (text.find_first_not_of("0123456789abcdef") != 2 || text.starts_with("ff")) return "";
  if (text.size() > kVersionZeroSize && text[kVersionZeroSize] != '-') return "";
  std::string known = absl::StrCat("00", ToAbsl(text.substr(2, kVersionZeroSize - 2)));
  if (!IsTraceparent(known)) return "";
  // Of a later version's flags, only "sampled" is understood.
  return known.replace(kVersionZeroSize - 2, 2, absl::StrContains("13579bdf", known.back()) ? "01" : "00");
}

void NoteTraceState(std::string_view traceparent, const std::vector<std::string_view>& headers) {
  std::string state;
  for (const std::string_view header : headers) {
    for (absl::string_view member : absl::StrSplit(ToAbsl(header), ',')) {
      member = absl::StripAsciiWhitespace(member);
      const bool is_valid = absl::StrContains(member, '=') && absl::c_all_of(member, absl::ascii_isprint);
      if (!is_valid || state.size() + (state.empty() ? 0 : 1) + member.size() > kTraceStateBytesMax) continue;
      absl::StrAppend(&state, state.empty() ? "" : ",", member);
    }
  }
  const std::string id = state.empty() ? "" : TraceIdOf(traceparent);
  if (id.empty()) return;
  TraceStates& states = TheTraceStates();
  absl::MutexLock lock(&states.mu);
  if (states.newer.size() >= kTraceStatesKept) states.older = std::exchange(states.newer, {});
  states.newer[id] = std::move(state);
}

std::string TraceStateOf(std::string_view traceparent) {
  const std::string id = TraceIdOf(traceparent);
  TraceStates& states = TheTraceStates();
  absl::MutexLock lock(&states.mu);
  if (const auto found = states.newer.find(id); found != states.newer.end()) return found->second;
  const auto found = states.older.find(id);
  return found == states.older.end() ? "" : found->second;
}

}  // namespace daybook::internal
