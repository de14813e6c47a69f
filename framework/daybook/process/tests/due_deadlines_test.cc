#include "daybook/process/internal/runner/due_deadlines.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::process::internal {
namespace {

TEST(DueDeadlinesTest, OneThatWasToldIsDueOnceTheListShowsAllOfThatTimeAndItAsksForThat) {
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const projection::ReadModel list(*models, *models->OpenTable("todo.list"));
  const LogPlaces told = {{PartitionId(), Position(7)}};
  const LogPlaces stored = {{PartitionId(), Position(5)}};
  const Timestamp now = Timestamp::FromMillis(1'700'000'000'000);
  DueDeadlines deadlines(told);
  EXPECT_FALSE(deadlines.IsWaiting(stored));  // it has yet to look
  deadlines.Refill(list, now, told, stored);
  const std::string row = DeadlinesFrom(now.micros()) + "ada" + std::string(1, '\0') + "idle";
  deadlines.Add({row, std::string(kAbsoluteDeadline)});
  EXPECT_TRUE(deadlines.IsWaiting(stored));
  EXPECT_FALSE(deadlines.TakeDue(now).has_value());  // an earlier one may still come
  EXPECT_FALSE(deadlines.IsWaiting(told));
  deadlines.Refill(list, now, told, told);
  EXPECT_FALSE(deadlines.IsWaiting(told));
  const TodoRow due = deadlines.TakeDue(now).value_or(TodoRow());
  EXPECT_EQ(due.key, row);
  EXPECT_EQ(due.value, kAbsoluteDeadline);
}

}  // namespace
}  // namespace daybook::process::internal
