#include "daybook/projection/internal/large_values.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {

namespace {

constexpr std::size_t kLargeBytesMin = 16 * 1024;
// Each piece repeats the key of its row.
constexpr std::size_t kKeyBytesOfPiecesMax = 256;
constexpr std::size_t kRecentBytesMax = 16 * 1024 * 1024;

// The framework's own rows are written once, except states.
bool BelongsInPieces(std::string_view key, std::string_view value) {
  if (value == kInPieces) [[unlikely]]
    return true;
  if (value.size() < kLargeBytesMin || key.size() > kKeyBytesOfPiecesMax) [[likely]]
    return false;
  return key[0] != '\0' || key.starts_with(kStatePrefix);
}

using ById = absl::flat_hash_map<PieceId, std::size_t>;  // -> its place

ById IndexOf(const Pieces& pieces) {
  ById places;
  for (std::size_t i = 0; i < pieces.size(); ++i) places.emplace(pieces[i].id, i);
  return places;
}

// Splits a value, and finds those of its pieces that an older value has too.
class Splitter {
 public:
  Splitter(std::string_view old_value, const Pieces& old_pieces, LargeValues::IdOf id_of)
      : old_value_(old_value), old_(old_pieces), id_of_(id_of) {}

  // The pieces of `value`. Those that the older value does not have are added to `fresh`.
  Pieces Split(std::string_view value, std::vector<Piece>& fresh) {
    Pieces pieces;
    std::size_t next = 0;  // what comes next if nothing changed: then nobody has to look for the piece's end
    for (std::size_t offset = 0; offset < value.size(); offset += pieces.back().length) {
      if (next < old_.size() && ComesAt(next, value.substr(offset))) {
        pieces.push_back({offset, old_[next].length, old_[next].id});
        ++next;
        continue;
      }
      Piece piece{offset, FirstPieceLength(value.substr(offset)), {}};
      piece.id = id_of_(piece.In(value));
      pieces.push_back(piece);
      if (places_.empty()) places_ = IndexOf(old_);
      const auto same = places_.find(piece.id);
      if (same != places_.end() && old_[same->second].In(old_value_) == piece.In(value)) {
        next = same->second + 1;
      } else {
        fresh.push_back(piece);
        ++next;
      }
    }
    return pieces;
  }

 private:
  // Whether the piece is the first one of `rest`: so it is if all is equal that decides it.
  bool ComesAt(std::size_t place, std::string_view rest) const {
    return rest.substr(0, kPieceBytesMax + 1) == old_value_.substr(old_[place].offset, kPieceBytesMax + 1);
  }

  const std::string_view old_value_;
  const Pieces& old_;
  const LargeValues::IdOf id_of_;
  ById places_;
};

// Two pieces with the same id and other bytes. Somebody may have made them so on purpose.
bool HasClash(std::string_view value, const Pieces& pieces, const ById& places) {
  for (const Piece& piece : pieces) {
    const Piece& first = pieces[places.find(piece.id)->second];
    if (first.offset != piece.offset && first.In(value) != piece.In(value)) return true;
  }
  return false;
}

}  // namespace

void LargeValues::Forget() {
  is_loaded_ = false;
  keys_.clear();
  recent_.clear();
  recent_bytes_ = 0;
}

absl::Status LargeValues::FindKeys() {
  if (is_loaded_) [[likely]]
    return absl::OkStatus();
  const auto lists = models_.Scan(table_, kPieceListPrefix, store::PrefixEnd(kPieceListPrefix));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, lists->Next());
    if (!more) break;
    keys_.emplace(lists->key().substr(kPieceListPrefix.size()));
  }
  is_loaded_ = true;
  return absl::OkStatus();
}

absl::Status LargeValues::Load(std::uint64_t expected) {
  Forget();
  DAYBOOK_RETURN_IF_ERROR(FindKeys());
  if (keys_.size() == expected) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(keys_.size(), " large values are there instead of ", expected, ". ", kRebuildAdvice));
}

absl::Status LargeValues::Put(std::string key, std::string value, store::WriteBatch& batch) {
  DAYBOOK_RETURN_IF_ERROR(FindKeys());
  const bool was_large = !keys_.empty() && keys_.contains(key);
  const bool is_large = BelongsInPieces(key, value);
  if (!was_large && !is_large) [[likely]] {
    batch.PutMoved(table_, std::move(key), std::move(value));
    return absl::OkStatus();
  }
  Value old;
  if (was_large) {
    DAYBOOK_ASSIGN_OR_RETURN(old, Stored(key));
  }
  Value now{std::move(value), {}};
  if (is_large && StageDifference(key, old, now, batch)) {
    if (!was_large) {
      batch.Put(table_, key, kInPieces);
      keys_.emplace(key);
    }
    Remember(key, std::move(now));
    return absl::OkStatus();
  }
  if (was_large) StageRemoval(key, old.pieces, batch);
  batch.Put(table_, key, now.bytes);
  return absl::OkStatus();
}

absl::Status LargeValues::Delete(std::string_view key, store::WriteBatch& batch) {
  DAYBOOK_RETURN_IF_ERROR(FindKeys());
  batch.Delete(table_, key);
  if (keys_.empty() || !keys_.contains(key)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Value old, Stored(key));
  StageRemoval(key, old.pieces, batch);
  return absl::OkStatus();
}

bool LargeValues::StageDifference(std::string_view key, const Value& old, Value& now, store::WriteBatch& batch) {
  std::vector<Piece> fresh;
  now.pieces = Splitter(old.bytes, old.pieces, id_of_).Split(now.bytes, fresh);
  if (fresh.empty() && old.bytes.size() == now.bytes.size() && old.bytes == now.bytes) return true;
  const ById places = IndexOf(now.pieces);
  if (HasClash(now.bytes, now.pieces, places)) return false;
  const std::string prefix = PiecePrefix(key);
  for (const auto& [id, place] : IndexOf(old.pieces)) {
    if (!places.contains(id)) batch.Delete(table_, PieceKey(prefix, id));
  }
  for (const Piece& piece : fresh) batch.Put(table_, PieceKey(prefix, piece.id), piece.In(now.bytes));
  batch.Put(table_, PieceListKey(key), EncodePieceList(now.pieces));
  return true;
}

void LargeValues::StageRemoval(std::string_view key, const Pieces& pieces, store::WriteBatch& batch) {
  const std::string prefix = PiecePrefix(key);
  for (const auto& [id, place] : IndexOf(pieces)) batch.Delete(table_, PieceKey(prefix, id));
  batch.Delete(table_, PieceListKey(key));
  keys_.erase(key);
}

absl::StatusOr<LargeValues::Value> LargeValues::Stored(std::string_view key) {
  Value value;
  if (const auto found = recent_.find(key); found != recent_.end()) {
    value = std::move(found->second);
    recent_.erase(found);
    recent_bytes_ -= value.bytes.size();
    return value;
  }
  DAYBOOK_ASSIGN_OR_RETURN(value.pieces, ReadPieceList(models_, table_, key));
  DAYBOOK_RETURN_IF_ERROR(AppendPieces(models_, table_, key, value.pieces, value.bytes));
  return value;
}

void LargeValues::Remember(std::string_view key, Value value) {
  if (value.bytes.size() > kRecentBytesMax) return;
  if (recent_bytes_ + value.bytes.size() > kRecentBytesMax) {
    recent_.clear();
    recent_bytes_ = 0;
  }
  recent_bytes_ += value.bytes.size();
  recent_.emplace(std::string(key), std::move(value));
}

}  // namespace daybook::projection::internal
