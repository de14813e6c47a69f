#include "daybook/auth/internal/sealed_cookie.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/hash.h"

namespace daybook::auth::internal {

void SealedCookie::Set(std::string_view host, boost::json::object content, absl::Time expiry,
                       http::Response& response) const {
  content["expiry"] = absl::ToUnixSeconds(expiry);
  const std::string sealed = daybook::internal::Seal(secret_, purpose_, boost::json::serialize(content));
  const absl::Duration age = std::max(expiry - ToAbslTime(clock_.Now()), absl::ZeroDuration());
  // Browsers share cookies among a host's ports, so each address needs its own name.
  response.AddHeader(
      "Set-Cookie",
      absl::StrCat(purpose_, "-", absl::Hex(Hash64(host)), "=", absl::WebSafeBase64Escape(sealed),
                   "; Max-Age=", absl::ToInt64Seconds(age), "; Path=/; HttpOnly; SameSite=Lax", attributes_));
}

std::optional<boost::json::object> SealedCookie::Get(app::HeaderValues headers) const {
  for (const std::string_view header : headers("Cookie")) {
    for (const absl::string_view padded : absl::StrSplit(ToAbsl(header), ';')) {
      const std::string_view cookie = ToStd(absl::StripAsciiWhitespace(padded));
      if (!cookie.starts_with(purpose_)) continue;
      const std::string sealed = FromBase64Url(cookie.substr(cookie.find('=') + 1));
      std::optional<boost::json::object> content =
          ParseObject(daybook::internal::Unseal(secret_, purpose_, sealed).value_or(""));
      if (content && ToAbslTime(clock_.Now()) < absl::FromUnixSeconds(content->at("expiry").as_int64())) return content;
    }
  }
  return std::nullopt;
}

}  // namespace daybook::auth::internal
