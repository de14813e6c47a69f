#include "daybook/base/internal/embedding.h"

#include <atomic>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::internal {
namespace {

struct EmbeddingScopes {
  static EmbeddingScopes& All() {
    static auto* const all = new EmbeddingScopes();  // threads may log while the process exits
    return *all;
  }

  std::atomic<int> count = 0;
  std::atomic<bool> is_exiting = false;
  absl::Mutex mu;
  std::vector<const LogSink*> sinks ABSL_GUARDED_BY(mu);  // oldest first
};

thread_local std::string first_flag_read;

bool CallLogSink(const LogRecord& record) {
  EmbeddingScopes& scopes = EmbeddingScopes::All();
  const absl::MutexLock lock(&scopes.mu);
  if (scopes.sinks.empty() || scopes.is_exiting) return false;
  try {
    (*scopes.sinks.front())(record);
    return true;
  } catch (...) {
    return false;
  }
}

}  // namespace

EmbeddingScope::EmbeddingScope(LogSink sink) : sink_(std::move(sink)) {
  EmbeddingScopes& scopes = EmbeddingScopes::All();
  const absl::MutexLock lock(&scopes.mu);
  if (sink_) scopes.sinks.push_back(&sink_);
  ++scopes.count;
}

EmbeddingScope::~EmbeddingScope() {
  EmbeddingScopes& scopes = EmbeddingScopes::All();
  const absl::MutexLock lock(&scopes.mu);
  std::erase(scopes.sinks, &sink_);
  --scopes.count;
}

bool IsEmbedded() { return EmbeddingScopes::All().count > 0; }

void WatchForExit() {
  [[maybe_unused]] static const int kRegistered = std::atexit([] { EmbeddingScopes::All().is_exiting = true; });
}

bool IsExiting() { return EmbeddingScopes::All().is_exiting; }

void NoteFlagRead(std::string_view name) {
  if (first_flag_read.empty()) first_flag_read = name;
}

std::string FirstFlagReadBy(const std::function<void()>& read) {
  first_flag_read.clear();
  read();
  return first_flag_read;
}

bool SendToLogSink(const LogRecord& record) {
  thread_local bool is_in_sink = false;  // a sink that logs would otherwise wait for itself
  if (is_in_sink || !IsEmbedded()) return false;
  is_in_sink = true;
  const bool is_taken = CallLogSink(record);
  is_in_sink = false;
  return is_taken;
}

}  // namespace daybook::internal
