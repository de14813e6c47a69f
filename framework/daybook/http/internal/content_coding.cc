#include "daybook/http/internal/content_coding.h"

#include <array>
#include <boost/beast/zlib/error.hpp>
#include <boost/beast/zlib/inflate_stream.hpp>
#include <optional>

#include "absl/strings/match.h"
#include "daybook/base/strings.h"
#include "daybook/http/internal/field_values.h"

namespace daybook::http::internal {
namespace {

namespace zlib = boost::beast::zlib;

constexpr std::size_t kPieceBytes = 32 << 10;
constexpr std::size_t kTrailerBytes = 8;
constexpr int kMembersMax = 1000;  // empty ones cost time and give nothing

constexpr std::array<std::uint32_t, 256> MakeCrcTable() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < table.size(); ++i) {
    std::uint32_t value = i;
    for (int bit = 0; bit < 8; ++bit) value = (value >> 1) ^ ((value & 1) != 0 ? 0xedb88320 : 0);
    table[i] = value;
  }
  return table;
}

// The CRC-32 of RFC 1952 §8, which Beast leaves to its caller.
std::uint32_t Crc32(std::string_view bytes) {
  static constexpr std::array<std::uint32_t, 256> kTable = MakeCrcTable();
  std::uint32_t crc = ~std::uint32_t{0};
  for (const char c : bytes) crc = kTable[(crc ^ static_cast<unsigned char>(c)) & 0xff] ^ (crc >> 8);
  return ~crc;
}

std::uint32_t LittleEndian(std::string_view bytes) {
  std::uint32_t number = 0;
  for (std::size_t i = bytes.size(); i > 0; --i) number = number << 8 | static_cast<unsigned char>(bytes[i - 1]);
  return number;
}

absl::Status Damaged() { return absl::InvalidArgumentError("it is not valid gzip"); }

// The size of a member's header; nullopt if it is not one.
std::optional<std::size_t> HeaderSize(std::string_view member) {
  constexpr std::size_t kFixedBytes = 10;
  constexpr unsigned kHeaderCrc = 2, kExtra = 4, kName = 8, kComment = 16, kReserved = 0xe0;
  if (member.size() < kFixedBytes || !member.starts_with("\x1f\x8b\x08")) return std::nullopt;
  const auto flags = static_cast<unsigned char>(member[3]);
  if ((flags & kReserved) != 0) return std::nullopt;
  std::size_t size = kFixedBytes;
  if ((flags & kExtra) != 0) {
    if (member.size() < size + 2) return std::nullopt;
    size += 2 + LittleEndian(member.substr(size, 2));
  }
  for (const unsigned text : {kName, kComment}) {
    if ((flags & text) == 0) continue;
    const std::size_t end = member.find('\0', size);
    if (end == std::string_view::npos) return std::nullopt;
    size = end + 1;
  }
  if ((flags & kHeaderCrc) != 0) size += 2;
  return size <= member.size() ? std::optional(size) : std::nullopt;
}

// Takes one member off `packed` and appends what was in it to `out`.
absl::Status UnpackMember(zlib::inflate_stream& stream, std::string_view& packed, std::size_t bytes_max,
                          std::string& out, absl::FunctionRef<bool(std::size_t)> may_grow) {
  const std::optional<std::size_t> header = HeaderSize(packed);
  if (!header) return Damaged();
  const std::size_t begin = out.size();
  stream.reset();
  zlib::z_params params{};
  params.next_in = packed.data() + *header;
  params.avail_in = packed.size() - *header;
  std::array<char, kPieceBytes> piece;
  boost::system::error_code error;
  while (!error) {
    params.next_out = piece.data();
    params.avail_out = piece.size();
    stream.write(params, zlib::Flush::none, error);
    if (error && error != zlib::error::end_of_stream) return Damaged();
    const std::size_t grown = piece.size() - params.avail_out;
    if (grown > bytes_max - out.size()) return absl::OutOfRangeError("it is larger than the limit when decompressed");
    if (grown > 0 && !may_grow(grown))
      return absl::ResourceExhaustedError("there is not enough memory to decompress it");
    out.append(piece.data(), grown);
  }
  // Beast reads ahead; as in zlib, the low bits of data_type count the bits that it has taken and not used.
  const std::size_t unused = params.avail_in + static_cast<std::size_t>(params.data_type & 63) / 8;
  if (unused < kTrailerBytes) return Damaged();
  packed.remove_prefix(packed.size() - unused);
  const std::string_view unpacked = std::string_view(out).substr(begin);
  if (LittleEndian(packed.substr(0, 4)) != Crc32(unpacked) ||
      LittleEndian(packed.substr(4, 4)) != static_cast<std::uint32_t>(unpacked.size())) {
    return Damaged();
  }
  packed.remove_prefix(kTrailerBytes);
  return absl::OkStatus();
}

}  // namespace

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
  std::string out;
  zlib::inflate_stream stream;
  for (int members = 0; members == 0 || !packed.empty(); ++members) {
    if (members == kMembersMax) return Damaged();
    const absl::Status unpacked = UnpackMember(stream, packed, bytes_max, out, may_grow);
    if (!unpacked.ok()) return unpacked;
  }
  return out;
}

}  // namespace daybook::http::internal
