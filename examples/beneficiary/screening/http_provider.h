#ifndef BENEFICIARY_SCREENING_HTTP_PROVIDER_H_
#define BENEFICIARY_SCREENING_HTTP_PROVIDER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "beneficiary/screening/provider.h"
#include "daybook/base/secret_file.h"
#include "daybook/http/client.h"

namespace beneficiary::screening {

struct HttpProviderOptions {
  std::string url;            // "https://screening.example/v1/checks"
  std::string authorization;  // value of the header Authorization; "" = none
  absl::Duration timeout = absl::Seconds(10);
  std::size_t connections_max = 16;
  std::string token_file = {};  // read before each question, to replace `authorization` with its bearer token
};

// Returns the Authorization header for the bearer token in a file, which may start with the scheme.
absl::StatusOr<std::string> ReadAuthorization(const std::string& token_file);

// Asks over HTTP. examples/beneficiary/docs/screening.md has the request and the answers.
class HttpProvider final : public Provider {
 public:
  // kInvalidArgument: the URL.
  static absl::StatusOr<std::unique_ptr<HttpProvider>> Start(const HttpProviderOptions& options);

  // Errors have one of these reasons:
  //   NO_ANSWER      no connection, or no complete answer in time
  //   TLS_FAILED     either end has refused the handshake
  //   WRONG_STATUS   another status than 200. With Retry-After, the error has that hint (base/reason.h)
  //   WRONG_ANSWER   not what an answer looks like, too large, or about somebody else
  void Ask(const v1::Subject& subject, const std::string& id, Done done) override;

  // Ends every question in flight with kCancelled. Idempotent.
  void Stop() { client_->Stop(); }

 private:
  HttpProvider(std::unique_ptr<daybook::http::Client> client, std::string target, const HttpProviderOptions& options);

  // With the token that is in the file now, or else the last one that was.
  std::string Authorization();

  const std::unique_ptr<daybook::http::Client> client_;
  const std::string target_;
  const bool has_token_file_;
  daybook::RenewedSecret token_;
};

// What an answer says about the beneficiary with this id. Errors as Ask.
absl::StatusOr<v1::Answer::Result> ReadAnswer(const daybook::http::ClientResponse& response, std::string_view id);

}  // namespace beneficiary::screening

#endif  // BENEFICIARY_SCREENING_HTTP_PROVIDER_H_
