#include "transfers/requests.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "transfers/currency.h"
#include "transfers/money.h"
#include "transfers/transfer.h"

namespace transfers {

namespace http = daybook::http;
using daybook::ToAbsl;
using daybook::Violation;
using daybook::app::ReadJson;
using v1::Error;

namespace {

constexpr std::size_t kBodyBytesMax = 512 << 10;  // a result holds the body, and must fit into a Kafka record of 1 MB
constexpr std::size_t kIlpPacketBytesMax = 32'768;
constexpr char kFspiopTypes[] = "application/vnd.interoperability.";
constexpr char kNotAnId[] = "must have letters, digits and hyphens only, as a UUID has";
constexpr char kHasNul[] = "has a NUL character";
constexpr char kNotATime[] = "is not a time like 2030-01-31T12:00:00.000Z";
constexpr char kNotBytes32[] = "is not 32 bytes in base64url";

bool HasOnly(std::string_view text, std::string_view punctuation) {
  return std::all_of(text.begin(), text.end(), [punctuation](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || punctuation.find(c) != std::string_view::npos;
  });
}

// Ids become part of the path when participants are called.
bool IsId(std::string_view text) { return HasOnly(text, "-"); }

// ReadJson also accepts protobuf's names, such as transfer_state. The body is forwarded as it is, and FSPIOP has none.
bool ReadBody(std::string_view json, google::protobuf::Message& body, std::vector<Violation>& violations) {
  if (json.size() > kBodyBytesMax) {
    violations.push_back({"The body", "MALFORMED", "is larger than 512 KiB"});
    return false;
  }
  if (!ReadJson(json, body, violations)) return false;
  for (std::size_t colon = json.find(':'); colon != std::string_view::npos; colon = json.find(':', colon + 1)) {
    const std::size_t end = json.find_last_not_of(" \t\r\n", colon - 1);
    if (json[end] != '"' || json[end - 1] == '\\') continue;  // inside a string
    const std::size_t start = json.rfind('"', end - 1) + 1;
    const std::string_view name = json.substr(start, end - start);
    if (name.find_first_of("_\\") == std::string_view::npos) continue;
    violations.push_back({"/" + std::string(name), "MALFORMED", "is not an element of FSPIOP"});
    return false;
  }
  return true;
}

// The supported version that a list of media ranges prefers; "" if it accepts none.
std::string NegotiateVersion(const std::string& accept) {
  if (accept.empty()) return kLatestVersion;
  if (absl::string_view rest = accept;
      absl::ConsumePrefix(&rest, kMediaType) && absl::ConsumePrefix(&rest, ";version=")) {
    if (rest == "1" || rest == kLatestVersion) return kLatestVersion;  // as nearly all requests have it
  }
  std::string best;
  double best_weight = 0;
  const std::string ranges = absl::AsciiStrToLower(absl::StrReplaceAll(accept, {{" ", ""}, {"\t", ""}, {"\"", ""}}));
  for (const absl::string_view range : absl::StrSplit(ranges, ',')) {
    const std::vector<absl::string_view> parts = absl::StrSplit(range, ';');
    const absl::string_view type = parts[0];
    if (type != kMediaType && type != "application/json" && type != "application/*" && type != "*/*") continue;
    absl::string_view version = "1";
    double weight = 1;
    for (absl::string_view part : parts) {
      if (absl::ConsumePrefix(&part, "version=")) version = part;
      if (absl::ConsumePrefix(&part, "q=") && !absl::SimpleAtod(part, &weight)) weight = 0;
    }
    if (weight > best_weight && (version == "1" || version == "1.0" || version == kLatestVersion)) {
      best = version == "1" ? kLatestVersion : std::string(version);
      best_weight = weight;
    }
  }
  return best;
}

}  // namespace

RequestReader::RequestReader(const http::Request& request)
    : RequestReader(RequestView{request.method(),
                                request.method() == http::Method::kPost ? "" : request.PathParam("id"),
                                request.headers(), request.body()}) {}

RequestReader::RequestReader(RequestView request) : request_(std::move(request)), id_(request_.id) {
  // A body that has no FSPIOP media type is read as the latest version. A callback (PUT) has no Accept.
  const std::string type = HeaderOf("Content-Type");
  sender_.version = NegotiateVersion(absl::StartsWithIgnoreCase(type, kFspiopTypes) ? type : "");
  if (!sender_.version.empty() && request_.method != http::Method::kPut) {
    sender_.version = NegotiateVersion(HeaderOf("Accept"));
  }
  sender_.name = HeaderOf("FSPIOP-Source");
  Require(sender_.name, "FSPIOP-Source");
  Check(IsId(id_), "The id", kNotAnId);
}

v1::Prepare RequestReader::ReadPrepare() {
  v1::Prepare command;
  v1::TransferRequest body;
  if (!ReadBody(request_.body, body, violations_)) return command;
  Check(id_.empty() || id_ == body.transfer_id(), "/transferId", "is not the record's key");
  id_ = body.transfer_id();
  const std::int64_t amount = ParseAmount(body.amount().amount()).value_or(0);
  const absl::StatusOr<daybook::Timestamp> expiration = daybook::ParseTimestamp(body.expiration());
  const std::string& packet = body.ilp_packet();
  Require(id_, "/transferId", IsId(id_), kNotAnId);
  Require(body.payer_fsp(), "/payerFsp", body.payer_fsp() == sender_.name, "is not FSPIOP-Source");
  Require(body.payee_fsp(), "/payeeFsp", body.payee_fsp() != body.payer_fsp(), "is the payer");
  Require(body.amount().currency(), "/amount/currency", body.amount().currency().size() == 3, "is not a code like USD");
  // PostgreSQL could not store it in the ledger.
  Check(body.payee_fsp().find('\0') == std::string::npos, "/payeeFsp", kHasNul);
  Check(body.amount().currency().find('\0') == std::string::npos, "/amount/currency", kHasNul);
  if (amount == 0) RefuseAmount(body.amount());
  Require(packet, "/ilpPacket", packet.size() <= kIlpPacketBytesMax && HasOnly(packet, "-_="),
          "is not base64url of at most 32768 characters");
  Require(body.condition(), "/condition", ParseBytes32(body.condition()).has_value(), kNotBytes32);
  Require(body.expiration(), "/expiration", expiration.ok(), kNotATime);
  if (body.has_extension_list()) CheckExtensions(body.extension_list());
  const std::string destination = SignedDestination();
  Check(destination.empty() || destination == body.payee_fsp(), "FSPIOP-Destination", "is not the payee");
  v1::Terms& terms = *command.mutable_terms();
  terms.set_payer(body.payer_fsp());
  terms.set_payee(body.payee_fsp());
  terms.set_currency(body.amount().currency());
  terms.set_amount(amount);
  terms.set_condition(body.condition());
  terms.set_expires_at_us(expiration.value_or(daybook::Timestamp()).micros());
  command.set_request(std::string(request_.body));
  command.set_headers(ForwardedHeaders());
  command.set_fspiop_version(sender_.version);
  command.set_attachments_hash(AttachmentsHashOf(body));
  return command;
}

v1::PayeeCommand RequestReader::ReadFulfil() {
  v1::PayeeCommand callback = NewCallback();
  v1::Fulfil& command = *callback.mutable_fulfil();
  v1::TransferAnswer body;
  if (!ReadBody(request_.body, body, violations_)) return callback;
  v1::TransferState::Phase reported = v1::TransferState::UNKNOWN;
  v1::TransferState::Phase_Parse(body.transfer_state(), &reported);
  Require(body.transfer_state(), "/transferState", reported != v1::TransferState::UNKNOWN,
          "must be RECEIVED, RESERVED or COMMITTED");
  if (reported == v1::TransferState::RESERVED || reported == v1::TransferState::COMMITTED) {
    Require(body.fulfilment(), "/fulfilment", ParseBytes32(body.fulfilment()).has_value(), kNotBytes32);
  }
  Check(body.completed_timestamp().empty() || daybook::ParseTimestamp(body.completed_timestamp()).ok(),
        "/completedTimestamp", kNotATime);
  if (body.has_extension_list()) CheckExtensions(body.extension_list());
  command.set_reported(reported);
  command.set_fulfilment(body.fulfilment());
  command.set_answer(std::string(request_.body));
  command.set_headers(ForwardedHeaders());
  return callback;
}

v1::PayeeCommand RequestReader::ReadAbort() {
  v1::PayeeCommand callback = NewCallback();
  v1::Abort& command = *callback.mutable_rejection();
  v1::ErrorAnswer body;
  if (!ReadBody(request_.body, body, violations_)) return callback;
  const v1::ErrorAnswer::Information& error = body.error_information();
  const std::string& code = error.error_code();
  Require(code, "/errorInformation/errorCode",
          code.size() == 4 && code[0] != '0' && std::all_of(code.begin(), code.end(), absl::ascii_isdigit),
          "is not a code like 5104");
  Require(error.error_description(), "/errorInformation/errorDescription");
  if (error.has_extension_list()) CheckExtensions(error.extension_list());
  command.set_cause(v1::Abort::CAUSE_REJECTED);
  command.set_answer(std::string(request_.body));
  command.set_headers(ForwardedHeaders());
  return callback;
}

std::optional<v1::Fault> RequestReader::Fault() const {
  v1::Fault fault;
  if (sender_.version.empty()) {
    fault.set_code(Error::UNACCEPTABLE_VERSION);
    fault.set_description("Accept and Content-Type must name version 1.0 or 1.1 of the transfers resource.");
    return fault;
  }
  if (violations_.empty()) return std::nullopt;
  const auto describe = [](std::string* out, const Violation& one) {
    absl::StrAppend(out, one.pointer, " ", one.detail);
  };
  fault.set_code(violations_.front().code == "REQUIRED" ? Error::MISSING_ELEMENT : Error::MALFORMED);
  fault.set_description(absl::StrJoin(violations_, "; ", describe));
  return fault;
}

v1::PayeeCommand RequestReader::NewCallback() const {
  v1::PayeeCommand callback;
  callback.set_source(sender_.name);
  callback.set_signed_destination(SignedDestination());
  return callback;
}

bool RequestReader::IsSigned() const {
  return std::ranges::any_of(request_.headers, [](const auto& header) {
    return absl::EqualsIgnoreCase(ToAbsl(header.first), "FSPIOP-Signature");
  });
}

std::string RequestReader::SignedDestination() const { return IsSigned() ? HeaderOf("FSPIOP-Destination") : ""; }

// A repeated header is read as one list, so that the switch validates exactly what it forwards.
std::string RequestReader::HeaderOf(std::string_view name) const {
  std::string list;
  const char* separator = "";
  for (const auto& [header, value] : request_.headers) {
    if (header.size() != name.size() || !absl::EqualsIgnoreCase(ToAbsl(header), ToAbsl(name))) continue;
    list.append(std::exchange(separator, ", ")).append(value);
  }
  return list;
}

void RequestReader::Check(bool is_valid, const char* element, const char* detail) {
  if (!is_valid) violations_.push_back({element, "MALFORMED", detail});
}

void RequestReader::Require(const std::string& value, const char* element, bool is_valid, const char* detail) {
  if (value.empty()) return violations_.push_back({element, "REQUIRED", "is missing"});
  Check(is_valid, element, detail);
}

void RequestReader::RefuseAmount(const v1::TransferRequest::Money& money) {
  const std::optional<std::string> why = WhyNotPayable(SignificantDecimals(money.amount()), money.currency());
  const std::string detail =
      why ? "is not valid. " + *why : LimitBrokenBy(money.amount()).value_or("is not an amount like 1.11");
  Require(money.amount(), "/amount/amount", false, detail.c_str());
}

void RequestReader::CheckExtensions(const v1::Extensions& extensions) {
  const auto& all = extensions.extension();
  const auto is_incomplete = [](const auto& one) { return one.key().empty() || one.value().empty(); };
  if (!all.empty() && std::none_of(all.begin(), all.end(), is_incomplete)) return;
  violations_.push_back({"extensionList", "REQUIRED", "must have extensions, each with a key and a value"});
}

// Only the headers that the API defines: credentials for the switch must reach neither the log nor a participant.
std::string RequestReader::ForwardedHeaders() {
  constexpr std::size_t kUsualBytes = 256;
  std::string lines;
  lines.reserve(kUsualBytes);
  const auto forward = [&](const char* name, const char* if_contains = "") {
    const std::string value = HeaderOf(name);
    if (value.empty()) return;
    if (absl::StrContains(value, if_contains)) absl::StrAppend(&lines, name, ": ", value, "\n");
    Check(daybook::IsValidUtf8(value), name, "is not UTF-8");
  };
  for (const char* const name : {"FSPIOP-Source", "Date", "FSPIOP-Signature", "FSPIOP-URI", "FSPIOP-HTTP-Method",
                                 "FSPIOP-Encryption", "X-Forwarded-For", "traceparent", "tracestate"}) {
    forward(name);
  }
  if (IsSigned()) {  // it may cover these headers; without one, the switch sets them
    forward("FSPIOP-Destination");
    forward("Content-Type");
  } else if (request_.method == http::Method::kPost) {
    forward("Content-Type", kMediaType);
  }
  if (request_.method == http::Method::kPost) forward("Accept", kMediaType);
  return lines;
}

}  // namespace transfers
