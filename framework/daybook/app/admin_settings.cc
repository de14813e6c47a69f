// These flags are a separate object, because programs without the other edges have them too.
#include <string>

#include "daybook/app/admin_protection.h"
#include "daybook/base/config.h"

DAYBOOK_FLAG(std::string, admin_view_role, "Edges", "",
             "the role that operators need to look at the admin address; empty = it authenticates nobody");
DAYBOOK_FLAG(std::string, admin_data_role, "Edges", "", "the role that operators need to see event data there");
DAYBOOK_FLAG(std::string, admin_action_role, "Edges", "", "the role that operators need to change anything there");
DAYBOOK_FLAG(std::string, admin_certificate_file, "Edges", "",
             "TLS for the admin address: the server's certificate with its chain (PEM); empty = no TLS");
DAYBOOK_FLAG(std::string, admin_key_file, "Edges", "", "that certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, admin_client_ca_file, "Edges", "",
             "all clients of the admin address, including probes, need a certificate from this CA (PEM); empty = none");

namespace daybook::app {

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
  return absl::OkStatus();
}

}  // namespace daybook::app
