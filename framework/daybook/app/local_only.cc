#include "daybook/app/local_only.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"

namespace daybook::app {

namespace {

// "127.0.0.1:80", "[::1]:80" and "localhost", without port and brackets.
std::string AuthorityHost(std::string_view authority) {
  if (authority.starts_with('[')) return std::string(authority.substr(1, authority.find(']') - 1));
  return absl::AsciiStrToLower(std::string(authority.substr(0, authority.rfind(':'))));
}

bool IsThisMachine(std::string_view host) {
  if (host == "localhost" || host == "::1") return true;
  if (host.starts_with("::ffff:")) host.remove_prefix(7);
  return host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos;
}

}  // namespace

absl::Status CheckLocal(std::string_view peer, std::string_view host, std::string_view origin) {
  if (!IsThisMachine(AuthorityHost(peer))) {
    return absl::PermissionDeniedError(
        "This endpoint exposes stored data, so it only accepts requests from the service's own machine.");
  }
  // A web page can make a browser send requests here, or let its own host name point here.
  if (!origin.empty() || !IsThisMachine(AuthorityHost(host))) {
    return absl::PermissionDeniedError(
        "This endpoint exposes stored data, so it only accepts requests to http://localhost and 127.0.0.1, and none "
        "from web pages.");
  }
  return absl::OkStatus();
}

http::Handler LocalOnly(http::Handler handler) {
  return [handler = std::move(handler)](http::Request request, http::Responder responder) {
    const absl::Status allowed =
        CheckLocal(request.peer(), request.Header("Host").value_or(""), request.Header("Origin").value_or(""));
    if (!allowed.ok()) return responder.Send(allowed);
    handler(std::move(request), std::move(responder));
  };
}

}  // namespace daybook::app
