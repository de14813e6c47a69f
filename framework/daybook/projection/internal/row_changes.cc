#include "daybook/projection/internal/row_changes.h"

#include <cstddef>
#include <utility>

#include "daybook/base/hash.h"

namespace daybook::projection::internal {

Subject SubjectOfKey(std::string_view key) { return Subject{Hash64(key)}; }
Subject SubjectOfPrefix(std::string_view prefix) { return Subject{Hash64(prefix) + 1}; }
Subject SubjectOfTerm(std::string_view term) { return Subject{Hash64(term) + 2}; }

void AddSubjectsOfKey(std::string_view key, std::vector<Subject>& subjects) {
  subjects.push_back(SubjectOfKey(key));
  subjects.push_back(SubjectOfPrefix(""));
  for (std::size_t end = key.find('/'); end != std::string_view::npos; end = key.find('/', end + 1)) {
    subjects.push_back(SubjectOfPrefix(key.substr(0, end + 1)));
  }
}

void ChangeSignal::SetListener(Listener listener) {
  const absl::MutexLock lock(&mu_);
  listener_ = std::move(listener);
}

void ChangeSignal::Notify(std::string_view model, std::span<const Subject> subjects) {
  const absl::MutexLock lock(&mu_);
  if (listener_) listener_(model, subjects);
}

}  // namespace daybook::projection::internal
