#include "daybook/http/response.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace daybook::http {
namespace {

bool IsTokenChar(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

bool IsControl(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

}  // namespace

Response::Response(StatusCode status, std::string_view content_type, std::string body)
    : status_(status), body_(std::move(body)) {
  head_.reserve(160);
  AddHeader("Content-Type", content_type);
}

Response::Response(StatusCode status, std::string_view content_type, std::shared_ptr<const std::string> body)
    : Response(status, content_type, std::string()) {
  shared_body_ = std::move(body);
}

std::string& Response::mutable_body() {
  if (shared_body_ != nullptr) body_ = *std::exchange(shared_body_, nullptr);
  return body_;
}

Response& Response::AddHeader(std::string_view name, std::string_view value) {
  const std::size_t begin = head_.size();
  head_.append(name).append(": ").append(value).append("\r\n");
  char* const name_at = head_.data() + begin;
  char* const value_at = name_at + name.size() + 2;
  std::replace_if(
      name_at, name_at + name.size(), [](char c) { return !IsTokenChar(c); }, '-');
  std::replace_if(
      value_at, value_at + value.size(), [](char c) { return IsControl(c); }, ' ');
  return *this;
}

}  // namespace daybook::http
