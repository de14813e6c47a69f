// A separate object, so that only programs with a listener have these settings.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/subscriptions/internal/listener_source.h"

DAYBOOK_FLAG(std::vector<std::string>, listen, "Listeners", {},
             "the gRPC addresses of each listener's source: NAME=HOST:PORT, NAME=tls://HOST:PORT or NAME=off, "
             "separated by commas; repeat a name for each instance of a cluster");
DAYBOOK_FLAG(std::vector<std::string>, listen_metadata, "Listeners", {},
             "metadata for a source that restricts its callers: NAME=KEY:VALUE, separated by commas");
DAYBOOK_FLAG(std::vector<std::string>, listen_token_file, "Listeners", {},
             "a file with the bearer token for a source, read for each connection: NAME=FILE, separated by commas");
DAYBOOK_FLAG(std::string, listen_ca_file, "Listeners", "",
             "TLS: CA certificates for verifying the sources (PEM); empty = the system's");
DAYBOOK_FLAG(std::string, listen_certificate_file, "Listeners", "", "TLS: this process's client certificate (PEM)");
DAYBOOK_FLAG(std::string, listen_key_file, "Listeners", "", "TLS: the certificate's private key (PEM)");

namespace daybook::subscriptions::internal {

absl::StatusOr<std::vector<std::string>> ValuesForListener(std::string_view setting, const std::string& listener) {
  const std::string name = SettingName(setting);
  const std::vector<std::string> entries = absl::StrSplit(SettingText(name).value_or(""), ',', absl::SkipWhitespace());
  std::vector<std::string> values;
  for (const std::string& entry : entries) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(absl::StripAsciiWhitespace(entry), absl::MaxSplits('=', 1));
    if (parts.first.empty() || parts.second.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "each entry of --", name, " must be NAME=VALUE. Repeat the listener's name for several values: ", listener,
          "=A,", listener, "=B"));
    }
    if (parts.first == listener) values.push_back(parts.second);
  }
  return values;
}

absl::StatusOr<Connector> ConnectorBySettings(const ListenerPart& listener) {
  Source source = {.addresses = {},
                   .ca_file = FlagValue(FLAGS_listen_ca_file),
                   .certificate_file = FlagValue(FLAGS_listen_certificate_file),
                   .key_file = FlagValue(FLAGS_listen_key_file)};
  DAYBOOK_ASSIGN_OR_RETURN(source.addresses, ValuesForListener("listen", listener.name));
  if (source.addresses.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("it has no source. Set --listen=", listener.name,
                                                   "=HOST:PORT, or --listen=", listener.name, "=off"));
  }
  if (source.addresses == std::vector<std::string>{"off"}) return Connector();
  DAYBOOK_ASSIGN_OR_RETURN(const auto metadata, ValuesForListener("listen_metadata", listener.name));
  for (const std::string& entry : metadata) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(entry, absl::MaxSplits(':', 1));
    source.metadata.emplace_back(parts.first, absl::StripAsciiWhitespace(parts.second));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto token_files, ValuesForListener("listen_token_file", listener.name));
  if (token_files.size() > 1) return absl::InvalidArgumentError("--listen_token_file must name it only once");
  if (!token_files.empty()) source.token_file = token_files.front();
  return SubscriptionConnector(listener, std::move(source));
}

absl::Status CheckListenSettings(const ListenerPart& listener) {
  DAYBOOK_RETURN_IF_ERROR(ValuesForListener("listen_topics", listener.name).status());
  DAYBOOK_ASSIGN_OR_RETURN(const auto addresses, ValuesForListener("listen", listener.name));
  return addresses.empty() ? absl::OkStatus() : ConnectorBySettings(listener).status();
}

void DeclareListenRoles(app::internal::ProcessRoles& roles) {
  roles.DeclareIfSet(app::internal::ProcessRole::kListener, "listen");
  roles.DeclareIfSet(app::internal::ProcessRole::kTopicListener, "listen_topics");
}

std::unique_ptr<app::Extension> ListenBySettings(ListenerPart listener) {
  const auto factory = [](const ListenerPart& part, app::Host&) { return ConnectorBySettings(part); };
  return MakeListenerExtension(std::move(listener), factory, CheckListenSettings, DeclareListenRoles);
}

}  // namespace daybook::subscriptions::internal
