#ifndef DAYBOOK_PROJECTION_TESTS_FAILING_KEY_VALUE_H_
#define DAYBOOK_PROJECTION_TESTS_FAILING_KEY_VALUE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/store/key_value.h"
#include "daybook/store/tests/passing_key_value.h"

namespace daybook::projection {

// A key-value store whose process "crashes" at a chosen write: that write is lost or applied, and every later one
// fails. What lies in the inner store is what a restart finds.
class FailingKeyValue final : public store::PassingKeyValue {
 public:
  enum class Crash { kBeforeApplying, kAfterApplying };

  explicit FailingKeyValue(store::KeyValue& inner) : PassingKeyValue(inner) {}

  // The n-th write from now, counted from 1; 0 = never.
  void CrashAt(int write, Crash how) {
    crash_at_ = write;
    how_ = how;
  }
  // Called before each write is applied.
  void BeforeWrite(std::function<void()> hook) { before_write_ = std::move(hook); }
  bool crashed() const { return crashed_; }

  absl::Status Write(const store::WriteBatch& batch, store::Durability durability) override {
    if (before_write_) before_write_();
    if (crashed_) return absl::UnavailableError("crashed");
    if (crash_at_ > 0 && ++writes_ == crash_at_) {
      crashed_ = true;
      if (how_ == Crash::kAfterApplying) inner().Write(batch, durability).IgnoreError();
      return absl::UnavailableError("crashed");
    }
    return inner().Write(batch, durability);
  }

 private:
  int crash_at_ = 0;
  Crash how_ = Crash::kBeforeApplying;
  std::atomic<int> writes_ = 0;
  std::atomic<bool> crashed_ = false;
  std::function<void()> before_write_;
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_TESTS_FAILING_KEY_VALUE_H_
