#ifndef DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_
#define DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "daybook/app/admission.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seal.h"
#include "daybook/http/response.h"

namespace daybook::auth::internal {

// A cookie that only this object can read or make. Thread safety: const, from any thread.
class SealedCookie {
 public:
  // `attributes` is "" or "; Secure".
  SealedCookie(std::string purpose, std::string attributes, const Clock& clock)
      : purpose_(std::move(purpose)), attributes_(std::move(attributes)), clock_(clock) {}

  // A past expiry deletes the cookie.
  void Set(std::string_view host, boost::json::object content, absl::Time expiry, http::Response& response) const;
  // Returns nullopt if the cookie is missing, altered or expired.
  std::optional<boost::json::object> Get(app::HeaderValues headers) const;

 private:
  const std::string purpose_;
  const std::string attributes_;
  const Clock& clock_;
  const std::string secret_ = daybook::internal::RandomBytes(32);
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_SEALED_COOKIE_H_
