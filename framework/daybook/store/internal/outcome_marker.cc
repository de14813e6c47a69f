#include "daybook/store/internal/outcome_marker.h"

#include <cstdint>

#include "daybook/base/strings.h"

namespace daybook::store::internal {
namespace {

// The store does not link protobuf, so these are from daybook/v1/outcome.proto.
constexpr std::string_view kCommittedResult = "\x08\x01";  // always the first field
constexpr std::uint64_t kLastKeptNumberField = 5;          // event_count
constexpr std::uint64_t kFingerprintField = 7;

}  // namespace

std::optional<std::string> MarkerOfOutcome(std::string_view outcome) {
  if (!outcome.starts_with(kCommittedResult)) return std::nullopt;
  std::string marker;
  for (std::uint64_t tag = 0; ConsumeVarint(outcome, tag);) {
    const std::uint64_t field = tag >> 3U;
    const bool is_number = (tag & 7U) == 0;
    std::uint64_t number = 0;
    std::string_view bytes;
    if (is_number ? !ConsumeVarint(outcome, number) : !ConsumeLengthPrefixed(outcome, bytes)) break;
    if (is_number && field <= kLastKeptNumberField) {
      AppendVarint(marker, tag);
      AppendVarint(marker, number);
    } else if (field == kFingerprintField) {
      AppendVarint(marker, tag);
      AppendLengthPrefixed(marker, bytes.substr(0, kMarkerFingerprintBytes));
    }
  }
  return marker;
}

}  // namespace daybook::store::internal
