#include "daybook/projection/internal/checkpoint.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::projection::internal {

namespace {
constexpr char kWithoutCursor = 1;
constexpr char kWithCursor = 2;
// Releases that cannot park events refuse this one. They would apply later events of a parked key.
constexpr char kWithParked = 3;
// Releases that do not know values in pieces refuse this one. They would show what is stored in place of them.
constexpr char kWithPieces = 4;
// Releases that need a state row for each stream refuse this one.
constexpr char kWithStatesInRows = 5;
// Releases that expect the rows of all partitions refuse this one.
constexpr char kWithScopes = 6;
constexpr std::size_t kFixedSize = 1 + 8 + 8 + 16;

void AppendOptional(std::string& out, std::optional<Position> position) {
  AppendVarint(out, position ? position->value() + 1 : 0);
}

bool ConsumeOptional(std::string_view& bytes, std::optional<Position>& position) {
  std::uint64_t value = 0;
  if (!ConsumeVarint(bytes, value)) return false;
  if (value > 0) position = Position(value - 1);
  return true;
}
}  // namespace

std::string EncodeCheckpoint(const Checkpoint& checkpoint) {
  const char format = checkpoint.local_until || checkpoint.last_shared ? kWithScopes
                      : checkpoint.has_states_in_rows                  ? kWithStatesInRows
                      : checkpoint.large > 0                           ? kWithPieces
                      : checkpoint.parked > 0                          ? kWithParked
                      : !checkpoint.cursor.empty()                     ? kWithCursor
                                                                       : kWithoutCursor;
  std::string out(1, format);
  AppendBigEndian64(out, checkpoint.position.value());
  AppendBigEndian64(out, checkpoint.events);
  out.append(reinterpret_cast<const char*>(checkpoint.tip.data()), checkpoint.tip.size());
  AppendVarint(out, checkpoint.parked);
  if (format != kWithoutCursor) AppendLengthPrefixed(out, checkpoint.cursor);
  if (format >= kWithPieces) AppendVarint(out, checkpoint.large);
  if (format == kWithScopes) {
    AppendOptional(out, checkpoint.local_until);
    AppendOptional(out, checkpoint.last_shared);
  }
  return out;
}

absl::StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes) {
  if (bytes.empty()) return absl::DataLossError("the checkpoint is empty");
  const char format = bytes[0];
  if (format < kWithoutCursor || format > kWithScopes) {
    return absl::FailedPreconditionError(
        absl::StrCat("the checkpoint is of format ", static_cast<int>(format), ", this program knows 1 to 6",
                     ": a newer program wrote it. Start that one, or build the read models again. ", kRebuildAdvice));
  }
  if (bytes.size() < kFixedSize) return absl::DataLossError("the checkpoint is truncated");
  Checkpoint out;
  out.position = Position(ReadBigEndian64(bytes.data() + 1));
  out.events = ReadBigEndian64(bytes.data() + 9);
  std::copy_n(bytes.begin() + 17, out.tip.size(), reinterpret_cast<char*>(out.tip.data()));
  std::string_view rest = bytes.substr(kFixedSize);
  std::string_view cursor;
  const bool whole =
      ConsumeVarint(rest, out.parked) && (format >= kWithPieces || (out.parked > 0) == (format == kWithParked)) &&
      (format == kWithoutCursor || ConsumeLengthPrefixed(rest, cursor)) && (format != kWithCursor || !cursor.empty()) &&
      (format < kWithPieces || ConsumeVarint(rest, out.large)) && (format != kWithPieces || out.large > 0) &&
      (format != kWithScopes || (ConsumeOptional(rest, out.local_until) && ConsumeOptional(rest, out.last_shared)));
  if (!whole || !rest.empty()) return absl::DataLossError("the checkpoint is damaged");
  out.cursor = cursor;
  out.has_states_in_rows = format == kWithStatesInRows;
  return out;
}

}  // namespace daybook::projection::internal
