#ifndef DAYBOOK_API_INTERNAL_OPENAPI_PARTS_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_PARTS_H_

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "daybook/api/internal/openapi/schemas.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/http/types.h"

namespace daybook::app::internal::openapi {

struct ResponseHeader {
  const char* name;
  const char* description;
  const char* type = "string";
};
inline constexpr ResponseHeader kETagHeader = {
    "ETag", "For If-None-Match. A row's version, which is not weak, also serves If-Match."};
inline constexpr ResponseHeader kLocationHeader = {"Location", "The path of the new row."};
inline constexpr ResponseHeader kOperationHeader = {"Operation-Location",
                                                    "The path of the operation, if that is the body."};
inline constexpr ResponseHeader kTokenHeader = {"Consistency-Token",
                                                "Send it with the reads that must reflect this write."};
inline constexpr ResponseHeader kAppliedHeader = {"Preference-Applied", "The wait that was performed, if any."};
inline constexpr ResponseHeader kRetryHeader = {"Retry-After", "The seconds to wait before a retry, if known.",
                                                "integer"};
inline constexpr ResponseHeader kChallengeHeader = {"WWW-Authenticate",
                                                    "Present with 401: the caller is not identified."};
inline constexpr ResponseHeader kMissingHeader = {
    "Missing-Changes", "Present if a partial result lacks changes: their number, or 1 for a restricted caller.",
    "integer"};

json::object Parameter(std::string_view name, std::string_view place, bool required, std::string_view description,
                       json::object schema = {{"type", "string"}});
json::array PathParameters(const PathTemplate& path);
// Returns the path's variables, and the headers of every read.
json::array ReadParameters(const PathTemplate& path);

json::object Content(json::value schema);
json::object Response(std::string_view description, json::value schema);
json::object WithHeaders(json::object response, std::initializer_list<ResponseHeader> headers);
// Returns the response for all errors.
json::object Problems();

// Returns "postPayeesIdSuspend" for POST /payees/{id}:suspend.
std::string OperationIdOf(http::Method method, const std::string& path);

json::object DescribeRead(const std::string& path, json::array parameters, json::object responses);
// Describes a paged read. `limit` is the description of that parameter.
json::object DescribePages(const std::string& path, std::string_view limit, const json::array& filters,
                           json::object item, std::initializer_list<ResponseHeader> headers,
                           std::optional<std::size_t> total_max = std::nullopt);

}  // namespace daybook::app::internal::openapi

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_PARTS_H_
