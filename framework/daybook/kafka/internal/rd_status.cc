#include "daybook/kafka/internal/rd_status.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::bus::internal {
namespace {

absl::StatusCode CodeOf(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR_NO_ERROR:
      return absl::StatusCode::kOk;
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
    case RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND:
      return absl::StatusCode::kNotFound;
    case RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS:
      return absl::StatusCode::kAlreadyExists;
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED:
    case RD_KAFKA_RESP_ERR__AUTHENTICATION:
      return absl::StatusCode::kPermissionDenied;
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_INVALID_RECORD:
    case RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP:
    case RD_KAFKA_RESP_ERR_INVALID_PARTITIONS:
    case RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR:
    case RD_KAFKA_RESP_ERR_INVALID_CONFIG:
    case RD_KAFKA_RESP_ERR_INVALID_REQUEST:
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
    case RD_KAFKA_RESP_ERR_POLICY_VIOLATION:
    case RD_KAFKA_RESP_ERR_INVALID_SESSION_TIMEOUT:
    case RD_KAFKA_RESP_ERR_INVALID_GROUP_ID:
    case RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL:
    case RD_KAFKA_RESP_ERR_GROUP_MAX_SIZE_REACHED:
    case RD_KAFKA_RESP_ERR__INVALID_ARG:
      return absl::StatusCode::kInvalidArgument;
    case RD_KAFKA_RESP_ERR__QUEUE_FULL:
      return absl::StatusCode::kResourceExhausted;
    case RD_KAFKA_RESP_ERR__STATE:
    case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
      return absl::StatusCode::kFailedPrecondition;
    case RD_KAFKA_RESP_ERR__BAD_MSG:
    case RD_KAFKA_RESP_ERR__BAD_COMPRESSION:
    case RD_KAFKA_RESP_ERR_INVALID_MSG:
      return absl::StatusCode::kDataLoss;
    case RD_KAFKA_RESP_ERR__DESTROY:
      return absl::StatusCode::kCancelled;
    default:
      return absl::StatusCode::kUnavailable;  // the broker, the connection to it, or a time-out
  }
}

std::string_view CauseOfCode(rd_kafka_resp_err_t error) {
  switch (error) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
      return daybook::internal::cause::kUnauthorized;
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
      return daybook::internal::cause::kRecordTooLarge;
    case RD_KAFKA_RESP_ERR_INVALID_RECORD:
      return daybook::internal::cause::kInvalidRecord;
    case RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP:
      return daybook::internal::cause::kInvalidTimestamp;
    case RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR:
      return daybook::internal::cause::kTooFewBrokers;
    default:
      return "";
  }
}

bool IsFenced(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR__FENCED || error == RD_KAFKA_RESP_ERR_PRODUCER_FENCED ||
         error == RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH;
}

}  // namespace

absl::Status RdStatus(rd_kafka_resp_err_t error, std::string_view what, std::string_view detail) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  const std::string text(detail.empty() ? std::string_view(rd_kafka_err2str(error)) : detail);
  const absl::Status status(CodeOf(error), absl::StrCat(ToAbsl(what), ": ", text, " (", rd_kafka_err2name(error), ")"));
  return daybook::internal::WithCause(status, CauseOfCode(error));
}

bool IsPurged(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR__PURGE_QUEUE || error == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
}

absl::Status WithRight(const absl::Status& status, std::string_view operation, std::string_view resource) {
  if (daybook::internal::CauseOf(status) != daybook::internal::cause::kUnauthorized) return status;
  return Annotate(status, absl::StrCat("this process needs the right ", ToAbsl(operation), " on ", ToAbsl(resource)));
}

absl::Status TransactionStatus(const rd_kafka_error_t* error, std::string_view what) {
  if (error == nullptr) return absl::OkStatus();
  const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
  const std::string text =
      absl::StrCat(ToAbsl(what), ": ", rd_kafka_error_string(error), " (", rd_kafka_err2name(code), ")");
  if (rd_kafka_error_is_fatal(error) != 0 || code == RD_KAFKA_RESP_ERR__FATAL) {
    return IsFenced(code) ? WithReason(absl::FailedPreconditionError(text), "PRODUCER_FENCED")
                          : WithReason(absl::InternalError(text), "PRODUCER_FATAL");
  }
  if (IsFenced(code)) return WithReason(absl::FailedPreconditionError(text), "PRODUCER_FENCED");
  if (rd_kafka_error_txn_requires_abort(error) != 0) {
    return WithReason(daybook::internal::WithCause(absl::AbortedError(text), CauseOfCode(code)), "TRANSACTION_ABORT");
  }
  if (rd_kafka_error_is_retriable(error) != 0 || code == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    return WithReason(absl::UnavailableError(text), "TRANSACTION_RETRY");
  }
  return RdStatus(code, what, rd_kafka_error_string(error));
}

absl::Status AskAgain(absl::Duration timeout, absl::FunctionRef<absl::Status(absl::Duration)> ask) {
  constexpr absl::Duration kPause = absl::Milliseconds(20);
  const absl::Duration deadline = MonotonicNow() + timeout;
  while (true) {
    const absl::Status status = ask(deadline - MonotonicNow());
    if (!absl::IsUnavailable(status) || MonotonicNow() + kPause > deadline) return status;
    daybook::internal::Sleep(kPause);
  }
}

int ToMilliseconds(absl::Duration timeout) {
  const absl::Duration limited = std::clamp(timeout, absl::ZeroDuration(), absl::Hours(24));
  return static_cast<int>(absl::ToInt64Milliseconds(absl::Ceil(limited, absl::Milliseconds(1))));
}

Timestamp TimestampOf(const rd_kafka_message_t& message) {
  constexpr std::int64_t kMillisMax = std::numeric_limits<std::int64_t>::max() / 1000;
  rd_kafka_timestamp_type_t kind = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  const std::int64_t time_ms = rd_kafka_message_timestamp(&message, &kind);
  if (kind == RD_KAFKA_TIMESTAMP_NOT_AVAILABLE || time_ms > kMillisMax || time_ms < -kMillisMax) return {};
  return Timestamp::FromMillis(time_ms);
}

}  // namespace daybook::bus::internal
