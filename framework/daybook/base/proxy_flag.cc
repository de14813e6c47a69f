// A separate object, which http::ConfiguredProxyUse and observe::ApplyProgramSettings link.
#include "daybook/base/config.h"

DAYBOOK_FLAG(bool, outbound_proxy, "Outgoing calls", false,
             "send calls to other systems through the proxy in http_proxy or https_proxy, except for loopback and the "
             "hosts in no_proxy");
