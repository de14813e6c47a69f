#include "beneficiary/read_models/internal/cursor.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "beneficiary/read_models/internal/text.h"
#include "beneficiary/read_models/list.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace beneficiary::internal {

namespace {

constexpr char kCursorFormat = 1;
constexpr std::size_t kCursorFixedSize = 1 + 8;
constexpr std::size_t kLastBytesMax = 255;

}  // namespace

std::string EncodeCursor(std::uint64_t hash, std::string_view last) {
  std::string bytes(1, kCursorFormat);
  daybook::AppendBigEndian64(bytes, hash);
  bytes.append(last);
  return EncodeBase64Url(bytes);
}

absl::StatusOr<std::string> DecodeCursor(std::string_view cursor, std::uint64_t hash) {
  if (cursor.empty()) return std::string();
  const std::optional<std::string> bytes = DecodeBase64Url(cursor);
  if (!bytes || bytes->size() <= kCursorFixedSize || bytes->size() > kCursorFixedSize + kLastBytesMax ||
      bytes->front() != kCursorFormat) {
    return daybook::WithReason(absl::InvalidArgumentError("the cursor does not belong to this list"),
                               "CURSOR_MALFORMED");
  }
  if (daybook::ReadBigEndian64(bytes->data() + 1) != hash) {
    return daybook::WithReason(
        absl::InvalidArgumentError("the cursor belongs to a list with other filters. Start without a cursor"),
        "CURSOR_OF_OTHER_FILTERS");
  }
  return bytes->substr(kCursorFixedSize);
}

absl::Status CheckLimit(std::size_t limit) {
  if (limit >= 1 && limit <= ListQuery::kLimitMax) return absl::OkStatus();
  return daybook::WithReason(absl::InvalidArgumentError(absl::StrCat("limit must be 1 to ", ListQuery::kLimitMax)),
                             "LIMIT_OUT_OF_RANGE");
}

void AppendNextCursor(std::string_view next_cursor, std::string& out) {
  if (next_cursor.empty()) {
    out.append(R"(],"next_cursor":null})");
  } else {
    out.append(R"(],"next_cursor":")").append(next_cursor).append(R"("})");
  }
}

}  // namespace beneficiary::internal
