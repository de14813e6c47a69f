#include "beneficiary/migration/compat/compat_order.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstdint>
#include <string_view>

#include "daybook/base/strings.h"

namespace beneficiary::internal {

namespace {

// The first byte of an order. A legacy number follows in as few bytes as it needs, and the first byte tells how many:
// more for a greater number, fewer for a number further below zero.
constexpr int kZero = 0x20;
constexpr int kMinusOne = kZero - 1;
constexpr int kLegacyText = 0x30;
constexpr int kCreatedHere = 0x80;  // a bit: the other seven are the first of the time

constexpr std::size_t kTimeBytes = 7;  // microseconds since 1970, without kCreatedHere: enough for a thousand years
constexpr std::size_t kTimeBytesCounted = 5;
constexpr std::int64_t kTimeMax = (std::int64_t{1} << (8 * kTimeBytes - 1)) - 1;

std::string LastBytes(std::uint64_t number, std::size_t count) {
  std::string all;
  daybook::AppendBigEndian64(all, number);
  return all.substr(all.size() - count);
}

std::string LegacyOrder(std::string_view id) {
  std::int64_t number = 0;
  std::from_chars(id.data(), id.data() + id.size(), number);
  if (std::to_string(number) != id) return std::string(1, kLegacyText).append(id);
  const auto bits = static_cast<std::uint64_t>(number);
  const int size = (static_cast<int>(std::bit_width(number < 0 ? ~bits : bits)) + 7) / 8;
  std::string out(1, static_cast<char>(number < 0 ? kMinusOne - size : kZero + size));
  return out.append(LastBytes(bits, static_cast<std::size_t>(size)));
}

}  // namespace

const types::v1::Origin& KeyOf(const state::v1::BeneficiaryState& state) {
  return state.has_at_bos() ? state.at_bos() : state.origin();
}

std::string CompatOrder(const state::v1::BeneficiaryState& state) {
  if (KeyOf(state).system() == "bos") return LegacyOrder(KeyOf(state).id());
  const std::int64_t time = std::clamp<std::int64_t>(state.created_at_us(), 0, kTimeMax);
  std::string out = LastBytes(static_cast<std::uint64_t>(time), kTimeBytes);
  out[0] = static_cast<char>(out[0] | kCreatedHere);
  return out.append(state.origin().id());
}

std::size_t CountedBytes(char first) {
  const int kind = static_cast<unsigned char>(first);
  if (kind >= kCreatedHere) return kTimeBytesCounted;
  if (kind >= kLegacyText) return 1;
  // All but the last byte of the number.
  return static_cast<std::size_t>(std::max(1, kind >= kZero ? kind - kZero : kMinusOne - kind));
}

}  // namespace beneficiary::internal
