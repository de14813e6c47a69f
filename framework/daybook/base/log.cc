#include "daybook/base/log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <boost/json.hpp>
#include <cmath>

#include "daybook/base/clock.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

constexpr LogLevel kLogLevels[] = {LogLevel::kDebug, LogLevel::kInfo, LogLevel::kWarning, LogLevel::kError};

spdlog::logger& Logger() {
  static spdlog::logger* const logger = [] {
    auto* made = new spdlog::logger("daybook", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    made->set_pattern("%v");
    made->flush_on(spdlog::level::debug);
    return made;
  }();
  return *logger;
}

spdlog::level::level_enum ToSpdlog(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

boost::json::string_view ToBoost(std::string_view s) { return boost::json::string_view(s.data(), s.size()); }

// What JSON cannot hold is written as the nearest text that it can: the line must parse whatever is logged.
boost::json::value ToJson(const std::string& text) { return boost::json::string(ToBoost(ReplaceInvalidUtf8(text))); }
boost::json::value ToJson(std::int64_t number) { return number; }
boost::json::value ToJson(bool flag) { return flag; }
boost::json::value ToJson(double number) {
  if (std::isfinite(number)) return number;
  return boost::json::string(std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
}

}  // namespace

void Log(LogLevel level, std::string_view message, std::initializer_list<LogField> fields) {
  spdlog::logger& logger = Logger();
  if (!logger.should_log(ToSpdlog(level))) return;
  boost::json::object line;
  line["time"] = FormatTimestamp(Clock::System().Now());
  line["level"] = ToBoost(LogLevelName(level));
  line["message"] = ToJson(std::string(message));
  for (const LogField& field : fields) {
    std::visit([&](const auto& value) { line[ToBoost(field.name)] = ToJson(value); }, field.value);
  }
  const std::string json = boost::json::serialize(line);
  if (internal::SendToLogSink({level, message, {fields.begin(), fields.size()}, json})) return;
  logger.log(ToSpdlog(level), json);
}

void SetLogLevel(LogLevel level) { Logger().set_level(ToSpdlog(level)); }

LogLevel CurrentLogLevel() {
  for (const LogLevel level : kLogLevels) {
    if (Logger().level() == ToSpdlog(level)) return level;
  }
  return LogLevel::kError;
}

std::string_view LogLevelName(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarning:
      return "warning";
    case LogLevel::kError:
      return "error";
  }
  return "error";
}

std::optional<LogLevel> ParseLogLevel(std::string_view name) {
  for (const LogLevel level : kLogLevels) {
    if (name == LogLevelName(level)) return level;
  }
  return std::nullopt;
}

}  // namespace daybook
