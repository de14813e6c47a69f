// These flags are a separate object, because programs without the other edges have them too.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/admin_protection.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/status.h"
#include "daybook/http/internal/admin_access.h"

DAYBOOK_FLAG(
    std::string, admin_view_role, "Edges", "",
    "the role that operators need to look at the admin address; empty = other machines get only probes and metrics");
DAYBOOK_FLAG(std::string, admin_data_role, "Edges", "", "the role that operators need to see event data there");
DAYBOOK_FLAG(std::string, admin_action_role, "Edges", "", "the role that operators need to change anything there");
DAYBOOK_FLAG(std::string, admin_certificate_file, "Edges", "",
             "TLS for the admin address: the server's certificate with its chain (PEM); empty = no TLS");
DAYBOOK_FLAG(std::string, admin_key_file, "Edges", "", "that certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, admin_client_ca_file, "Edges", "",
             "all clients of the admin address, including probes, need a certificate from this CA (PEM); empty = none");
DAYBOOK_FLAG(std::string, peer_secret_file, "Edges", "",
             "a file with at least 32 random characters, the same for all programs of the service, by which they "
             "authenticate each other at the cluster, writes and admin addresses");
DAYBOOK_FLAG(bool, accept_peers_without_secret, "Edges", false,
             "accept peers that send no secret, during the rolling restart that introduces peer_secret_file");

namespace daybook::app {
namespace {

absl::StatusOr<PeerSecret> ReadPeerSecret() {
  const std::string file = FlagValue(FLAGS_peer_secret_file);
  const bool is_optional = FlagValue(FLAGS_accept_peers_without_secret);
  if (file.empty() && is_optional) {
    return absl::InvalidArgumentError("--accept_peers_without_secret needs --peer_secret_file");
  }
  if (file.empty()) return PeerSecret();
  absl::StatusOr<PeerSecret> secret = PeerSecret::Read(file);
  if (secret.ok()) return PeerSecret{std::move(secret->text), is_optional};
  return absl::InvalidArgumentError(absl::StrCat(
      "--peer_secret_file: ", secret.status().message(),
      ". Use the file of the service's other programs, or create the first one with `openssl rand -hex 32`"));
}

}  // namespace

absl::Status ReadAdminSettings(EdgeSettings& edges) {
  edges.admin_roles = {FlagValue(FLAGS_admin_view_role), FlagValue(FLAGS_admin_data_role),
                       FlagValue(FLAGS_admin_action_role)};
  const TlsFiles tls = {FlagValue(FLAGS_admin_certificate_file), FlagValue(FLAGS_admin_key_file),
                        FlagValue(FLAGS_admin_client_ca_file)};
  if (tls.certificate_chain.empty() != tls.private_key.empty() ||
      (tls.private_key.empty() && !tls.client_authority.empty())) {
    return absl::InvalidArgumentError(
        "TLS for the admin address needs both --admin_certificate_file and --admin_key_file");
  }
  if (!tls.private_key.empty()) edges.admin_tls = tls;
  DAYBOOK_ASSIGN_OR_RETURN(edges.peer_secret, ReadPeerSecret());
  http::UsePeerSecret(edges.peer_secret.text);
  return absl::OkStatus();
}

}  // namespace daybook::app
