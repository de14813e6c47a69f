#ifndef DAYBOOK_PROJECTION_INTERNAL_PIECES_H_
#define DAYBOOK_PROJECTION_INTERNAL_PIECES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/key_value.h"

// Large values are stored in pieces, so that a small change writes little: docs/internals/formats/read-models.md.
// The content says where a piece ends, so the pieces before and after a change stay what they were, even if the value
// gets longer or shorter. Thread safety: functions of their arguments.
namespace daybook::projection::internal {

// What a row holds whose value is in pieces. No value is stored like this itself: LargeValues::Put sees to that.
inline constexpr std::string_view kInPieces{"\0daybook: pieces", 16};

using PieceId = std::array<std::uint8_t, 16>;  // Hash128 of its bytes

struct Piece {
  std::size_t offset = 0;  // in the value
  std::size_t length = 0;
  PieceId id = {};

  std::string_view In(std::string_view value) const { return value.substr(offset, length); }
};
using Pieces = std::vector<Piece>;  // in the value's order, without gaps

inline constexpr std::size_t kPieceBytesMax = 6 * 1024;

// How long the first piece of `value` is. Depends on its first kPieceBytesMax + 1 bytes alone.
std::size_t FirstPieceLength(std::string_view value);

// The key of a piece. `prefix` is PiecePrefix of its row.
std::string PieceKey(std::string_view prefix, const PieceId& id);

std::string EncodePieceList(const Pieces& pieces);
// False: `row` is damaged.
bool DecodePieceList(std::string_view row, Pieces& pieces);

// Appends the whole value of the row `key`. False if the row does not exist; kDataLoss if it is damaged. `rows`
// must not change meanwhile: pass a snapshot, or call this from the table's only writer.
absl::StatusOr<bool> AppendWhole(const store::KeyValueReader& rows, store::TableId table, std::string_view key,
                                 std::string& out);

// Of a row that holds kInPieces: which pieces it has, and the bytes of these, appended to `out`. Errors as AppendWhole.
absl::StatusOr<Pieces> ReadPieceList(const store::KeyValueReader& rows, store::TableId table, std::string_view key);
absl::Status AppendPieces(const store::KeyValueReader& rows, store::TableId table, std::string_view key,
                          const Pieces& pieces, std::string& out);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PIECES_H_
