#include "daybook/projection/internal/exact_sums.h"

#include <algorithm>
#include <boost/multiprecision/cpp_int.hpp>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "daybook/base/strings.h"

namespace daybook::projection::internal {
namespace {

using BigInteger =
    boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>, boost::multiprecision::et_off>;

constexpr int kMantissaBits = std::numeric_limits<double>::digits;
constexpr int kScaleMax = kMantissaBits * 2 - std::numeric_limits<double>::min_exponent;  // fits the least double
constexpr unsigned kByteBits = 8;

// The value is units / 2^scale, with the least scale that is not negative.
struct ExactSum {
  void Add(const BigInteger& more_units, unsigned more_scale) {
    if (scale == 0 && more_scale == 0) {
      units += more_units;
      return;
    }
    const unsigned common = std::max(scale, more_scale);
    units = units * (BigInteger(1) << (common - scale)) + more_units * (BigInteger(1) << (common - more_scale));
    const unsigned surplus = units == 0 ? common : std::min(common, static_cast<unsigned>(lsb(abs(units))));
    units /= BigInteger(1) << surplus;
    scale = common - surplus;
  }

  void AddReal(double amount, int sign) {
    if (!std::isfinite(amount)) {
      not_finite += static_cast<std::uint64_t>(sign);
      return;
    }
    int exponent = 0;
    const BigInteger mantissa(static_cast<std::int64_t>(std::ldexp(std::frexp(amount, &exponent), kMantissaBits)) *
                              sign);
    exponent -= kMantissaBits;
    if (exponent < 0) return Add(mantissa, static_cast<unsigned>(-exponent));
    Add(mantissa * (BigInteger(1) << static_cast<unsigned>(exponent)), 0);
  }

  void AddInteger(absl::int128 amount, int sign) {
    const BigInteger high = BigInteger(absl::Int128High64(amount)) * (BigInteger(1) << 64U);
    Add((high + absl::Int128Low64(amount)) * sign, 0);
  }

  BigInteger units;
  unsigned scale = 0;
  std::uint64_t not_finite = 0;  // counts such amounts; in a difference of sums, it may have wrapped around
};

}  // namespace

struct ExactSums::Impl {
  ExactSum& At(std::size_t index) {
    if (index >= sums.size()) sums.resize(index + 1);
    return sums[index];
  }

  void Change(std::span<const Amount> amounts, int sign) {
    for (std::size_t i = 0; i < amounts.size(); ++i) {
      if (const double* const real = std::get_if<double>(&amounts[i])) {
        At(i).AddReal(*real, sign);
      } else {
        At(i).AddInteger(std::get<absl::int128>(amounts[i]), sign);
      }
    }
  }

  std::vector<ExactSum> sums;
};

ExactSums::ExactSums() : impl_(std::make_unique<Impl>()) {}
ExactSums::ExactSums(ExactSums&&) noexcept = default;
ExactSums& ExactSums::operator=(ExactSums&&) noexcept = default;
ExactSums::~ExactSums() = default;

void ExactSums::Add(std::span<const Amount> amounts) { impl_->Change(amounts, 1); }
void ExactSums::Subtract(std::span<const Amount> amounts) { impl_->Change(amounts, -1); }

bool ExactSums::AddStored(std::string_view bytes) {
  for (std::size_t i = 0; !bytes.empty(); ++i) {
    std::uint64_t not_finite = 0;
    std::uint64_t scale_and_sign = 0;
    std::string_view magnitude;
    if (!ConsumeVarint(bytes, not_finite) || !ConsumeVarint(bytes, scale_and_sign) ||
        !ConsumeLengthPrefixed(bytes, magnitude) || scale_and_sign / 2 > kScaleMax) {
      return false;
    }
    BigInteger units;
    for (const char byte : magnitude) units = (units << kByteBits) + static_cast<unsigned char>(byte);
    ExactSum& sum = impl_->At(i);
    sum.Add(scale_and_sign % 2 == 0 ? units : -units, static_cast<unsigned>(scale_and_sign / 2));
    sum.not_finite += not_finite;
  }
  return true;
}

void ExactSums::AppendTo(std::string& bytes) const {
  for (const ExactSum& sum : impl_->sums) {
    std::vector<unsigned char> magnitude;
    export_bits(sum.units, std::back_inserter(magnitude), kByteBits);
    AppendVarint(bytes, sum.not_finite);
    AppendVarint(bytes, std::uint64_t{sum.scale} * 2 + (sum.units < 0 ? 1 : 0));
    AppendLengthPrefixed(bytes, std::string(magnitude.begin(), magnitude.end()));
  }
}

bool ExactSums::IsZero() const {
  return std::ranges::all_of(impl_->sums, [](const ExactSum& sum) { return sum.units == 0 && sum.not_finite == 0; });
}

std::string ExactSums::IntegerText(std::size_t index) const {
  return index < impl_->sums.size() ? impl_->sums[index].units.str() : "0";
}

double ExactSums::Real(std::size_t index) const {
  if (index >= impl_->sums.size()) return 0;
  const ExactSum& sum = impl_->sums[index];
  if (sum.not_finite != 0) return std::numeric_limits<double>::quiet_NaN();
  if (sum.units == 0) return 0;
  // Keep the leading 64 bits, with a sticky bit for the dropped ones, so that the conversion rounds correctly.
  const BigInteger magnitude = abs(sum.units);
  const unsigned dropped = std::max(static_cast<unsigned>(msb(magnitude)), 63U) - 63U;
  const auto leading = (magnitude >> dropped).convert_to<std::uint64_t>() | (lsb(magnitude) < dropped ? 1U : 0U);
  const double rounded =
      std::ldexp(static_cast<double>(leading), static_cast<int>(dropped) - static_cast<int>(sum.scale));
  return sum.units < 0 ? -rounded : rounded;
}

}  // namespace daybook::projection::internal
