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
#include "daybook/capture/live_gateway.h"
#include "daybook/http/client.h"

namespace daybook::capture::internal {

// A client of a Confluent-compatible schema registry. Thread safety: one thread at a time.
class SchemaRegistry {
 public:
  // Returns the URL if the options are valid and this build reads Avro. The errors name the settings.
  static absl::StatusOr<HttpUrl> Check(const SchemaRegistryOptions& options);
  // Checks the options and reads their files, but does not contact the registry.
  static absl::StatusOr<std::unique_ptr<SchemaRegistry>> Open(const SchemaRegistryOptions& options);

  // Requests the text of an Avro schema. An error says what to check.
  std::future<absl::StatusOr<std::string>> Fetch(std::uint32_t id);

 private:
  HttpUrl url_;
  std::string user_;
  std::optional<RenewedSecret> password_;
  std::unique_ptr<http::Client> client_;
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_SCHEMA_REGISTRY_H_
