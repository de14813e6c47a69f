#include "transfers/tests/bodies.h"

#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/core/uuid.h"

namespace transfers::tests {
namespace {

constexpr char kRequestStart[] = R"({"transferId":")";
constexpr char kMediaType[] = "application/vnd.interoperability.transfers+json";
constexpr std::size_t kSecretBytes = 32;
// The last bytes of an id hold the transfer's number, masked with the first bytes.
constexpr std::size_t kNumberBytes = 4;
constexpr std::size_t kNumberAt = daybook::Uuid::kSize - kNumberBytes;

enum class Use : std::uint8_t { kId, kSecret, kPacket };

std::string RandomBytes(const Mix& mix, std::size_t number, Use use, std::size_t count) {
  std::array<std::uint64_t, 4> input = {mix.seed, number, static_cast<std::uint64_t>(use), 0};
  std::string bytes;
  bytes.reserve(count + daybook::Uuid::kSize);
  for (; bytes.size() < count; ++input.back()) {
    const auto block = daybook::Hash128({reinterpret_cast<const char*>(input.data()), sizeof(input)});
    bytes.append(reinterpret_cast<const char*>(block.data()), block.size());
  }
  bytes.resize(count);
  return bytes;
}

// Formatted once per second, to keep the load cheap.
const std::string& HttpDate() {
  thread_local std::int64_t second = 0;
  thread_local std::string text;
  const absl::Time now = daybook::ToAbslTime(daybook::Clock::System().Now());
  if (std::exchange(second, absl::ToUnixSeconds(now)) != absl::ToUnixSeconds(now)) {
    text = absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", now, absl::UTCTimeZone());
  }
  return text;
}

}  // namespace

std::string IdOf(const Mix& mix, std::size_t number) {
  std::array<std::uint8_t, daybook::Uuid::kSize> bytes{};
  std::memcpy(bytes.data(), RandomBytes(mix, number, Use::kId, kNumberAt).data(), kNumberAt);
  bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
  for (std::size_t i = 0; i < kNumberBytes; ++i) {
    bytes[kNumberAt + i] = static_cast<std::uint8_t>(bytes[i] ^ (number >> (8 * i)));
  }
  return daybook::Uuid(bytes).ToString();
}

std::optional<std::size_t> NumberOf(const Mix& mix, std::string_view id) {
  const std::optional<daybook::Uuid> uuid = daybook::Uuid::Parse(id);
  if (!uuid) return std::nullopt;
  const auto& bytes = uuid->bytes();
  std::size_t number = 0;
  for (std::size_t i = 0; i < kNumberBytes; ++i) {
    number |= static_cast<std::size_t>(bytes[kNumberAt + i] ^ bytes[i]) << (8 * i);
  }
  if (IdOf(mix, number) != id) return std::nullopt;
  return number;
}

std::string_view IdInRequest(std::string_view body) {
  if (!body.starts_with(kRequestStart)) return {};
  body.remove_prefix(std::strlen(kRequestStart));
  return body.substr(0, body.find('"'));
}

std::string FulfilmentOf(const Mix& mix, std::size_t number) {
  return absl::WebSafeBase64Escape(RandomBytes(mix, number, Use::kSecret, kSecretBytes));
}

std::string ConditionOf(const Mix& mix, std::size_t number) {
  return absl::WebSafeBase64Escape(daybook::Sha256(RandomBytes(mix, number, Use::kSecret, kSecretBytes)));
}

daybook::http::HeaderList HeadersOf(const Plan& plan, Party sender) {
  const bool is_payer = sender == Party::kPayer;
  daybook::http::HeaderList headers = {{"Content-Type", absl::StrCat(kMediaType, ";version=1.1")},
                                       {"Date", HttpDate()},
                                       {"FSPIOP-Source", BankName(is_payer ? plan.payer : plan.payee)},
                                       {"FSPIOP-Destination", BankName(is_payer ? plan.payee : plan.payer)}};
  if (is_payer) headers.emplace_back("Accept", absl::StrCat(kMediaType, ";version=1"));
  return headers;
}

std::string RequestBody(const Mix& mix, std::size_t number, const Plan& plan, const std::string& expiration) {
  const std::string packet =
      absl::WebSafeBase64Escape(RandomBytes(mix, number, Use::kPacket, mix.packet_characters * 3 / 4));
  return absl::StrCat(kRequestStart, IdOf(mix, number), R"(","payerFsp":")", BankName(plan.payer), R"(","payeeFsp":")",
                      BankName(plan.payee), R"(","amount":{"currency":"USD","amount":")", plan.amount / 10'000, ".",
                      absl::Dec(plan.amount % 10'000, absl::kZeroPad4), R"("},"ilpPacket":")", packet,
                      R"(","condition":")", ConditionOf(mix, number), R"(","expiration":")", expiration, R"("})");
}

std::string AnswerBody(const Plan& plan, const std::string& fulfilment, const std::string& completed) {
  return absl::StrCat(R"({"fulfilment":")", fulfilment, R"(","completedTimestamp":")", completed,
                      R"(","transferState":")", plan.is_reserving ? "RESERVED" : "COMMITTED", R"("})");
}

}  // namespace transfers::tests
