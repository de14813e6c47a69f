#ifndef DAYBOOK_PROJECTION_INTERNAL_KEYS_H_
#define DAYBOOK_PROJECTION_INTERNAL_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "daybook/base/strings.h"
#include "daybook/core/strong.h"

// The framework's own rows in a projection's table: their keys start with a zero byte, which a projection's keys may
// not. docs/internals/formats/read-models.md describes them.
namespace daybook::projection::internal {

inline constexpr std::string_view kCheckpointKey{"\0c", 2};  // of the first log; + number (4) of another one
inline constexpr std::string_view kStatePrefix{"\0s", 2};    // + stream text

inline constexpr std::string_view kParkedEventPrefix{"\0pe", 3};   // + position
inline constexpr std::string_view kParkedReasonPrefix{"\0pr", 3};  // + parking key

inline constexpr std::string_view kPieceListPrefix{"\0m", 2};  // + key of the row whose value is in pieces
inline constexpr std::string_view kPiecePrefix{"\0v", 2};      // + that key, length-prefixed + id of the piece

// --verify compares the keys behind the checkpoints, and so the index entries, but not the schemas or the mark.
inline constexpr std::string_view kSchemasKey{"\0a", 2};
inline constexpr std::string_view kIndexMarkKey{"\0b", 2};
inline constexpr std::string_view kIndexEntryPrefix{"\0i", 2};  // + hash of a term + key of the row

// --verify compares none of these either.
inline constexpr std::string_view kDroppedPrefix{"\0D", 2};  // + text of a stream whose state lacks dropped events
inline constexpr std::string_view kFoldsKey{"\0F", 2};
inline constexpr std::string_view kGenerationKey{"\0G", 2};
inline constexpr std::string_view kRebuildKey{"\0R", 2};
inline constexpr std::string_view kRoleKey{"\0T", 2};
inline constexpr std::string_view kRowTypesKey{"\0Y", 2};

// The table that says which version of a read model is served.
inline constexpr std::string_view kVersionsTable = "served_versions";

inline constexpr std::size_t kKeyBytesMax = 64 * 1024;
inline constexpr std::size_t kValueBytesMax = 64 * 1024 * 1024;

inline std::string CheckpointKey(std::size_t log) {
  std::string key(kCheckpointKey);
  if (log > 0) AppendBigEndian32(key, static_cast<std::uint32_t>(log));
  return key;
}

inline std::string StateKey(std::string_view stream) {
  std::string key(kStatePrefix);
  key.append(stream);
  return key;
}

inline std::string ParkedEventKey(Position position) {
  std::string key(kParkedEventPrefix);
  AppendBigEndian64(key, position.value());
  return key;
}

inline std::string ParkedReasonKey(std::string_view parking_key) {
  std::string key(kParkedReasonPrefix);
  key.append(parking_key);
  return key;
}

inline std::string PieceListKey(std::string_view row) {
  std::string key(kPieceListPrefix);
  key.append(row);
  return key;
}

// Before the ids of the row's pieces.
inline std::string PiecePrefix(std::string_view row) {
  std::string key(kPiecePrefix);
  AppendLengthPrefixed(key, row);
  return key;
}

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_KEYS_H_
