#include "daybook/process/internal/runner/list_front.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/log.h"

namespace daybook::process::internal {

namespace {

std::string Behind(std::string_view key) { return std::string(key) + '\0'; }
std::size_t BytesOf(const TodoRow& row) { return row.key.size() + row.value.size(); }

}  // namespace

void ListFront::Rows::Add(TodoRow row) {
  bytes += BytesOf(row);
  rows.push_back(std::move(row));
}

TodoRow ListFront::Rows::Take() {
  TodoRow row = std::move(rows.front());
  rows.pop_front();
  bytes -= BytesOf(row);
  return row;
}

void ListFront::Rows::Remove(std::string_view key) {
  const auto found = std::lower_bound(rows.begin(), rows.end(), key,
                                      [](const TodoRow& row, std::string_view wanted) { return row.key < wanted; });
  if (found == rows.end() || found->key != key) return;
  bytes -= BytesOf(*found);
  rows.erase(found);
}

ListFront::ListFront(std::string begin, std::string end, Position told)
    : next_(std::move(begin)), end_(std::move(end)), left_(told) {}

void ListFront::Add(TodoRow row, Position told) {
  if (is_whole_) {
    if (rows_.HasRoom()) return rows_.Add(std::move(row));
    is_whole_ = false;
    next_ = Behind(rows_.rows.back().key);
    read_up_to_.reset();
  } else if (is_close_ && later_.HasRoom()) {
    return later_.Add(std::move(row));
  }
  is_close_ = false;
  later_ = Rows();
  left_ = told;
}

void ListFront::Remove(std::string_view key) {
  rows_.Remove(key);
  later_.Remove(key);
}

TodoRow ListFront::Take() { return rows_.Take(); }

void ListFront::Refill(const projection::ReadModel& list, Position stored) {
  if (is_whole_ || HasPlenty() || !HasMoreToRead(stored)) return;
  const std::unique_ptr<store::KeyValueCursor> unread = list.Scan(next_, end_);
  while (rows_.HasRoom()) {
    const absl::StatusOr<bool> more = unread->Next();
    if (!more.ok()) {
      return Log(LogLevel::kError, "a to-do list cannot be read; retrying", {{"error", more.status().ToString()}});
    }
    if (!*more) return Join(stored);
    rows_.Add({std::string(unread->key()), std::string(unread->value())});
    next_ = Behind(unread->key());
  }
}

void ListFront::Join(Position stored) {
  read_up_to_ = stored;
  if (stored < left_) {
    is_close_ = true;
    return;
  }
  is_whole_ = true;
  is_close_ = false;
  for (TodoRow& row : later_.rows) {
    if (row.key >= next_) rows_.Add(std::move(row));
  }
  later_ = Rows();
}

}  // namespace daybook::process::internal
