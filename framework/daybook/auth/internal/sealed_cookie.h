#ifndef DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_
#define DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "daybook/app/internal/access/admission.h"

namespace daybook::auth::internal {

// Returns the names and values of a request's cookies. Browsers send the oldest first.
std::vector<std::pair<std::string, std::string>> CookiesOf(app::HeaderValues headers);
// Returns "" if the request has no such cookie.
std::string CookieValue(app::HeaderValues headers, const std::string& name);

// Returns a value for Set-Cookie. An age of zero deletes the cookie. `scheme` is the one that browsers use.
std::string CookieHeader(const std::string& name, const std::string& value, absl::Duration age,
                         std::string_view scheme);

// The name and the encryption of the session cookie. Thread safety: const, from any thread.
class SealedCookie {
 public:
  // Only objects with the same key and context can read or make the cookie. With an empty key, only this one can.
  SealedCookie(const std::string& key, std::string context);

  bool is_shared() const { return !shared_name_.empty(); }
  std::string Name(app::HeaderValues headers) const;
  std::string Seal(const boost::json::object& content) const;
  // Returns nullopt if the cookie is missing or altered.
  std::optional<boost::json::object> Open(app::HeaderValues headers) const;

 private:
  const std::string key_;
  const std::string context_;
  const std::string shared_name_;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_
