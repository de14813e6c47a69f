#include "daybook/base/internal/cause.h"

#include <cerrno>
#include <utility>

#include "absl/strings/cord.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

constexpr char kCauseUrl[] = "daybook/cause";

}  // namespace

absl::Status WithCause(absl::Status status, std::string_view cause) {
  if (!cause.empty()) status.SetPayload(kCauseUrl, absl::Cord(ToAbsl(cause)));
  return status;
}

std::string CauseOf(const absl::Status& status) {
  return std::string(status.GetPayload(kCauseUrl).value_or(absl::Cord()));
}

absl::Status WithErrno(absl::Status status, int number) {
  return WithCause(std::move(status), number == ENOSPC || number == EDQUOT ? cause::kDiskFull : "");
}

}  // namespace daybook::internal
