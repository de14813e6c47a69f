#include "daybook/projection/internal/pieces.h"

#include <cstring>
#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {

namespace {

// 4 KiB on average: a change rewrites one or two pieces, and the list of them stays small beside the value.
constexpr std::size_t kPieceBytesMin = 2 * 1024;

absl::Status DamagedPieces(std::string_view what) {
  return absl::DataLossError(absl::StrCat("a large value is damaged (", ToAbsl(what), "). ", kRebuildAdvice));
}

}  // namespace

std::size_t FirstPieceLength(std::string_view value) {
  if (value.size() <= kPieceBytesMax) return value.size();
  // It ends where the 8 bytes before have the smallest hash. So there is an end also in a text that mostly repeats, and
  // most often the same one wherever the search begins.
  std::size_t length = kPieceBytesMax;
  std::uint64_t smallest = ~std::uint64_t{0};
  for (std::size_t end = kPieceBytesMin; end < kPieceBytesMax; ++end) {
    const std::uint64_t hash = ReadBigEndian64(value.data() + end - 8) * 0x9e3779b97f4a7c15;
    if (hash >= smallest) continue;
    smallest = hash;
    length = end;
  }
  return length;
}

std::string EncodePieceList(const Pieces& pieces) {
  std::string row;
  row.reserve(pieces.size() * (sizeof(PieceId) + 2));
  for (const Piece& piece : pieces) {
    AppendVarint(row, piece.length);
    row.append(reinterpret_cast<const char*>(piece.id.data()), piece.id.size());
  }
  return row;
}

bool DecodePieceList(std::string_view row, Pieces& pieces) {
  std::size_t offset = 0;
  while (!row.empty()) {
    std::uint64_t length = 0;
    if (!ConsumeVarint(row, length) || length == 0 || length > kValueBytesMax || row.size() < sizeof(PieceId)) {
      return false;
    }
    Piece& piece = pieces.emplace_back();
    piece.offset = offset;
    piece.length = length;
    std::memcpy(piece.id.data(), row.data(), piece.id.size());
    row.remove_prefix(piece.id.size());
    offset += length;
  }
  return !pieces.empty();
}

absl::StatusOr<Pieces> ReadPieceList(const store::KeyValueReader& rows, store::TableId table, std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> list, rows.Get(table, PieceListKey(key)));
  Pieces pieces;
  if (!list || !DecodePieceList(*list, pieces)) return DamagedPieces("the list of its pieces");
  return pieces;
}

std::string PieceKey(std::string_view prefix, const PieceId& id) {
  std::string key;
  key.reserve(prefix.size() + id.size());
  key.append(prefix).append(reinterpret_cast<const char*>(id.data()), id.size());
  return key;
}

// Looks up each piece, because a scan would step over all those that were removed lately.
absl::Status AppendPieces(const store::KeyValueReader& rows, store::TableId table, std::string_view key,
                          const Pieces& pieces, std::string& out) {
  const std::string prefix = PiecePrefix(key);
  out.reserve(out.size() + pieces.back().offset + pieces.back().length);
  for (const Piece& piece : pieces) {
    const std::size_t begin = out.size();
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, rows.AppendTo(table, PieceKey(prefix, piece.id), out));
    if (!found || out.size() - begin != piece.length) return DamagedPieces("one of its pieces");
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> AppendWhole(const store::KeyValueReader& rows, store::TableId table, std::string_view key,
                                 std::string& out) {
  const std::size_t begin = out.size();
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, rows.AppendTo(table, key, out));
  if (!found || std::string_view(out).substr(begin) != kInPieces) return found;
  out.resize(begin);
  DAYBOOK_ASSIGN_OR_RETURN(const Pieces pieces, ReadPieceList(rows, table, key));
  const absl::Status status = AppendPieces(rows, table, key, pieces, out);
  if (status.ok()) return true;
  out.resize(begin);
  return status;
}

}  // namespace daybook::projection::internal
