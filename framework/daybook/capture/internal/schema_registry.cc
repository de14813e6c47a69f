#include "daybook/capture/internal/schema_registry.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/avro_schema.h"

namespace daybook::capture::internal {
namespace {

constexpr char kRegistryPasswordSetting[] = "--schema_registry_password_file";

absl::StatusOr<std::string> SchemaInResponse(const absl::StatusOr<http::ClientResponse>& response) {
  if (!response.ok()) return absl::UnavailableError(absl::StrCat(response.status().message(), ". Check the registry"));
  const int status = http::ToInt(response->status);
  if (status == 404) {
    return absl::NotFoundError(
        "the registry does not know it. Check that --schema_registry is the connector's "
        "registry, and that the converter writes Confluent's four-byte ids");
  }
  boost::system::error_code ignored;
  const boost::json::value body = boost::json::parse(response->body, ignored);
  const boost::json::value* const schema = body.find_pointer("/schema", ignored);
  if (status != 200 || schema == nullptr || !schema->is_string()) {
    return absl::UnavailableError(absl::StrCat("the response has status ", status, " and no schema. Check ",
                                               status == 401 || status == 403
                                                   ? "--schema_registry_user and its password, or the token"
                                                   : "the registry and its URL"));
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
  if (!options.user.empty() && !options.token_file.empty()) {
    return absl::InvalidArgumentError("set either --schema_registry_user or --schema_registry_token_file");
  }
  const bool has_secret = !options.user.empty() || !options.token_file.empty();
  const bool is_local = url->host == "localhost" || url->host == "127.0.0.1" || url->host == "[::1]";
  if (!url->is_https && (!options.ca_file.empty() || (has_secret && !is_local))) {
    return absl::InvalidArgumentError("--schema_registry must use https if it has a password, a token or a CA file");
  }
  return *url;
}

absl::StatusOr<std::unique_ptr<SchemaRegistry>> SchemaRegistry::Open(const SchemaRegistryOptions& options) {
  auto registry = std::make_unique<SchemaRegistry>();
  DAYBOOK_ASSIGN_OR_RETURN(registry->url_, Check(options));
  registry->user_ = options.user;
  if (const std::string& file = options.user.empty() ? options.token_file : options.password_file; !file.empty()) {
    const char* const setting = options.user.empty() ? "--schema_registry_token_file" : kRegistryPasswordSetting;
    const absl::StatusOr<std::string> secret = ReadSecretFile(file);
    if (!secret.ok()) return Annotate(secret.status(), setting);
    registry->secret_.emplace(file, *secret, setting);
  }
  http::ClientOptions client;
  client.address = registry->url_.address();
  client.proxy = http::ConfiguredProxyUse();
  if (registry->url_.is_https) client.tls.emplace().ca_file = options.ca_file;
  DAYBOOK_ASSIGN_OR_RETURN(registry->client_, http::Client::Start(client));
  return registry;
}

std::future<absl::StatusOr<std::string>> SchemaRegistry::Fetch(std::uint32_t id, const std::string& subject) {
  http::ClientRequest request;
  request.target = absl::StrCat(absl::StripSuffix(url_.path, "/"), "/schemas/ids/", id, url_.query);
  if (!subject.empty() && url_.query.find("subject=") == std::string::npos) {
    absl::StrAppend(&request.target, url_.query.empty() ? "?" : "&", "subject=", subject);  // a topic needs no escapes
  }
  request.headers.emplace_back("Accept", "application/vnd.schemaregistry.v1+json, application/json");
  if (secret_) {
    request.headers.emplace_back("Authorization", user_.empty()
                                                      ? "Bearer " + secret_->Get()
                                                      : "Basic " + absl::Base64Escape(user_ + ":" + secret_->Get()));
  }
  std::promise<absl::StatusOr<std::string>> promise;
  auto schema = promise.get_future();
  client_->Send(std::move(request),
                [promise = std::move(promise)](const absl::StatusOr<http::ClientResponse>& response) mutable {
                  promise.set_value(SchemaInResponse(response));
                });
  return schema;
}

}  // namespace daybook::capture::internal
