// A separate object, so that an HTTP client or server alone links no flag.
#include "daybook/base/config.h"
#include "daybook/http/client.h"

DAYBOOK_DECLARE_FLAG(bool, outbound_proxy);

namespace daybook::http {

ProxyUse ConfiguredProxyUse() { return FlagValue(FLAGS_outbound_proxy) ? ProxyUse::kAlways : ProxyUse::kNever; }

}  // namespace daybook::http
