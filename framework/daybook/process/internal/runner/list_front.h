#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_FRONT_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_FRONT_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "daybook/core/strong.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/read_model.h"

namespace daybook::process::internal {

// The front of a list whose rows come in the order of their keys: as many as memory has room for. The others are read
// when their turn comes, each once. So it costs nothing how many wait, and how many there have been.
//
// New rows are told before the read model has them. While the front does not reach the list's end, they are left to the
// read model, until it has come close.
//
// Thread safety: one thread.
class ListFront {
 public:
  static constexpr std::size_t kRowsMax = 4096;
  static constexpr std::size_t kBytesMax = 16 * 1024 * 1024;

  // The rows whose keys are in [begin, end). The read model has them once it shows the log up to `told`.
  ListFront(std::string begin, std::string end, Position told);

  // A new row, which was told with all others up to this place of the log.
  void Add(TodoRow row, Position told);
  // A row is gone; nothing happens if it is not here.
  void Remove(std::string_view key);

  // Reads on, if there is more to read. `list` shows the log at least up to `stored`.
  void Refill(const projection::ReadModel& list, Position stored);

  // nullptr if there is none now.
  const TodoRow* first() const { return rows_.rows.empty() ? nullptr : &rows_.rows.front(); }
  TodoRow Take();
  // Whether the next rows can only be read once the read model shows more than up to `stored`.
  bool IsWaiting(Position stored) const { return !is_whole_ && !HasPlenty() && !HasMoreToRead(stored); }
  // Whether there may be rows behind this place.
  bool MayHaveBehind(Position place) const {
    return !is_whole_ || (!rows_.rows.empty() && ReadPlace(rows_.rows.back().key).position > place);
  }
  // Whether every row that was told up to this place is here, or has been.
  bool HasAllUpTo(Position place) const { return is_whole_ || (read_up_to_ && *read_up_to_ >= place); }

 private:
  struct Rows {
    std::deque<TodoRow> rows;
    std::size_t bytes = 0;

    bool HasRoom() const { return rows.size() < kRowsMax && bytes < kBytesMax; }
    void Add(TodoRow row);
    TodoRow Take();
    void Remove(std::string_view key);
  };

  bool HasPlenty() const { return rows_.rows.size() >= kRowsMax / 4 || rows_.bytes >= kBytesMax / 4; }
  bool HasMoreToRead(Position stored) const { return !read_up_to_ || stored > *read_up_to_; }
  // The read model's end was reached, and it showed the log up to `stored`.
  void Join(Position stored);

  std::string next_;  // in the read model: the first key that was not read
  const std::string end_;
  Rows rows_;

  bool is_whole_ = false;               // `rows_` reaches the list's end. The rest is about when it does not
  Position left_;                       // the last row that is to be read was told with this place
  std::optional<Position> read_up_to_;  // the read model was read to its end when it showed this place
  bool is_close_ = false;               // later rows are kept
  Rows later_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_FRONT_H_
