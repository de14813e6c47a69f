#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_NOTE_STORE_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_NOTE_STORE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {

inline constexpr const char* kScanKey = "erasure/scan";
inline constexpr const char* kSweptPrefix = "erasure/swept/";
inline constexpr const char* kCleanPrefix = "erasure/clean/";  // in a replica that was swept with --copies

// Holds an instance's notes on the erasures of each partition. Thread safety: any thread.
class NoteStore {
 public:
  virtual ~NoteStore() = default;

  // As store::internal::ReadNotes and WriteNotes.
  virtual absl::Status Read(std::size_t partition, std::string_view prefix,
                            absl::FunctionRef<bool(std::string_view)> visit) const = 0;
  virtual absl::Status Write(std::size_t partition, const store::internal::NoteChanges& changes,
                             store::Durability durability) = 0;
};

// Reads a note that holds a position in decimal. Precondition: no other key starts with this one.
absl::StatusOr<std::optional<Position>> ReadPosition(const NoteStore& notes, std::size_t partition,
                                                     std::string_view key);

// Keeps the notes in the logs, so that a backup says exactly what its own files hold. The logs outlive the result.
std::unique_ptr<NoteStore> NewNotesInLogs(std::vector<store::EventStore*> logs);

// Keeps them in a store of their own, for an instance whose replicas come and go. With "", it is in memory.
absl::StatusOr<std::unique_ptr<NoteStore>> OpenSeparateNotes(const std::string& data_dir);

// Call it if the instance runs without them, because they would no longer describe its files.
absl::Status RemoveSeparateNotes(const std::string& data_dir);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_NOTE_STORE_H_
