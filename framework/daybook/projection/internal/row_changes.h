#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_CHANGES_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_CHANGES_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::projection::internal {

// Names the rows that a live read depends on. It is a hash, so a collision only causes a needless read.
enum class Subject : std::uint64_t {};

Subject SubjectOfKey(std::string_view key);
// The prefix is empty, or ends with a /.
Subject SubjectOfPrefix(std::string_view prefix);
// Stands for the rows that have or had this term in the index.
Subject SubjectOfTerm(std::string_view term);

// Adds the subjects of a key and of all its prefixes.
void AddSubjectsOfKey(std::string_view key, std::vector<Subject>& subjects);

// Tells one listener which rows the projections of a runner have changed.
//
// Thread safety: any thread.
// Invariant: if is_wanted() is true before a read, the listener hears of every write that the read has missed.
class ChangeSignal {
 public:
  // Gets the name of a read model's version. No subjects means that any row may have changed. It must not block.
  using Listener = std::function<void(std::string_view model, std::span<const Subject> subjects)>;

  // Replaces the listener, and waits for any call of the previous one.
  void SetListener(Listener listener) ABSL_LOCKS_EXCLUDED(mu_);

  // Projections collect subjects only while somebody waits.
  void set_wanted(bool is_wanted) { is_wanted_ = is_wanted; }
  bool is_wanted() const { return is_wanted_; }

  // Call it after the write.
  void Notify(std::string_view model, std::span<const Subject> subjects) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  std::atomic<bool> is_wanted_ = false;
  absl::Mutex mu_;
  Listener listener_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_ROW_CHANGES_H_
