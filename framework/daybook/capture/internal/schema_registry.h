#ifndef DAYBOOK_CAPTURE_INTERNAL_SCHEMA_REGISTRY_H_
#define DAYBOOK_CAPTURE_INTERNAL_SCHEMA_REGISTRY_H_

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/base/secret_file.h"
#include "daybook/base/url.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/http/client.h"

namespace daybook::capture::internal {

// A client of a Confluent-compatible schema registry. Thread safety: one thread at a time.
class SchemaRegistry {
 public:
  // Returns the URL if the options are valid and this build reads Avro. The errors name the settings.
  static absl::StatusOr<HttpUrl> Check(const SchemaRegistryOptions& options);
  // Checks the options and reads their files, but does not contact the registry.
  static absl::StatusOr<std::unique_ptr<SchemaRegistry>> Open(const SchemaRegistryOptions& options);

  // Requests the text of an Avro schema. The subject selects its context, and may be empty. An error says what to
  // check; kNotFound means that the schema is unknown.
  std::future<absl::StatusOr<std::string>> Fetch(std::uint32_t id, const std::string& subject);

 private:
  HttpUrl url_;
  std::string user_;
  std::optional<RenewedSecret> secret_;  // the password, or a token if there is no user
  std::unique_ptr<http::Client> client_;
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_SCHEMA_REGISTRY_H_
