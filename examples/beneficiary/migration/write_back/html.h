#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_HTML_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_HTML_H_

#include <string>
#include <string_view>

#include "daybook/http/request.h"
#include "daybook/http/response.h"

// What the pages of this folder share.
namespace beneficiary::write_back {

bool IsBrowser(const daybook::http::Request& request);

// The beginning of a page, up to its title in large letters. It needs no script and no other file.
std::string PageHead(std::string_view title);

// Browsers get the page, everybody else JSON.
daybook::http::Response PageOrJson(const daybook::http::Request& request, std::string html, std::string json);

}  // namespace beneficiary::write_back

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_HTML_H_
