#include "daybook/tool/admin_client.h"

#include <boost/json.hpp>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/internal/environment.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/admin_access.h"
#include "daybook/http/internal/send_and_wait.h"

namespace daybook::tool {

namespace {

constexpr absl::Duration kLifeSign = absl::Seconds(10);
constexpr absl::Duration kPausesMax = absl::Seconds(5);  // in all, of those that Retry-After asks for

// A problem document says it in `detail`.
absl::Status ErrorOf(const http::ClientResponse& response) {
  boost::system::error_code error;
  const boost::json::value body = boost::json::parse(response.body, error);
  const boost::json::value* const detail =
      error || !body.is_object() ? nullptr : body.as_object().if_contains("detail");
  std::string text = detail != nullptr && detail->is_string() ? std::string(detail->as_string()) : response.body;
  const int code = static_cast<int>(response.status);
  if (detail == nullptr)
    text = absl::StrCat("the service responded with status ", code, text.empty() ? "" : ": ", text);
  if (code == 401) text += " This command reads its token from --token_file or DAYBOOK_TOKEN_FILE.";
  return code == 404 ? absl::NotFoundError(text) : absl::FailedPreconditionError(text);
}

absl::Status NotAdmin(const std::string& address) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the server at ", address, " is not the admin address of a service: look for admin_address in its settings"));
}

// Follows Retry-After. After status 503 a change may have been executed, so only reads are repeated then.
absl::StatusOr<http::ClientResponse> Send(http::Client& client, const http::ClientRequest& request) {
  for (absl::Duration left = kPausesMax;;) {
    absl::StatusOr<http::ClientResponse> response = http::internal::SendAndWait(client, request);
    if (!response.ok()) return response;
    const std::optional<absl::Duration> pause = http::RetryAfter(*response, absl::InfiniteDuration());
    const bool is_safe = request.method == http::Method::kGet || response->status == http::StatusCode::kTooManyRequests;
    if (!pause || *pause > left || !is_safe) return response;
    left -= *pause;
    daybook::internal::Sleep(*pause);
  }
}

struct CredentialFiles {
  std::string token;
  std::string ca;
  absl::Status secret_error;  // only a command that calls a service reports it
};

CredentialFiles& GivenCredentials() {
  static auto* const files = new CredentialFiles;
  return *files;
}

// Removes --KIND_file from the arguments, and returns its value.
std::string TakeFileOption(const std::string& kind, std::vector<std::string>& arguments) {
  for (auto at = arguments.begin(); at != arguments.end(); ++at) {
    const std::string name = at->substr(0, at->find('='));
    const bool has_value = name != *at;
    const bool matches = name.starts_with("--") && absl::StrReplaceAll(name.substr(2), {{"-", "_"}}) == kind + "_file";
    if (!matches || (!has_value && at + 1 == arguments.end())) continue;
    std::string file = has_value ? at->substr(name.size() + 1) : at[1];
    arguments.erase(at, at + (has_value ? 1 : 2));
    return file;
  }
  return "";
}

absl::Status UseSecretIn(std::string file) {
  if (file.empty()) file = daybook::internal::EnvironmentVariable("DAYBOOK_PEER_SECRET_FILE");
  const absl::StatusOr<PeerSecret> secret = file.empty() ? PeerSecret() : PeerSecret::Read(file);
  http::UsePeerSecret(secret.ok() ? secret->text : "");
  if (secret.ok()) return absl::OkStatus();
  // kNotFound would mean that the service lacks the page.
  return absl::InvalidArgumentError(absl::StrCat("cannot read the peer secret: ", secret.status().message()));
}

}  // namespace

void TakeCredentialOptions(std::vector<std::string>& arguments) {
  GivenCredentials() = {TakeFileOption("token", arguments), TakeFileOption("ca", arguments),
                        UseSecretIn(TakeFileOption("peer_secret", arguments))};
}

bool IsAdminAddress(const std::string& name) {
  if (name.starts_with("https://") || name.starts_with("http://")) return true;
  std::error_code error;
  return name.find(':') != std::string::npos && name.find('/') == std::string::npos &&
         !std::filesystem::exists(name, error);
}

absl::StatusOr<boost::json::value> AskAdminForJson(const std::string& address, http::Method method,
                                                   const std::string& target, absl::Duration timeout,
                                                   std::string body) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string answer, AskAdmin(address, method, target, timeout, std::move(body)));
  boost::json::value value = daybook::internal::ParseJsonDocument(answer).value_or(nullptr);
  if (value.is_object()) return value;
  return NotAdmin(address);
}

absl::StatusOr<std::string> AskAdmin(const std::string& address, http::Method method, const std::string& target,
                                     absl::Duration timeout, std::string body) {
  DAYBOOK_RETURN_IF_ERROR(GivenCredentials().secret_error);
  DAYBOOK_ASSIGN_OR_RETURN(http::ClientOptions options, http::AdminClientOptions(address, GivenCredentials().ca));
  options.request_timeout = timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<http::Client> client, http::Client::Start(std::move(options)));
  const auto cannot = [&](const absl::Status& error) {
    const bool has_answered = http::FailureReason(error) == "WRONG_ANSWER";
    return Annotate(http::ExplainAdminFailure(address, error),
                    absl::StrCat(has_answered ? "cannot read the response from " : "no service responds at ", address,
                                 " (its --admin_address)"));
  };
  // Every admin address has this page, and the ports for callers do not. What hangs is noticed here.
  const absl::StatusOr<http::ClientResponse> lives = Send(*client, {.target = "/livez", .timeout = kLifeSign});
  if (!lives.ok()) return cannot(lives.status());
  if (lives->status == http::StatusCode::kNotFound) return NotAdmin(address);
  DAYBOOK_ASSIGN_OR_RETURN(http::HeaderList headers, http::AdminHeaders(GivenCredentials().token));
  absl::StatusOr<http::ClientResponse> response =
      Send(*client, {.method = method, .target = target, .headers = std::move(headers), .body = std::move(body)});
  if (!response.ok()) return cannot(response.status());
  if (response->status != http::StatusCode::kOk) return ErrorOf(*response);
  return std::move(response->body);
}

}  // namespace daybook::tool
