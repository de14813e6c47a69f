#ifndef DAYBOOK_BASE_INTERNAL_EMBEDDING_H_
#define DAYBOOK_BASE_INTERNAL_EMBEDDING_H_

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "daybook/base/log.h"

// What Daybook shares with a program that embeds it. See App::Embed.
namespace daybook {

// One line of the log. The views are valid until the sink returns.
struct LogRecord {
  LogLevel level;
  std::string_view message;
  std::span<const LogField> fields;
  std::string_view json;  // the whole line as standard error would get it, without the line end
};

// Receives the lines that SetLogLevel lets through. If it throws, the line goes to standard error.
//
// Thread safety: it is called from any thread, one call at a time. It must not call an app, or wait for such a call.
using LogSink = std::function<void(const LogRecord&)>;

namespace internal {

// Marks the process as another program's while it exists. Thread safety: any thread, but not from a sink.
class EmbeddingScope {
 public:
  // `sink` may be empty.
  explicit EmbeddingScope(LogSink sink);
  // Waits for a call of the sink that is in progress.
  ~EmbeddingScope();
  EmbeddingScope(const EmbeddingScope&) = delete;
  EmbeddingScope& operator=(const EmbeddingScope&) = delete;

 private:
  const LogSink sink_;
};

// Returns whether a scope exists. Libraries then leave process-wide settings alone.
bool IsEmbedded();

// After WatchForExit, IsExiting turns true before the globals that existed at its first call are destroyed. Sinks are
// not called from then on, because they may refer to such globals.
void WatchForExit();
bool IsExiting();

// Reports that this thread reads one of the framework's flags. SettingText calls it.
void NoteFlagRead(std::string_view name);
// Runs `read`, and returns the first flag that it reported, or "".
std::string FirstFlagReadBy(const std::function<void()>& read);

// Passes a line to the oldest scope that has a sink. Returns false if no sink took it.
bool SendToLogSink(const LogRecord& record);

}  // namespace internal
}  // namespace daybook

#endif  // DAYBOOK_BASE_INTERNAL_EMBEDDING_H_
