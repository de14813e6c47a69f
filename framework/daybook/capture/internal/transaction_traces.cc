#include "daybook/capture/internal/transaction_traces.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/trace.h"

namespace daybook::capture {

namespace {

// The commands of a transaction come close together.
constexpr std::size_t kRemembered = 64;

// As PostgreSQL writes it: "0/1A2B3C".
std::string LogPositionText(std::uint64_t lsn) {
  return absl::AsciiStrToUpper(absl::StrCat(absl::Hex(lsn >> 32), "/", absl::Hex(lsn & 0xffffffff)));
}

}  // namespace

std::string TransactionTraces::ContextOf(const cdc::Command& command) {
  const cdc::SourceTransaction& from = command.transaction;
  if (!IsTracing() || from.lsn == 0) return "";
  const std::string cause =
      absl::StrCat(source_, "/", from.id == 0 ? from.lsn : from.id, "/", command.source_time.micros());
  std::optional<Span> span = FirstSpan(cause, SpanKind::kInternal, "captured transaction", command.source_time);
  if (!span) return "";
  std::string context = span->context;
  if (std::find(recorded_.begin(), recorded_.end(), context) != recorded_.end()) return context;
  recorded_.push_back(context);
  if (recorded_.size() > kRemembered) recorded_.pop_front();
  span->end = from.read_at;
  span->attributes = {{"daybook.source", source_}, {"daybook.source.lsn", LogPositionText(from.lsn)}};
  if (from.id != 0) span->attributes.push_back({"daybook.source.transaction", absl::StrCat(from.id)});
  EndSpan(*std::move(span));
  return context;
}

}  // namespace daybook::capture
