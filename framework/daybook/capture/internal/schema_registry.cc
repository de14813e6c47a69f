#include "daybook/capture/internal/schema_registry.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/avro_schema.h"

namespace daybook::capture::internal {
namespace {

constexpr char kRegistryPasswordSetting[] = "--schema_registry_password_file";

absl::StatusOr<std::string> SchemaInResponse(const absl::StatusOr<http::ClientResponse>& response) {
  if (!response.ok()) return absl::UnavailableError(absl::StrCat(response.status().message(), ". Check the registry"));
  const int status = http::ToInt(response->status);
  if (status == 404) {
    return absl::InvalidArgumentError(
        "the registry does not know it. Check that --schema_registry is the connector's "
        "registry, and that the converter writes Confluent's four-byte ids");
  }
  boost::system::error_code ignored;
  const boost::json::value body = boost::json::parse(response->body, ignored);
  const boost::json::value* const schema = body.find_pointer("/schema", ignored);
  if (status != 200 || schema == nullptr || !schema->is_string()) {
    return absl::UnavailableError(absl::StrCat(
        "the response has status ", status, " and no schema. Check ",
        status == 401 || status == 403 ? "--schema_registry_user and its password" : "the registry and its URL"));
  }
  if (const auto* const type = body.find_pointer("/schemaType", ignored);
      type != nullptr && type->is_string() && *type != "AVRO") {
    return absl::InvalidArgumentError(
        absl::StrCat("its type is ", boost::json::serialize(*type), ". Let the connector write Avro or plain JSON"));
  }
  if (body.find_pointer("/references/0", ignored) != nullptr) {
    return absl::InvalidArgumentError(
        "it refers to other schemas. Let the converter register whole ones, with "
        "apicurio.registry.dereference-schema=true");
  }
  return std::string(schema->get_string());
}

}  // namespace

absl::StatusOr<HttpUrl> SchemaRegistry::Check(const SchemaRegistryOptions& options) {
  DAYBOOK_RETURN_IF_ERROR(CheckAvroIsBuilt());
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(options.url);
  if (!url.ok()) return Annotate(url.status(), "--schema_registry");
  if (options.user.empty() != options.password_file.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("set both --schema_registry_user and ", kRegistryPasswordSetting));
  }
  const bool is_local = url->host == "localhost" || url->host == "127.0.0.1" || url->host == "[::1]";
  if (!url->is_https && (!options.ca_file.empty() || (!options.user.empty() && !is_local))) {
    return absl::InvalidArgumentError("--schema_registry must use https if it has a password or a CA file");
  }
  return *url;
}

absl::StatusOr<std::unique_ptr<SchemaRegistry>> SchemaRegistry::Open(const SchemaRegistryOptions& options) {
  auto registry = std::make_unique<SchemaRegistry>();
  DAYBOOK_ASSIGN_OR_RETURN(registry->url_, Check(options));
  registry->user_ = options.user;
  if (!options.user.empty()) {
    const absl::StatusOr<std::string> password = ReadSecretFile(options.password_file);
    if (!password.ok()) return Annotate(password.status(), kRegistryPasswordSetting);
    registry->password_.emplace(options.password_file, *password, kRegistryPasswordSetting);
  }
  http::ClientOptions client;
  client.address = registry->url_.address();
  client.proxy = http::ConfiguredProxyUse();
  if (registry->url_.is_https) client.tls.emplace().ca_file = options.ca_file;
  DAYBOOK_ASSIGN_OR_RETURN(registry->client_, http::Client::Start(client));
  return registry;
}

std::future<absl::StatusOr<std::string>> SchemaRegistry::Fetch(std::uint32_t id) {
  http::ClientRequest request;
  request.target = absl::StrCat(absl::StripSuffix(url_.path, "/"), "/schemas/ids/", id, url_.query);
  request.headers.emplace_back("Accept", "application/vnd.schemaregistry.v1+json, application/json");
  if (password_)
    request.headers.emplace_back("Authorization", "Basic " + absl::Base64Escape(user_ + ":" + password_->Get()));
  std::promise<absl::StatusOr<std::string>> promise;
  auto schema = promise.get_future();
  client_->Send(std::move(request),
                [promise = std::move(promise)](const absl::StatusOr<http::ClientResponse>& response) mutable {
                  promise.set_value(SchemaInResponse(response));
                });
  return schema;
}

}  // namespace daybook::capture::internal
