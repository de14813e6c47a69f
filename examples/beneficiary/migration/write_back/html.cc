#include "beneficiary/migration/write_back/html.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/html_text.h"

namespace beneficiary::write_back {

namespace http = daybook::http;

namespace {

constexpr char kStyle[] = R"(<style>
body { font: 15px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 75rem; padding: 0 1rem; }
table { border-collapse: collapse; } th, td { text-align: left; vertical-align: top; padding: .3rem .8rem .3rem 0; }
td { overflow-wrap: break-word; } form { display: inline; } .scroll { overflow-x: auto; }
</style>)";

}  // namespace

bool IsBrowser(const http::Request& request) {
  return request.Header("Accept").value_or("").find("text/html") != std::string_view::npos;
}

std::string PageHead(std::string_view title) {
  const std::string text = daybook::app::EscapedHtml(title);
  return absl::StrCat(
      "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
      "<meta name=\"color-scheme\" content=\"light dark\"><link rel=\"icon\" href=\"data:,\"><title>",
      text, "</title>", kStyle, "</head><body><h1>", text, "</h1>\n");
}

http::Response PageOrJson(const http::Request& request, std::string html, std::string json) {
  http::Response answer = IsBrowser(request)
                              ? http::Response(http::StatusCode::kOk, "text/html; charset=utf-8", std::move(html))
                              : http::Response(http::StatusCode::kOk, http::kJson, std::move(json));
  answer.AddHeader("Vary", "Accept").AddHeader("Cache-Control", "no-store");
  return answer;
}

}  // namespace beneficiary::write_back
