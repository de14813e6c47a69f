#include "daybook/http/internal/content_coding.h"

#include "absl/strings/match.h"
#include "daybook/base/internal/inflater.h"
#include "daybook/base/strings.h"
#include "daybook/http/internal/field_values.h"

namespace daybook::http::internal {

absl::StatusOr<ContentCoding> ReadContentCoding(const std::vector<std::string_view>& values) {
  ContentCoding coding = ContentCoding::kNone;
  for (const std::string_view member : ListMembers(values)) {
    const absl::string_view name = ToAbsl(member);
    if (absl::EqualsIgnoreCase(name, "identity")) continue;
    // RFC 9110 §8.4.1.3: "x-gzip" is another name for it.
    const bool gzip = absl::EqualsIgnoreCase(name, "gzip") || absl::EqualsIgnoreCase(name, "x-gzip");
    if (!gzip || coding != ContentCoding::kNone) return absl::UnimplementedError("not gzip, or more than one coding");
    coding = ContentCoding::kGzip;
  }
  return coding;
}

absl::StatusOr<std::string> Gunzip(std::string_view packed, std::size_t bytes_max,
                                   absl::FunctionRef<bool(std::size_t)> may_grow) {
  using daybook::internal::Inflater;
  constexpr int kMembersMax = 1000;  // empty ones cost time and give nothing
  const auto grow = [&](std::size_t bytes) {
    return may_grow(bytes) ? absl::OkStatus()
                           : absl::ResourceExhaustedError("there is not enough memory to decompress it");
  };
  std::string out;
  Inflater inflater(Inflater::Format::kGzip);
  for (int members = 0; members < kMembersMax; ++members) {
    const absl::Status read = inflater.Append(packed, out, bytes_max, grow);
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
    if (!inflater.has_ended()) break;
    if (packed.empty()) return out;
    inflater.Reset();
  }
  return absl::InvalidArgumentError("it is not valid gzip");
}

}  // namespace daybook::http::internal
