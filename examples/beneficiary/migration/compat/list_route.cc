// GET /client/beneficiaries, which responds byte for byte as BOS does.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "beneficiary/migration/compat/bos_api.h"
#include "beneficiary/migration/compat/django_query.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::compat {

namespace app = daybook::app;
namespace http = daybook::http;
using daybook::ToAbsl;
using daybook::ToStd;

namespace {

// A whole number from 1, as Python's int() reads it from ASCII: blanks around it, a plus sign, leading zeros. Its
// digits are kept, since the answer repeats a page number of any size.
struct PageNumber {
  std::string digits;
  std::uint64_t value;  // the greatest number if it is greater still
};

std::optional<PageNumber> ReadPageNumber(std::string_view text) {
  text = ToStd(absl::StripAsciiWhitespace(ToAbsl(text)));
  if (!text.empty() && text.front() == '+') text.remove_prefix(1);
  const bool digits = std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isdigit(c); });
  if (text.empty() || !digits) return std::nullopt;
  text.remove_prefix(std::min(text.find_first_not_of('0'), text.size()));
  if (text.empty()) return std::nullopt;
  PageNumber number{std::string(text), 0};
  if (std::from_chars(text.data(), text.data() + text.size(), number.value).ec != std::errc()) {
    number.value = std::numeric_limits<std::uint64_t>::max();
  }
  return number;
}

http::Response FieldError(std::string_view field, std::string_view text) {
  return {http::StatusCode::kBadRequest, http::kJson,
          absl::StrCat("{\"", ToAbsl(field), "\":[\"", ToAbsl(text), "\"]}")};
}

// What a request asks for.
struct Wanted {
  std::string client_id;
  PageNumber page;
  std::uint64_t page_size;
  std::string iban;

  // It refers to this and to `instance`.
  CompatRequest For(std::string_view instance) const {
    return {.instance = instance, .client_id = client_id, .page = page.value, .page_size = page_size, .iban = iban};
  }
};

// What the request asks for, or the answer that names its mistake.
std::variant<Wanted, http::Response> ReadWanted(const http::Request& request) {
  constexpr std::string_view kNotPositive = "A valid positive integer is required.";
  const absl::StatusOr<http::Query> query = ParseDjangoQuery(request.raw_query());
  if (!query.ok()) return DetailError(http::StatusCode::kBadRequest, ToStd(query.status().message()));
  const std::string_view client_id = query->Last("client_id").value_or("");
  if (client_id.empty()) return FieldError("client_id", "This field is required.");
  const std::optional<PageNumber> page = ReadPageNumber(query->Last("page").value_or("1"));
  if (!page) return FieldError("page", kNotPositive);
  std::optional<PageNumber> page_size = ReadPageNumber(query->Last("page_size").value_or("50"));
  if (!page_size) return FieldError("page_size", kNotPositive);
  return Wanted{std::string(client_id), *page, std::min(page_size->value, CompatQuery::kPageSizeMax),
                std::string(query->Last("iban").value_or(""))};
}

http::Response ListAsBos(const BosApi& api, const app::Caller& caller, const Wanted& wanted) {
  const absl::StatusOr<std::string> instance = api.Instance();
  if (!instance.ok()) return DetailError(http::StatusCode::kServiceUnavailable, ToStd(instance.status().message()));
  absl::StatusOr<CompatPage> found = api.Page(caller, wanted.For(*instance));
  if (found.status().code() == absl::StatusCode::kNotFound) {
    return DetailError(http::StatusCode::kNotFound, "No Client matches the given query.");
  }
  if (!found.ok()) return ErrorOf(found.status());
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(found->body));
  response.AddHeader("X-Total-Count", ToStd(absl::AlphaNum(found->total).Piece()));
  response.AddHeader("X-Page", wanted.page.digits);
  response.AddHeader("X-Page-Size", ToStd(absl::AlphaNum(wanted.page_size).Piece()));
  return response;
}

}  // namespace

void ListBeneficiaries(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  std::variant<Wanted, http::Response> read = ReadWanted(request);
  if (auto* const mistake = std::get_if<http::Response>(&read)) {
    return app::SendAnswer(responder, request.path(), std::move(*mistake));
  }
  auto& wanted = std::get<Wanted>(read);
  const auto length = wanted.iban.empty() ? BosApi::ReadLength::kShort : BosApi::ReadLength::kLong;
  api.Read(request, std::move(responder), length,
           [&api, caller, wanted = std::move(wanted)] { return ListAsBos(api, caller, wanted); });
}

}  // namespace beneficiary::compat
