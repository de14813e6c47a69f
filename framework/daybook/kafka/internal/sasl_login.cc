#include "daybook/kafka/internal/sasl_login.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/kafka/internal/handles.h"

namespace daybook::bus::internal {
namespace {

constexpr char kOauthBearer[] = "OAUTHBEARER";
constexpr absl::Duration kLoginTick = absl::Milliseconds(200);
constexpr absl::Duration kSecretRenewalMin = absl::Milliseconds(500);
constexpr absl::Duration kSecretRenewalMax = absl::Hours(1);
// Only the brokers know when an opaque token expires. librdkafka needs a time just to schedule its own renewal.
constexpr absl::Duration kNominalTokenLifetime = absl::Hours(365 * 24);

bool IsPrintable(const std::string& text) { return std::all_of(text.begin(), text.end(), absl::ascii_isprint); }

absl::Status CheckLogin(const KafkaOptions& options) {
  const KafkaSecurity& security = options.security;
  const bool is_oauth = security.sasl_mechanism == kOauthBearer;
  const int token_sources = !security.oauth_token_file.empty() + (security.oauth_token_source != nullptr);
  const bool has_own_tokens = std::any_of(options.properties.begin(), options.properties.end(), [](const auto& entry) {
    return entry.first.find("oauthbearer") != std::string::npos;  // librdkafka gets them
  });
  if (is_oauth && token_sources + has_own_tokens != 1) {
    return absl::InvalidArgumentError(
        "OAUTHBEARER needs exactly one source of tokens: --kafka_oauth_token_file, --kafka_oauth_token_url, or "
        "librdkafka's sasl.oauthbearer properties");
  }
  if (token_sources == 0 ? !security.oauth_extensions.empty() : !is_oauth) {
    return absl::InvalidArgumentError(
        "the --kafka_oauth settings need --kafka_sasl_mechanism=OAUTHBEARER, and a token file or URL");
  }
  for (const auto& [name, value] : security.oauth_extensions) {
    const bool is_word = !name.empty() && std::all_of(name.begin(), name.end(), absl::ascii_isalpha);
    if (is_word && name != "auth" && IsPrintable(value)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "--kafka_oauth_extensions: ", name, " needs a name of letters other than auth, and a printable ASCII value"));
  }
  if (!security.sasl_password_file.empty() && (is_oauth || security.sasl_mechanism.empty() ||
                                               security.sasl_username.empty() || !security.sasl_password.empty())) {
    return absl::InvalidArgumentError(
        "--kafka_sasl_password_file needs PLAIN or SCRAM as --kafka_sasl_mechanism, --kafka_sasl_username, and no "
        "--kafka_sasl_password");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<SaslLogin>> SaslLogin::Start(const KafkaOptions& options) {
  DAYBOOK_RETURN_IF_ERROR(CheckLogin(options));
  std::shared_ptr<SaslLogin> login(new SaslLogin(options.security));
  if (!login->file_.empty()) {
    DAYBOOK_RETURN_IF_ERROR(login->Renew());
    std::error_code error;
    if (!std::filesystem::is_regular_file(login->file_, error)) return login;  // a pipe can be read only once
  } else if (!options.security.oauth_token_source) {
    return nullptr;
  }
  login->task_.emplace(kLoginTick, [raw = login.get()] { raw->RenewIfDue(); });
  return login;
}

SaslLogin::SaslLogin(const KafkaSecurity& security)
    : security_(security),
      file_(security.oauth_token_file.empty() ? security.sasl_password_file : security.oauth_token_file),
      status_(security.oauth_token_source ? "kafka_oauth_token_url" : file_) {}

void SaslLogin::Attach(rd_kafka_t* client) {
  const absl::MutexLock lock(&mu_);
  clients_.insert(client);
  if (!secret_.empty()) SendTo(client);
}

void SaslLogin::Detach(rd_kafka_t* client) {
  const absl::MutexLock lock(&mu_);
  clients_.erase(client);
}

std::string SaslLogin::secret() const {
  const absl::MutexLock lock(&mu_);
  return secret_;
}

absl::Status SaslLogin::last_renewal() const {
  const absl::MutexLock lock(&mu_);
  return last_renewal_;
}

absl::StatusOr<KafkaToken> SaslLogin::Fetch() const {
  if (!file_.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(std::string secret, ReadSecretFile(file_));
    return KafkaToken{std::move(secret), absl::ZeroDuration()};
  }
  try {
    return security_.oauth_token_source();
  } catch (...) {
    return absl::InternalError("KafkaSecurity::oauth_token_source threw an exception");
  }
}

absl::Status SaslLogin::Renew() {
  const absl::Duration asked_at = MonotonicNow();
  DAYBOOK_ASSIGN_OR_RETURN(const KafkaToken token, Fetch());
  const bool is_word = !token.value.empty() && std::all_of(token.value.begin(), token.value.end(), absl::ascii_isgraph);
  if (security_.sasl_mechanism == kOauthBearer && !is_word) {
    return absl::InvalidArgumentError(absl::StrCat(file_.empty() ? "the token issuer" : file_,
                                                   ": a token must be printable ASCII without spaces, such as a JWT"));
  }
  due_ = asked_at + std::clamp(token.lifetime / 2, kSecretRenewalMin, kSecretRenewalMax);
  backoff_.Reset();
  const absl::MutexLock lock(&mu_);
  if (std::exchange(secret_, token.value) == token.value) return absl::OkStatus();
  for (rd_kafka_t* const client : clients_) SendTo(client);
  return absl::OkStatus();
}

void SaslLogin::RenewIfDue() {
  if (MonotonicNow() < due_) return;
  const absl::Status renewed = Renew();
  if (!renewed.ok()) due_ = MonotonicNow() + backoff_.Next();
  if (status_.NoteReload(renewed)) {
    Log(LogLevel::kWarning, "cannot get new credentials for Kafka. Any previous ones stay in use while this is retried",
        {{"error", std::string(renewed.message())}});
  }
  if (renewed.ok() && !last_renewal().ok()) Log(LogLevel::kInfo, "new credentials for Kafka are available again");
  const absl::MutexLock lock(&mu_);
  last_renewal_ = renewed;
}

void SaslLogin::SendTo(rd_kafka_t* client) const {
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  if (security_.sasl_mechanism == kOauthBearer) {
    std::vector<const char*> extensions;
    for (const auto& [name, value] : security_.oauth_extensions) {
      extensions.push_back(name.c_str());
      extensions.push_back(value.c_str());
    }
    const absl::Time expiry = ToAbslTime(Clock::System().Now()) + kNominalTokenLifetime;
    std::array<char, 512> why{};  // never logged, because it can quote the token
    error = rd_kafka_oauthbearer_set_token(client, secret_.c_str(), absl::ToUnixMillis(expiry), "daybook",
                                           extensions.data(), extensions.size(), why.data(), why.size());
  } else {
    const ErrorHandle refused(rd_kafka_sasl_set_credentials(client, security_.sasl_username.c_str(), secret_.c_str()));
    error = rd_kafka_error_code(refused.get());
  }
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  Log(LogLevel::kError, "librdkafka refuses the credentials", {{"error", std::string(rd_kafka_err2str(error))}});
}

}  // namespace daybook::bus::internal
