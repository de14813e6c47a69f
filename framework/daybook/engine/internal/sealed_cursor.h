#ifndef DAYBOOK_ENGINE_INTERNAL_SEALED_CURSOR_H_
#define DAYBOOK_ENGINE_INTERNAL_SEALED_CURSOR_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/runtime/partition.h"

// Encrypted list cursors, for positions that a caller must not learn. The secret is stored in the log of the first
// partition, so all instances share it, and backups keep it. An engine without a log has its own (ExternalEvents).
// Thread safety: free functions.
namespace daybook::app::internal {

// Stores a random secret, unless the log has one. For Partition::AtEachTerm; a failure is only logged.
absl::Status EnsureCursorSecret(runtime::Partition& deciding);

// A cursor that resumes `list` after `key`. kUnavailable: the log has no secret yet.
absl::StatusOr<std::string> SealCursor(Engine& engine, std::string_view list, std::string_view key);
// The key; nullopt if `cursor` is not a sealed cursor of `list`. Errors as SealCursor.
absl::StatusOr<std::optional<std::string>> UnsealCursor(Engine& engine, std::string_view list, std::string_view cursor);

// Every sealed cursor starts with it, and no other cursor does.
inline constexpr std::string_view kSealedCursorPrefix = "s.";

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_SEALED_CURSOR_H_
