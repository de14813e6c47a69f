#include "transfers/fspiop.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"

namespace transfers {

namespace http = daybook::http;
using daybook::ToAbsl;
using daybook::app::QuotedJson;
using v1::Error;
using v1::TransferState;

namespace {

constexpr std::size_t kDescriptionBytesMax = 128;
constexpr std::size_t kMandatoryHeaders = 5;

std::string PathOf(std::string_view id) { return absl::StrCat("/transfers/", ToAbsl(id)); }

// `forwarded` has the sender's headers, one per line. Mandatory headers that it lacks are added.
http::ClientRequest MessageTo(const Participant& to, http::Method method, std::string target, std::string body,
                              std::string_view forwarded = "") {
  http::ClientRequest request;
  request.method = method;
  request.target = std::move(target);
  request.body = std::move(body);
  request.headers = HeadersIn(forwarded);
  const auto add = [&request](const char* name, std::string value) {
    if (!http::FindHeader(request.headers, name)) request.headers.emplace_back(name, std::move(value));
  };
  add("Content-Type", absl::StrCat(kMediaType, ";version=", to.version.empty() ? kLatestVersion : to.version));
  if (!http::FindHeader(request.headers, "Date")) {
    const absl::Time now = daybook::ToAbslTime(daybook::Clock::System().Now());
    request.headers.emplace_back("Date", absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", now, absl::UTCTimeZone()));
  }
  add("FSPIOP-Source", "switch");
  if (method != http::Method::kPut) add("Accept", absl::StrCat(kMediaType, ";version=1"));
  // A destination that the signature does not cover would make it invalid.
  if (!http::FindHeader(request.headers, "FSPIOP-Signature")) add("FSPIOP-Destination", to.name);
  return request;
}

// The JSON members that give the state of a transfer, and the time of its end if it has ended.
std::string StateMembers(const TransferState& transfer) {
  std::string members = absl::StrCat(R"("transferState":")", TransferState::Phase_Name(transfer.phase()), R"(")");
  if (transfer.phase() < TransferState::COMMITTED) return members;
  // Release 0.2.0 did not store the time of an abort.
  const absl::Time end = transfer.completed_at_us() != 0 ? absl::FromUnixMicros(transfer.completed_at_us())
                                                         : daybook::ToAbslTime(daybook::Clock::System().Now());
  return absl::StrCat(members, R"(,"completedTimestamp":")",
                      absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", end, absl::UTCTimeZone()), R"(")");
}

// The switch's own account of a transfer, with the payee's fulfilment and extensions.
std::string ResultBody(const TransferState& transfer) {
  if (transfer.phase() == TransferState::ABORTED) return ErrorBody(transfer.code(), Error::Code_Name(transfer.code()));
  std::string body = "{" + StateMembers(transfer);
  if (transfer.phase() != TransferState::COMMITTED) return body + "}";
  absl::StrAppend(&body, R"(,"fulfilment":)", QuotedJson(transfer.fulfilment()));
  v1::TransferAnswer answer;
  std::vector<daybook::Violation> malformed;
  if (daybook::app::ReadJson(transfer.answer(), answer, malformed) && answer.extension_list().extension_size() > 0) {
    body += R"(,"extensionList":)";
    daybook::app::AppendJson(answer.extension_list(), body);
  }
  return body + "}";
}

}  // namespace

std::string_view ShortDescription(std::string_view description) {
  description = description.substr(0, kDescriptionBytesMax);
  while (!daybook::IsValidUtf8(description)) description.remove_suffix(1);
  return description;
}

std::string ErrorBody(Error::Code code, std::string_view description) {
  // The key of each extension is a major version that is supported, and the value is a minor version.
  const char* const versions = R"(,"extensionList":{"extension":[{"key":"1","value":"0"},{"key":"1","value":"1"}]})";
  return absl::StrCat(R"({"errorInformation":{"errorCode":")", absl::Dec(static_cast<int>(code), absl::kZeroPad4),
                      R"(","errorDescription":)", QuotedJson(ShortDescription(description)),
                      code == Error::UNACCEPTABLE_VERSION ? versions : "", "}}");
}

Content ResultOf(const TransferState& transfer) {
  // The payee's message is forwarded only if it gives the true state. It does not if it says RESERVED, and release
  // 0.2.0, which stored no headers, committed transfers whatever state the message gave.
  const bool is_true = transfer.phase() == TransferState::ABORTED
                           ? !transfer.answer().empty()
                           : !transfer.answer_headers().empty() && !transfer.is_notification_requested();
  return is_true ? Content{transfer.answer(), transfer.answer_headers()} : Content{ResultBody(transfer)};
}

http::HeaderList HeadersIn(std::string_view lines) {
  http::HeaderList headers;
  headers.reserve(kMandatoryHeaders);
  for (const absl::string_view line : absl::StrSplit(ToAbsl(lines), '\n', absl::SkipEmpty())) {
    std::pair<std::string, std::string> header = absl::StrSplit(line, absl::MaxSplits(": ", 1));
    headers.push_back(std::move(header));
  }
  return headers;
}

http::ClientRequest RequestMessage(const TransferState& transfer) {
  const v1::Terms& terms = transfer.terms();
  const std::string& headers = transfer.request_headers();  // release 0.2.0 stored none
  return MessageTo({terms.payee(), ""}, http::Method::kPost, "/transfers", transfer.request(),
                   headers.empty() ? "FSPIOP-Source: " + terms.payer() : headers);
}

http::ClientRequest ResultMessage(const Participant& to, std::string_view id, const TransferState& transfer) {
  Content result = ResultOf(transfer);
  return MessageTo(to, http::Method::kPut, PathOf(id) + (transfer.phase() == TransferState::ABORTED ? "/error" : ""),
                   std::move(result.body), to.name == transfer.terms().payer() ? result.headers : "");
}

http::ClientRequest NotificationMessage(std::string_view id, const TransferState& transfer) {
  return MessageTo({transfer.terms().payee(), ""}, http::Method::kPatch, PathOf(id),
                   absl::StrCat("{", StateMembers(transfer), "}"));
}

http::ClientRequest ErrorMessage(const Participant& to, std::string_view id, std::string body) {
  return MessageTo(to, http::Method::kPut, PathOf(id) + "/error", std::move(body));
}

}  // namespace transfers
