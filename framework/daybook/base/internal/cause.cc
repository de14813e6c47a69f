#include "daybook/base/internal/cause.h"

#include <cerrno>
#include <cstddef>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

constexpr char kAdviceBytesUrl[] = "daybook/advice_bytes";
constexpr char kCauseUrl[] = "daybook/cause";
constexpr char kListenAddressUrl[] = "daybook/listen_address";

std::string PayloadText(const absl::Status& status, absl::string_view url) {
  return std::string(status.GetPayload(url).value_or(absl::Cord()));
}

}  // namespace

absl::Status WithCause(absl::Status status, std::string_view cause) {
  if (!cause.empty()) status.SetPayload(kCauseUrl, absl::Cord(ToAbsl(cause)));
  return status;
}

std::string CauseOf(const absl::Status& status) { return PayloadText(status, kCauseUrl); }

absl::Status WithErrno(absl::Status status, int number) {
  return WithCause(std::move(status), number == ENOSPC || number == EDQUOT ? cause::kDiskFull : "");
}

absl::Status WithAdvice(const absl::Status& status, std::string_view advice) {
  const std::string suffix = absl::StrCat(". ", ToAbsl(advice));
  absl::Status advised(status.code(), absl::StrCat(status.message(), suffix));
  status.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) { advised.SetPayload(url, payload); });
  advised.SetPayload(kAdviceBytesUrl, absl::Cord(absl::AlphaNum(suffix.size()).Piece()));
  return advised;
}

std::string MessageWithoutAdvice(const absl::Status& status) {
  std::string message(status.message());
  std::size_t bytes = 0;
  if (absl::SimpleAtoi(PayloadText(status, kAdviceBytesUrl), &bytes) && bytes <= message.size()) {
    message.resize(message.size() - bytes);
  }
  return message;
}

absl::Status WithListenAddress(absl::Status status, std::string_view address) {
  status.SetPayload(kListenAddressUrl, absl::Cord(ToAbsl(address)));
  return status;
}

std::string ListenAddressOf(const absl::Status& status) { return PayloadText(status, kListenAddressUrl); }

}  // namespace daybook::internal
