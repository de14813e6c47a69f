#include "daybook/projection/internal/staged_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection::internal {
namespace {

// A large map frees its slots when it is cleared, and would grow again step by step.
template <class Map>
void ClearForNextBatch(Map& rows) {
  constexpr std::size_t kReservedRowsMax = 4096;
  const std::size_t size = rows.size();
  rows.clear();
  rows.reserve(std::min(size, kReservedRowsMax));
}

}  // namespace

bool StagedWriter::Admits(std::string_view key) {
  if (!key.empty() && key.size() <= kKeyBytesMax && key[0] != '\0') [[likely]]
    return true;
  if (status_.ok()) {
    status_ = absl::InvalidArgumentError(
        absl::StrCat("a key of ", key.size(), " bytes", !key.empty() && key[0] == '\0' ? " that starts with NUL" : "",
                     ": keys are 1 to ", kKeyBytesMax, " bytes and do not start with NUL"));
  }
  return false;
}

std::optional<std::string> StagedWriter::GetOwn(std::string_view key) {
  if (const auto staged = staged_.find(key); staged != staged_.end()) return staged->second.value;
  if (const auto kept = kept_.find(key); kept != kept_.end()) return kept->second.value;
  std::string value;
  const absl::StatusOr<bool> found = AppendWhole(models_, table_, key, value);
  if (!found.ok()) {
    Break(found.status());
    return std::nullopt;
  }
  if (*found) return value;
  staged_.try_emplace(key).first->second.is_new = true;
  return std::nullopt;
}

void StagedWriter::Change(std::string_view key, std::optional<std::string> value) {
  Row& row = staged_.try_emplace(key).first->second;
  if (!std::exchange(row.is_changed, true)) row.was_put_first = value.has_value();
  row.value = std::move(value);
  if (unstored_keys_) unstored_keys_->emplace(key);
}

void StagedWriter::PutOwn(std::string_view key, std::string value) { Change(key, std::move(value)); }

void StagedWriter::DeleteOwn(std::string_view key) { Change(key, std::nullopt); }

void StagedWriter::Break(absl::Status why) {
  if (!is_broken_) status_ = std::move(why);
  is_broken_ = true;
}

std::optional<std::string> StagedWriter::Get(std::string_view key) {
  if (!Admits(key)) return std::nullopt;
  return GetOwn(key);
}

void StagedWriter::Put(std::string_view key, std::string_view value) {
  if (!Admits(key)) return;
  if (value.size() > kValueBytesMax) {
    if (status_.ok()) {
      status_ = absl::InvalidArgumentError(
          absl::StrCat("a value of ", value.size(), " bytes; at most ", kValueBytesMax, " are allowed"));
    }
    return;
  }
  Change(key, std::string(value));
}

void StagedWriter::Delete(std::string_view key) {
  if (Admits(key)) DeleteOwn(key);
}

void StagedWriter::Fail(std::string_view why) {
  if (status_.ok()) status_ = absl::FailedPreconditionError(ToAbsl(why));
}

const std::set<std::string>& StagedWriter::UnstoredKeys() {
  if (unstored_keys_) return *unstored_keys_;
  std::set<std::string>& keys = unstored_keys_.emplace();
  for (const auto& [key, row] : kept_) keys.insert(key);
  for (const auto& [key, row] : staged_) {
    if (row.is_changed) keys.insert(key);
  }
  return keys;
}

std::vector<std::pair<std::string, std::string>> StagedWriter::ScanPrefix(std::string_view prefix, std::size_t limit) {
  std::vector<std::pair<std::string, std::string>> rows;
  if (!prefix.empty() && !Admits(prefix)) return rows;
  const std::string begin(prefix.empty() ? "\1" : prefix);
  const std::set<std::string>& keys = UnstoredKeys();
  auto unstored = keys.lower_bound(begin);
  const auto stored = ReadModel(models_, table_).Scan(begin, store::PrefixEnd(prefix));
  absl::StatusOr<bool> has_stored = stored->Next();
  while (has_stored.ok() && rows.size() < limit) {
    if (unstored != keys.end() && unstored->starts_with(prefix) && (!*has_stored || *unstored <= stored->key())) {
      if (std::optional<std::string> value = GetOwn(*unstored)) rows.emplace_back(*unstored, *std::move(value));
      if (*has_stored && *unstored == stored->key()) has_stored = stored->Next();
      ++unstored;
    } else if (*has_stored) {
      rows.emplace_back(stored->key(), stored->value());
      has_stored = stored->Next();
    } else {
      break;
    }
  }
  if (!has_stored.ok()) Break(has_stored.status());
  return rows;
}

void StagedWriter::Keep(RowFollower& follower) {
  unstored_keys_.reset();
  for (auto& [key, row] : staged_) {
    if (!row.is_changed) continue;
    std::optional<std::string>& value = row.value;
    const bool is_own = key[0] == '\0';
    if (!is_own) follower.OnRow(key, value ? &*value : nullptr);
    const bool is_new = row.is_new || (row.was_put_first && !is_own && follower.IsPutOnce(key));
    if (is_new && !value && !kept_.contains(key)) continue;
    const auto [kept, is_first] = kept_.try_emplace(key);
    if (is_first) {
      kept->second.is_new = is_new;
    } else {
      kept_bytes_ -= BytesOf(*kept);
    }
    if (!value && kept->second.is_new) {
      kept_.erase(kept);
      continue;
    }
    kept->second.value = std::move(value);
    kept_bytes_ += BytesOf(*kept);
  }
  ClearForNextBatch(staged_);
}

absl::Status StagedWriter::ForEachChange(Visit visit) const {
  for (const auto& [key, kept] : kept_) {
    if (!staged_.contains(key)) DAYBOOK_RETURN_IF_ERROR(visit(key, kept.value));
  }
  for (const auto& [key, row] : staged_) {
    if (row.NeedsWrite()) DAYBOOK_RETURN_IF_ERROR(visit(key, row.value));
  }
  return absl::OkStatus();
}

absl::Status StagedWriter::MoveTo(store::WriteBatch& batch, StringMap<Row>& changes) {
  std::vector<StringMap<Row>::iterator> ordered;
  ordered.reserve(changes.size());
  for (auto it = changes.begin(); it != changes.end(); ++it) {
    if (it->second.NeedsWrite()) ordered.push_back(it);
  }
  std::sort(ordered.begin(), ordered.end(), [](const auto& a, const auto& b) { return a->first < b->first; });
  for (const auto it : ordered) {
    std::optional<std::string>& value = it->second.value;
    DAYBOOK_RETURN_IF_ERROR(value ? rows_.Put(it->first, *std::move(value), batch) : rows_.Delete(it->first, batch));
  }
  ClearForNextBatch(changes);
  return absl::OkStatus();
}

absl::Status StagedWriter::MoveTo(store::WriteBatch& batch) {
  is_moved_ = true;
  unstored_keys_.reset();
  kept_bytes_ = 0;
  DAYBOOK_RETURN_IF_ERROR(MoveTo(batch, kept_));
  return MoveTo(batch, staged_);
}

void StagedWriter::Clear() {
  staged_.clear();
  unstored_keys_.reset();
  if (is_moved_) rows_.Forget();
  is_moved_ = false;
  status_ = absl::OkStatus();
  is_broken_ = false;
}

}  // namespace daybook::projection::internal
