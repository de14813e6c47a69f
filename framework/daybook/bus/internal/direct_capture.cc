#include "daybook/bus/internal/direct_capture.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/runtime/internal/last_recorded_at.h"

namespace daybook::bus::internal {
namespace {

constexpr const char* kDirectCaptureInput = "daybook.direct_capture";

}  // namespace

absl::StatusOr<DirectCapture> DirectCapture::Read(store::EventStore& log) {
  const auto text = log.FindInputPosition(kDirectCaptureInput);
  if (absl::IsFailedPrecondition(text.status())) return DirectCapture();  // only an older release has it
  DAYBOOK_RETURN_IF_ERROR(text.status());
  if (!text->has_value()) return DirectCapture();
  const std::pair<std::string, std::string> fields = absl::StrSplit(**text, absl::MaxSplits(' ', 1));
  std::int64_t micros = 0;
  if (absl::SimpleAtoi(fields.first, &micros)) return DirectCapture{Timestamp::FromMicros(micros), fields.second};
  return absl::DataLossError(absl::StrCat(kDirectCaptureInput, " cannot be read: ", **text));
}

absl::Status DirectCapture::Advance(const std::vector<runtime::Partition*>& partitions, const std::string& actor) {
  DAYBOOK_ASSIGN_OR_RETURN(const DirectCapture stored, Read(partitions.front()->store()));
  Timestamp last;
  for (runtime::Partition* const partition : partitions) {
    DAYBOOK_ASSIGN_OR_RETURN(const Timestamp recorded_at, runtime::LastRecordedAt(partition->store()));
    last = std::max(last, recorded_at);
  }
  if (last <= stored.until) return absl::OkStatus();
  StoreInputLater(*partitions.front(), {kDirectCaptureInput, absl::StrCat(last.micros(), " ", actor)});
  return absl::OkStatus();
}

absl::Status DirectCapture::Check(const BusCommand& command, const Record& record) const {
  if (until == Timestamp() || command.actor != actor || record.timestamp.millis() >= until.millis()) {
    return absl::OkStatus();
  }
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          ToAbsl(record.topic), " holds a gateway's command from ", FormatTimestamp(record.timestamp), " at offset ",
          record.offset.value(), ", but this log captured the database itself until ", FormatTimestamp(until),
          ". The command could overwrite newer data. Stop this service and the gateways, copy and recreate the command "
          "topics, start both with --forget_positions for these topics, and run `daybook resync` on the gateway")),
      "STALE_COMMANDS");
}

}  // namespace daybook::bus::internal
