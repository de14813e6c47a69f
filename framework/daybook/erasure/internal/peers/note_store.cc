#include "daybook/erasure/internal/peers/note_store.h"

#include <filesystem>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::erasure::internal {
namespace {

constexpr const char* kNotesFolder = "/erasure-notes";
constexpr std::uint64_t kNoteCacheBytes = 1U << 20U;

class NotesInLogs final : public NoteStore {
 public:
  explicit NotesInLogs(std::vector<store::EventStore*> logs) : logs_(std::move(logs)) {}

  absl::Status Read(std::size_t partition, std::string_view prefix,
                    absl::FunctionRef<bool(std::string_view)> visit) const override {
    return store::internal::ReadNotes(*logs_[partition], prefix, visit);
  }
  absl::Status Write(std::size_t partition, const store::internal::NoteChanges& changes,
                     store::Durability /*durability*/) override {
    return store::internal::WriteNotes(*logs_[partition], changes);
  }

 private:
  const std::vector<store::EventStore*> logs_;
};

class SeparateNotes final : public NoteStore {
 public:
  SeparateNotes(std::unique_ptr<store::KeyValue> rows, store::TableId table) : rows_(std::move(rows)), table_(table) {}

  absl::Status Read(std::size_t partition, std::string_view prefix,
                    absl::FunctionRef<bool(std::string_view)> visit) const override {
    const std::string first = KeyOf(partition, prefix);
    const std::string end = store::PrefixEnd(first);
    for (const auto cursor = rows_->Scan(table_, first, end);;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, cursor->Next());
      if (!has_row || !visit(cursor->value())) return absl::OkStatus();
    }
  }

  absl::Status Write(std::size_t partition, const store::internal::NoteChanges& changes,
                     store::Durability durability) override {
    store::WriteBatch batch;
    for (const auto& [name, note] : changes) {
      note ? batch.Put(table_, KeyOf(partition, name), *note) : batch.Delete(table_, KeyOf(partition, name));
    }
    return rows_->Write(batch, durability);
  }

 private:
  static std::string KeyOf(std::size_t partition, std::string_view name) {
    return absl::StrCat(partition, "/", ToAbsl(name));
  }

  const std::unique_ptr<store::KeyValue> rows_;
  const store::TableId table_;
};

}  // namespace

absl::StatusOr<std::optional<Position>> ReadPosition(const NoteStore& notes, std::size_t partition,
                                                     std::string_view key) {
  std::optional<std::string> note;
  DAYBOOK_RETURN_IF_ERROR(notes.Read(partition, key, [&](std::string_view value) {
    note = value;
    return false;
  }));
  if (!note) return std::nullopt;
  if (std::uint64_t position = 0; absl::SimpleAtoi(*note, &position)) return Position(position);
  return absl::DataLossError(absl::StrCat("the note ", ToAbsl(key), " of partition ", partition, " is damaged"));
}

std::unique_ptr<NoteStore> NewNotesInLogs(std::vector<store::EventStore*> logs) {
  return std::make_unique<NotesInLogs>(std::move(logs));
}

absl::StatusOr<std::unique_ptr<NoteStore>> OpenSeparateNotes(const std::string& data_dir) {
  std::unique_ptr<store::KeyValue> rows = store::NewMemoryKeyValue();
  if (!data_dir.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(rows, store::OpenRocksKeyValue({data_dir + kNotesFolder, kNoteCacheBytes}));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, rows->OpenTable("notes"));
  return std::make_unique<SeparateNotes>(std::move(rows), table);
}

absl::Status RemoveSeparateNotes(const std::string& data_dir) {
  std::error_code error;
  std::filesystem::remove_all(data_dir + kNotesFolder, error);
  if (!error) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("cannot remove ", data_dir, kNotesFolder, ": ", error.message()));
}

// An empty ErasureScan matches no rules.
absl::Status DistrustSweeps(store::EventStore& log) {
  bool has_scan = false;
  DAYBOOK_RETURN_IF_ERROR(store::internal::ReadNotes(log, kScanKey, [&](std::string_view scan) {
    has_scan = !scan.empty();
    return false;
  }));
  return has_scan ? store::internal::WriteNotes(log, {{kScanKey, ""}}) : absl::OkStatus();
}

}  // namespace daybook::erasure::internal
