#include "daybook/kafka/internal/client_log.h"

#include <sys/syslog.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "daybook/base/log.h"
#include "daybook/base/strings.h"
#include "daybook/kafka/internal/properties.h"

namespace daybook::bus::internal {
namespace {

// The log callback has no argument that outlives a client whose threads are left behind.
Connections*& ConnectionsOfThisThread() {
  thread_local Connections* connections = nullptr;
  return connections;
}

rd_kafka_resp_err_t NoteConnections(rd_kafka_t*, rd_kafka_thread_type_t, const char*, void* connections) noexcept {
  ConnectionsOfThisThread() = static_cast<Connections*>(connections);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

// Returns the first "TOPIC [PARTITION]" in a line.
std::optional<TopicPartition> PartitionInLine(std::string_view line) {
  for (std::size_t at = line.find(" ["); at != std::string_view::npos; at = line.find(" [", at + 1)) {
    const std::string_view before = line.substr(0, at);
    const std::string_view after = line.substr(at + 2);
    std::int32_t number = 0;
    if (!absl::SimpleAtoi(ToAbsl(after.substr(0, after.find(']'))), &number)) continue;
    return TopicPartition{std::string(before.substr(before.rfind(' ') + 1)), BusPartition(number)};
  }
  return std::nullopt;
}

void NoteFetchLine(std::string_view facility, std::string_view line, Connections& connections) {
  if (facility != "BROKERUA" && facility != "FETCHADD") return;
  std::optional<TopicPartition> partition = PartitionInLine(line);
  if (!partition) return;
  if (facility == "BROKERUA") {
    connections.OnRejectedFetch(*std::move(partition));
  } else if (absl::StrContains(ToAbsl(line), "] to fetch list")) {
    connections.OnFetchingBegins(*std::move(partition));
  } else if (absl::StrContains(ToAbsl(line), "): queued.")) {  // such as "queued.min.messages exceeded"
    connections.OnQueueFull();
  }
}

// The level is a template argument, because EnableFetchLines raises the client's own level.
template <int kLevelMax>
void OnRdLog(const rd_kafka_t* client, int level, const char* facility, const char* text) noexcept {
  Connections* const connections = ConnectionsOfThisThread();
  if (connections != nullptr) NoteFetchLine(facility, text, *connections);
  if (level > kLevelMax) return;
  // librdkafka warns that this property is experimental, and calls each refusal under it fatal. Neither needs action.
  if (absl::StrContains(text, "enable.gapless.guarantee") || absl::StrContains(text, "gap-less guarantee")) return;
  LogLevel as = LogLevel::kInfo;
  if (level <= LOG_WARNING) as = level <= LOG_ERR ? LogLevel::kError : LogLevel::kWarning;
  Log(as, "librdkafka",
      {{"client", std::string(rd_kafka_name(client))},
       {"facility", std::string(facility)},
       {"text", std::string(text)}});
}

}  // namespace

void ForwardLog(rd_kafka_conf_t* conf) {
  constexpr std::array kByLevel = {OnRdLog<LOG_EMERG>,   OnRdLog<LOG_ALERT>,  OnRdLog<LOG_CRIT>, OnRdLog<LOG_ERR>,
                                   OnRdLog<LOG_WARNING>, OnRdLog<LOG_NOTICE>, OnRdLog<LOG_INFO>, OnRdLog<LOG_DEBUG>};
  std::size_t level = 0;
  if (!ValueIn(conf, "debug").empty() || !absl::SimpleAtoi(ValueIn(conf, "log_level"), &level)) level = LOG_DEBUG;
  rd_kafka_conf_set_log_cb(conf, kByLevel.at(level));
}

void EnableFetchLines(rd_kafka_conf_t* conf) {
  rd_kafka_conf_set(conf, "debug", "topic", nullptr, 0);  // adds to the user's contexts
}

rd_kafka_resp_err_t ReportFetchLines(rd_kafka_t* client, Connections& connections) {
  return rd_kafka_interceptor_add_on_thread_start(client, "daybook", NoteConnections, &connections);
}

}  // namespace daybook::bus::internal
