#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_DUE_DEADLINES_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_DUE_DEADLINES_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "daybook/core/internal/log_place.h"
#include "daybook/core/timestamp.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/read_model.h"

namespace daybook::process::internal {

// The deadlines that are reached next, in the order of their times. Later ones are read when they come close, so it
// costs nothing how many are set.
//
// Thread safety: one thread.
class DueDeadlines {
 public:
  // The read model has all deadlines once it shows the logs up to `told`.
  explicit DueDeadlines(LogPlaces told) : told_(std::move(told)) {}

  // Rows, as the projection tells them.
  void Add(const TodoRow& row);
  void Remove(std::string_view key);

  // Reads what comes next. The rows were told up to `told`, and `list` shows at least those up to `stored`.
  void Refill(const projection::ReadModel& list, Timestamp now, const LogPlaces& told, const LogPlaces& stored);

  // Whether it reads on once the read model shows more than up to `stored`.
  bool IsWaiting(const LogPlaces& stored) const;

  // The first one, if its time has come.
  std::optional<TodoRow> TakeDue(Timestamp now);

 private:
  std::map<std::string, std::string, std::less<>> rows_;  // all whose keys are before known_to_, and more
  std::string known_to_;
  std::string next_to_;  // what is told before this key is kept
  LogPlaces told_;       // since then
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_DUE_DEADLINES_H_
