// The load for ./dev bench creates. It says that it is ready, then creates beneficiaries whenever a line
// `create IN_FLIGHT SECONDS` on its standard input asks for it. What it says are lines of JSON.
#include <array>
#include <cstdint>
#include <iostream>
#include <random>
#include <string>
#include <string_view>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "daybook/base/internal/check.h"
#include "daybook/core/uuid.h"
#include "harness/http_load.h"

ABSL_FLAG(std::uint16_t, port, 0, "port of the Beneficiary service on 127.0.0.1");

namespace daybook::bench {
namespace {

constexpr int kClientDigits = 4;  // 10,000 clients

// Makes requests for new businesses, each with an address and a bank account.
class Requests {
 public:
  // The bytes live until the next call.
  std::string_view Next() {
    const std::string name = absl::StrCat("Acme ", Digits(9), " GmbH");
    const std::string body = absl::StrCat(
        R"({"name":")", name, R"(","type":"business","email_addresses":["a)", Digits(8), R"(@example.org"],)",
        R"("address":{"address_line_1":"Hauptstrasse )", Digits(3),
        R"(","city":"Koeln","post_code":"50667","country_code":"DE"},)", R"("bank_accounts":[{"account_holder":")",
        name, R"(","currency":"EUR","iban":")", Iban(), R"(","bank":{"name":"Commerzbank","country_code":"DE"}}]})");
    request_ = absl::StrCat("POST /v1/clients/EBPCLI00", Digits(kClientDigits), "/beneficiaries HTTP/1.1\r\n",
                            "Host: 127.0.0.1\r\nContent-Type: application/json\r\nIdempotency-Key: ", RandomUuid(),
                            "\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
    return request_;
  }

 private:
  std::string Digits(int count) {
    std::string digits;
    for (; count > 0; --count) digits.push_back(static_cast<char>('0' + random_() % 10));
    return digits;
  }

  // With the check digits of ISO 13616, in which "DE00" counts as 131400.
  std::string Iban() {
    const std::string account = "37040044" + Digits(10);
    int rest = 0;
    for (const char digit : account + "131400") rest = (10 * rest + digit - '0') % 97;
    return absl::StrCat("DE", absl::Dec(98 - rest, absl::kZeroPad2), account);
  }

  std::string RandomUuid() {
    std::array<std::uint8_t, Uuid::kSize> bytes{};
    for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(random_());
    bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x40);
    bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
    return Uuid(bytes).ToString();
  }

  std::mt19937_64 random_;  // the same requests in every run
  std::string request_;
};

int Main() {
  const std::uint16_t port = absl::GetFlag(FLAGS_port);
  if (port == 0) {
    std::cerr << "create_load: --port is required\n";
    return 2;
  }
  std::cout << R"({"reached":"ready"})" << std::endl;
  Requests requests;
  std::string work;
  int in_flight = 0;
  double seconds = 0;
  while (std::cin >> work >> in_flight >> seconds) {
    DAYBOOK_CHECK(work == "create" && in_flight > 0, "expected: create IN_FLIGHT SECONDS");
    const HttpLoadResult result =
        RunHttpLoad({.port = port, .connections = in_flight, .duration = absl::Seconds(seconds)},
                    [&requests](std::uint64_t) { return requests.Next(); });
    std::cout << absl::StrFormat(R"({"per_second":%.1f,"p50_us":%.0f,"p99_us":%.0f,"count":%d,"errors":%d})",
                                 result.per_second, result.p50_us, result.p99_us, result.answered, result.errors)
              << std::endl;
  }
  return 0;
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage(
      "Creates beneficiaries in a new service, as requested by each line `create IN_FLIGHT SECONDS` on standard "
      "input.");
  absl::ParseCommandLine(argc, argv);
  return daybook::bench::Main();
}
